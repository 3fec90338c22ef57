// A channel's current value is its latest event. Subscribers receive a snapshot of the values, and then each change.
import assert from 'node:assert/strict';
import { guarantee, replicated } from '../../harness/contract.mjs';
import { current, have, latest, remove, set, shown } from '../../harness/values.mjs';

guarantee(
  'a subscriber receives the current values, then changes and removals',
  async (stage, [a, b]) => {
    await set(a, 's/1', 'old');
    await set(a, 's/2', 'two');
    await set(a, 's/1', 'one');
    await replicated(stage, a, [b]);
    const reader = await current(stage, b);
    assert.deepEqual(shown(reader), ['reset', 's/2=two', 's/1=one', 'current']);

    await set(a, 's/3', 'three');
    await remove(a, 's/2');
    await reader.take(6);
    assert.deepEqual(shown(reader).slice(4), ['s/3=three', '-s/2']);

    const resumed = await current(stage, b, reader.events[3].id);
    assert.deepEqual(shown(resumed), ['s/3=three', '-s/2', 'current']);
  },
  { size: 2, config: latest },
);

guarantee(
  'values survive a rolling restart, and with an event log a full restart',
  async (stage, [a], cluster) => {
    await set(a, 's/1', 'kept');
    await set(a, 's/2', 'removed');
    await remove(a, 's/2');

    for (const node of cluster.nodes) {
      await node.stop();
      await cluster.start();
      await have(node, { 's/1': 'kept' });
    }

    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await cluster.start();
    await have(cluster.nodes, cluster.transport.persistent ? { 's/1': 'kept' } : {});
  },
  { size: 2, config: latest },
);
