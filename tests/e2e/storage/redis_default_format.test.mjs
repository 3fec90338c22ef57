// Which format a Redis log gets if `redis.batch` is not set.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { publish } from '../../harness/http.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { RedisCluster } from '../../harness/redis_cluster.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

const entries = '1';
const batches = '3';
const formatOf = (server) => server.cli('hget', '{sse}:head', 'format');

let started = 0;
function startNode(stage, server, options = {}, processOptions = {}) {
  const redis = { servers: [server.address], ...options };
  return stage.node({ node: { name: `n${++started}` }, transport: 'redis', redis }, processOptions);
}

/** Publishes on each node, and asserts that all nodes deliver those events. */
async function assertShared(stage, nodes, channel) {
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, `/subscribe/${channel}`)));
  for (const [data, node] of nodes.entries()) await publish(node, `/publish/${channel}`, { data });
  for (const reader of readers) assert.deepEqual(await reader.take(nodes.length), Object.keys(nodes));
}

/** A stream that opens after the node has noticed the loss, but before it has entered the new log, receives a `gap`. */
async function awaitNewLog(node) {
  await node.logged(/redis-other-log[^]*log-entered/);
  await publish(node, '/publish/other', { data: 'the line is logged just before the change takes effect' });
}

async function flush(server, nodes) {
  await server.cli('flushall');
  for (const node of nodes) await awaitNewLog(node);
}

describe('the format of a Redis log', { concurrency: 3 }, () => {
  scenario(
    'a node without the option never switches an existing log',
    async (stage) => {
      const server = await redisServer(stage, []);
      await (await startNode(stage, server, { batch: false })).stop();
      const node = await startNode(stage, server);
      await pause(12_000); // `redis.batch: true` switches after ten seconds
      await assertShared(stage, [node], 'c');
      assert.equal(await formatOf(server), entries);
    },
    { seconds: 60 },
  );

  for (const [options, format] of [
    [{}, batches],
    [{ batch: false }, entries],
    [{ pack: true }, entries],
    [{ pack: true, batch: true }, batches],
  ]) {
    scenario(
      `${JSON.stringify(options)} creates format ${format}, which other nodes keep after a loss`,
      async (stage) => {
        const server = await redisServer(stage, []);
        const creator = await startNode(stage, server, options);
        const node = await startNode(stage, server);
        await assertShared(stage, [creator, node], 'before');
        assert.equal(await formatOf(server), format);

        await creator.stop();
        await flush(server, [node]);
        await assertShared(stage, [node], 'after');
        assert.equal(await formatOf(server), format, 'a running node remembers the format');

        await node.stop();
        await server.cli('del', '{sse}:log');
        await startNode(stage, server);
        assert.equal(await formatOf(server), format, 'a starting node finds it in the metadata');
      },
    );
  }

  for (const missing of ['-@sortedset', '-getrange']) {
    scenario(`a new log has no batches if the node's ACL has ${missing}`, async (stage) => {
      const server = await redisServer(stage, []);
      await server.cli('acl', 'setuser', 'sse', 'on', '>secret', '~{sse}:*', '+@all', missing);
      const node = await startNode(stage, server, { user: 'sse', password: 'secret' });
      await assertShared(stage, [node], 'c');
      assert.equal(await formatOf(server), entries);
    });
  }

  scenario('nodes with redis.batch=false or redis.pack follow a log with batches', async (stage) => {
    const server = await redisServer(stage, []);
    const nodes = [];
    for (const options of [{}, { batch: false }, { pack: true }]) nodes.push(await startNode(stage, server, options));
    await assertShared(stage, nodes, 'c');
    assert.equal(await formatOf(server), batches);
  });

  scenario(
    'without batches, a restart skips fewer numbers than a failover, also for a starting node',
    async (stage) => {
      const server = await redisServer(stage);
      await (await startNode(stage, server, { batch: false })).stop();
      await server.kill();
      await server.start();
      await startNode(stage, server);
      const last = Number(await server.cli('hget', '{sse}:head', 'last'));
      assert.ok(last >= 1e6 && last < 1e7, `the log continues at ${last}`);
    },
  );

  scenario(
    'a new log in a Redis Cluster has batches',
    async (stage) => {
      const cluster = await RedisCluster.start(stage);
      const node = await startNode(stage, cluster.servers[0]);
      await assertShared(stage, [node], 'c');
      assert.equal(await node.metric('sse_redis_batches'), 1);
    },
    { seconds: 60 },
  );

  released(
    'a release reads and extends a new log, and both versions recover if Redis is emptied',
    async (stage, release) => {
      const server = await redisServer(stage, []);
      const node = await startNode(stage, server);
      const lastEventId = await publish(node, '/publish/c', { data: 1 });
      await publish(node, '/publish/c', { data: 2 });
      const old = await startNode(stage, server, {}, release.options);
      assert.deepEqual(await (await stage.subscribe(old, '/subscribe/c', { lastEventId })).take(1), ['2']);
      await assertShared(stage, [node, old], 'before');
      assert.equal(await formatOf(server), batches);

      // The release recreates the log in its own default format.
      await node.program.freeze();
      await flush(server, [old]);
      node.program.signal('SIGCONT');
      await awaitNewLog(node);
      await assertShared(stage, [node, old], 'after');
    },
    { only: (release) => release.supports('redis-batches') },
  );

  released(
    'a release keeps working if an upgraded node recreates their log',
    async (stage, release) => {
      const server = await redisServer(stage, []);
      const old = await startNode(stage, server, {}, release.options);
      const node = await startNode(stage, server);
      const format = await formatOf(server);
      await old.program.freeze();
      await flush(server, [node]);
      old.program.signal('SIGCONT');
      await awaitNewLog(old);
      await assertShared(stage, [node, old], 'c');
      assert.equal(await formatOf(server), format);
    },
    { only: (release) => release.has('transport-redis') },
  );
});
