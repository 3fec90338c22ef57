// Nodes on a Redis Cluster with a workload that uses every kind of key, and the check that nothing was lost.
import assert from 'node:assert/strict';
import { Watcher, assertAll } from './checker.mjs';
import { call, publish } from './http.mjs';
import { crowd, redisNodes } from './redis.mjs';
import { isIn, put, readAll, shown } from './runs.mjs';
import { have, latest, setMany } from './values.mjs';
import { until } from './wait.mjs';

const valueCount = 40;
const withKey = { 'idempotency-key': 'before-the-move' };

/** Waits until every node has logged `pattern`. @param {import('./node.mjs').Node[]} nodes @param {RegExp} pattern */
export const allLog = (nodes, pattern) =>
  until(`the nodes log ${pattern}`, () => nodes.every(({ log }) => pattern.test(log)), 30_000);

/**
 * Starts two nodes, stores values, a run and an idempotency key, and keeps publishing and reading.
 * @param {import('./stage.mjs').Stage} stage
 * @param {import('./redis_cluster.mjs').RedisCluster} cluster
 * @param {object} [options] More `redis.*` options.
 */
export async function startLoad(stage, cluster, options = {}) {
  const redis = { servers: [cluster.servers[0].address], timeout: '25s', ...options };
  const config = { redis, ...latest, history: { max_events: 5 } };
  const nodes = await redisNodes(stage, 2, config);
  await setMany(nodes[0], valueCount);
  await put(nodes[0], '/publish/run', 'some text');
  await isIn(nodes[1], 'run', 'done');
  const keyed = await publish(nodes[0], '/publish/keyed', { data: 1 }, withKey);
  const load = await crowd(stage, nodes, { batch: 3, everyMs: 60, insist: true, givesUpMs: 60_000 });
  await load.more(10);

  /** Readers have received every event once and so many gaps, and a new node finds everything in Redis. */
  async function assertNothingLost(gaps = 0) {
    await load.more(10);
    await load.finish();
    const [fresh] = await redisNodes(stage, 1, config);
    // This comes first, because the key expires after two minutes.
    assert.deepEqual(await publish(fresh, '/publish/keyed', { data: 1 }, withKey), keyed);
    const reader = new Watcher([fresh], 'the reader of the history', { begins: 'earliest' });
    stage.defer(() => reader.close());
    await until('the history is read', () => load.publishers.every((publisher) => reader.has(publisher)), 30_000);
    const idsOf = ({ seen }) => seen.filter(({ p }) => p).map(({ id }) => id);
    for (const watcher of [...load.watchers, reader]) {
      for (const publisher of load.publishers) assertAll(watcher, publisher);
      assert.equal(watcher.gaps, gaps, `the gaps of ${watcher.name}`);
      assert.deepEqual(idsOf(watcher), idsOf(load.watchers[0]));
    }
    await have(fresh, Object.fromEntries(Array.from({ length: valueCount }, (_, i) => [`s/${i}`, '1'])));
    assert.deepEqual(shown(await readAll(stage, fresh, '/subscribe/run')), ['some text', '[done]']);
    const { events } = (await call(fresh, 'GET', '/events?channel=s/7&last_event_id=earliest')).json();
    assert.equal(events.length, 1 + gaps);
    const lossReport = gaps > 0 ? /redis-other-log/ : /redis-other-log|values-incomplete/;
    for (const { log } of nodes) assert.doesNotMatch(log, lossReport);
  }
  return { ...load, nodes, config, assertNothingLost };
}
