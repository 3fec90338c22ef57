// A link that carries only 20 kB per second toward Redis.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { call } from '../../harness/http.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

const bytesPerMs = 20;
const stepBytes = 4000;

/** Starts a node whose connections are throttled while `link.isSlow` is true. */
async function startBehindLink(stage) {
  const server = await redisServer(stage);
  const link = { isSlow: false };
  const carry = async (client, upstream) => {
    for await (const chunk of client) {
      for (let sent = 0; sent < chunk.length; sent += stepBytes) {
        const part = chunk.subarray(sent, sent + stepBytes);
        if (link.isSlow) await pause(part.length / bytesPerMs);
        upstream.write(part);
      }
    }
  };
  const listener = net.createServer({ noDelay: true }, (client) => {
    const upstream = net.connect({ port: server.port, host: '127.0.0.1', noDelay: true });
    const close = () => [client, upstream].forEach((socket) => socket.destroy());
    upstream.on('error', close).on('close', close).pipe(client);
    carry(client, upstream).then(close, close);
  });
  stage.defer(() => void listener.close());
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const servers = [`127.0.0.1:${listener.address().port}`];
  return {
    server,
    link,
    node: await stage.node({ transport: 'redis', redis: { servers, batch: false, timeout: '25s' } }),
  };
}

async function assertPublishes(node, bytes) {
  const response = await call(node, 'POST', '/publish/c', { body: 'x'.repeat(bytes), timeout: 40_000 });
  assert.equal(response.status, 200, response.body);
}

scenario(
  'a node keeps its connection while a large event is uploaded slowly',
  async (stage) => {
    const { link, node } = await startBehindLink(stage);
    link.isSlow = true;
    await assertPublishes(node, 150_000);
    assert.doesNotMatch(node.log, /redis-away/);
  },
  { seconds: 60 },
);

scenario(
  'a node reconnects although its scripts take several seconds to upload',
  async (stage) => {
    const { server, link, node } = await startBehindLink(stage);
    link.isSlow = true;
    await server.cli('CLIENT', 'KILL', 'TYPE', 'normal');
    await node.logged(/redis-away/);
    await assertPublishes(node, 1);
  },
  { seconds: 60 },
);
