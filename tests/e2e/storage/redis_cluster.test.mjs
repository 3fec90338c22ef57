// `transport: redis` on a Redis Cluster. The slower faults are in ../timing/redis_cluster.test.mjs.
import assert from 'node:assert/strict';
import { Authority } from '../../harness/certificates.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { redisNodes } from '../../harness/redis.mjs';
import { RedisCluster } from '../../harness/redis_cluster.mjs';
import { allLog, startLoad } from '../../harness/redis_cluster_load.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const slow = { seconds: 180 };

for (const batch of [false, true]) {
  scenario(
    `a planned failover and migrations cause no gap, duplicate or failed publish (redis.batch: ${batch})`,
    async (stage) => {
      const cluster = await RedisCluster.start(stage);
      const load = await startLoad(stage, cluster, { batch });
      const promoted = await cluster.failOver();
      await load.more(10);

      // The log and its metadata stay, so only the undeclared keys of the scripts are missing.
      const migration = await cluster.beginMigration();
      const length = await promoted.cli('XLEN', '{sse}:log');
      assert.ok((await migration.moveKeys((key) => !/:(log|head)$/.test(key))) > 0);
      await allLog(load.nodes, /hash slot \d+ is being migrated/);
      assert.equal(await promoted.cli('XLEN', '{sse}:log'), length);
      await migration.finish();
      await load.more(10);

      // A target that was once a replica must not look like a failover.
      await (await cluster.beginMigration('sse', promoted)).finish();
      await load.assertNothingLost();
      // A publish fails if it waits longer than `redis.timeout`, or if Redis does not respond for two seconds.
      const answers = load.publishers.flatMap((publisher) => publisher.answers);
      assert.deepEqual(
        answers.filter(({ status, ms }) => status !== 200 && ms < 2000),
        [],
      );
    },
    slow,
  );
}

scenario(
  'nodes start from any server, also after one that is down, and prefixes keep deployments apart',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    const down = `127.0.0.1:${await freePort()}`;
    const redis = cluster.servers.map(({ address }, i) => ({ servers: i === 0 ? [down, address] : [address] }));
    const nodes = await redisNodes(stage, redis.length, { redis });
    const [other] = await redisNodes(stage, 1, { redis: { ...redis[1], prefix: 'shop' } });
    assert.notEqual(await cluster.masterOf('shop'), await cluster.masterOf('sse'));
    const reader = await stage.subscribe(nodes[0], '/subscribe/c');
    const otherReader = await stage.subscribe(other, '/subscribe/c');
    for (const [i, node] of nodes.entries()) await publish(node, '/publish/c', { data: i });
    await publish(other, '/publish/c', { data: 100 });
    await publish(nodes[0], '/publish/c', { data: 6 });
    assert.deepEqual(await reader.take(7), ['0', '1', '2', '3', '4', '5', '6']);
    assert.deepEqual(await otherReader.take(1), ['100']);

    // Braces in a channel name do not change the slot, because Redis uses the first pair.
    await publish(nodes[0], `/publish/${encodeURIComponent('{a}')}`, { data: 1 });
    const sizes = await Promise.all(cluster.servers.slice(0, 3).map((server) => server.cli('DBSIZE')));
    assert.equal(sizes.filter((size) => size !== '0').length, 2);
  },
  slow,
);

scenario(
  'a node follows IP addresses with a certificate for the configured name, as a user with the documented permissions',
  async (stage) => {
    const authority = new Authority(stage);
    const certificate = { ...authority.issue('DNS:localhost'), authority: authority.file };
    const cluster = await RedisCluster.start(stage, { certificate, replicas: false });
    const grant = (rules) =>
      Promise.all(cluster.servers.map((server) => server.cli('ACL', 'SETUSER', 'sse', ...rules.split(' '))));
    await grant('on >secret ~{sse}:* +@read +@write +@scripting -@dangerous +info +time');
    const redis = { tls: true, ca_file: authority.file, user: 'sse', password: 'secret' };
    const prepare = async (host) => {
      const servers = [`${host}:${cluster.servers[0].clientPort}`];
      const config = { transport: 'redis', redis: { ...redis, servers }, history: { max_events: 1 } };
      const node = stage.prepare({ ...config, http: { port: await freePort() } });
      node.spawn();
      await until('the node listens', () => node.findPort());
      return node;
    };
    const node = await prepare('localhost');
    await allLog([node], /NOPERM.*also needs \+cluster\|shards/);
    await grant('+cluster|shards +cluster|countkeysinslot');
    await until('the node is ready', async () => (await node.probe('/readyz')) === 200, 30_000);

    const ids = await publishAll(node, '/publish/c', [1, 2]);
    await (await cluster.beginMigration()).finish();
    const retry = { body: '3', headers: { 'idempotency-key': 'k' }, timeout: 30_000 };
    await until('a publish succeeds', async () => (await call(node, 'POST', '/publish/c', retry)).status === 200);
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[0] });
    assert.deepEqual(await reader.take(2), ['2', '3']);

    await allLog([await prepare('127.0.0.1')], /certificate/);
  },
  slow,
);
