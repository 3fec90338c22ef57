// GET /events: what a stream gives, for clients that ask again and again.
import assert from 'node:assert/strict';
import { put, withEach } from './support/growth.mjs';
import { assertProblem, call, ndjson, publish, publishAll } from './support/http.mjs';
import * as http2 from './support/http2.mjs';
import { scenario } from './support/stage.mjs';
import { TokenFile, bearer, newToken } from './support/tokens.mjs';
import { until } from './support/wait.mjs';

const ask = (node, query, headers) => call(node, 'GET', `/events?${query}`, { headers, timeout: 30000 });
const poll = async (node, query, headers) => (await ask(node, query, headers)).json();
const after = ({ last_event_id: id }) => `last_event_id=${encodeURIComponent(id)}`;
const datas = ({ events }) => events.map(({ data }) => data);
const waits = (node) => until('the request waits', async () => (await node.metric('sse_stream_subscribers')) === 1);

scenario('without a start it is the position now, and from there every event comes once', async (stage) => {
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

scenario('a request waits for the next event, for its time, or until the node stops', async (stage) => {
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

scenario('it needs the right to subscribe, and says what is wrong with a query', async (stage) => {
  const key = await newToken({ subscribe: 'a' });
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
  assertProblem(await ask(node, 'channel=a'), 401);
  assertProblem(await ask(node, 'channel=b', bearer(key.token)), 403);
  assert.equal((await ask(node, 'channel=a', bearer(key.token))).headers['cache-control'], 'no-store');
  for (const query of ['', 'channel=a&wait=25', 'channel=a&wait=3m', 'channel=a&last=x']) {
    assertProblem(await ask(node, query, bearer(key.token)), 400);
  }
});

withEach('a client that asks the nodes in turn gets each event once', async (stage, nodes, transport) => {
  let answer = await poll(nodes[0], 'channel=a');
  const sent = Array.from({ length: 600 }, (_, n) => `${n}${'x'.repeat(4000)}`);
  const publishing = (async () => {
    for (let from = 0; from < sent.length; from += 200) {
      const body = sent.slice(from, from + 200).map((data) => JSON.stringify({ channel: 'a', data })).join('\n');
      assert.equal((await call(nodes[0], 'POST', '/publish', { body, headers: ndjson })).status, 200);
    }
  })();
  if (transport !== 'relay') await publishing;
  const got = [];
  for (let turn = 1; got.length < sent.length; turn += 1) {
    answer = await poll(nodes[turn % 3], `channel=a&wait=5s&${after(answer)}`);
    assert.ok(answer.events.length > 0 && answer.events.length < 550, `${answer.events.length} events`);
    got.push(...datas(answer).map((data) => JSON.parse(data)));
  }
  await publishing;
  assert.deepEqual(got, sent);
}, { config: { history: { max_bytes: '8MiB' } } });
