// At `limits.connections`, a node rejects new subscribers, but still serves the backend, its peers and probes.
import assert from 'node:assert/strict';
import { agentFor, call, publish, requestTo, stream, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { freePort } from '../../harness/node.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const connections = 20;

/** Subscribes until the node rejects a stream, and returns the readers. */
async function fill(stage, node) {
  const readers = [];
  while (readers.length < connections) readers.push(await stage.admitted(node, '/subscribe/news'));
  await assertRejectsStreams(node);
  return readers;
}

async function assertRejectsStreams(node) {
  const { body } = await call(node, 'GET', '/subscribe/news', { headers: stream });
  assert.match(body, /^retry: \d+$/m);
  assert.doesNotMatch(body, /^id:/m);
}

async function assertAllReceive(readers, data) {
  for (const reader of readers) assert.equal((await reader.next()).data, data);
}

scenario('the backend can publish on a new connection, with either protocol', async (stage) => {
  const node = await stage.node({ limits: { connections } });
  const readers = await fill(stage, node);
  await publish(node, '/publish/news', { data: 1 });
  await assertAllReceive(readers, '1');

  const session = await connect(stage, node);
  for (const body of ['2', '3']) {
    assert.equal((await request(session, 'POST', '/publish/news', { headers: text, body })).status, 200);
    await assertAllReceive(readers, body);
  }
  for (const path of ['/livez', '/readyz', '/metrics']) assert.equal(await node.probe(path), 200, path);
  await assertRejectsStreams(node);
});

scenario("a publisher's connection stays open, but cannot be used to subscribe", async (stage) => {
  const node = await stage.node({ limits: { connections } });
  await fill(stage, node);
  const wire = await stage.wire(node);
  for (let sent = 1; sent <= 3; sent++) {
    wire.send('POST /publish/news HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\nx');
    await until('the response', () => wire.responses()[sent - 1]?.status === 200);
  }
  wire.send('GET /subscribe/news HTTP/1.1\r\nHost: h\r\n\r\n');
  await until('the rejection', () => wire.responses()[3]?.status === 503);
});

scenario('a backend with more connections than publishers may keep has every publish accepted', async (stage) => {
  const node = await stage.node({ limits: { connections } });
  await fill(stage, node);
  const publishTwice = async () => {
    const agent = agentFor(node);
    stage.defer(() => agent.destroy());
    const send = () =>
      new Promise((resolve, reject) => {
        const post = requestTo(node, { method: 'POST', path: '/publish/other', headers: text, agent });
        post.on('response', (response) => response.resume().on('end', () => resolve(response.statusCode)));
        post.on('error', reject).end('x');
      });
    return [await send(), await send()];
  };
  // Publishers may keep half of the reserve's 64 connections.
  const statuses = await Promise.all(Array.from({ length: 50 }, publishTwice));
  assert.deepEqual(new Set(statuses.flat()), new Set([200]));
});

scenario('a pool of 200 connections, three times the reserve, has every publish accepted', async (stage) => {
  const node = await stage.node({ limits: { connections } });
  await fill(stage, node);
  const post = 'POST /publish/other HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\nx';
  const wires = [];
  while (wires.length < 200) wires.push((await stage.wire(node)).send(post));
  await until('each has a response or is closed', () => wires.every((one) => one.responses()[0] || one.closed));
  assert.deepEqual(new Set(wires.map((one) => one.responses()[0]?.status)), new Set([200]));
});

for (const count of [70, 700]) {
  scenario(`${count} unfinished request heads do not keep the backend or probes out`, async (stage) => {
    const node = await stage.node({ limits: { connections } });
    const readers = await fill(stage, node);
    for (let i = 0; i < count; i++) (await stage.wire(node)).send('POST /publish/news HTTP/1.1\r\nHost');
    await publish(node, '/publish/news', { data: 1 });
    await assertAllReceive(readers, '1');
    assert.equal(await node.probe('/readyz'), 200);
    // Another event loop can still have some of them in its accept queue.
    const closed = () => node.metric('sse_server_unfinished_closed_total');
    await until('those beyond the reserve are closed', async () => (await closed()) >= count - 64);
  });
}

scenario('a new peer can connect to a full node, and receives its events', async (stage) => {
  const ports = [await freePort(), await freePort()];
  const hosts = { peers: ports.map((port) => `127.0.0.1:${port}`) };
  const full = await stage.node({ hosts, node: { name: 'full' }, http: { port: ports[0] }, limits: { connections } });
  await fill(stage, full);
  const peer = await stage.node({ hosts, node: { name: 'new' }, http: { port: ports[1] } });
  await linked([full, peer]);
  const reader = await stage.subscribe(peer, '/subscribe/news');
  await publish(full, '/publish/news', { data: 1 });
  await assertAllReceive([reader], '1');
});
