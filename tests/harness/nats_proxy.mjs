// A proxy between a node and a NATS server that can delay, drop or change each message that the server sends.
import { once } from 'node:events';
import net from 'node:net';

/** The length of the first frame of `text`, including its payload, or 0 if it is incomplete. */
function frameLength(text) {
  const end = text.indexOf('\r\n');
  if (end < 0) return 0;
  const payload = /^H?MSG .* (\d+)$/.exec(text.slice(0, end));
  const length = end + 2 + (payload ? Number(payload[1]) + 2 : 0);
  return length <= text.length ? length : 0;
}

/** Whether `frame` is JetStream's response to a publish of the node. */
export const isAcknowledgement = (frame) => /^H?MSG _INBOX\.\w+\.p\d+ /.test(frame);

export class NatsProxy {
  /** Receives each frame from the server as Latin-1 text, and its connection's function that writes to the node. */
  onFrame = (frame, forward) => forward(frame);

  static async start(stage, server) {
    const proxy = new NatsProxy();
    const listener = net.createServer((client) => proxy.#connect(client, server)).listen(0, '127.0.0.1');
    stage.defer(() => void listener.close());
    await once(listener, 'listening');
    proxy.address = `127.0.0.1:${listener.address().port}`;
    return proxy;
  }

  #connect(client, server) {
    const upstream = net.connect(server.port, '127.0.0.1');
    for (const [socket, other] of [
      [client, upstream],
      [upstream, client],
    ]) {
      socket
        .setNoDelay()
        .on('error', () => {})
        .on('close', () => other.destroy());
    }
    client.pipe(upstream);
    const forward = (frame) => client.write(frame, 'latin1');
    let text = '';
    upstream.setEncoding('latin1').on('data', (chunk) => {
      text += chunk;
      for (let length = frameLength(text); length > 0; length = frameLength(text)) {
        this.onFrame(text.slice(0, length), forward);
        text = text.slice(length);
      }
    });
  }
}
