// After a failover, PostgreSQL and Redis report the last event that survived. Runs and Durable Streams then continue
// from what the log has, and only the readers that lost something are notified.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from '../../harness/cluster.mjs';
import { hasGap } from '../../harness/cut_off.mjs';
import { folder } from '../../harness/disk.mjs';
import { contentOf, durable, expect, offsetOf } from '../../harness/durable.mjs';
import { exported, urlOf } from '../../harness/exports.mjs';
import { run } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { assertRefused, has, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { transports } from '../../harness/transports.mjs';
import { have, latest, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const config = durable(latest);

// Each fixture has two nodes. `detach()` stops the replication, and returns a function that switches to the replica.

async function onPostgres(stage) {
  const setup = { size: 2, config, serverSettings: { postgres: { pooled: true } } };
  const { nodes, server, storage } = await startCluster(stage, transports.postgres, setup);
  const replica = await server.replica(stage);
  const detach = async () => {
    await replica.catchUpWith(server);
    await replica.promote();
    return async () => {
      await storage.pooler.pause();
      await server.kill();
      await storage.pooler.moveTo(replica);
    };
  };
  const switchBack = async () => {
    await server.start();
    await storage.pooler.pause();
    await replica.kill();
    await storage.pooler.moveTo(server);
  };
  return { nodes, detach, switchBack };
}

async function onRedis(stage, batch) {
  const master = await redisServer(stage, ['--repl-diskless-sync-delay', '0']);
  const replication = await Proxy.to(master);
  stage.defer(() => replication.close());
  const replica = await redisServer(stage, ['--replicaof', '127.0.0.1', String(replication.port)]);
  const servers = [master, replica].map(({ port }) => `127.0.0.1:${port}`);
  const nodes = await redisNodes(stage, 2, { ...config, redis: { servers, batch } });
  const detach = async () => {
    await master.cli('set', 'marker', 'copied');
    await until('the replica has caught up', async () => /copied/.test(await replica.cli('get', 'marker')), 30_000);
    replication.cut();
    return async () => {
      await master.kill();
      await replica.cli('replicaof', 'no', 'one');
    };
  };
  return { nodes, detach };
}

const fixtures = {
  postgres: onPostgres,
  redis: (stage) => onRedis(stage, false),
  'redis with batches': (stage) => onRedis(stage, true),
};

/** Switches servers, and waits until an ordinary subscriber of each node has its gap, and the nodes work again. */
async function failOver(stage, nodes, switchServers) {
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/news')));
  await switchServers();
  await until('the gap of the failover', () => readers.every(hasGap), 30_000);
  for (const node of nodes) await until('the node accepts events', () => set(node, 'news', 'x').catch(() => false));
  await have(nodes, { 's/1': 'value' });
}

const upload = (node, channel, end, offset, body, timeout = '5m') =>
  put(node, `/publish/${channel}?end=${end}&writer_timeout=${timeout}`, body, { ...key(), 'upload-offset': offset });

async function write(...request) {
  const response = await upload(...request);
  assert.equal(response.status, 200, JSON.stringify(response));
}

const textAt = async (stage, node, channel, lastEventId) =>
  shown(await readAll(stage, node, `/subscribe/${channel}`, { lastEventId })).join(' ');

async function imported(stage, text) {
  const target = { ...latest, transport: 'disk', disk: { path: folder(stage) } };
  const [file, configFile] = ['export.ndjson', 'config.json'].map((name) => join(folder(stage), name));
  writeFileSync(file, text);
  writeFileSync(configFile, JSON.stringify(target));
  const { code, stderr } = await run(['import', file, '--config', configFile]);
  assert.equal(code, 0, stderr);
  return stage.prepare(target).start();
}

async function losesNothing(stage, { nodes, detach }) {
  const [a, b] = nodes;
  await set(a, 's/1', 'value');
  await write(a, 'run', 'pause', 0, 'a');
  await write(a, 'posted', 'pause', 0, 'a');
  await set(a, 'posted', 'post');
  await write(a, 'between', 'false', 0, 'a');
  const offset = offsetOf(await expect(201, a, 'PUT', 'stream', 'a'));
  const live = await stage.subscribe(b, '/subscribe/run');
  const { id } = await live.next();
  const following = await stage.subscribe(b, `/v1/stream/stream?offset=${offset}&live=sse`, { raw: true });

  await failOver(stage, nodes, await detach());
  await write(b, 'run', 'true', 1, 'b');
  await write(b, 'posted', 'true', 1, 'b');
  assert.equal((await put(b, '/publish/between', 'b')).status, 200);
  await expect(204, a, 'POST', 'stream', 'b');

  await live.end();
  assert.deepEqual(shown(live), ['a', 'b', '[done]']);
  await until('the open Durable Streams read continues', () => following.datas.includes('b'));
  // This node keeps so few channels that it must read the runs from the log.
  await b.stop();
  const fresh = await stage.prepare({ ...b.config, limits: { channels: 2 } }).start();
  for (const node of [a, fresh]) {
    assert.equal(await textAt(stage, node, 'run'), 'a b [done]');
    assert.equal(await textAt(stage, node, 'run', id), 'b [done]');
    assert.equal(await textAt(stage, node, 'posted'), 'a post gap b [done]');
    assert.equal(await textAt(stage, node, 'between'), 'a gap b [done]');
    assert.equal(await contentOf(node, 'stream', offset), 'b');
  }

  await warns(a, /values-incomplete/);
  const { text, stderr } = await exported(a, '--skip-durable-streams');
  assert.match(stderr, /current values may be stale/);
  assert.match(stderr, /skipped 2 finished runs[^]*, 1 finished run,/);
  assert.equal(await textAt(stage, await imported(stage, text), 'run'), 'a b [done]');
}

async function losesWrites(stage, { nodes, detach }) {
  const [a, b] = nodes;
  await set(a, 's/1', 'value');
  for (const channel of ['resent', 'cut', 'untouched']) await write(a, channel, 'pause', 0, 'a');
  const kept = offsetOf(await expect(201, a, 'PUT', 'stream', 'a'));
  const live = await stage.subscribe(b, '/subscribe/resent');
  const earlierRun = await put(a, '/publish/renewed', 'a');
  const switchServers = await detach();
  const lostRun = await put(a, '/publish/renewed?new=true&end=pause&writer_timeout=5m', 'b', key());
  for (const channel of ['resent', 'cut']) await write(a, channel, 'pause', 1, 'b');
  const lost = offsetOf(await expect(204, a, 'POST', 'stream', 'b'));
  await write(a, 'vanished', 'true', 0, 'a', '1s');
  await has(b, 'vanished', 1);
  const [first, second] = [await live.next(), await live.next()];

  await failOver(stage, nodes, switchServers);
  await until('the reader of the lost chunk has a gap', () => hasGap(live));
  assertRefused(await upload(a, 'resent', 'true', 2, 'c'), 409, 'offset-mismatch');
  await write(a, 'resent', 'true', 1, 'bc');
  await write(a, 'untouched', 'true', 1, 'b');
  assert.equal((await stop(a, 'cut', 'true')).status, 200);
  await expect(204, a, 'POST', 'stream', 'c');

  await b.restart();
  for (const node of nodes) {
    assert.equal(await textAt(stage, node, 'resent'), 'a bc [done]');
    assert.equal(await textAt(stage, node, 'resent', first.id), 'bc [done]');
    assert.equal(await textAt(stage, node, 'resent', second.id), 'gap bc [done]');
    assert.equal(await textAt(stage, node, 'untouched'), 'a b [done]');
    assert.equal(await textAt(stage, node, 'cut'), 'a gap [done]');
    assert.equal(await textAt(stage, node, 'vanished'), 'gap [lost]');
    const resumeRenewed = ({ id }) => readAll(stage, node, '/subscribe/renewed', { lastEventId: id });
    const notified = await resumeRenewed(lostRun);
    assert.deepEqual(shown(notified), ['gap']);
    for (const last of [notified.events[0], earlierRun]) assert.equal((await resumeRenewed(last)).status, 204);
    assert.equal(await contentOf(node, 'stream'), 'ac');
    assert.equal(await contentOf(node, 'stream', kept), 'c');
    await expect(410, node, 'GET', `stream?offset=${lost}`);
  }

  assert.equal(await a.metric('sse_channel_bounded_holes'), 1);
  await until('only one vanished run has not ended', async () => (await a.metric('sse_channel_vanished_runs')) === 1);
  await warns(a, /values-incomplete/);
  const refused = await run(['export', '-', urlOf(a), '--skip-durable-streams']);
  assert.notEqual(refused.code, 0);
  assert.match(refused.stderr, /--accept-incomplete-values/);
  const { stderr } = await exported(a, '--skip-durable-streams', '--accept-incomplete-values');
  assert.match(stderr, /skipped 2 finished runs[^]*, 3 finished runs,/);
}

for (const [name, start] of Object.entries(fixtures)) {
  const test = (title, body) =>
    scenario(`${name}: ${title}`, async (stage) => body(stage, await start(stage)), {
      seconds: 120,
      skip: transports[name]?.skip,
    });
  test('a failover that loses nothing does not disturb runs, Durable Streams or exports', losesNothing);
  test('after a failover that loses writes, all nodes continue from what the log has', losesWrites);
}

scenario(
  'postgres: after a return to the old primary, all nodes continue from the writes that had seemed lost',
  async (stage) => {
    const { nodes, detach, switchBack } = await onPostgres(stage);
    const [a, b] = nodes;
    await set(a, 's/1', 'value');
    await write(a, 'run', 'pause', 0, 'a');
    await expect(201, a, 'PUT', 'stream', 'a');
    const switchServers = await detach();
    await write(a, 'run', 'pause', 1, 'b');
    await write(a, 'finished', 'true', 0, 'a');
    await expect(204, a, 'POST', 'stream', 'b');
    await failOver(stage, nodes, switchServers);
    assert.equal(await contentOf(a, 'stream'), 'a');
    // This node has never seen the writes that return.
    await b.restart();
    assert.equal(await contentOf(b, 'stream'), 'a');

    await failOver(stage, nodes, switchBack);
    await write(a, 'run', 'true', 0, 'abc');
    await expect(204, b, 'POST', 'stream', 'c');
    for (const node of nodes) {
      assert.equal(await textAt(stage, node, 'run'), 'a b c [done]');
      assert.equal(await textAt(stage, node, 'finished'), 'a [done]');
      assert.equal(await contentOf(node, 'stream'), 'abc');
    }
  },
  { seconds: 120, skip: transports.postgres.skip },
);
