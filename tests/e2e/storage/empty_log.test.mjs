// After a failover to a copy that has no events yet, no stored event shows which numbers were already used.
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { onEachTransport } from '../../harness/cluster.mjs';
import { hasGap } from '../../harness/cut_off.mjs';
import { folder } from '../../harness/disk.mjs';
import { publish } from '../../harness/http.mjs';
import { shown } from '../../harness/runs.mjs';
import { until } from '../../harness/wait.mjs';

async function publishEach(node, values) {
  const ids = [];
  for (const data of values) ids.push(await publish(node, '/publish/c', { data }));
  return ids;
}

onEachTransport(
  'a failover to an empty log causes a gap, and no ID is used twice',
  async (stage, [node], { server, storage }) => {
    const copy = folder(stage);
    await server.program.freeze();
    cpSync(storage.path, copy, { recursive: true });
    server.program.signal('SIGCONT');
    const stayed = await stage.subscribe(node, '/subscribe/c');
    const lost = await publishEach(node, [1, 2]);
    await stayed.take(2);

    await server.kill();
    rmSync(storage.path, { recursive: true });
    cpSync(copy, storage.path, { recursive: true });
    await server.start();
    await until('the gap', () => hasGap(stayed), 30_000);
    await until('publishes succeed', () => publish(node, '/publish/other', { data: 0 }).catch(() => false), 30_000);
    const later = await publishEach(node, [3, 4, 5]);
    assert.equal(new Set([...lost, ...later]).size, 5);

    const resumed = await stage.subscribe(node, '/subscribe/c', { lastEventId: lost.at(-1) });
    await until('the last event', () => stayed.datas.includes('5') && resumed.datas.includes('5'));
    assert.deepEqual(shown(stayed), ['1', '2', 'gap', '3', '4', '5']);
    // With a new epoch, the unknown ID and the start of that epoch each cause a gap.
    assert.match(shown(resumed).join(' '), /^(gap ){1,2}3 4 5$/);
  },
  { where: { hasServer: true }, allFormats: true, size: 1, seconds: 90 },
);
