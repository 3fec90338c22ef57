// A `POST ?end=true` with a body and a key ends its run whenever its event is stored.
import assert from 'node:assert/strict';
import net from 'node:net';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call } from '../../harness/http.mjs';
import { isIn, key, put, relayNodes } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const open = (node) => put(node, '/publish/run?end=false&writer_timeout=1h', '');

scenario('with publish.wait: peers, a hung peer delays the response but not the end of the run', async (stage) => {
  const { nodes, ways } = await relayNodes(stage, 2, { publish: { wait: 'peers' }, http: { threads: 1 } });
  const [node] = nodes;
  await open(node);
  const release = ways[1].delay();
  const response = call(node, 'POST', '/publish/run?end=true', { body: 'last', headers: key() });
  const { growth } = await until('the event is stored', async () => {
    const channel = (await call(node, 'GET', '/channels/run')).json();
    return channel.events > 0 && channel;
  });
  const early = await Promise.race([response, pause(100)]);
  release();
  assert.equal((await response).status, 200);
  assert.equal(early, undefined);
  assert.equal(growth.state, 'done');
});

onEachTransport(
  'the run ends if the client disconnects while the last event is being stored',
  async (stage, [node], cluster) => {
    await open(node);
    const body = 'x'.repeat(8000);
    const socket = net.connect(node.port, '127.0.0.1');
    stage.defer(() => socket.destroy());
    // Only the event is this large. The reset therefore precedes the storage's reply to it.
    cluster.proxies[0].throttle((bytes) => {
      if (bytes >= body.length / 2 && !socket.destroyed) socket.resetAndDestroy();
      return 0;
    });
    const headers = `Host: a\r\nIdempotency-Key: last\r\nContent-Length: ${body.length}\r\n`;
    socket.write(`POST /publish/run?end=true HTTP/1.1\r\n${headers}\r\n${body}`);
    await isIn(node, 'run', 'done');
    assert.ok(socket.destroyed);
  },
  { size: 1, proxied: true, where: { hasServer: true } },
);
