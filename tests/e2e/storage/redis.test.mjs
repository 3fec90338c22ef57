// `transport: redis`: nodes whose events are kept and numbered by a Redis server.
import assert from 'node:assert/strict';
import { Authority } from '../../harness/certificates.mjs';
import { assertOnceInOrder, lostOf } from '../../harness/checker.mjs';
import { assertProblem, call, json, ndjson, publish, publishAll } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { assertWhole, crowd, readyToFailOver, redisNodes, redisServer, safe, sentinel } from '../../harness/redis.mjs';
import { countStored } from '../../harness/redis_batches.mjs';
import { scenario } from '../../harness/stage.mjs';
import { startUnready, warns } from '../../harness/warnings.mjs';
import { pause, until } from '../../harness/wait.mjs';

const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => String(from + i));
const range = (from, to) => numbers(from, to).map(Number);

scenario('a server that is killed under load loses nothing, and no stream ends', async (stage) => {
  const server = await redisServer(stage);
  const nodes = await redisNodes(stage, 3, { redis: { servers: [server.address] } });
  const all = await crowd(stage, nodes);
  for (let round = 0; round < 3; round++) {
    await all.more(100);
    await server.kill();
    for (const node of nodes) await until('it notices the outage', async () => !(await node.metric('sse_redis_up')));
    assert.deepEqual(await Promise.all(nodes.map((node) => node.probe('/readyz'))), [200, 200, 200]);
    await server.start();
  }
  await all.more(100);
  await all.finish();
  assertWhole(all);
  assert.ok(all.watchers.every(({ moves }) => moves === 0));
});

scenario('a node that is paused for some seconds misses nothing', async (stage) => {
  const server = await redisServer(stage);
  const nodes = await redisNodes(stage, 3, { redis: { servers: [server.address] } });
  const all = await crowd(stage, nodes);
  await all.more(50);
  await nodes[1].program.freeze();
  await pause(3000); // as a machine that is moved
  nodes[1].program.signal('SIGCONT');
  await all.more(50);
  await all.finish();
  assertWhole(all);
});

scenario(
  'a client that moves to a node without access to the log waits there for its missing events',
  async (stage) => {
    const server = await redisServer(stage);
    const cable = await Proxy.to(server);
    stage.defer(() => cable.close());
    const redis = [server.address, `127.0.0.1:${cable.port}`].map((address) => ({ servers: [address] }));
    const [a, b] = await redisNodes(stage, 2, { redis, stream: { heartbeat: '1s' } });
    const reader = await stage.subscribe(a, '/subscribe/c');
    await publish(a, '/publish/c', { data: 1 });
    await reader.take(1);
    for (const lose of ['cut', 'hold']) {
      cable[lose]();
      await publish(a, '/publish/c', { data: lose });
      const { id } = await reader.next();
      const moved = await stage.subscribe(b, '/subscribe/c', { lastEventId: id });
      await until('heartbeats', () => moved.blocks.length > 3);
      assert.equal(moved.blocks.at(-1).id, id, 'the client can go on from there on any node');
      await publish(a, '/publish/c', { data: 'after' });
      await reader.next();
      if (lose === 'hold') cable.cut();
      cable.restore();
      assert.equal((await moved.next()).data, '"after"');
      assert.equal(moved.events.length, 1);
    }
    const unknown = reader.events.at(-1).id.replace(/^\d+/, (number) => Number(number) + 9);
    const lost = await stage.subscribe(b, '/subscribe/c', { lastEventId: unknown });
    assert.equal(JSON.parse((await lost.next()).data).reason, 'unknown-id');
  },
);

scenario('after FLUSHALL every client receives a gap, and all nodes follow the same new log', async (stage) => {
  const server = await redisServer(stage);
  const nodes = await redisNodes(stage, 3, { redis: { servers: [server.address] } });
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
  const before = await publish(nodes[0], '/publish/c', { data: 1 });
  for (const reader of readers) await reader.take(1);
  await server.cli('flushall');
  const after = await publish(nodes[1], '/publish/c', { data: 2 });
  assert.notEqual(after.split('-')[1], before.split('-')[1]);
  for (const reader of readers) {
    assert.equal((await reader.next(5000)).event, 'gap');
    assert.deepEqual(await reader.take(1), ['2']);
    assert.equal(reader.events[2].id, after);
  }
});

scenario('restoring an older copy starts a new epoch, and every client receives a gap', async (stage) => {
  const server = await redisServer(stage, []);
  const nodes = await redisNodes(stage, 3, { redis: { servers: [server.address] } });
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
  await publishAll(nodes[0], '/publish/c', range(1, 3));
  await server.cli('save');
  const lost = await publishAll(nodes[1], '/publish/c', range(4, 6));
  for (const reader of readers) await reader.take(6);
  await server.kill();
  await server.start();
  const after = await publish(nodes[2], '/publish/c', { data: 7 });
  for (const reader of readers) {
    assert.equal((await reader.next(5000)).event, 'gap');
    assert.deepEqual(await reader.take(1), ['7']);
    assert.equal(reader.events[7].id, after);
  }
  const back = await stage.subscribe(nodes[0], '/subscribe/c', { lastEventId: lost[0] });
  assert.equal((await back.next()).event, 'gap');
});

