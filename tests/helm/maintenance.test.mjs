// The value `maintenance`. tests/kubernetes/backup.test.mjs restores a backup with it.
import assert from 'node:assert/strict';
import test from 'node:test';
import { nodeOf, notes, render } from './chart.mjs';

test('in maintenance, a pod has the mounts and variables of a node, but no node and no probes', async () => {
  const given = { replicaCount: 1, config: { transport: 'disk' } };
  const usual = nodeOf(render(given));
  const idle = nodeOf(render({ ...given, maintenance: true }));
  assert.deepEqual(
    Object.keys(idle).filter((key) => /Probe|^args$/.test(key)),
    [],
  );
  assert.deepEqual(idle.env, usual.env);
  assert.deepEqual(idle.volumeMounts, [...usual.volumeMounts, { name: 'maintenance', mountPath: '/tmp' }]);
  assert.match(await notes({ maintenance: true }), /--set maintenance=false/);
  assert.doesNotMatch(await notes({}), /maintenance/);
});
