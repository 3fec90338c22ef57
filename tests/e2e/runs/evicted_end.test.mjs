// A stream of several channels resumes after a finished run has left the node's memory. The browser client shares one
// stream among all subscriptions, so each of its runs depends on its own `end` event.
import assert from 'node:assert/strict';
import { subscribe } from '../../../clients/js/src/index.mjs';
import { call } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, has, isIn, key, put, reasonOf, relayNodes, shown, stop, withEach } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until, within } from '../../harness/wait.mjs';

const path = '/subscribe?channel=done&channel=stopped&channel=news';
const unknownId = '7-aaaaaaaa';
const smallBudget = { config: { history: { budget: '1MiB' } } };
const withLog = ['disk', 'nats', 'redis'];
const fewChannels = { config: { limits: { channels: 100 } }, only: withLog };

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

withEach('each run ends after history.budget has evicted its events', async (stage, [node]) => {
  await finishRuns(node);
  await fillBudget(node);
  await expectEachEndOnce(stage, node);
}, smallBudget);

withEach('each run ends after limits.channels has evicted its channel', async (stage, [node]) => {
  await finishRuns(node);
  await fillChannels(node);
  await expectEachEndOnce(stage, node);
}, fewChannels);

withEach('the browser client reports the outcome of each evicted run', async (stage, [node]) => {
  await finishRuns(node);
  await fillBudget(node);
  const load = () => ({ lastEventId: unknownId });
  const page = subscribe(['done', 'stopped'], { node: `http://127.0.0.1:${node.port}`, load });
  stage.defer(() => page.close());
  const ended = [];
  page.onend = ({ channel, reason }) => ended.push(`${channel}: ${reason}`);
  await within('the subscription finishes', page.finished);
  assert.deepEqual(ended, ['done: done', 'stopped: stopped']);
}, smallBudget);

withEach('a client that has the ends does not receive them again at another node', async (stage, [first, second]) => {
  const reader = await stage.subscribe(first, path);
  await finishRuns(first);
  await fillBudget(first);
  await publish(first, 'news', 'before');
  await until('the event after the runs arrives', () => shown(reader).includes('before'));
  assert.deepEqual(outcomesOf(reader), ['done', 'stopped']);
  const resumed = await readUntilLive(stage, second, reader.events.at(-1).id);
  assert.deepEqual(shown(resumed), ['live']);
}, { ...smallBudget, only: withLog });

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

withEach('polls that alternate between nodes do not go back to the ID of a lost run', async (stage, nodes) => {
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
}, { ...smallBudget, only: ['relay'] });

withEach('polls that alternate between nodes wait, although each one repeats a gap', async (stage, nodes) => {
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
  await Promise.all(['channel=done&channel=news', 'channel=open'].map(pollInTurn));
}, { ...smallBudget, only: ['relay'] });

const bothRuns = 'channel=older&channel=newer';

/** Each function sends one request, and returns its text and the ID for the next one, or nothing for a 204. */
const clients = {
  async 'long poll'(node, id) {
    const response = await call(node, 'GET', `/events?${bothRuns}&wait=1s&last_event_id=${id}`);
    return response.status === 204 ? undefined : { text: response.body, id: response.json().last_event_id };
  },
  async EventSource(node, id) {
    const headers = { Accept: 'text/event-stream', Pragma: 'no-cache', 'Last-Event-ID': id };
    const { status, body: text } = await call(node, 'GET', `/subscribe?${bothRuns}`, { headers });
    if (status === 204) return undefined;
    // Firefox and Safari keep an ID only if its block has data.
    const lastEvent = text.split('\n\n').findLast((block) => /^data:/m.test(block));
    return { text, id: lastEvent.match(/^id: (.*)$/m)[1] };
  },
};

const finishNewerRun = (node) => put(node, '/publish/newer', 'newer text');

/** Waits until every node has what the first one has published. */
async function catchUp(stage, nodes) {
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/news')));
  await publish(nodes[0], 'news', 'last');
  await until('each node has all events', () => readers.every((reader) => shown(reader).includes('last')));
}

/** Each function leaves two ended runs, and returns how often a client should receive the text of the newer one. */
const histories = {
  async 'an evicted run and a retained one'(stage, [node]) {
    await put(node, '/publish/older', 'text');
    await fillBudget(node);
    await finishNewerRun(node);
    return 1;
  },
  async 'an evicted run, a retained one and a broadcast'(stage, nodes) {
    await histories['an evicted run and a retained one'](stage, nodes);
    await call(nodes[0], 'POST', '/channel', { body: '{"data":"all"}' });
    return 1;
  },
  async 'two evicted runs'(stage, [node]) {
    await put(node, '/publish/older', 'text');
    await finishNewerRun(node);
    await fillBudget(node);
    return 0;
  },
};

for (const [history, prepare] of Object.entries(histories)) {
  withEach(`a client that changes nodes with each request finishes ${history}`, async (stage, nodes) => {
    const firstId = await publish(nodes[0], 'news', 'first');
    const expectedTexts = await prepare(stage, nodes);
    await catchUp(stage, nodes);
    for (const [client, request] of Object.entries(clients)) {
      const texts = [];
      let response = await request(nodes[0], firstId);
      while (response) {
        texts.push(response.text);
        assert.ok(texts.length <= nodes.length, `the ${client} does not finish:\n${texts.join('\n')}`);
        response = await request(nodes[texts.length % nodes.length], response.id);
      }
      assert.equal(texts.join('').split('newer text').length - 1, expectedTexts, `${client}:\n${texts.join('\n')}`);
    }
  }, { ...smallBudget, only: ['relay'] });
}

withEach('a `lost` end that each node repeats does not take its client back in another run', async (stage, nodes) => {
  const firstId = await publish(nodes[0], 'news', 'first');
  await put(nodes[0], '/publish/older?end=pause&writer_timeout=1s', 'text', key());
  await Promise.all(nodes.map((node) => isIn(node, 'older', 'lost')));
  await finishNewerRun(nodes[0]);
  await catchUp(stage, nodes);
  for (const [client, request] of Object.entries(clients)) {
    let response = await request(nodes[0], firstId);
    assert.match(response.text, /newer text/);
    for (const node of [...nodes.slice(1), ...nodes]) {
      response = (await request(node, response.id)) ?? { id: response.id, text: '' };
      assert.doesNotMatch(response.text, /newer text/, client);
    }
  }
}, { only: ['relay'] });

scenario('relay: a partitioned node sends a gap, not 204, for a run that only it considers lost', async (stage) => {
  const { nodes: [home, partitioned], ways } = await relayNodes(stage, 2);
  const writer = new Put(stage, home, '/publish/older?writer_timeout=1s').write('first');
  await has(partitioned, 'older', 5);
  const reader = await stage.subscribe(home, `/subscribe?${bothRuns}`);
  // The home node still reads from the other one, and rejects its `lost`.
  ways[1].cut();
  writer.write('second');
  await isIn(partitioned, 'older', 'lost');
  await finishNewerRun(partitioned);
  await until('the other run ends', () => outcomesOf(reader).length > 0);
  assert.deepEqual(outcomesOf(reader), ['done']);
  const response = await clients.EventSource(partitioned, reader.events.at(-1).id);
  assert.match(response?.text ?? '204', /event: gap/);
});
