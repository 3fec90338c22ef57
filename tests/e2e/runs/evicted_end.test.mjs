// A stream of several channels resumes after a finished run has left the node's memory. The browser client shares one
// stream among all subscriptions, so each of its runs depends on its own `end` event.
import assert from 'node:assert/strict';
import { subscribe } from '../../../clients/js/src/index.mjs';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, has, isIn, key, put, reasonOf, relayNodes, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until, within } from '../../harness/wait.mjs';

const path = '/subscribe?channel=done&channel=stopped&channel=news';
const unknownId = '7-aaaaaaaa';
const smallBudget = { config: { history: { budget: '1MiB' } } };
const fewChannels = { config: { limits: { channels: 100 } }, where: { persistent: true } };

/** Returns the event's ID. */
async function publish(node, channel, body) {
  const response = await call(node, 'POST', `/publish/${channel}`, { body });
  assert.equal(response.status, 200);
  return response.json().id;
}

async function fillBudget(node) {
  for (let i = 0; i < 20; i += 1) await publish(node, `busy/${i}`, 'x'.repeat(100_000));
}

async function fillChannels(node) {
  for (let i = 0; i < 150; i += 1) await publish(node, `other/${i}`, 'x');
}

/** Resumes, and returns the reader once it has received a new event on `news`. */
async function readUntilLive(stage, node, lastEventId) {
  const reader = await stage.subscribe(node, path, { lastEventId });
  await publish(node, 'news', 'live');
  await until('the new event arrives', () => shown(reader).includes('live'));
  return reader;
}

async function finishRuns(node) {
  await put(node, '/publish/done', 'text');
  await put(node, '/publish/stopped?end=false', 'text');
  await stop(node, 'stopped');
}

const outcomesOf = (reader) => reader.events.map(reasonOf).filter(Boolean);

async function expectEachEndOnce(stage, node) {
  const reader = await readUntilLive(stage, node, unknownId);
  assert.equal(shown(reader)[0], 'gap');
  assert.deepEqual(outcomesOf(reader), ['done', 'stopped']);
  const resumed = await readUntilLive(stage, node, reader.events.find(reasonOf).id);
  assert.deepEqual(outcomesOf(resumed), ['stopped']);
}

onEachTransport(
  'each run ends after history.budget has evicted its events',
  async (stage, [node]) => {
    await finishRuns(node);
    await fillBudget(node);
    await expectEachEndOnce(stage, node);
  },
  smallBudget,
);

onEachTransport(
  'each run ends after limits.channels has evicted its channel',
  async (stage, [node]) => {
    await finishRuns(node);
    await fillChannels(node);
    await expectEachEndOnce(stage, node);
  },
  fewChannels,
);

onEachTransport(
  'the browser client reports the outcome of each evicted run',
  async (stage, [node]) => {
    await finishRuns(node);
    await fillBudget(node);
    const load = () => ({ lastEventId: unknownId });
    const page = subscribe(['done', 'stopped'], { node: `http://127.0.0.1:${node.port}`, load });
    stage.defer(() => page.close());
    const ended = [];
    page.onend = ({ channel, reason }) => ended.push(`${channel}: ${reason}`);
    await within('the subscription finishes', page.finished);
    assert.deepEqual(ended, ['done: done', 'stopped: stopped']);
  },
  smallBudget,
);

onEachTransport(
  'a client that has the ends does not receive them again at another node',
  async (stage, [first, second]) => {
    const reader = await stage.subscribe(first, path);
    await finishRuns(first);
    await fillBudget(first);
    await publish(first, 'news', 'before');
    await until('the event after the runs arrives', () => shown(reader).includes('before'));
    assert.deepEqual(outcomesOf(reader), ['done', 'stopped']);
    const resumed = await readUntilLive(stage, second, reader.events.at(-1).id);
    assert.deepEqual(shown(resumed), ['live']);
  },
  { ...smallBudget, where: { persistent: true } },
);

scenario('redis: each run ends after the event log has dropped it too', async (stage) => {
  const redis = { servers: [(await redisServer(stage)).address], max_bytes: '1MiB' };
  const [node] = await redisNodes(stage, 1, { ...smallBudget.config, redis });
  const lastEventId = await publish(node, 'news', 'before');
  await finishRuns(node);
  await fillBudget(node);
  const reader = await until('the log has dropped the runs', async () => {
    const resumed = await readUntilLive(stage, node, lastEventId);
    return !shown(resumed).includes('text') && resumed;
  });
  assert.equal(shown(reader)[0], 'gap');
  assert.deepEqual(outcomesOf(reader), ['done', 'stopped']);
});

onEachTransport(
  'polls that alternate between nodes do not go back to the ID of a lost run',
  async (stage, nodes) => {
    const [first] = nodes;
    const reader = await stage.subscribe(first, '/subscribe?channel=run&channel=news');
    await put(first, '/publish/run?end=pause&writer_timeout=1s', 'text', key());
    await until('the run is lost', () => outcomesOf(reader).includes('lost'));
    await fillBudget(first);
    await publish(first, 'news', 'before');
    await until('the event after the run arrives', () => shown(reader).includes('before'));
    let { id } = reader.events.at(-1);
    const polled = [];
    for (const node of [...nodes.slice(1), ...nodes]) {
      const page = (await call(node, 'GET', `/events?channel=run&channel=news&wait=100ms&last_event_id=${id}`)).json();
      polled.push(...page.events.map(({ data }) => data));
      id = page.last_event_id;
    }
    assert.ok(!polled.includes('before'), polled.join(' '));
  },
  { ...smallBudget, where: { persistent: false } },
);

