// GET /events: what a stream gives, for clients that ask again and again.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { put } from '../../harness/runs.mjs';
import { assertProblem, call, ndjson, publish, publishAll } from '../../harness/http.mjs';
import * as http2 from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { TokenFile, bearer, newToken } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const ask = (node, query, headers) => call(node, 'GET', `/events?${query}`, { headers, timeout: 30000 });
const poll = async (node, query, headers) => (await ask(node, query, headers)).json();
const after = ({ last_event_id: id }) => `last_event_id=${encodeURIComponent(id)}`;
const datas = ({ events }) => events.map(({ data }) => data);
const waits = (node) => until('the request waits', async () => (await node.metric('sse_stream_subscribers')) === 1);

scenario('a poll without an ID returns the current position, and later polls return each event once', async (stage) => {
  const node = await stage.node();
  await publish(node, '/publish/a', { data: 0 });
  const now = await poll(node, 'channel=a&match=news/*');
  assert.deepEqual(now.events, []);
  const id = await publish(node, '/publish/a', { data: { n: 1 }, event: 'tick' });
  await call(node, 'POST', '/publish/news/eu', { body: 'two\nlines' });
  await publish(node, '/publish/other', { data: 3 });
  await publish(node, '/publish/a', { data: 4, id: 'own' });
  const next = await poll(node, `channel=a&match=news/*&${after(now)}`);
  assert.deepEqual(next.events[0], { id, event: 'tick', data: '{"n":1}' });
  assert.deepEqual([datas(next).slice(1), next.events[2].id], [['two\nlines', '4'], 'own']);
  assert.deepEqual(await poll(node, `channel=a&${after(next)}`), { events: [], last_event_id: next.last_event_id });
  assert.deepEqual(datas(await poll(node, 'channel=a&last=2')), ['{"n":1}', '4']);
});

scenario('a request waits for the next event, for its timeout, or until the node stops', async (stage) => {
  const node = await stage.node();
  const waiting = http2.request(await http2.connect(stage, node), 'GET', '/events?channel=a&wait=25s');
  await waits(node);
  await publish(node, '/publish/a', { data: 1 });
  const first = JSON.parse((await waiting).body);
  assert.deepEqual(datas(first), ['1']);
  const began = Date.now();
  assert.deepEqual(datas(await poll(node, `channel=a&wait=300ms&${after(first)}`)), []);
  assert.ok(Date.now() - began >= 290);
  const last = poll(node, `channel=a&wait=25s&${after(first)}`);
  await waits(node);
  await node.stop();
  assert.deepEqual(await last, { events: [], last_event_id: first.last_event_id });
});

scenario('a gap and the end of a run are events', async (stage) => {
  const node = await stage.node({ history: { max_events: 2 } });
  const start = await poll(node, 'channel=a');
  await publishAll(node, '/publish/a', [1, 2, 3]);
  const cut = await poll(node, `channel=a&${after(start)}`);
  assert.deepEqual([cut.events[0].event, JSON.parse(cut.events[0].data).reason], ['gap', 'history']);
  assert.deepEqual(datas(cut).slice(1), ['2', '3']);
  await put(node, '/publish/run', 'x');
  const run = await poll(node, 'channel=run&wait=25s');
  assert.deepEqual([datas(run), run.events[1].ended], [['x', '[DONE]'], 'done']);
  assert.equal((await ask(node, `channel=run&wait=25s&${after(run)}`)).status, 204);
});

scenario('a poll requires the subscribe permission, and explains an invalid query', async (stage) => {
  const key = await newToken({ subscribe: 'a' });
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
  assertProblem(await ask(node, 'channel=a'), 401);
  assertProblem(await ask(node, 'channel=b', bearer(key.token)), 403);
  assert.equal((await ask(node, 'channel=a', bearer(key.token))).headers['cache-control'], 'no-store');
  for (const query of ['', 'channel=a&wait=25', 'channel=a&wait=3m', 'channel=a&last=x']) {
    assertProblem(await ask(node, query, bearer(key.token)), 400);
  }
});

