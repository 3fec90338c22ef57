// Redis evicts batches after a lagging node has read their stream entries, and before it fetches their contents.
import assert from 'node:assert/strict';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { overflow } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { have, latest, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const [transport] = selectTransports({ name: 'redis with batches' });

scenario('batches that are evicted during a read cause a gap, but no warning about lost values', async (stage) => {
  const { nodes, proxy } = await startWithCutOff(stage, transport, { config: latest, retain: '1MiB' });
  const [writer, lagging] = nodes;
  const reader = await stage.subscribe(lagging, '/subscribe/news');
  await lagging.logged(/values-loaded/);

  await lagging.program.freeze();
  for (let i = 0; i < 5; i += 1) await set(writer, 'news', String(i));
  await set(writer, 's/1', 'kept');
  const delayed = proxy.delayRequestsFrom('\r\nMGET\r\n');
  lagging.program.signal('SIGCONT');
  const release = await delayed;
  await overflow(writer);
  release();

  await until('the gap arrives', () => hasGap(reader));
  await have(lagging, { 's/1': 'kept' });
  assert.equal(await lagging.metric('sse_log_values_incomplete_total'), 0);
});
