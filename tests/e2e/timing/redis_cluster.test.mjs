// `transport: redis` on a Redis Cluster: crashes, interrupted migrations and resharding.
import assert from 'node:assert/strict';
import { Authority } from '../../harness/certificates.mjs';
import { assertOnceInOrder } from '../../harness/checker.mjs';
import { assertProblem, call, publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { redisNodes } from '../../harness/redis.mjs';
import { Migration, RedisCluster, infoField, leaseMs } from '../../harness/redis_cluster.mjs';
import { allLog, startLoad } from '../../harness/redis_cluster_load.mjs';
import { scenario } from '../../harness/stage.mjs';
import { batch } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const slow = { seconds: 240 };
const isUndeclared = (key) => !/:(log|head)$/.test(key);

async function assertOneGap({ more, finish, watchers, publishers }) {
  await more(10);
  await finish();
  for (const watcher of watchers) {
    assert.equal(watcher.gaps, 1, watcher.name);
    for (const publisher of publishers) assertOnceInOrder(watcher, publisher);
    const ids = watcher.seen.filter(({ p }) => p).map(({ id }) => id);
    assert.equal(new Set(ids).size, ids.length, 'an ID was used twice');
  }
}

/** Starts a node without waiting until it is ready. */
async function spawnNode(stage, redis) {
  const node = stage.prepare({ transport: 'redis', redis, http: { port: await freePort() } });
  node.spawn();
  await until('the node listens', () => node.findPort());
  return node;
}

scenario(
  'readers receive one gap when the master dies with unreplicated writes, although it was the only configured server',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    const load = await startLoad(stage, cluster, { servers: [(await cluster.masterOf()).address] });
    await cluster.killMaster(() => load.more(10));
    await assertOneGap(load);
  },
  slow,
);

scenario(
  'readers receive one gap after a forced failover that loses writes, although the old master keeps running',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    const load = await startLoad(stage, cluster);
    const master = await cluster.masterOf();
    const replica = await cluster.replicaOf(master);
    await replica.cli('CONFIG', 'SET', 'masteruser', 'nobody', 'masterauth', 'wrong');
    await master.cli('CLIENT', 'KILL', 'TYPE', 'replica');
    await load.more(10);
    await replica.cli('CLUSTER', 'FAILOVER', 'TAKEOVER');
    await until('the old master is a replica', async () => (await infoField(master, 'role')) === 'slave');
    await assertOneGap(load);
  },
  slow,
);

scenario(
  'a planned failover causes no gap even if no node was running',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    const [node] = await redisNodes(stage, 1, { redis: { servers: [cluster.servers[0].address] } });
    const id = await publish(node, '/publish/c', { data: 1 });
    await node.stop();
    await cluster.failOver();
    await cluster.healthy();
    await node.start();
    await publish(node, '/publish/c', { data: 2 });
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: id });
    assert.deepEqual(await reader.take(1), ['2']);
  },
  slow,
);

scenario(
  'redis-cli reshards a slot with 20,000 keys under load, and nothing is lost',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    // Resharding begins with the source's lowest slot, and this prefix has slot 0.
    const prefix = '06S';
    const load = await startLoad(stage, cluster, { prefix });
    for (let first = 0; first < 20_000; first += 500) {
      const lines = Array.from({ length: 500 }, (_, i) => ({ channel: `many/${first + i}`, data: 1 }));
      assert.equal((await batch(load.nodes[0], lines)).status, 200);
    }
    const [source, target] = cluster.servers;
    assert.equal(await cluster.masterOf(prefix), source);
    await cluster.manage('reshard', '--cluster-from', source.id, '--cluster-to', target.id, '--cluster-slots', '20');
    assert.equal(await cluster.masterOf(prefix), target);
    await load.assertNothingLost();
  },
  slow,
);

/** Each leaves some keys on the target. The pattern is what nodes report, and the number counts the gaps. */
const interruptions = {
  'is left half done': [/is being migrated/, async () => {}],
  'is cancelled half done': [/also has keys in it/, (cluster, migration) => migration.cancel()],
  // Valkey's replicas know about a migration, and those of Redis do not. The log moves twice, which causes a gap.
  'loses its source in a failover': [/also has keys in it|is being migrated/, (cluster) => cluster.failOver(), 1],
};

for (const [name, [reason, interrupt, gaps]] of Object.entries(interruptions)) {
  scenario(
    `nodes wait for the repair of a migration that ${name}, and nothing is lost`,
    async (stage) => {
      const cluster = await RedisCluster.start(stage);
      const load = await startLoad(stage, cluster);
      const migration = await cluster.beginMigration();
      await migration.moveKeys(isUndeclared);
      await allLog(load.nodes, /is being migrated/);
      await interrupt(cluster, migration);
      const late = await spawnNode(stage, { ...load.config.redis, timeout: '1s' });
      await allLog([...load.nodes, late], reason);
      assert.equal(await late.probe('/readyz'), 503);
      assertProblem(await call(late, 'POST', '/publish/c', { body: '1' }), 503);
      await migration.repair(await cluster.masterOf());
      await load.assertNothingLost(gaps);
    },
    slow,
  );
}

