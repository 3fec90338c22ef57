// The order in which a node serves a crowd and everyone else. The node is stopped while the clients act, so that it
// finds all of them ready at once, and the tests compare positions in that order instead of times.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { Duplex } from 'node:stream';
import tls from 'node:tls';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import { connect, request, subscribe } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { pause, until, within } from '../../harness/wait.mjs';

const oneLoop = { http: { threads: 1 } };
const insecure = { rejectUnauthorized: false };
const crowdSize = 1200;
const range = (length) => Array.from({ length }, (_, index) => index);

async function whileStopped(node, act) {
  await node.program.freeze();
  try {
    return await act();
  } finally {
    node.program.signal('SIGCONT');
  }
}

/** Returns the first message of a TLS handshake. Replaying it costs the node a handshake, and the client nothing. */
function recordClientHello() {
  return new Promise((resolve) => {
    tls.connect({ ecdhCurve: 'X25519', socket: new Duplex({ read() {}, write: (bytes) => resolve(bytes) }) });
  });
}

/** Clients that only begin a TLS handshake. `served` lists them in the order of the node's responses. */
class Handshakes {
  served = [];

  constructor(stage, node, hello) {
    Object.assign(this, { stage, node, hello });
  }

  async begin(localAddress) {
    const socket = net.connect({ port: this.node.port, host: '127.0.0.1', localAddress }).on('error', () => {});
    this.stage.defer(() => socket.destroy());
    socket.once('data', () => this.served.push(socket));
    await new Promise((resolve) => socket.write(this.hello, resolve));
    return socket;
  }

  beginMany(count) {
    return Promise.all(range(count).map(() => this.begin()));
  }

  awaitServed(count) {
    return until(`${count} handshakes have begun`, () => this.served.length >= count, 30_000);
  }
}

async function tlsSetup(stage, config) {
  const { node, metric } = await tlsNode(stage, { ...oneLoop, ...config });
  const target = { address: '127.0.0.1', port: node.port, tls: insecure };
  return { node, metric, target, handshakes: new Handshakes(stage, node, await recordClientHello()) };
}

scenario('an event for a connected user does not wait for the handshakes of a crowd', async (stage) => {
  const { node, metric, target, handshakes } = await tlsSetup(stage);
  const [user, backend] = [await connect(stage, target), await connect(stage, target)];
  const reader = await subscribe(user, '/subscribe/private');
  const crowd = await whileStopped(node, () => handshakes.beginMany(crowdSize));
  await Promise.race(crowd.map((socket) => once(socket, 'data')));

  const position = once(reader.stream, 'data').then(() => handshakes.served.length);
  const before = await whileStopped(node, async () => {
    request(backend, 'POST', '/publish/private', { headers: text, body: 'x' }).catch(() => {});
    // The node is stopped, so this takes long enough for the request to leave and for all responses to be read.
    await assert.rejects(call(target, 'GET', '/livez', { timeout: 300 }));
    return handshakes.served.length;
  });
  const overtaking = (await position) - before;
  assert.ok(overtaking < 100, `${overtaking} handshakes came first`);
  await handshakes.awaitServed(crowdSize);
  assert.ok((await metric('sse_net_wait_seconds_count{queue="setup"}')) >= crowdSize);
});

scenario('a client that arrives after a crowd does not wait for all of it', async (stage) => {
  const { node, handshakes } = await tlsSetup(stage);
  const last = await whileStopped(node, async () => (await handshakes.beginMany(crowdSize), handshakes.begin()));
  await handshakes.awaitServed(crowdSize + 1);
  const position = handshakes.served.indexOf(last);
  assert.ok(position < crowdSize / 3, `it was served at position ${position}`);
});

for (const [client, method, path] of [
  ['a health check', 'GET', '/readyz'],
  ['a backend', 'POST', '/publish/news'],
]) {
  scenario(`${client} that has connected before does not wait in the middle of a crowd`, async (stage) => {
    const { node, target, handshakes } = await tlsSetup(stage);
    const from = '127.0.0.2';
    // A load balancer's health checks have the same address as the crowd.
    assert.equal((await call(target, 'GET', '/readyz')).status, 200);
    assert.equal((await call({ ...target, from }, method, path, { headers: text, body: 'x' })).status, 200);
    const known = await whileStopped(node, async () => {
      await handshakes.beginMany(crowdSize / 2);
      const socket = await handshakes.begin(from);
      await handshakes.beginMany(crowdSize / 2);
      return socket;
    });
    await handshakes.awaitServed(crowdSize + 1);
    const position = handshakes.served.indexOf(known);
    assert.ok(position < crowdSize / 4, `it was served at position ${position}`);
  });
}

scenario('waiting for the node does not count toward limits.handshake_time', async (stage) => {
  const { node, handshakes } = await tlsSetup(stage, { limits: { handshake_time: '100ms' } });
  await whileStopped(node, () => handshakes.beginMany(crowdSize));
  await handshakes.awaitServed(crowdSize);
});