scenario('a log that returns after it was replaced gets a new epoch', async (stage) => {
  const server = await redisServer(stage, []);
  const nodes = await redisNodes(stage, 2, { redis: { servers: [server.address] } });
  await publish(nodes[0], '/publish/c', { data: 1 });
  await server.cli('save');
  const had = await publish(nodes[0], '/publish/c', { data: 2 });
  await publish(nodes[0], '/publish/c', { data: 3 });
  await server.cli('config', 'set', 'dbfilename', 'other.rdb');
  await server.cli('flushall');
  await publish(nodes[0], '/publish/c', { data: 4 });
  await server.kill();
  await server.start();
  await publish(nodes[1], '/publish/c', { data: 5 });
  for (const node of nodes) {
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: had });
    assert.equal((await reader.next()).event, 'gap');
  }
});

scenario('a loss that only one node detects is reported to the clients of all nodes', async (stage) => {
  const server = await redisServer(stage, []);
  const redis = { servers: [server.address] };
  const [witness] = await redisNodes(stage, 1, { redis });
  const first = await stage.subscribe(witness, '/subscribe/c');
  await publish(witness, '/publish/c', { data: 1 });
  await server.cli('save');
  await publish(witness, '/publish/c', { data: 2 });
  await first.take(2);
  await witness.program.freeze();
  await server.kill();
  await server.start();
  const [fresh] = await redisNodes(stage, 1, { redis });
  const second = await stage.subscribe(fresh, '/subscribe/c');
  await publish(fresh, '/publish/c', { data: 3 });
  assert.deepEqual(await second.take(1), ['3']);
  witness.program.signal('SIGCONT');
  for (const reader of [first, second]) assert.equal((await reader.next(5000)).event, 'gap');
  assert.deepEqual(await first.take(1), ['3']);
  const last = await publish(witness, '/publish/c', { data: 4 });
  for (const reader of [first, second]) assert.equal((await reader.next()).id, last);
});

scenario("a node that was disconnected for longer than the log's retention sends a gap", async (stage) => {
  const server = await redisServer(stage, []);
  const redis = { servers: [server.address], max_bytes: '1MiB' };
  const [busy, away] = await redisNodes(stage, 2, { redis });
  const reader = await stage.subscribe(away, '/subscribe/c');
  await publish(busy, '/publish/c', { data: 1 });
  await reader.take(1);
  await away.program.freeze();
  for (let i = 0; i < 30; i++) await publish(busy, '/publish/other', { data: 'x'.repeat(100_000) });
  await publish(busy, '/publish/c', { data: 2 });
  away.program.signal('SIGCONT');
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(1), ['2']);
  assert.ok(Number(await server.cli('hget', '{sse}:head', 'bytes')) < 2 ** 20);
});

scenario(
  'a server that is out of memory rejects publishes and causes a warning, and streams stay open',
  async (stage) => {
    const server = await redisServer(stage, []);
    const [node] = await redisNodes(stage, 1, { redis: { servers: [server.address] } });
    const reader = await stage.subscribe(node, '/subscribe/c');
    await server.cli('config', 'set', 'maxmemory', '1');
    const refused = await call(node, 'POST', '/publish/c', { body: '{"data":1}', headers: json });
    assert.match(assertProblem(refused, 503).detail, /memory/);
    assert.match((await warns(node, /^redis-away$/)).text, /OOM/);
    await server.cli('config', 'set', 'maxmemory', '0');
    await publish(node, '/publish/c', { data: 2 });
    assert.deepEqual(await reader.take(1), ['2']);
    await until(
      'the warning is gone',
      async () => !(await node.status()).warnings.some(({ id }) => id === 'redis-away'),
    );
  },
);

scenario(
  'a server without replicas rejects publishes and causes a warning, and its events can be read',
  async (stage) => {
    const server = await redisServer(stage);
    const redis = { servers: [server.address], timeout: '3s' };
    const [first] = await redisNodes(stage, 1, { redis });
    await publish(first, '/publish/c', { data: 1 });
    await server.kill();
    server.args = [...server.args, '--min-replicas-to-write', '1'];
    await server.start();
    const [fresh] = await redisNodes(stage, 1, { redis });
    const reader = await stage.subscribe(fresh, '/subscribe/c?last_event_id=earliest');
    assert.deepEqual(await reader.take(1), ['1']);
    assert.match((await warns(fresh, /^redis-away$/)).text, /NOREPLICAS/);
    const refused = await call(fresh, 'POST', '/publish/c', { body: '{"data":2}', headers: json });
    assert.match(assertProblem(refused, 503).detail, /NOREPLICAS/);
    await server.cli('config', 'set', 'min-replicas-to-write', '0');
    await publish(fresh, '/publish/c', { data: 3 });
    assert.deepEqual(await reader.take(1), ['3']);
  },
);

