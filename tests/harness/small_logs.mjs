// Scenarios on each persistent transport, with an event log of 1 MiB and a saved copy of the values beside it.
import { onEachTransport } from './cluster.mjs';
import { latest, set } from './values.mjs';
import { until } from './wait.mjs';

/**
 * Calls `body(stage, start, storage, transport)`, where `start(options, config)` returns a new node on the same log.
 * `where` and `allFormats` select among the persistent transports, as for `selectTransports`.
 */
export function withLogs(name, body, where = {}, { allFormats = false } = {}) {
  const play = (stage, _nodes, cluster) => {
    const start = (options, config = latest) => cluster.addNode({ options, config });
    return body(stage, start, cluster.storage, cluster.transport);
  };
  onEachTransport(name, play, { where: { ...where, persistent: true }, allFormats, size: 0, retain: '1MiB' });
}

export const warningsOf = async (node) => (await node.status()).warnings.filter(({ id }) => id.startsWith('values-'));
export const warns = (node, id) => until(id, async () => (await warningsOf(node)).find((each) => each.id === id));

/** Publishes more than the small log holds. */
export async function overflow(node) {
  for (let i = 0; i < 15; i += 1) await set(node, 'large', 'x'.repeat(100_000));
}
