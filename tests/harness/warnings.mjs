// Nodes that tell what is wrong between them.
import { freePort } from './node.mjs';
import { until } from './wait.mjs';

/** Waits until /status has a warning whose id fits. */
export const warns = (node, id, text = /^/) =>
  until(
    `${node.config.node.name} warns of ${id}`,
    async () => (await node.status()).warnings.find((one) => id.test(one.id) && text.test(one.text)),
    20000,
  );

/** Waits until /status has no warning whose id matches. */
export const stopsWarning = (node, id) =>
  until(
    `${node.config.node.name} no longer warns of ${id}`,
    async () => !(await node.status()).warnings.some((one) => id.test(one.id)),
    20000,
  );

/** Two nodes that gossip, the second joining the first; what `second` has differs. */
export async function gossips(stage, first, { name: other = 'b', ...second }) {
  const ports = [await freePort(), await freePort()];
  const make = (name, port, more) =>
    stage.prepare({
      node: { name },
      discovery: ['gossip'],
      cluster: { start_timeout: '500ms' },
      ...more,
      gossip: { bind: '127.0.0.1', port, ...more.gossip },
    });
  const a = make('a', ports[0], first);
  await a.start();
  const hosts = [`127.0.0.1:${ports[0]}`];
  const b = make(other, ports[1], { ...second, gossip: { ...second.gossip, hosts } });
  return { a, b, ports };
}

/** Starts a node that may never be ready; its configuration names the port. */
export async function startUnready(node) {
  node.spawn();
  node.port = node.config.http.port;
  await until('it serves', async () => (await node.probe('/livez')) === 200);
}
