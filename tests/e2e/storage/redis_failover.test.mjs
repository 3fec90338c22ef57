// `transport: redis`: failover to a replica, triggered by Sentinel or by an operator.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { publish, publishAll } from '../../harness/http.mjs';
import { here } from '../../harness/net.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer, safe, sentinel } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const says = async (server, what) => what.test(await server.cli('info', 'replication').catch(() => ''));

/** A master with a replica; `link` is the way between them. */
async function pair(stage, args = safe) {
  const first = await redisServer(stage, [...args, '--repl-diskless-sync-delay', '0']);
  const link = await Proxy.to(first);
  stage.defer(async () => link.close());
  const second = await redisServer(stage, [...args, '--replicaof', '127.0.0.1', String(link.port)]);
  await until('the replica has joined', () => says(second, /master_link_status:up/));
  second.args = first.args; // as a sentinel writes it down when it makes a replica the master
  return { first, second, link, redis: { servers: [first.address, second.address] } };
}

/** What a client gets that comes back with `id`: events by their data, up to `last`. */
async function missed(stage, node, id, last) {
  const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: id });
  const seen = [];
  while (seen.at(-1) !== last) {
    const event = await reader.next();
    seen.push(event.event === 'gap' ? 'gap' : event.data);
  }
  reader.close();
  return seen.join(' ');
}

scenario(
  'after a failover while no node was running, each earlier client receives one gap',
  async (stage) => {
    const { first, second, link, redis } = await pair(stage);
    const nodes = await redisNodes(stage, 2, { redis });
    const ids = await publishAll(nodes[0], '/publish/c', [1, 2, 3]);
    await until('the replica has them', async () => (await second.cli('xlen', '{sse}:log')) === '3');
    link.cut();
    ids.push(...(await publishAll(nodes[1], '/publish/c', ['lost', 'lost too'])));
    await Promise.all([first, ...nodes].map((each) => each.kill()));
    await second.cli('replicaof', 'no', 'one');
    await Promise.all(nodes.map((node) => node.start()));
    const after = await publish(nodes[0], '/publish/c', { data: 4 });
    for (const node of nodes) {
      assert.equal(await missed(stage, node, ids[0], '4'), '2 3 gap 4');
      assert.equal(await missed(stage, node, ids[2], '4'), 'gap 4');
      assert.equal(await missed(stage, node, ids[3], '4'), 'gap 4', 'the number of a lost event is not given again');
    }

    // Neither a restart of the server nor one of a node is a takeover.
    await second.kill();
    await second.start();
    await nodes[1].kill();
    await nodes[1].start();
    await publish(nodes[1], '/publish/c', { data: 5 });
    for (const node of nodes) {
      assert.equal(await missed(stage, node, after, '5'), '5');
      assert.equal(await missed(stage, node, ids[2], '5'), 'gap 4 5');
    }
  },
  { seconds: 60 },
);

scenario('a reader of the log receives one gap for the events that only the old master had', async (stage) => {
  const { first, second, link, redis } = await pair(stage);
  const [node] = await redisNodes(stage, 1, { redis, history: { max_events: 2 } });
  const ids = await publishAll(node, '/publish/c', [1, 2]);
  await until('the replica has them', async () => (await second.cli('xlen', '{sse}:log')) === '2');
  link.cut();
  await publishAll(node, '/publish/c', ['lost', 'lost', 'kept']);
  await first.kill();
  await second.cli('replicaof', 'no', 'one');
  await publish(node, '/publish/c', { data: 3 });
  assert.equal(await missed(stage, node, ids[0], '3'), '2 gap 3');
});

scenario(
  'each failover causes one gap, including a failover back to the old master',
  async (stage) => {
    const { first, second, link, redis } = await pair(stage);
    const nodes = await redisNodes(stage, 2, { redis });
    const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
    const start = await publish(nodes[0], '/publish/c', { data: 1 });
    for (const reader of readers) await reader.take(1);
    const takeOver = async (master, replica, data) => {
      await until('the replica has joined', () => says(replica, /master_link_status:up/));
      const length = (server) => server.cli('xlen', '{sse}:log');
      await until('the replica has all', async () => (await length(replica)) === (await length(master)));
      await master.kill();
      await replica.cli('replicaof', 'no', 'one');
      await publish(nodes[0], '/publish/c', { data });
      for (const reader of readers) {
        assert.equal((await reader.next(10000)).event, 'gap');
        assert.equal((await reader.next()).data, String(data));
      }
    };
    await takeOver(first, second, 2);
    link.cut();
    first.args = [...first.args, '--replicaof', '127.0.0.1', String(second.port)];
    await first.start();
    await takeOver(second, first, 3);
    for (const node of nodes) assert.equal(await missed(stage, node, start, '3'), 'gap 2 gap 3');
  },
  { seconds: 60 },
);

