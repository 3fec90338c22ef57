// Readers of current values with very many patterns.
import assert from 'node:assert/strict';
import { scenario } from '../../harness/stage.mjs';
import { many } from '../../harness/tenants.mjs';
import { current, latest, mapOf, remove, set, setMany, shown, valuesOf } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const queryOf = (stream) => Array.from({ length: 255 }, (_, n) => `match=s/*-${stream}-${n}`).join('&');

scenario('streams receive their values and changes when their patterns are too many to track', async (stage) => {
  const node = await stage.node(latest);
  await setMany(node, 300);
  for (let n = 0; n < 12; n += 1) await set(node, `s/old-${n}-7`, 'old');
  const readers = await many(12, (n) => current(stage, node, undefined, `/subscribe?latest=true&${queryOf(n)}`), 1);
  const untracked = () => node.metric('sse_channel_latest_patterns_unindexed_total');
  await until('the last patterns are untracked', async () => (await untracked()) === 12 * 255 - 2048);
  for (const [n, reader] of readers.entries()) {
    await set(node, `s/new-${n}-254`, 'new');
    await until('the new value', () => reader.events.length === 4);
    await remove(node, `s/old-${n}-7`);
    await until('the removal', () => reader.events.length === 5);
    assert.deepEqual(shown(reader), ['reset', `s/old-${n}-7=old`, 'current', `s/new-${n}-254=new`, `-s/old-${n}-7`]);
  }
  // Count before any GET /values, which is a subscriber too until just after its response has been sent.
  assert.equal((await set(node, 's/new-11-0?subscribers=true', 'new')).subscribers, 1);
  await until('the counted value', () => readers[11].events.length === 6);
  for (const [n, reader] of readers.entries()) assert.deepEqual(mapOf(reader), await valuesOf(node, queryOf(n)));
});