scenario('a busy node skips the handshakes of clients that have given up', async (stage) => {
  const { node, metric, handshakes } = await tlsSetup(stage);
  await whileStopped(node, async () => {
    const crowd = await handshakes.beginMany(400);
    await Promise.all(crowd.map((socket) => once(socket.destroy(), 'close')));
  });
  await until('most are skipped', async () => (await metric('sse_server_tls_abandoned_total')) > 200);
});

scenario('each client that sends a request and closes its side gets the response', async (stage) => {
  const node = await stage.node(oneLoop);
  const post = 'POST /publish/news HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\nx';
  const openWires = () => Promise.all(range(200).map(() => stage.wire(node)));
  const established = await openWires();
  await Promise.all(established.map((wire) => wire.send(post).expect(/"id"/)));
  const fresh = await whileStopped(node, async () => {
    const wires = await openWires();
    await Promise.all([...established, ...wires].map(({ socket }) => once(socket.end(post), 'finish')));
    return wires;
  });
  await Promise.all([...established, ...fresh].map((wire) => wire.drained()));
  const statuses = (wires) =>
    new Set(
      wires.map((wire) =>
        wire
          .responses()
          .map(({ status }) => status)
          .join(),
      ),
    );
  assert.deepEqual(statuses(established), new Set(['200,200']));
  assert.deepEqual(statuses(fresh), new Set(['200']));
});

const subscription = (index) => `GET /channel/room/client/c${index} HTTP/1.1\r\nHost: h\r\n\r\n`;

for (const [connections, isPooled] of [
  ['new connections', false],
  ["a proxy's idle connections", true],
]) {
  scenario(`clients that reconnect on ${connections} find their IDs and their limits free`, async (stage) => {
    const count = 300;
    const limits = { clients_per_channel: count, connections_per_address: isPooled ? 2 * count : count };
    const node = stage.prepare({ ...oneLoop, limits });
    await node.start();
    await until('the probes are gone', async () => (await node.metric('sse_server_admitted')) <= 1);
    const openWires = () => Promise.all(range(count - 2).map(() => stage.wire(node)));
    const old = await openWires();
    await Promise.all(old.map((wire, index) => wire.send(subscription(index)).expect(/^id: /m)));
    const pool = isPooled ? await openWires() : [];
    await Promise.all(pool.map((wire) => wire.send('GET /livez HTTP/1.1\r\nHost: h\r\n\r\n').expect(/"ok"/)));

    const wires = await whileStopped(node, async () => {
      await Promise.all(old.map(({ socket }) => once(socket.destroy(), 'close')));
      const next = isPooled ? pool : await openWires();
      // The last to leave is the first to return.
      return next.map((wire, index) => wire.send(subscription(next.length - 1 - index)));
    });
    for (const wire of wires) assert.match((await wire.expect(/^id: |HTTP\/1.1 [45].*/m))[0], /^id: /);
  });
}

for (const [ending, end] of [
  ['the channel is deleted', (node, backend) => request(backend, 'DELETE', '/channel/news')],
  ['the node stops', (node) => node.stop()],
]) {
  scenario(`a large channel receives the last events before ${ending}`, async (stage) => {
    const node = await stage.node({ drain: { window: '0s' } });
    const subscribeToTwo = () => stage.subscribe(node, '/subscribe?channel=news&channel=other');
    const readers = await Promise.all(range(200).map(subscribeToTwo));
    const backend = await connect(stage, node);
    const body = range(200).map((data) => JSON.stringify({ channel: 'news', data }));
    assert.equal((await request(backend, 'POST', '/publish', { headers: ndjson, body: body.join('\n') })).status, 200);
    await end(node, backend);
    for (const reader of readers) {
      for (const data of range(body.length)) assert.equal((await reader.next()).data, String(data));
    }
  });
}

scenario('a node that stops during a TLS handshake still responds to its request', async (stage) => {
  const { node } = await tlsSetup(stage, { drain: { window: '0s' } });
  const socket = net.connect(node.port, '127.0.0.1');
  stage.defer(() => socket.destroy());
  // The client receives the node's half of the handshake only when the node is already draining.
  const delayed = new Duplex({ read() {}, write: (bytes, _, done) => socket.write(bytes, done) });
  const client = tls.connect({ ...insecure, socket: delayed }).on('error', () => {});
  client.write('GET /livez HTTP/1.1\r\nHost: h\r\n\r\n');
  await once(socket, 'readable');
  const stopped = node.stop();
  await node.logged(/"closing"/);
  await pause(100);
  socket.on('data', (bytes) => delayed.push(bytes)).resume();
  const [response] = await within('the response', once(client, 'data'));
  assert.match(String(response), /^HTTP\/1.1 200/);
  await stopped;
});

scenario('publishes on new connections keep their order while there is no crowd', async (stage) => {
  const node = await stage.node(oneLoop);
  const reader = await stage.subscribe(node, '/subscribe/news');
  await publish(node, '/publish/other', { data: 'the address is known' });
  await whileStopped(node, async () => {
    for (const digit of range(10)) {
      const head = 'POST /publish/news HTTP/1.1\r\nHost: h\r\nContent-Type: text/plain\r\nContent-Length: 1';
      (await stage.wire(node)).send(`${head}\r\n\r\n${digit}`);
    }
  });
  for (const digit of range(10)) assert.equal((await reader.next()).data, String(digit));
});
