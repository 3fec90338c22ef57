// Redis runs one script at a time, so none may read much more than it returns. A full Redis still accepts deletions.
import assert from 'node:assert/strict';
import { numbers } from '../../harness/disk.mjs';
import { assertProblem, call, publish, text } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { batch, have, latest, post, remove, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const count = 40;
const large = 'x'.repeat(300_000);

/** Returns how many records a command requests from the stream. */
function recordsOf([command, ...words]) {
  if (command !== 'XRANGE') return 0;
  return words.includes('COUNT') ? Number(words.at(-1)) : 1;
}

/** Returns 1 if a command copies a large event from or to a batch. The stream entries of batches are small. */
function batchCopiesOf([command, key, from, to]) {
  // The feed waits for a later batch, outside of any script.
  if (!(Number(key?.split(':batch:')[1]) <= count)) return 0;
  if (command === 'GETRANGE') return Number(to - from > large.length);
  return Number(command === 'GET' || (command === 'SETRANGE' && from !== '0'));
}

/**
 * Starts a node whose log has `count` large events in the channel `big`. `mostReads()` returns the highest number of
 * them that one script has requested since then. Unlike a duration, that does not depend on the machine.
 */
async function withLargeEvents(stage, redis) {
  const server = await redisServer(stage, ['--slowlog-max-len', '100000']);
  const config = { history: { max_events: 1 }, redis: { servers: [server.address], ...redis } };
  const [node] = await redisNodes(stage, 1, config);
  for (const number of numbers(1, count)) {
    assert.equal((await call(node, 'POST', '/publish/big', { body: `${number} ${large}`, headers: text })).status, 200);
  }
  await server.cli('config', 'set', 'slowlog-log-slower-than', '0');
  const mostReads = async () => {
    await server.cli('config', 'set', 'slowlog-log-slower-than', '-1');
    let [most, reads] = [0, 0];
    // A script is logged after the commands that it has run.
    const entries = JSON.parse(await server.cli('--json', 'slowlog', 'get', '-1')).reverse();
    for (const [, , , words] of entries) {
      reads += redis.batch ? batchCopiesOf(words) : recordsOf(words);
      if (words[0] === 'EVALSHA') [most, reads] = [Math.max(most, reads), 0];
    }
    return most;
  };
  return { server, node, mostReads };
}

const readFrom = (path, lastEventId, first) => async (stage, node) => {
  const reader = await stage.subscribe(node, path, { lastEventId });
  const received = (await reader.take(count - first + 1)).map((data) => data.split(' ')[0]);
  assert.deepEqual(received, numbers(first, count));
};

const hasLength = (server, most) =>
  until('the events are removed', async () => Number(await server.cli('xlen', '{sse}:log')) <= most);

const operations = {
  'a subscription by name': readFrom('/subscribe?channel=big', 'earliest', 1),
  'a pattern subscription': readFrom('/subscribe?match=b*', 'earliest', 1),
  'last=N': readFrom('/subscribe?channel=big&last=30', undefined, count - 29),
  async 'erasing a deleted channel'(_, node, server) {
    assert.equal((await call(node, 'DELETE', '/channel/big')).status, 204);
    if (await node.metric('sse_redis_batches')) {
      const size = async () => Number(await server.cli('hget', '{sse}:head', 'bytes'));
      await until('the events are erased', async () => (await size()) < large.length);
    } else {
      await hasLength(server, 1);
    }
  },
  async 'trimming to a lower limit'(stage, _, server) {
    const redis = { servers: [server.address], max_bytes: '1MiB' };
    await publish((await redisNodes(stage, 1, { redis }))[0], '/publish/c', { data: 1 });
    await hasLength(server, 4);
  },
};

for (const [name, operation] of Object.entries(operations)) {
  scenario(`${name} reads only a few large events in each script`, async (stage) => {
    const { server, node, mostReads } = await withLargeEvents(stage, { batch: false });
    await operation(stage, node, server);
    const most = await mostReads();
    assert.ok(most > 0 && most <= 12, `one script has requested ${most} records`);
  });

  // Trimming deletes batches without reading them.
  if (name.startsWith('trimming')) continue;
  scenario(`${name} copies only a few large batches in each script`, async (stage) => {
    const { server, node, mostReads } = await withLargeEvents(stage, { batch: true, index_span: 16 });
    await operation(stage, node, server);
    const most = await mostReads();
    assert.ok(most > 0 && most <= 5, `one script has copied ${most} batches`);
  });
}

scenario('a node loads values that are too large for one page', async (stage) => {
  const server = await redisServer(stage, []);
  const [node] = await redisNodes(stage, 1, { ...latest, redis: { servers: [server.address], max_bytes: '4MiB' } });
  const channels = numbers(1, 12).map((number) => `s/${number}`);
  for (const channel of channels) await set(node, channel, large);
  await node.restart();
  for (const channel of channels) {
    assert.equal((await call(node, 'GET', `/values?channel=${channel}`)).json().values[channel], large);
  }
});

scenario('at maxmemory, only existing channels can be deleted and existing values removed', async (stage) => {
  const server = await redisServer(stage, []);
  const [node] = await redisNodes(stage, 1, { ...latest, redis: { servers: [server.address] } });
  await publish(node, '/publish/c', { data: 1 });
  for (const channel of ['s/1', 's/2', 's/3']) await set(node, channel, 'x');
  const savedRows = (rows) =>
    until(`${rows} saved values`, async () => Number(await server.cli('hlen', '{sse}:values')) === rows + 1);
  await savedRows(3);
  await server.cli('config', 'set', 'maxmemory', '1');

  assert.match(assertProblem(await post(node, 's/4', 'x'), 503).detail, /memory/);
  await remove(node, 's/1');
  assert.equal((await call(node, 'DELETE', '/channel/c')).status, 204);
  for (const path of ['/publish/s/none', '/channel/none']) assertProblem(await call(node, 'DELETE', path), 503);
  const removal = { channel: 's/2', event: 'sse-cluster-removed', data: '' };
  const { results } = (await batch(node, [{ channel: 's/4', data: 1 }, removal, { channel: 's/5', data: 1 }])).json();
  assert.deepEqual(
    results.map(({ status }) => status ?? 200),
    [503, 200, 503],
  );
  await have(node, { 's/3': 'x' });
  await savedRows(1);
});

scenario('a node that connects to a full Redis rejects events at once, and can make room', async (stage) => {
  const server = await redisServer(stage);
  const [node] = await redisNodes(stage, 1, { ...latest, redis: { servers: [server.address] } });
  for (const channel of ['s/1', 's/2']) await set(node, channel, 'x');
  await node.stop();
  await server.kill();
  server.args = [...server.args, '--maxmemory', '1'];
  await server.start();
  await node.start();
  await have(node, { 's/1': 'x', 's/2': 'x' });
  await remove(node, 's/1');
  assert.match(assertProblem(await post(node, 's/3', 'x'), 503).detail, /memory/);
  await have(node, { 's/2': 'x' });
  assert.equal(await node.metric('sse_log_up'), 0);
});
