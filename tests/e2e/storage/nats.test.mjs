// `transport: nats`: nodes that share one history and one order, with a real server.
import assert from 'node:assert/strict';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '../../harness/certificates.mjs';
import { assertProblem, call, ndjson, publish, publishAll } from '../../harness/http.mjs';
import { missing, natsNodes, NatsServer, prepareNode, version } from '../../harness/nats.mjs';
import { natsCredentials } from '../../harness/nats_credentials.mjs';
import { isAcknowledgement, NatsProxy } from '../../harness/nats_proxy.mjs';
import { natsBehindTlsProxy, publishDuringStall, stalls } from '../../harness/nats_stalls.mjs';
import { scenario } from '../../harness/stage.mjs';
import { assertSame, finish, published, traffic } from '../../harness/traffic.mjs';
import { pause, until } from '../../harness/wait.mjs';

const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => String(from + i));
const range = (from, to) => numbers(from, to).map(Number);
const logOf = (id) => id.split('-')[1];

const withServer = (name, body, options = {}) =>
  scenario(name, async (stage) => body(stage, await NatsServer.start(stage, options.settings)), {
    skip: missing,
    ...options,
  });

/** Publishes `count` batches of 900 events to the channels `c` and `d`, and gives their ids. */
async function publishMany(node, count) {
  const lines = range(1, 900).map((data) => JSON.stringify({ channel: data % 3 ? 'c' : 'd', data }));
  const ids = [];
  for (let i = 0; i < count; i += 1) {
    const answer = await call(node, 'POST', '/publish', { body: lines.join('\n'), headers: ndjson });
    ids.push(...answer.json().results.map(({ id }) => id));
  }
  return ids;
}

withServer('a client far behind leaves no consumer on the server', async (stage, server) => {
  const [node] = await natsNodes(stage, server, 1, { history: { max_events: 10 } });
  const ids = await publishMany(node, 10);
  const reader = await stage.subscribe(node, '/subscribe?channel=c&channel=d', { lastEventId: ids[0] });
  await until('all have come', () => reader.events.length >= 8999);
  assert.deepEqual(
    reader.events.map(({ id }) => id),
    ids.slice(1),
  );
  await until('only the node follows the stream', async () => {
    const { state } = JSON.parse(await server.request('$JS.API.STREAM.INFO.sse'));
    return state.consumer_count === 1;
  });
});

for (const [what, harm] of [
  ['stands still', async (server) => (server.signal('SIGSTOP'), await pause(2500), server.signal('SIGCONT'))],
  ['is killed', async (server) => (await server.kill(), await server.start())],
]) {
  withServer(`a client far behind misses nothing if the server ${what}`, async (stage, server) => {
    const [node] = await natsNodes(stage, server, 1, { history: { max_events: 10 } });
    const ids = await publishMany(node, 10);
    const reader = await stage.subscribe(node, '/subscribe?channel=c&channel=d', { lastEventId: ids[0] });
    await until('the first have come', () => reader.events.length > 0);
    await harm(server);
    await until('all have come', () => reader.events.length >= 8999);
    assert.deepEqual(
      reader.events.map(({ id }) => id),
      ids.slice(1),
    );
  });
}

withServer('events of other programs arrive, and those of later versions cause a gap', async (stage, server) => {
  const [node] = await natsNodes(stage, server, 1);
  const reader = await stage.subscribe(node, '/subscribe/orders/42');
  await server.request('sse.c.orders/42', 'two\nlines');
  assert.equal((await reader.next()).data, 'two\nlines');
  await server.request('sse.c.orders/42', 'data: private\n', { Sse: '6.0a1b2c3d.1' });
  await publish(node, '/publish/orders/42', { data: 1 });
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(1), ['1']);
});