scenario('a wrong password is reported, and the node becomes ready once it is accepted', async (stage) => {
  const server = await redisServer(stage, ['--requirepass', 'right']);
  const config = { http: { port: await freePort() }, transport: 'redis' };
  const node = stage.prepare({ ...config, redis: { servers: [server.address], password: 'wrong' } });
  await startUnready(node);
  assert.match((await warns(node, /^redis-away$/)).text, /WRONGPASS.*redis\.password/);
  assert.equal(await node.probe('/readyz'), 503);
  await server.cli('--no-auth-warning', '-a', 'right', 'config', 'set', 'requirepass', 'wrong');
  await until('the node is ready', async () => (await node.probe('/readyz')) === 200);
});

scenario('a node connects with mutual TLS and minimal permissions', async (stage) => {
  const authority = new Authority(stage);
  const [own, client] = [authority.issue('IP:127.0.0.1'), authority.issue(undefined)];
  const port = await freePort();
  const rights = '~{sse}:* +@read +@write +@scripting -@dangerous +info +time';
  const tls = { port, 'cert-file': own.certificate, 'key-file': own.key, 'ca-cert-file': authority.file };
  const options = Object.entries(tls).flatMap(([name, value]) => [`--tls-${name}`, String(value)]);
  const server = await redisServer(stage, options);
  await server.cli('acl', 'setuser', 'sse', 'on', '>secret', ...rights.split(' '));
  const files = { ca_file: authority.file, client_certificate: client.certificate, client_key: client.key };
  const redis = { servers: [`127.0.0.1:${port}`], tls: true, ...files, user: 'sse', password: 'secret' };
  const [node] = await redisNodes(stage, 1, { redis, history: { max_events: 1 } });
  const ids = await publishAll(node, '/publish/c', ['x'.repeat(200_000), 2, 3]);
  const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[0] });
  assert.deepEqual(await reader.take(2), ['2', '3']);
  assert.equal((await call(node, 'DELETE', '/channel/c')).status, 204);
  await until('its events are deleted', async () => (await countStored(server, 'data: ')) === 0);
});

scenario('a publish waits for Redis, and gets a 503 that says why if that takes too long', async (stage) => {
  const server = await redisServer(stage);
  const [node] = await redisNodes(stage, 1, { redis: { servers: [server.address], timeout: '1s' } });
  const [patient] = await redisNodes(stage, 1, { redis: { servers: [server.address], timeout: '20s' } });
  await server.kill();
  const refused = await call(node, 'POST', '/publish/c', { body: '{"data":1}', headers: json });
  assert.match(assertProblem(refused, 503).detail, /redis/i);
  assert.ok(refused.headers['retry-after']);
  const deleted = await call(node, 'DELETE', '/channel/c/client/ann');
  assert.equal(deleted.status, 503);
  const batch = await call(node, 'POST', '/publish', { body: '{"channel":"c","data":1}\n', headers: ndjson });
  assert.equal(batch.status, 207);
  const rows = (await node.status()).refused.map(({ status, method, path }) => `${status} ${method} ${path}`);
  assert.deepEqual(rows, ['503 POST /publish', '503 DELETE /channel/c/client/ann']);
  const waiting = publish(patient, '/publish/c', { data: 2 });
  await until('the publish waits', () => patient.metric('sse_log_waiting'));
  await server.start();
  await waiting;
  await until('it recovers', async () => (await call(node, 'POST', '/publish/c', { body: '3' })).status === 200);
});

scenario('nodes follow the sentinels to a new master when the old one dies', async (stage) => {
  const first = await redisServer(stage);
  const second = await redisServer(stage, [...safe, '--replicaof', '127.0.0.1', String(first.port)]);
  const says = async (server, what) => what.test(await server.cli('info', 'replication').catch(() => ''));
  await until('the replica has joined', () => says(first, /state=online/));
  const sentinels = [await sentinel(stage, first, 1)];
  await readyToFailOver(sentinels, 1);
  const nodes = await redisNodes(stage, 2, { redis: { sentinels, master: 'main' } });
  const all = await crowd(stage, nodes);
  await all.more(50);
  await first.kill();
  await until('the other is the master', () => says(second, /role:master/));
  await all.more(50);
  await all.finish();
  // Replicas lag, so the end may be lost; then every client is told.
  for (const watcher of all.watchers) {
    for (const publisher of all.publishers) {
      assertOnceInOrder(watcher, publisher);
      assert.ok(watcher.gaps > 0 || lostOf(watcher, publisher).length === 0);
    }
  }
});
