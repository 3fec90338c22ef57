// A table that is too large to copy or save in a moment. Faults fill it, and every node must keep what was accepted.
import { ndjson } from '../../http.mjs';
import { mayBeLost } from '../excuses.mjs';
import { now, request } from '../world.mjs';

/** Publishes `count` new values of `bytes` each in one request, and returns how many were accepted. */
export async function publishBulk(world, node, count, bytes) {
  const { batches } = world.histories[bulkValues.name];
  const batch = { began: now(), accepted: [] };
  const names = Array.from({ length: count }, (_, i) => `bulk/${batches.length}/${i}`);
  batches.push(batch);
  const body = names.map((channel) => JSON.stringify({ channel, text: 'x'.repeat(bytes) })).join('\n');
  const response = await request(node, 'POST', '/publish', { body, headers: ndjson, timeout: 15_000 });
  const results = response.status === 200 ? response.json().results : [];
  batch.accepted = names.filter((_, i) => results[i]?.id);
  batch.ended = now();
  return batch.accepted.length;
}

export const bulkValues = {
  name: 'bulk values',
  config: { channels: [{ match: 'bulk/*', latest: true }] },

  async start() {
    return { batches: [], nodes: [] };
  },

  async observe(world, history) {
    if (history.batches.length === 0) return;
    const read = async (node) => {
      const response = await request(node, 'GET', '/values?match=bulk/*', { timeout: 15_000 });
      return { name: node.name, channels: response.status === 200 ? Object.keys(response.json().values) : [] };
    };
    history.nodes = await Promise.all(world.nodes.map(read));
  },

  *check({ batches, nodes }, timeline) {
    const due = batches.filter((batch) => !mayBeLost(timeline, batch)).flatMap(({ accepted }) => accepted);
    for (const { name, channels } of nodes) {
      const present = new Set(channels);
      const missing = due.filter((channel) => !present.has(channel));
      if (missing.length > 0) yield ['lost', `${name} lacks ${missing.length} of ${due.length}, first ${missing[0]}`];
    }
  },
};