scenario(
  'a node that is paused while a migration starts and is cancelled waits for the repair, and nothing is lost',
  async (stage) => {
    const cluster = await RedisCluster.start(stage);
    const load = await startLoad(stage, cluster);
    const [paused, running] = load.nodes;
    await paused.program.freeze();
    await pause(200); // The other node stores events that the paused one has not read.
    const migration = await cluster.beginMigration();
    await migration.moveKeys(isUndeclared);
    await allLog([running], /is being migrated/);
    await pause(leaseMs);
    await migration.cancel();
    paused.program.signal('SIGCONT');
    await allLog(load.nodes, /also has keys in it/);
    await migration.repair();
    await load.assertNothingLost();
  },
  slow,
);

/** A node that reconnects waits three seconds for each of these servers if it does not respond. */
const bystanders = {
  'a replica': (cluster, master) => cluster.replicaOf(master),
  'an unrelated master': (cluster) => cluster.servers[0],
};

for (const [name, bystanderOf] of Object.entries(bystanders)) {
  scenario(
    `a node that is paused while it reconnects and waits for ${name} also notices a cancelled migration`,
    async (stage) => {
      const cluster = await RedisCluster.start(stage, { options: { 'cluster-node-timeout': 30_000 } });
      const master = await cluster.masterOf();
      const bystander = await bystanderOf(cluster, master);
      const [node] = await redisNodes(stage, 1, { redis: { servers: [master.address] } });
      await publish(node, '/publish/c', { data: 1 });
      await bystander.program.freeze();
      await master.cli('CLIENT', 'KILL', 'TYPE', 'normal');
      await pause(1500);
      await node.program.freeze();
      const migration = new Migration(await master.cli('CLUSTER', 'KEYSLOT', 'sse'), master, cluster.servers[2]);
      await migration.begin();
      assert.ok((await migration.moveKeys(isUndeclared)) > 0);
      await pause(leaseMs);
      await migration.cancel();
      node.program.signal('SIGCONT');
      await allLog([node], /also has keys in it/);
      bystander.program.signal('SIGCONT');
      await migration.repair();
      await publish(node, '/publish/c', { data: 2 });
    },
    slow,
  );
}

scenario(
  'a publish succeeds although the master stalls until the lease has expired',
  async (stage) => {
    const cluster = await RedisCluster.start(stage, { replicas: false, options: { 'cluster-node-timeout': 30_000 } });
    const master = await cluster.masterOf();
    const [node] = await redisNodes(stage, 1, { redis: { servers: [master.address] } });
    const reader = await stage.subscribe(node, '/subscribe/c');
    await master.program.freeze();
    const published = publish(node, '/publish/c', { data: 1 });
    await pause(leaseMs);
    master.program.signal('SIGCONT');
    await published;
    await publish(node, '/publish/c', { data: 2 });
    assert.deepEqual(await reader.take(2), ['1', '2']);
  },
  slow,
);

/** Promotes `replica`, and waits until `witness` knows that. */
async function takeOver(replica, witness) {
  await replica.cli('CLUSTER', 'FAILOVER', 'TAKEOVER');
  const isMaster = new RegExp(`^${replica.id} \\S+ master`, 'm');
  await until('the takeover is known', async () => isMaster.test(await witness.cli('CLUSTER', 'NODES')), 60_000);
}

/** Each ends a migration whose target has one key that its replica lacks, in a way that loses the key. */
const targetFailures = {
  async 'dies and is replaced'(migration, replica) {
    await migration.target.kill();
    await takeOver(replica, migration.source);
    migration.target = replica;
    await migration.repair();
  },
  async 'dies, and the migration is cancelled'({ slot, source, target }, replica) {
    await target.kill();
    await takeOver(replica, source);
    assert.equal(await source.cli('CLUSTER', 'SETSLOT', slot, 'STABLE'), 'OK');
  },
  async 'restarts without its data'(migration) {
    await migration.target.kill();
    await migration.target.start();
    await migration.repair();
  },
};

for (const [name, fail] of Object.entries(targetFailures)) {
  scenario(
    `readers receive a gap if the target of a migration ${name}`,
    async (stage) => {
      const cluster = await RedisCluster.start(stage);
      const load = await startLoad(stage, cluster, { batch: false });
      const migration = await cluster.beginMigration();
      await allLog(load.nodes, /is being migrated/);
      const replica = await cluster.replicaOf(migration.target);
      await replica.cli('CONFIG', 'SET', 'masteruser', 'nobody', 'masterauth', 'wrong');
      await migration.target.cli('CLIENT', 'KILL', 'TYPE', 'replica');
      assert.equal(await migration.moveKeys((key) => key.endsWith(':c:keyed')), 1);
      await fail(migration, replica);
      await assertOneGap(load);
    },
    slow,
  );
}

