// Lowering latest.budget below what is stored rejects growth, and never discards a value.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { startCluster } from '../../harness/cluster.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { have, latest, post, remove, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

/** @typedef {import('../../harness/node.mjs').Node} Node */

const count = 600;
const size = 2000;
// The history is too small for the values, so a restarted node must get them from a peer's table or the saved copy.
const config = { ...latest, history: { budget: '1MiB', max_events: 1 }, limits: { channels: 50 } };

/** The server SDKs send a key with every publish. */
const withKey = () => ({ 'idempotency-key': randomUUID() });

/**
 * Asserts that only growth is rejected, and updates `values`. Uses the channels from s/`first` on.
 * @param {Node} node @param {Record<string, string>} values @param {number} first
 */
async function assertOnlyGrowthFails(node, values, first) {
  const [same, keyed, smaller, removed, larger] = [0, 1, 2, 3, 4].map((i) => `s/${first + i}`);
  await set(node, same, (values[same] = 'y'.repeat(size)));
  await set(node, keyed, (values[keyed] = 'y'.repeat(size)), withKey());
  await set(node, smaller, (values[smaller] = 'y'));
  await remove(node, removed);
  delete values[removed];
  assert.equal((await post(node, larger, 'y'.repeat(2 * size))).status, 507);
  assert.equal((await post(node, 's/new', 'y')).status, 507);
}

for (const transport of selectTransports()) {
  scenario(
    `${transport.name}: a budget below what is stored keeps all values through a reload and a restart`,
    async (stage) => {
      const { nodes } = await startCluster(stage, transport, { size: 2, config, retain: '1MiB' });
      const values = Object.fromEntries(Array.from({ length: count }, (_, i) => [`s/${i}`, 'x'.repeat(size)]));
      // If a batch were larger than the event log, its first events could be evicted before any node has read them.
      const lines = Object.entries(values).map(([channel, text]) => ({ channel, text }));
      while (lines.length > 0) await publishLines(nodes[0], lines.splice(0, 100));
      await have(nodes, values);

      for (const node of nodes) await reload(node, (options) => (options.latest = { budget: '1KiB' }));
      const budget = () => nodes[0].metric('sse_channel_latest_budget_bytes');
      await until('the new budget applies', async () => (await budget()) === 1024);
      await assertOnlyGrowthFails(nodes[0], values, 100);
      await have(nodes, values);

      for (const node of nodes) {
        await node.restart();
        await have(node, values);
      }
      await assertOnlyGrowthFails(nodes[0], values, 200);
      await have(nodes, values);
    },
    { seconds: 60, skip: transport.skip },
  );
}
