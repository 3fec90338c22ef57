// Two nodes with a persistent transport, of which the second can be cut off from the event log.
import { startCluster } from './cluster.mjs';

/** Starts two nodes, with `setup` as for `startCluster`. The second reaches the server through `proxy`. */
export async function startWithCutOff(stage, transport, setup = {}) {
  const cluster = await startCluster(stage, transport, { ...setup, size: 1 });
  await cluster.addNode({ proxied: true });
  const { nodes, server, storage, proxies } = cluster;
  return { nodes, server, storage, proxy: proxies[1] };
}

export const hasGap = (reader) => reader.events.some(({ event }) => event === 'gap');