onEachTransport(
  'polls that alternate between nodes wait, although each one repeats a gap',
  async (stage, nodes) => {
    const [first] = nodes;
    await finishRuns(first);
    await put(first, '/publish/open?end=false', 'text');
    await fillBudget(first);
    const poll = async (node, query) => (await call(node, 'GET', `/events?${query}`)).json();
    const isEvicted = async (node) => (await poll(node, 'channel=open&wait=1s')).events[0]?.event === 'gap';
    for (const node of nodes) await until('the newest run is evicted', () => isEvicted(node));
    const pollInTurn = async (channels) => {
      let { last_event_id: id } = await poll(first, `${channels}&wait=1s`);
      // The browser client polls without `wait` after an `end`.
      const begun = performance.now();
      for (const node of nodes.slice(1)) ({ last_event_id: id } = await poll(node, `${channels}&last_event_id=${id}`));
      const elapsedMs = performance.now() - begun;
      assert.ok(elapsedMs > 900, `two polls of ${channels} took ${elapsedMs} ms`);
    };
    await Promise.all(['channel=done&channel=news', 'channel=done&channel=stopped', 'channel=open'].map(pollInTurn));
  },
  { ...smallBudget, where: { persistent: false } },
);

const bothRuns = 'channel=older&channel=newer';

async function readStream(node, id, headers) {
  const path = `/subscribe?${bothRuns}`;
  const { status, body: text } = await call(node, 'GET', path, { headers: { ...headers, 'Last-Event-ID': id } });
  if (status === 204) return undefined;
  // Firefox, Safari and most libraries keep an ID only if its block has data.
  const lastEvent = text.split('\n\n').findLast((block) => /^data:/m.test(block));
  return { text, id: [...lastEvent.matchAll(/^id: (.*)$/gm)].at(-1)[1] };
}

/** Each function sends one request, and returns its text and the ID for the next one, or nothing for a 204. */
const clients = {
  EventSource: (node, id) => readStream(node, id, { Accept: 'text/event-stream', Pragma: 'no-cache' }),
  library: (node, id) => readStream(node, id, { 'User-Agent': 'library' }),
  async poll(node, id) {
    const response = await call(node, 'GET', `/events?${bothRuns}&wait=1s&last_event_id=${id}`);
    return response.status === 204 ? undefined : { text: response.body, id: response.json().last_event_id };
  },
};

/** Waits until every node has what the first one has published. */
async function catchUp(stage, nodes) {
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/news')));
  await publish(nodes[0], 'news', 'last');
  await until('each node has all events', () => readers.every((reader) => shown(reader).includes('last')));
}

/** Each function leaves a run that every node sends again. */
const olderRuns = {
  async 'an evicted run'([node]) {
    await put(node, '/publish/older', 'text');
    await fillBudget(node);
  },
  async 'a lost run'(nodes) {
    await put(nodes[0], '/publish/older?end=pause&writer_timeout=1s', 'text', key());
    await Promise.all(nodes.map((node) => isIn(node, 'older', 'lost')));
  },
};

for (const [olderRun, prepare] of Object.entries(olderRuns)) {
  onEachTransport(
    `${olderRun} does not make a client that changes nodes read a newer run again`,
    async (stage, nodes) => {
      const firstId = await publish(nodes[0], 'news', 'first');
      await prepare(nodes);
      // A node reads that many chunks in several rounds.
      const chunks = ['newer text', ...Array(1000).fill('more')].map((text) => `"${text}"\n`).join('');
      await put(nodes[0], '/publish/newer', chunks, ndjson);
      await catchUp(stage, nodes);
      for (const [client, request] of Object.entries(clients)) {
        let response = await request(nodes[0], firstId);
        assert.match(response.text, /newer text/);
        for (const node of [...nodes.slice(1), ...nodes]) {
          response = (await request(node, response.id)) ?? { id: response.id, text: '' };
          assert.doesNotMatch(response.text, /newer text|more/, client);
        }
        assert.equal(await request(nodes.at(-1), response.id), undefined, `${client}: the same node returns 204`);
      }
    },
    { ...smallBudget, where: { persistent: false } },
  );
}

scenario('relay: a partitioned node sends a gap, not 204, for a run that only it considers lost', async (stage) => {
  const {
    nodes: [home, partitioned],
    ways,
  } = await relayNodes(stage, 2);
  const writer = new Put(stage, home, '/publish/older?writer_timeout=1s').write('first');
  await has(partitioned, 'older', 5);
  const reader = await stage.subscribe(home, `/subscribe?${bothRuns}`);
  // The home node still reads from the other one, and rejects its `lost`.
  ways[1].cut();
  writer.write('second');
  await isIn(partitioned, 'older', 'lost');
  await put(partitioned, '/publish/newer', 'text');
  await until('the other run ends', () => outcomesOf(reader).length > 0);
  assert.deepEqual(outcomesOf(reader), ['done']);
  const response = await clients.EventSource(partitioned, reader.events.at(-1).id);
  assert.match(response?.text ?? '204', /event: gap/);
});
