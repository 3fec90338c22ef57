// A fan-out that is behind slows down the publishers on its loop, but only by 20 ms per request. Whether that keeps the
// subscribers within their backlog therefore depends on the speed of the node.
import assert from 'node:assert/strict';
import net from 'node:net';
import { text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const range = (length) => Array.from({ length }, (_, index) => index);

/** Opens streams that discard what they receive. Every second one has two channels. */
async function openAudience(stage, node, count) {
  const paths = ['/subscribe/news', '/subscribe?channel=news&channel=other'];
  const buffer = Buffer.alloc(1 << 18);
  for (const index of range(count)) {
    const socket = net.connect({ port: node.port, host: '127.0.0.1', onread: { buffer, callback() {} } });
    stage.defer(() => socket.destroy());
    socket.on('error', () => {}).write(`GET ${paths[index % 2]} HTTP/1.1\r\nHost: h\r\n\r\n`);
  }
  await until('all are subscribed', async () => (await node.metric('sse_stream_subscribers')) === count);
}

for (const [size, total] of [
  [100, 3000],
  [8000, 600],
]) {
  scenario(`publishing ${size}-byte events at full speed does not make readers slow`, async (stage) => {
    const node = await stage.node({ http: { threads: 1 }, history: { max_events: 10 } });
    const readers = 200;
    await openAudience(stage, node, readers);
    const backend = await connect(stage, node);
    const post = () => request(backend, 'POST', '/publish/news', { headers: text, body: 'x'.repeat(size) });
    for (let sent = 0; sent < total; sent += 10) {
      for (const { status } of await Promise.all(range(10).map(post))) assert.equal(status, 200);
    }
    const closed = () => node.metric('sse_stream_closed_total');
    const isDelivered = async () => (await node.metric('sse_stream_delivered_total')) === readers * total;
    await until('the deliveries end', async () => (await isDelivered()) || (await closed()) > 0, 30_000);
    assert.equal(await closed(), 0);
  });
}