withServer('kill -9 of the server under load loses nothing, and no stream ends', async (stage, server) => {
  const nodes = await natsNodes(stage, server, 3);
  const { watchers, publishers } = await traffic(stage, nodes);
  for (let round = 1; round <= 3; round += 1) {
    await published(publishers, round * 100);
    await server.kill();
    for (const node of nodes) await until('a publish waits for the server', () => node.metric('sse_log_waiting'));
    await server.start();
  }
  await published(publishers, 400);
  await finish(watchers, publishers);
  assertSame(watchers, publishers);
  assert.deepEqual(
    watchers.map(({ moves }) => moves),
    [0, 0, 0],
  );
  for (const node of nodes) assert.equal(await node.probe('/readyz'), 200);
});

withServer('a paused node continues from its position', async (stage, server) => {
  const nodes = await natsNodes(stage, server, 3);
  const { watchers, publishers } = await traffic(stage, nodes);
  await published(publishers, 100);
  await nodes[0].program.freeze();
  const before = publishers[1].acknowledged.length;
  await until('others go on', () => publishers[1].acknowledged.length >= before + 500);
  nodes[0].program.signal('SIGCONT');
  await published(publishers, 200);
  await finish(watchers, publishers);
  assertSame(watchers, publishers);
});

withServer("a node that was disconnected for longer than the log's retention sends a gap", async (stage, server) => {
  const [a, b] = await natsNodes(stage, server, 2, { nats: { max_age: '4s' } });
  const reader = await stage.subscribe(b, '/subscribe/c');
  await publish(a, '/publish/c', { data: 1 });
  assert.deepEqual(await reader.take(1), ['1']);
  await server.kill();
  await b.program.freeze();
  await server.start();
  await until('the server is back', async () => (await call(a, 'POST', '/publish/c', { body: '2' })).status === 200);
  await until('the event has expired', async () => {
    const { state } = JSON.parse(await server.request('$JS.API.STREAM.INFO.sse'));
    return state.messages === 0;
  });
  await publish(a, '/publish/c', { data: 3 });
  b.program.signal('SIGCONT');
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(1), ['3']);
});

for (const [what, left, harm] of [
  ['is deleted', [], (server) => server.request('$JS.API.STREAM.DELETE.sse')],
  [
    'is an older copy',
    numbers(1, 3),
    async (server) => {
      await server.kill();
      rmSync(server.store, { recursive: true });
      cpSync(`${server.store}-copy`, server.store, { recursive: true });
      await server.start();
    },
  ],
]) {
  withServer(`if the stream ${what}, every client receives a gap, and IDs get a new epoch`, async (stage, server) => {
    const nodes = await natsNodes(stage, server, 3);
    const [old] = await publishAll(nodes[0], '/publish/c', range(1, 3));
    await server.kill();
    cpSync(server.store, `${server.store}-copy`, { recursive: true });
    await server.start();
    const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c', { lastEventId: old })));
    await publishAll(nodes[1], '/publish/c', range(4, 6));
    for (const reader of readers) assert.deepEqual(await reader.take(5), numbers(2, 6));
    await harm(server);
    const gaps = await Promise.all(readers.map((reader) => reader.next()));
    assert.deepEqual(
      gaps.map(({ event }) => event),
      ['gap', 'gap', 'gap'],
    );
    const ids = await Promise.all(nodes.map((node) => publish(node, '/publish/c', { data: 7 })));
    assert.equal(new Set(ids.map(logOf)).size, 1);
    assert.notEqual(logOf(ids[0]), logOf(old));
    for (const reader of readers) assert.deepEqual(await reader.take(left.length + 3), [...left, '7', '7', '7']);
    await harm(server);
    for (const reader of readers) assert.equal((await reader.next()).event, 'gap');
    const again = await publish(nodes[0], '/publish/c', { data: 8 });
    assert.equal(new Set([old, ids[0], again].map(logOf)).size, 3);
  });
}