scenario('a poll has names and identities only on request, and event data cannot forge them', async (stage) => {
  const node = await stage.node();
  const query = 'channel=a&match=news/*&names=true&identities=true';
  const start = await poll(node, query);
  assert.deepEqual([start.events, start.had, start.current], [[], '', '']);
  await publish(node, '/publish/b', { data: 0 });
  await call(node, 'POST', '/publish', { body: '{"channels":["a","b","news/\\"eu"],"data":1}' });
  const data = '\n\n: channel x\n: identity x\n: had x\n: current x';
  const { id } = (await call(node, 'POST', '/channel', { body: data })).json();
  const { events, had, current } = await poll(node, `${query}&${after(start)}`);
  assert.deepEqual(events[0].channels, ['a', 'news/"eu']);
  assert.deepEqual([events[1], had, current], [{ data, event: 'message', id, identity: id }, '', id]);
  assert.equal((await poll(node, `${query}&wait=50ms`)).current, id);
  const plain = { events: [{ data, event: 'message', id }], last_event_id: id };
  assert.equal((await ask(node, `channel=c&${after(start)}`)).body, JSON.stringify(plain));
});

scenario('a poll with identities reports which events its client received from another node', async (stage) => {
  const [a, b] = await stage.pair({ publish: { wait: 'peers' } });
  const first = await publish(a, '/publish/a', { data: 1 });
  const waiting = poll(b, `channel=a&identities=true&wait=25s&last_event_id=${first}`);
  await waits(b);
  const second = await publish(a, '/publish/a', { data: 2, id: 'own' });
  const { events, had, current } = await waiting;
  assert.deepEqual(events, [{ data: '2', event: 'message', id: 'own', identity: second }]);
  assert.deepEqual([had, current], [first, first]);
});

scenario('a poll that is truncated at its size limit is not marked as current', async (stage) => {
  const node = await stage.node({ history: { max_bytes: '8MiB' } });
  await publishAll(node, '/publish/a', Array(10).fill('x'.repeat(400_000)));
  assert.equal((await poll(node, 'channel=a&identities=true&last_event_id=earliest')).current, undefined);
});

scenario('a poll with names or identities reads a run from its beginning, as a stream does', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/run?end=false', 'x');
  assert.deepEqual(datas(await poll(node, 'channel=run')), []);
  const start = await poll(node, 'channel=run&names=true');
  assert.deepEqual(datas(start), ['x']);
  await call(node, 'POST', '/publish/run?end=true');
  assert.deepEqual(datas(await poll(node, `channel=run&names=true&${after(start)}`)), ['[DONE]']);
  const whole = await poll(node, 'channel=run&identities=true');
  assert.deepEqual([datas(whole), whole.current], [['x', '[DONE]'], whole.events[1].identity]);
  assert.equal((await ask(node, `channel=run&identities=true&${after(whole)}`)).status, 204);
});

scenario('a poll with presence gets the list, is not on it, and waits for a change', async (stage) => {
  const node = await stage.node({ presence: { channels: ['room'] } });
  const waiting = poll(node, 'channel=room&channel=a,b&presence=true&names=true&wait=25s');
  await waits(node);
  await stage.subscribe(node, '/channel/room/client/ann');
  const [list, joined] = (await waiting).events;
  assert.deepEqual([list.event, list.channels, JSON.parse(list.data).clients], ['clients', ['room'], []]);
  assert.deepEqual([joined.event, joined.channels, JSON.parse(joined.data).client], ['client-joined', ['room'], 'ann']);
});

onEachTransport(
  'a client that polls the nodes in turn gets each event once',
  async (stage, nodes, { transport }) => {
    let answer = await poll(nodes[0], 'channel=a');
    const sent = Array.from({ length: 600 }, (_, n) => `${n}${'x'.repeat(4000)}`);
    const publishing = (async () => {
      for (let from = 0; from < sent.length; from += 200) {
        const body = sent
          .slice(from, from + 200)
          .map((data) => JSON.stringify({ channel: 'a', data }))
          .join('\n');
        assert.equal((await call(nodes[0], 'POST', '/publish', { body, headers: ndjson })).status, 200);
      }
    })();
    if (transport.persistent) await publishing;
    const got = [];
    for (let turn = 1; got.length < sent.length; turn += 1) {
      answer = await poll(nodes[turn % 3], `channel=a&wait=5s&${after(answer)}`);
      assert.ok(answer.events.length > 0 && answer.events.length < 550, `${answer.events.length} events`);
      got.push(...datas(answer).map((data) => JSON.parse(data)));
    }
    await publishing;
    assert.deepEqual(got, sent);
  },
  { config: { history: { max_bytes: '8MiB' } } },
);
