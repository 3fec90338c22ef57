// `transport: redis` through many outages: nothing that was acknowledged is lost, nothing comes twice.
import assert from 'node:assert/strict';
import { call, json, publish, publishAll } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { assertWhole, crowd, redisNodes, redisServer, safe, sentinel } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const rounds = Number(process.env.SSE_ROUNDS ?? 100);

scenario(
  `a server that is killed ${rounds} times loses nothing`,
  async (stage) => {
    const server = await redisServer(stage);
    const nodes = await redisNodes(stage, 3, {
      redis: { servers: [server.address] },
      history: { max_events: 100_000, max_bytes: '256MiB' },
    });
    const all = await crowd(stage, nodes, { everyMs: 5 });
    for (let round = 0; round < rounds; round++) {
      await all.more(20);
      await pause(Math.random() * 100); // another moment each time
      await server.kill();
      await server.start();
    }
    await all.finish();
    assertWhole(all);
    assert.ok(all.watchers.every(({ moves }) => moves === 0));
    const acknowledged = all.publishers.reduce((sum, publisher) => sum + publisher.acknowledged.length, 0);
    console.log(`# ${rounds} kills, ${acknowledged} acknowledged events, none lost`);
  },
  { seconds: 60 + rounds * 3 },
);

scenario(
  'nodes that are killed or paused, in turn, miss nothing',
  async (stage) => {
    const server = await redisServer(stage);
    const nodes = await redisNodes(stage, 3, { redis: { servers: [server.address] } });
    const all = await crowd(stage, nodes.slice(0, 2));
    for (let round = 0; round < 10; round++) {
      await all.more(30);
      await nodes[2].kill();
      await nodes[round % 2].program.freeze();
      await pause(1000); // an outage
      nodes[round % 2].program.signal('SIGCONT');
      await nodes[2].start();
    }
    await all.finish();
    assertWhole(all);
  },
  { seconds: 90 },
);

scenario(
  'a node reconnects if the server hangs or its connection goes silent',
  async (stage) => {
    const server = await redisServer(stage);
    const proxy = await Proxy.to(server);
    stage.defer(async () => proxy.close());
    const redis = [`127.0.0.1:${proxy.port}`, server.address].map((address) => ({ servers: [address], timeout: '3s' }));
    const nodes = await redisNodes(stage, 2, { redis });
    const all = await crowd(stage, nodes);
    await all.more(20);
    proxy.hold();
    await all.more(20);
    await server.program.freeze();
    const begun = performance.now();
    const refused = await call(nodes[1], 'POST', '/publish/d', { body: '{"data":1}', headers: json });
    assert.equal(refused.status, 503);
    assert.ok(performance.now() - begun < 4000);
    await pause(5000); // until it is given up
    server.program.signal('SIGCONT');
    await all.more(20);
    await all.finish();
    assertWhole(all);
    await until('no warning is left', async () => {
      const { warnings } = await nodes[0].status();
      return !warnings.some(({ id }) => id === 'redis-away');
    });
  },
  { seconds: 60 },
);

scenario(
  'events that a failover loses cause a gap on all nodes',
  async (stage) => {
    const first = await redisServer(stage);
    const link = await Proxy.to(first);
    stage.defer(async () => link.close());
    const second = await redisServer(stage, [...safe, '--replicaof', '127.0.0.1', String(link.port)]);
    const sentinels = [await sentinel(stage, first, 1)];
    await until('the replica has joined', async () => /state=online/.test(await first.cli('info', 'replication')));
    const nodes = await redisNodes(stage, 3, { redis: { sentinels, master: 'main' } });
    const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
    await publish(nodes[0], '/publish/c', { data: 1 });
    await until('the replica has it', async () => (await second.cli('xlen', '{sse}:log')) === '1');
    link.cut();
    await publishAll(nodes[0], '/publish/c', [2, 3]);
    for (const reader of readers) assert.deepEqual(await reader.take(3), ['1', '2', '3']);
    await first.kill();
    const isMaster = async () => /role:master/.test(await second.cli('info', 'replication'));
    await until('the replica is the master', isMaster, 30000);
    const after = await until('a publish works', () => publish(nodes[1], '/publish/c', { data: 4 }).catch(() => false));
    for (const reader of readers) {
      assert.equal((await reader.next()).event, 'gap');
      assert.equal((await reader.next()).id, after);
    }
  },
  { seconds: 60 },
);