withServer(
  'a wrong password is reported, and the node keeps running',
  async (stage, server) => {
    const node = await prepareNode(stage, server, 'a', { nats: { user: 'sse', password: 'wrong' } });
    node.spawn();
    await until('the node listens', () => node.findPort() && node.probe('/readyz'));
    await until('the reason is told', async () => {
      const { reason } = (await node.status()).plugins.find(({ kind }) => kind === 'transport');
      return reason?.includes(`${server.address}: Authorization Violation`) && reason.includes('nats.user');
    });
    assert.equal(await node.probe('/readyz'), 503);
    const [other] = await natsNodes(stage, server, 1, { nats: { user: 'sse', password: 'right' } });
    await publish(other, '/publish/c', { data: 1 });
  },
  { settings: 'authorization { user: sse, password: right }\n' },
);

scenario(
  'a node with a certificate and minimal permissions publishes, resumes and deletes',
  async (stage) => {
    const authority = new Authority(stage);
    const own = authority.issue('DNS:localhost');
    const shown = authority.issue('DNS:node');
    const api = ['STREAM.*.sse', 'STREAM.MSG.GET.sse', 'CONSUMER.CREATE.sse'].map((name) => `"$JS.API.${name}"`);
    const rights = `{ publish: ["sse.>", "$JS.FC.sse.>", "$JS.FC.*.*.sse.>", ${api}], subscribe: "_INBOX.>" }`;
    const server = await NatsServer.start(
      stage,
      `tls { cert_file: "${own.certificate}", key_file: "${own.key}", ca_file: "${authority.file}", verify: true }
       authorization { users: [{ user: sse, password: right, permissions: ${rights} }] }\n`,
    );
    const nats = {
      servers: [`localhost:${server.port}`],
      ...{ user: 'sse', password: 'right', ca_file: authority.file },
      ...{ client_certificate: shown.certificate, client_key: shown.key },
    };
    const [node] = await natsNodes(stage, server, 1, { nats, history: { max_events: 10 } });
    const [first] = await publishAll(node, '/publish/c', range(1, 50));
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: first });
    assert.deepEqual(await reader.take(49), numbers(2, 50));
    await publish(node, '/publish/c', { data: 'x'.repeat(200000) });
    assert.equal((await reader.next()).data.length, 200002); // with its quotes
    assert.equal((await call(node, 'DELETE', '/channel/c')).status, 204);
    await reader.end();
  },
  { skip: missing },
);

const warned = async (node) => (await node.status()).warnings.some(({ id }) => id === 'nats-lost');

for (const [what, harm] of Object.entries(stalls)) {
  scenario(
    `a TLS connection that ${what} and stalls does not block the node`,
    async (stage) => {
      const { node, proxy } = await natsBehindTlsProxy(stage);
      const reader = await stage.subscribe(node, '/subscribe/c');
      proxy[harm]();
      await publishDuringStall(node);
      await until('a warning', () => warned(node));
      proxy.restore();
      await until('the warning ends', async () => !(await warned(node)));
      await publish(node, '/publish/c', { data: 1 });
      assert.deepEqual(await reader.take(1), ['1']);
      proxy[harm]();
      assert.equal((await node.stop()).code, 0);
    },
    { skip: missing, seconds: 60 },
  );
}

scenario(
  'a node logs in with a credentials file',
  async (stage) => {
    const { settings, credentials } = natsCredentials();
    const server = await NatsServer.start(stage, settings);
    const file = join(server.folder, 'node.creds');
    writeFileSync(file, credentials);
    const [node] = await natsNodes(stage, server, 1, { nats: { credentials_file: file } });
    await publish(node, '/publish/c', { data: 1 });
  },
  { skip: missing },
);

withServer(
  "an event above the server's max_payload is rejected with 413",
  async (stage, server) => {
    const [node] = await natsNodes(stage, server, 1);
    const headers = { 'content-type': 'text/plain' };
    const large = await call(node, 'POST', '/publish/c', { body: 'x'.repeat(5000), headers });
    assert.match(assertProblem(large, 413).detail, /max_payload/);
    await publish(node, '/publish/c', { data: 1 });
  },
  { settings: 'max_payload: 4096\n' },
);

