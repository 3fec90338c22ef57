// Failovers outside a Redis Cluster in which the old master keeps running, so that nodes can tell what was lost.
import assert from 'node:assert/strict';
import { publish } from '../../harness/http.mjs';
import { assertWhole, crowd, redisNodes, redisServer } from '../../harness/redis.mjs';
import { infoField } from '../../harness/redis_cluster.mjs';
import { has, Put, readAll, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const slow = { seconds: 120 };
const settings = ['--repl-diskless-sync-delay', '0'];

async function startServers(stage, count) {
  const servers = await Promise.all(Array.from({ length: count }, () => redisServer(stage, settings)));
  return { servers, redis: { servers: servers.map(({ address }) => address), timeout: '25s' } };
}

async function catchUp(replica, master) {
  const isOnline = async () => (await master.cli('INFO')).includes(`port=${replica.port},state=online`);
  await until('the replica is online', isOnline, 30_000);
  await master.cli('INCR', 'marker');
  const marker = await master.cli('GET', 'marker');
  await until('the replica has caught up', async () => (await replica.cli('GET', 'marker')) === marker, 30_000);
}

async function replicate(replica, master) {
  await replica.cli('REPLICAOF', '127.0.0.1', String(master.port));
  await catchUp(replica, master);
}

async function failOver(master, replica) {
  assert.equal(await master.cli('FAILOVER', 'TO', '127.0.0.1', String(replica.port)), 'OK');
  await until('the roles are swapped', async () => (await infoField(master, 'master_link_status')) === 'up', 30_000);
}

/** Waits until a single node has read the master's current replication ID, which it does once a second. */
async function waitForInfoRequests(master) {
  await master.cli('CONFIG', 'RESETSTAT');
  let ownRequests = 0;
  await until('the node has read the replication ID', async () => {
    const calls = Number((await master.cli('INFO', 'commandstats')).match(/cmdstat_info:calls=(\d+)/)?.[1] ?? 0);
    return calls - ownRequests++ >= 2;
  });
}

for (const batch of [false, true]) {
  scenario(
    `FAILOVER there and back causes no gap or failed publish, and leaves a run intact (redis.batch: ${batch})`,
    async (stage) => {
      const { servers, redis } = await startServers(stage, 2);
      const [first, second] = servers;
      await replicate(second, first);
      const nodes = await redisNodes(stage, 2, { redis: { ...redis, batch } });
      const load = await crowd(stage, nodes, { batch: 3, everyMs: 10 });
      const writer = new Put(stage, nodes[0], '/publish/run?writer_timeout=5m').write('one,');
      await has(nodes[1], 'run', 4);
      await load.more(10);
      await failOver(first, second);
      await load.more(30);
      await failOver(second, first);
      await load.more(30);
      assert.equal((await writer.end('two')).status, 200);
      await load.finish();

      assertWhole(load);
      // A node waits only two seconds for the old master's last replies.
      const failed = load.publishers.flatMap(({ answers }) => answers).filter((a) => a.status !== 200 && a.ms < 2000);
      assert.deepEqual(failed, []);
      const [fresh] = await redisNodes(stage, 1, { redis });
      for (const node of [...nodes, fresh]) {
        assert.equal(shown(await readAll(stage, node, '/subscribe/run')).join(''), 'one,two[done]');
      }
    },
    slow,
  );
}

scenario(
  'FAILOVER of an empty log to a replica that was added after the node connected causes no gap',
  async (stage) => {
    const { servers, redis } = await startServers(stage, 2);
    const [first, second] = servers;
    const [node] = await redisNodes(stage, 1, { redis });
    const reader = await stage.subscribe(node, '/subscribe/c');
    await replicate(second, first);
    await waitForInfoRequests(first);
    await failOver(first, second);
    await publish(node, '/publish/c', { data: 1 });
    assert.equal((await reader.next()).data, '1');
  },
  slow,
);

/** What happens after `second` was promoted without the last write of `first`. */
const sequels = {
  'becomes a replica of the new one': ([first, second]) => replicate(first, second),
  async 'becomes a replica, and a lossless failover follows'([first, second, third]) {
    await replicate(first, second);
    await failOver(second, third);
    await replicate(first, third);
  },
};

for (const [name, sequel] of Object.entries(sequels)) {
  scenario(
    `a node that has not seen the lost event reports a gap if the old master ${name}`,
    async (stage) => {
      const { servers, redis } = await startServers(stage, 3);
      const [first, second, third] = servers;
      await replicate(second, first);
      await replicate(third, second);
      const [paused, writing] = await redisNodes(stage, 2, { redis });
      const reader = await stage.subscribe(paused, '/subscribe/c');
      await publish(paused, '/publish/c', { data: 1 });
      await reader.take(1);
      await paused.program.freeze();
      await writing.stop();
      await first.cli('CLIENT', 'KILL', 'TYPE', 'normal');
      await writing.start();
      await catchUp(second, first);
      await second.cli('REPLICAOF', 'NO', 'ONE');
      await publish(writing, '/publish/c', { data: 'lost' });
      await writing.kill();
      await catchUp(third, second);

      await sequel(servers);
      paused.program.signal('SIGCONT');
      assert.equal((await reader.next(30_000)).event, 'gap');
    },
    slow,
  );
}

scenario(
  'the proof of one failover does not hide a loss in a later one between the same servers',
  async (stage) => {
    const { servers, redis } = await startServers(stage, 2);
    const [first, second] = servers;
    await replicate(second, first);
    const [paused, writing] = await redisNodes(stage, 2, { redis });
    const reader = await stage.subscribe(paused, '/subscribe/c');
    await failOver(first, second);
    for (const node of [paused, writing]) await publish(node, '/publish/c', { data: 1 });
    assert.deepEqual(await reader.take(2), ['1', '1']);

    // This event ends the paused node's blocking read, so Redis keeps its connections open during the failovers.
    await paused.program.freeze();
    await publish(writing, '/publish/other', { data: 2 });
    await failOver(second, first);
    await publish(writing, '/publish/other', { data: 3 });
    await catchUp(second, first);
    await second.cli('REPLICAOF', 'NO', 'ONE');
    await publish(writing, '/publish/c', { data: 'lost' });
    await writing.kill();
    await first.kill();

    paused.program.signal('SIGCONT');
    assert.equal((await reader.next(15_000)).event, 'gap');
  },
  slow,
);
