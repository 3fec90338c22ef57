// A node whose TLS connection to NATS stalls.
import { Authority } from './certificates.mjs';
import { assertProblem, call, text } from './http.mjs';
import { NatsServer, natsNodes } from './nats.mjs';
import { Proxy } from './proxy.mjs';

/** From what the connection does to the method of `Proxy` that causes it. */
export const stalls = { 'delivers half of a record': 'halve', 'accepts no more bytes': 'choke' };

/** Starts a node that connects to NATS with TLS via a proxy, and whose publishes time out after 4 seconds. */
export async function natsBehindTlsProxy(stage) {
  const authority = new Authority(stage);
  const { certificate, key } = authority.issue('DNS:localhost');
  const server = await NatsServer.start(stage, `tls { cert_file: "${certificate}", key_file: "${key}" }\n`);
  const proxy = await Proxy.to(server);
  stage.defer(() => proxy.close());
  const nats = { servers: [`localhost:${proxy.port}`], ca_file: authority.file, timeout: '4s' };
  const [node] = await natsNodes(stage, server, 1, { nats });
  return { node, proxy };
}

/** Publishes more than the sockets can buffer, and asserts that every request is rejected with 503. */
export async function publishDuringStall(node) {
  const large = { body: 'x'.repeat(200_000), headers: text, timeout: 40_000 };
  const responses = await Promise.all(Array.from({ length: 100 }, () => call(node, 'POST', '/publish/d', large)));
  for (const response of responses) assertProblem(response, 503);
}