withServer(
  'a node that only reads responds to the pings of its server',
  async (stage, server) => {
    const [node] = await natsNodes(stage, server, 1);
    await stage.subscribe(node, '/subscribe/c');
    const pongs = () => server.program.output.match(/<<- \[PONG\]/g)?.length ?? 0;
    const before = pongs();
    await until('answers', () => pongs() >= before + 5);
  },
  { settings: 'ping_interval: "200ms"\nping_max: 1000\ntrace: true\n' },
);

scenario(
  'old servers cause a warning in a cluster, but not as a single server',
  async (stage) => {
    const old = /^2\.\d\./.test(version);
    const told = async (node) => (await node.status()).warnings.some(({ id }) => id === 'nats-servers-old');
    const servers = await NatsServer.cluster(stage, 3);
    const [clustered] = await natsNodes(stage, servers[0], 1);
    if (old) await until('a warning', () => told(clustered));
    const [single] = await natsNodes(stage, await NatsServer.start(stage), 1);
    await publish(single, '/publish/c', { data: 1 });
    assert.equal(await told(single), false);
    assert.equal(await told(clustered), old);
  },
  { skip: missing },
);

withServer('while the server is down, publishes time out with 503 and streams stay open', async (stage, server) => {
  const [node] = await natsNodes(stage, server, 1, { nats: { timeout: '500ms' } });
  const reader = await stage.subscribe(node, '/subscribe/c');
  await server.kill();
  const answer = await call(node, 'POST', '/publish/c', { body: 'x', headers: { 'content-type': 'text/plain' } });
  assert.match(assertProblem(answer, 503).detail, /^nats: /);
  assert.ok(answer.headers['retry-after']);
  const { refused } = await node.status();
  assert.deepEqual(
    refused.map(({ method, path }) => [method, path]),
    [['POST', '/publish/c']],
  );
  const warning = async () => (await node.status()).warnings.find(({ id }) => id === 'nats-lost');
  const { text } = await until('a warning', warning);
  assert.ok(text.includes(`${server.address}: `), text);
  await server.start();
  await until('publishes work', async () => (await call(node, 'POST', '/publish/c', { body: '1' })).status === 200);
  assert.deepEqual(await reader.take(1), ['1']);
  await until('the warning ends', async () => !(await node.status()).warnings.some(({ id }) => id === 'nats-lost'));
});

withServer('a node that stops responds to publishes that wait for the server', async (stage, server) => {
  const [node] = await natsNodes(stage, server, 1);
  await server.kill();
  const waiting = call(node, 'POST', '/publish/c', { body: 'x', headers: { 'content-type': 'text/plain' } });
  await until('the publish waits', async () => (await node.metric('sse_log_waiting')) === 1);
  assert.equal((await node.stop()).code, 0);
  assertProblem(await waiting, 503);
});

/** Changes a frame as if the consumer had delivered one message fewer. The count must have a single digit. */
const withOneDeliveryFewer = (frame) =>
  frame.replace(/(?<=\$JS\.ACK\.\S+\.)\d(?=\.\d+\.\d+ )|(?<=Nats-Last-Consumer: )\d/, (count) => count - 1);

withServer('a publish succeeds if its event is deleted before the node can read it', async (stage, server) => {
  const proxy = await NatsProxy.start(stage, server);
  const [node] = await natsNodes(stage, server, 1, { nats: { servers: [proxy.address], timeout: '25s' } });
  const reader = await stage.subscribe(node, '/subscribe/c');
  const first = await publish(node, '/publish/c', { data: 1 });

  // The server delivers faster than a test can delete, so the proxy removes the event from the consumer's messages.
  let acknowledge;
  let isRemoved = false;
  proxy.onFrame = (frame, forward) => {
    if (isAcknowledgement(frame) && /"seq": ?2\b/.test(frame)) acknowledge = () => forward(frame);
    else if (frame.includes('short-lived')) isRemoved = true;
    else forward(isRemoved ? withOneDeliveryFewer(frame) : frame);
  };
  const pending = publish(node, '/publish/c', { data: 'short-lived' });
  await until('the server has stored the event', () => acknowledge && isRemoved);
  assert.equal(JSON.parse(await server.request('$JS.API.STREAM.MSG.DELETE.sse', '{"seq":2}')).success, true);
  await server.request('sse.c.c', '3');
  assert.deepEqual(await reader.take(2), ['1', '3']);
  acknowledge();

  const ids = [first, await pending, reader.events[1].id, await publish(node, '/publish/c', { data: 4 })];
  assert.deepEqual(
    ids,
    range(1, 4).map((number) => `${number}-${logOf(first)}`),
  );
  assert.deepEqual(await reader.take(1), ['4']);
});

