// Nodes with TLS and JWT under a watchdog, with their backend and their users.
import { Authority } from '../certificates.mjs';
import { Cluster } from '../cluster.mjs';
import { Signer } from '../jwks.mjs';
import { freePort } from '../ports.mjs';
import { startChild } from './child.mjs';

const secret = 'the secret that signs the tokens of the overload tests';

export const nameOf = (node) => node.config.node.name;
export const processOf = (node) => ({ name: nameOf(node), port: node.port, pid: node.program.child.pid });

async function prepareCluster(stage, transport, { size, authority, config, process }) {
  const { certificate, key } = authority.issue('IP:127.0.0.1');
  const storage = await transport.startStorage(stage);
  const ports = await Promise.all(Array.from({ length: size }, freePort));
  const cluster = new Cluster(stage, transport, storage, ports, {
    config: {
      tls: { certificate: [certificate], key: [key] },
      cluster: { secret },
      auth: ['jwt'],
      jwt: { secret },
      ...config,
    },
    options: transport.persistent ? {} : { ca_file: authority.file },
  });
  while (cluster.nodes.length < size) await cluster.prepareNode({ process });
  return cluster;
}

/**
 * `watchdog`, `backend` and `crowd` call the methods of those classes, each of which runs in its own process.
 * `startLoad(name, nodes)` does the same for a file in `loads/`.
 * @param {import('../stage.mjs').Stage} stage
 * @param {import('../transports.mjs').Transport} transport
 * @param {{ size: number, limit: number, config?: object, process?: object, lifetimeSeconds?: number }} setup
 *   The watchdog enforces `limit`, in bytes. `process` has the options of the nodes' processes. The tokens and the
 *   child processes last for `lifetimeSeconds`.
 */
export async function startDeployment(stage, transport, { limit, lifetimeSeconds = 1800, ...setup }) {
  const authority = new Authority(stage);
  const ca = authority.pem.toString();
  const signer = await Signer.make('HS256', undefined, { secret });
  const permissions = { publish: ['*'], subscribe: ['*'], admin: ['*'] };
  const backendToken = await signer.token({ sub: 'backend', sse: permissions }, lifetimeSeconds);

  const cluster = await prepareCluster(stage, transport, { ...setup, authority });
  const { nodes } = cluster;
  for (const node of nodes)
    Object.assign(node, { tls: { ca }, credentials: { authorization: `Bearer ${backendToken}` } });
  await cluster.start();

  const start = (file, targets) =>
    startChild(stage, new URL(`${file}.mjs`, import.meta.url), {
      nodes: targets.map(processOf),
      limit,
      lifetimeSeconds,
      ca,
      secret,
      backendToken,
    });
  const watchdog = await start('watchdog', nodes);
  const [backend, crowd] = await Promise.all([start('backend', nodes), start('crowd', nodes)]);
  return { cluster, nodes, watchdog, backend, crowd, startLoad: (name, targets) => start(`loads/${name}`, targets) };
}