/** What the cluster announces, the names in its certificate, and the configured host. */
const announcements = {
  'host names': [{ 'cluster-preferred-endpoint-type': 'hostname' }, 'DNS:localhost', 'localhost'],
  'IP addresses that the certificate contains': [{}, 'IP:127.0.0.1', '127.0.0.1'],
  'no addresses': [{ 'cluster-preferred-endpoint-type': 'unknown-endpoint' }, 'DNS:localhost', 'localhost'],
};

for (const [name, [settings, names, host]] of Object.entries(announcements)) {
  scenario(
    `nodes follow a failover over TLS in a cluster that announces ${name}`,
    async (stage) => {
      const authority = new Authority(stage);
      const certificate = { ...authority.issue(names), authority: authority.file };
      const options = { 'cluster-announce-hostname': 'localhost', ...settings };
      const cluster = await RedisCluster.start(stage, { certificate, options });
      const servers = [`${host}:${cluster.servers[0].clientPort}`];
      const load = await startLoad(stage, cluster, { servers, tls: true, ca_file: authority.file });
      await cluster.failOver();
      await load.assertNothingLost();
    },
    slow,
  );
}

scenario(
  'a master whose certificate contains neither its address nor the configured name is rejected',
  async (stage) => {
    const authority = new Authority(stage);
    const certificate = { ...authority.issue('DNS:localhost'), authority: authority.file };
    const cluster = await RedisCluster.start(stage, { certificate, replicas: false });
    const master = await cluster.masterOf();
    const wrong = authority.issue('DNS:other.example');
    await master.cli('CONFIG', 'SET', 'tls-cert-file', wrong.certificate, 'tls-key-file', wrong.key);
    const servers = [`localhost:${cluster.servers.find((server) => server !== master).clientPort}`];
    const node = await spawnNode(stage, { servers, tls: true, ca_file: authority.file });
    await allLog([node], /no master of the Redis Cluster serves hash slot.*certificate/);
    assert.equal(await master.cli('DBSIZE'), '0');
  },
  slow,
);

scenario(
  'a node reloads its scripts, and warns about the eviction policy of the shard that it moves to',
  async (stage) => {
    const cluster = await RedisCluster.start(stage, { replicas: false });
    const load = await startLoad(stage, cluster);
    await (await cluster.masterOf()).cli('SCRIPT', 'FLUSH');
    await load.more(10);
    const migration = await cluster.beginMigration();
    await migration.target.cli('CONFIG', 'SET', 'maxmemory', '1gb', 'maxmemory-policy', 'allkeys-lru');
    await migration.finish();
    await allLog(load.nodes, /redis-evicts/);
    await load.assertNothingLost();
  },
  slow,
);

scenario(
  'a node does not follow a remembered address into another Redis Cluster',
  async (stage) => {
    const cluster = await RedisCluster.start(stage, { replicas: false });
    const [seed, master, reused] = cluster.servers;
    const nodes = await redisNodes(stage, 1, { redis: { servers: [seed.address] } });
    await Promise.all([seed.kill(), master.kill()]);
    await reused.cli('CLUSTER', 'RESET', 'HARD');
    await reused.cli('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
    await until('the other cluster is up', async () => /state:ok/.test(await reused.cli('CLUSTER', 'INFO')));
    await allLog(nodes, /belongs to another Redis Cluster/);
    assert.equal(await reused.cli('DBSIZE'), '0');
  },
  slow,
);

scenario(
  'a publish in flight succeeds if the master closes the blocked reader first, as it does in a failover',
  async (stage) => {
    const cluster = await RedisCluster.start(stage, { replicas: false });
    const master = await cluster.masterOf();
    const [node] = await redisNodes(stage, 1, { redis: { servers: [master.address], timeout: '25s' } });
    const [, reader] = await until('the node reads', async () =>
      (await master.cli('CLIENT', 'LIST')).match(/^id=(\d+) .*cmd=xread/m),
    );
    const pausedAt = Date.now();
    await master.cli('CLIENT', 'PAUSE', '600000', 'WRITE');
    const response = call(node, 'POST', '/publish/c', { body: '1', timeout: 60_000 });
    await until('the publish waits', () => node.metric('sse_log_waiting'));
    await master.cli('CLIENT', 'KILL', 'ID', reader);
    await master.cli('CLIENT', 'UNPAUSE');
    const { status } = await response;
    // The node waits only two seconds for outstanding replies.
    assert.ok(status === 200 || Date.now() - pausedAt >= 2000, `status ${status}`);
  },
  slow,
);