async function publishAfterUnnoticedRecreation(stage, server, { changes = {}, others = [] }) {
  const proxy = await NatsProxy.start(stage, server);
  const [node] = await natsNodes(stage, server, 1, { nats: { servers: [proxy.address], timeout: '25s' } });
  const reader = await stage.subscribe(node, '/subscribe/c');
  const [old] = await publishAll(node, '/publish/c', range(1, 3));
  assert.deepEqual(await reader.take(3), numbers(1, 3));
  const { config } = JSON.parse(await server.request('$JS.API.STREAM.INFO.sse'));

  // The node's connection receives nothing until the test forwards the new stream's acknowledgement. That alone does
  // not wake the node, so a response to an unknown request follows it.
  let silenced;
  let acknowledge;
  proxy.onFrame = (frame, forward) => {
    silenced ??= forward;
    if (forward !== silenced) return forward(frame);
    if (!isAcknowledgement(frame) || !/"seq": ?1\b/.test(frame)) return;
    acknowledge = () => {
      proxy.onFrame = (next, pass) => pass(next);
      forward(frame + frame.replace(/\.p\d+ /, '.q0 '));
    };
  };
  await server.request('$JS.API.STREAM.DELETE.sse');
  await server.request('$JS.API.STREAM.CREATE.sse', JSON.stringify({ ...config, ...changes }));

  const pending = publish(node, '/publish/c', { data: 4 });
  await until('the new stream has stored the event', () => acknowledge);
  for (const data of others) await server.request('sse.c.other', data);
  acknowledge();

  const id = await pending;
  assert.notEqual(logOf(id), logOf(old));
  await publish(node, '/publish/c', { data: 5 });
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(2), ['4', '5']);
  assert.equal(reader.events.at(-2).id, id);
}

// The description contains the epoch of the old stream.
for (const [how, options] of [
  ['without its description', { changes: { description: undefined } }],
  ['with its description', {}],
  ['and has outgrown the old one', { others: numbers(1, 5) }],
]) {
  withServer(`a publish gets a new ID if the stream is recreated unnoticed, ${how}`, (stage, server) =>
    publishAfterUnnoticedRecreation(stage, server, options),
  );
}

// NATS 2.9 moves a consumer past unread messages when a channel is deleted, so the node has to replace the consumer.
withServer('deleting channels does not make concurrent requests fail', async (stage, server) => {
  const nodes = await natsNodes(stage, server, 2);
  await publish(nodes[0], '/publish/first', { data: 0 });
  const reader = await stage.subscribe(nodes[0], '/subscribe/kept');
  const [clients, rounds] = [12, 50];
  const publishAndDelete = async (client) => {
    const node = nodes[client % nodes.length];
    for (let round = 0; round < rounds; round++) {
      await publish(node, `/publish/deleted-${round % 3}`, { data: 0 });
      const response = await call(node, 'DELETE', `/channel/deleted-${round % 3}`);
      assert.ok(response.status < 300, response.text);
      await publish(node, '/publish/kept', { data: client * rounds + round });
    }
  };
  await Promise.all(range(0, clients - 1).map(publishAndDelete));
  const received = await reader.take(clients * rounds);
  assert.deepEqual(
    received.sort((a, b) => a - b),
    numbers(0, clients * rounds - 1),
  );
});
