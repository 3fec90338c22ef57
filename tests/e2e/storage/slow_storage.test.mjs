// A node keeps its connection to storage that is only slow, and replaces one that no longer delivers events.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { publish } from '../../harness/http.mjs';
import { missing, NatsServer } from '../../harness/nats.mjs';
import { NatsProxy } from '../../harness/nats_proxy.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { transports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

const withNats = { skip: missing, seconds: 60 };

const isDelivery = (frame) => /^H?MSG \S+ \d+ \$JS\.ACK\./.test(frame);
const isHeartbeat = (frame) => frame.includes('Nats-Last-Consumer');
const isStreamState = (frame) => frame.includes('stream_info_response');

/** Changes a heartbeat as if the consumer had not delivered anything yet. */
const withoutDeliveries = (frame) => frame.replace(/(?<=Nats-Last-Consumer: )\d/, '0');

/** Starts a node with one subscriber. `newLog` returns what the node has logged since then. */
async function startNode(stage, transport, address) {
  const options = { ...transports[transport].options, servers: [address], timeout: '25s' };
  const node = await stage.node({ transport, [transport]: options });
  const reader = await stage.subscribe(node, '/subscribe/c');
  const offset = node.log.length;
  return { node, reader, newLog: () => node.log.slice(offset) };
}

async function startWithNatsProxy(stage) {
  const proxy = await NatsProxy.start(stage, await NatsServer.start(stage));
  return { proxy, ...(await startNode(stage, 'nats', proxy.address)) };
}

async function assertDelivers(node, reader) {
  await publish(node, '/publish/c', { data: 1 });
  assert.deepEqual(await reader.take(1), ['1']);
}

/** Starts a proxy that passes on only `bytesPerSecond` from the server while its `isSlow` is true. */
async function startLink(stage, server, bytesPerSecond) {
  const step = bytesPerSecond / 5;
  const link = { isSlow: false };
  const carry = async (upstream, client) => {
    for await (const chunk of upstream) {
      let sent = 0;
      for (; link.isSlow && sent < chunk.length; sent += step) {
        client.write(chunk.subarray(sent, sent + step));
        await pause(200);
      }
      client.write(chunk.subarray(sent));
    }
  };
  const listener = net.createServer({ noDelay: true }, (client) => {
    const upstream = net.connect(server.port, '127.0.0.1');
    const close = () => [client, upstream].forEach((socket) => socket.destroy());
    client.on('error', close).on('close', close).pipe(upstream);
    carry(upstream, client).then(close, close);
  });
  stage.defer(() => void listener.close());
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  link.address = `127.0.0.1:${listener.address().port}`;
  return link;
}

scenario(
  'nats: a node keeps its connection if the consumer lags for two checks of the stream',
  async (stage) => {
    const { proxy, node, reader, newLog } = await startWithNatsProxy(stage);
    // The lag is counted in the node's requests, so it does not depend on the speed of the machine.
    let release;
    let checks = 0;
    proxy.onFrame = (frame, forward) => {
      if (isDelivery(frame)) {
        release = () => forward(frame);
        return;
      }
      if (release && isStreamState(frame)) checks += 1;
      if (checks === 3) {
        proxy.onFrame = (next, pass) => pass(next);
        release();
      }
      forward(withoutDeliveries(frame));
    };
    await assertDelivers(node, reader);
    assert.equal(checks, 3);
    assert.doesNotMatch(newLog(), /nats-lost/);
  },
  withNats,
);

scenario(
  'nats: a node keeps its connection after it was paused',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const { node, reader, newLog } = await startNode(stage, 'nats', server.address);
    node.program.signal('SIGSTOP');
    await pause(5000); // longer than a consumer may be silent
    node.program.signal('SIGCONT');
    await assertDelivers(node, reader);
    assert.doesNotMatch(newLog(), /nats-lost/);
  },
  withNats,
);

// Each backlog lasts longer than the transport waits for the response of a silent server.
// At the higher rate, a response arrives during the backlog, and heartbeats are still queued after it.
for (const { transport, startServer, bytesPerSecond, backlogMs, skip } of [
  { transport: 'nats', startServer: NatsServer.start, bytesPerSecond: 5, backlogMs: 11_000, skip: missing },
  { transport: 'nats', startServer: NatsServer.start, bytesPerSecond: 140, backlogMs: 14_000, skip: missing },
  { transport: 'redis', startServer: redisServer, bytesPerSecond: 5, backlogMs: 7000 },
]) {
  scenario(
    `${transport}: a node keeps its connection while a link delivers ${bytesPerSecond} bytes per second`,
    async (stage) => {
      const link = await startLink(stage, await startServer(stage), bytesPerSecond);
      const { node, reader, newLog } = await startNode(stage, transport, link.address);
      link.isSlow = true;
      await pause(backlogMs);
      link.isSlow = false;
      await assertDelivers(node, reader);
      assert.doesNotMatch(newLog(), /nats-lost|redis-away/);
    },
    { skip, seconds: 60 },
  );
}

for (const { fault, isDropped, reason } of [
  { fault: 'sends only heartbeats', isDropped: isDelivery, reason: /not delivering the newest events/ },
  { fault: 'sends no heartbeats', isDropped: isHeartbeat, reason: /not responding/ },
]) {
  scenario(
    `nats: a node reconnects if the server responds but the consumer ${fault}`,
    async (stage) => {
      const { proxy, node, reader, newLog } = await startWithNatsProxy(stage);
      let broken;
      proxy.onFrame = (frame, forward) => {
        broken ??= forward;
        if (forward !== broken) forward(frame);
        else if (!isDropped(frame)) forward(withoutDeliveries(frame));
      };
      await assertDelivers(node, reader);
      await until('the node has reconnected', () => newLog().includes('nats-back'));
      assert.match(newLog(), reason);
    },
    withNats,
  );
}

scenario(
  'redis: a node reconnects if only the connection that reads events is silent',
  async (stage) => {
    const server = await redisServer(stage);
    const { node: other } = await startNode(stage, 'redis', server.address);
    const proxy = await Proxy.to(server);
    stage.defer(() => proxy.close());
    const { node, reader } = await startNode(stage, 'redis', `127.0.0.1:${proxy.port}`);
    await proxy.silenceAfter('XREAD');
    await publish(other, '/publish/c', { data: 1 });
    assert.deepEqual(await reader.take(1, 20_000), ['1']);
    await node.logged(/no response on the connection that reads events/);
  },
  { seconds: 60 },
);
