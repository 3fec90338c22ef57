// Idle connections stay open, and are evicted when the node runs short of connections or descriptors.
import assert from 'node:assert/strict';
import { call, text } from '../../harness/http.mjs';
import { connect } from '../../harness/http2.mjs';
import { freePort } from '../../harness/node.mjs';
import { assertCounter } from '../../harness/metrics.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** A connection of HTTP/1.1 that has had its answer and waits. */
async function idleWire(stage, node) {
  const wire = await stage.wire(node);
  wire.send('GET /livez HTTP/1.1\r\nHost: h\r\n\r\n');
  await until('an answer', () => wire.responses().length === 1);
  return wire;
}

/** A node, and the same by its admin port, whose connections do not count. */
async function nodeAndAdmin(stage, limits, options) {
  const admin = { address: '127.0.0.1', port: await freePort() };
  const node = await stage.node({ limits, admin }, options);
  const byAdmin = Object.assign(Object.create(node), admin);
  await until('no connection is left of the start', async () => (await byAdmin.metric('sse_server_admitted')) === 0);
  return [node, byAdmin];
}

scenario('at limits.connections, the longest idle connection is closed for a new one', async (stage) => {
  const [node, admin] = await nodeAndAdmin(stage, { connections: 4 });
  const first = await idleWire(stage, node);
  const second = await connect(stage, node);
  const third = await idleWire(stage, node);
  const stream = await stage.subscribe(node, '/subscribe/c');
  assert.ok(!first.closed, 'there was room');

  const streams = [await stage.subscribe(node, '/subscribe/c')];
  await until('the first is closed', () => first.closed);
  assert.deepEqual([second.closed, third.closed], [false, false]);
  streams.push(await stage.subscribe(node, '/subscribe/c'));
  await until('the second is closed, which speaks HTTP/2', () => second.closed);
  assert.deepEqual(second.goaways, [0]);
  assert.ok(!third.closed);
  streams.push(await stage.subscribe(node, '/subscribe/c'));
  await until('the third is closed', () => third.closed);
  await assertCounter(admin, 'sse_server_idle_closed_total', 3);
  assert.equal(await admin.metric('sse_server_overload_total'), 0);

  assert.equal((await call(node, 'POST', '/publish/c', { body: 'x', headers: text })).status, 200);
  for (const one of [stream, ...streams]) assert.equal((await one.next()).data, 'x', 'streams stay');
});

scenario('a burst of new connections is served, each at the cost of an idle one', async (stage) => {
  const [node, admin] = await nodeAndAdmin(stage, { connections: 200 });
  await Promise.all(Array.from({ length: 200 }, () => idleWire(stage, node)));
  const streams = await Promise.all(Array.from({ length: 200 }, () => stage.subscribe(node, '/subscribe/c')));
  assert.ok(streams.every((one) => !one.ended));
  assert.equal(await admin.metric('sse_server_overload_total'), 0);
  assert.equal(await admin.metric('sse_server_accept_paused_total'), 0);
  await until('the idle ones are gone', async () => (await admin.metric('sse_server_admitted')) === 200);
});

scenario('an idle connection is closed when file descriptors run out', async (stage) => {
  const prefix = ['sh', '-c', 'ulimit -n 64; exec "$@"', 'limited'];
  const [node, admin] = await nodeAndAdmin(stage, { connections: 1000 }, { prefix });
  const stream = await stage.subscribe(node, '/subscribe/c');
  for (let n = 0; n < 80; n += 1) await idleWire(stage, node);
  assert.ok((await admin.metric('sse_server_idle_closed_total')) > 20);
  assert.equal(await admin.metric('sse_server_accept_paused_total'), 0);
  assert.ok(!stream.ended);
});