/** How `first` comes to leave out numbers while its replica takes over. */
const rivals = {
  async 'has restarted'(first) {
    await first.kill();
    await first.start();
  },
  // Its signatures then differ, as those of a second replica do.
  'has taken over too': (first) => first.cli('hdel', '{sse}:head', 'own'),
};
for (const [how, become] of Object.entries(rivals)) {
  scenario(`a node that moves to the new master from one that ${how} sends a gap`, async (stage) => {
    const { first, second, link, redis } = await pair(stage);
    const [late] = await redisNodes(stage, 1, { redis });
    await publish(late, '/publish/c', { data: 1 });
    await until('the replica has it', async () => (await second.cli('xlen', '{sse}:log')) === '1');
    link.cut();
    await become(first);
    await until('numbers are left out', () => first.cli('hget', '{sse}:head', 'skipped'));
    const ids = await publishAll(late, '/publish/c', ['lost', 'lost too']);
    const reader = await stage.subscribe(late, '/subscribe/c', { lastEventId: ids[1] });
    await second.cli('replicaof', 'no', 'one');
    const [early] = await redisNodes(stage, 1, { redis: { servers: [second.address] } });
    await publishAll(early, '/publish/c', [2, 3, 4, 5]);
    await first.kill();
    assert.equal((await reader.next()).event, 'gap');
    await until('an event of the new master comes', async () => {
      await publish(early, '/publish/c', { data: 6 });
      return reader.datas.includes('6');
    });
  });
}

scenario('without sentinels a node leaves a master that has lost its replicas for the next one', async (stage) => {
  const { first, second, redis } = await pair(stage);
  const [node] = await redisNodes(stage, 1, { redis });
  const id = await publish(node, '/publish/c', { data: 1 });
  await until('the replica has it', async () => (await second.cli('xlen', '{sse}:log')) === '1');
  await first.cli('config', 'set', 'min-replicas-to-write', '1');
  await second.cli('replicaof', 'no', 'one');
  await until('the first is alone', () => says(first, /connected_slaves:0/));
  await publish(node, '/publish/c', { data: 2 });
  assert.equal(await missed(stage, node, id, '2'), 'gap 2');
  assert.equal(await first.cli('xlen', '{sse}:log'), '1');
});

scenario('a node leaves a master for the one that the sentinels report, also over IPv6', async (stage) => {
  const first = await redisServer(stage);
  const second = await redisServer(stage, safe, { ...here, address: '::1' });
  const watch = await sentinel(stage, first, 1);
  const [node] = await redisNodes(stage, 1, { redis: { sentinels: [watch], master: 'main' } });
  await publish(node, '/publish/c', { data: 1 });
  const tell = (...words) => promisify(execFile)('redis-cli', ['-p', watch.split(':')[1], 'sentinel', ...words]);
  await tell('remove', 'main');
  await tell('monitor', 'main', '::1', String(second.port), '1');
  await until('the node has moved', async () => (await second.cli('exists', '{sse}:head')) === '1');
  await publish(node, '/publish/c', { data: 2 });
  assert.equal(await second.cli('xlen', '{sse}:log'), '1');
  assert.equal(await first.cli('xlen', '{sse}:log'), '1', 'it is well, and gets nothing more');
});

scenario('a restart from a snapshot and a reconnecting replica are not mistaken for a failover', async (stage) => {
  const { first, second, link } = await pair(stage, []);
  const [node] = await redisNodes(stage, 1, { redis: { servers: [first.address] } });
  const id = await publish(node, '/publish/c', { data: 1 });
  link.cut();
  link.restore();
  await until('the replica is back', () => says(second, /master_link_status:up/));
  await first.cli('save');
  await first.kill();
  await first.start();
  assert.ok(await says(first, /master_replid2:(?!0{40})/), 'it remembers its former name');
  await publish(node, '/publish/c', { data: 2 });
  assert.equal(await missed(stage, node, id, '2'), '2');
});

scenario('repeated restarts from one snapshot assign higher numbers each time', async (stage) => {
  const server = await redisServer(stage, []);
  const [node] = await redisNodes(stage, 1, { redis: { servers: [server.address] } });
  await publish(node, '/publish/c', { data: 1 });
  await server.cli('save');
  const crash = async () => {
    for (const each of [node, server]) await each.kill();
    for (const each of [server, node]) await each.start();
  };
  for (let start = 0; start < 6; start++) {
    const id = await publish(node, '/publish/c', { data: 'lost' });
    await crash();
    const [next] = await publishAll(node, '/publish/c', [2, 3]);
    assert.ok(parseInt(next) > parseInt(id), `pages would take ${next} for a repeat, as they have ${id}`);
    assert.match(await missed(stage, node, id, '3'), /2 3$/);
  }
});

scenario('events that an operator trims cause a gap, also on a node that started later', async (stage) => {
  const server = await redisServer(stage);
  const redis = { servers: [server.address] };
  const [node] = await redisNodes(stage, 1, { redis, history: { max_events: 1 } });
  const ids = await publishAll(node, '/publish/c', [1, 2, 3, 4, 5, 6]);
  await until('the node has looked', async () => Number(await server.cli('hget', '{sse}:head', 'oldest')) === 1);
  await server.cli('xtrim', '{sse}:log', 'maxlen', '2');
  assert.equal(await missed(stage, node, ids[1], '6'), 'gap 5 6');
  assert.equal(await missed(stage, node, ids[3], '6'), '5 6');
  const [fresh] = await redisNodes(stage, 1, { redis });
  assert.equal(await missed(stage, fresh, ids[1], '6'), 'gap 5 6');
});
