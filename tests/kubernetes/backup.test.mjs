// The recipes of docs/backups.md on a real Kubernetes: scripts/test kubernetes, or
// tests/kubernetes/cluster node --test tests/kubernetes/backup.test.mjs.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { chownSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { guideBlock } from '../harness/operations_guide.mjs';
import { root } from '../harness/process.mjs';
import { bearer, newToken } from '../harness/tokens.mjs';
import { latest, set, valuesOf } from '../harness/values.mjs';
import { until } from '../harness/wait.mjs';
import { helm } from '../helm/chart.mjs';

const key = await newToken({ name: 'backup', admin: '*', subscribe: '*', publish: '*' });
const cwd = mkdtempSync('/run/operator-');
symlinkSync(join(root, 'helm'), join(cwd, 'helm'));
const env = { ...process.env, PATH: `${dirname(helm)}:${process.env.PATH}`, SSE_CLUSTER_TOKEN: key.token };

/** Runs a script in the operator's folder, and returns what it prints. */
const type = async (script) => (await promisify(execFile)('bash', ['-ec', script], { cwd, env })).stdout;

async function service() {
  const address = await type("kubectl get service events-sse-cluster --output 'jsonpath={.spec.clusterIP}'");
  const node = { address, port: 80, credentials: bearer(key.token) };
  await until('the Service has a node', () => valuesOf(node).catch(() => false), 60_000);
  return node;
}

/** Installs the release, backs up one value, changes the values, and starts the maintenance. */
async function loseData(t, config, more) {
  const values = {
    image: { repository: 'localhost/sse-cluster', tag: '1' },
    config: { ...latest, ...config, auth: ['token'], drain: { delay: '1s', window: '1s' } },
    secret: { clusterSecret: 'c6f1d0b4a97e48258d3b7a1e5f09c2d4', tokens: [key.row] },
    autoscaling: { enabled: false },
    minReadySeconds: 0,
    ...more,
  };
  writeFileSync(join(cwd, 'values.json'), JSON.stringify(values));
  t.after(() => type('helm uninstall events --wait --cascade foreground'));
  await type('helm install events ./helm/sse-cluster --values values.json --wait');
  const node = await service();
  await set(node, 's/1', 'in the backup');
  await until(
    'the backup has the value',
    async () => {
      await type(guideBlock('read -r SSE_CLUSTER_TOKEN'));
      return /in the backup/.test(await type('cat backup.ndjson'));
    },
    60_000,
  );
  await set(node, 's/1', 'after the backup');
  await set(node, 's/2', 'after the backup');
  await type(guideBlock('maintenance=true'));
}

const endMaintenance = guideBlock('maintenance=false').match(/^helm .*/m)[0];

test('a release on disk is backed up and restored', async (t) => {
  const path = mkdtempSync('/var/events-');
  chownSync(path, 65532, 65532);
  const spec = { capacity: { storage: '2Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path } };
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'events' }, spec };
  writeFileSync(join(cwd, 'volume.json'), JSON.stringify(volume));
  await type('kubectl apply --filename volume.json');

  await loseData(t, { transport: 'disk' }, { replicaCount: 1 });
  await type(guideBlock('-delete'));
  await type(guideBlock('maintenance=false'));
  assert.deepEqual(await valuesOf(await service()), { 's/1': 'in the backup' });
});

test('a release on the relay is backed up and restored', async (t) => {
  await loseData(t, {}, { replicaCount: 2 });
  const temporary = spawn('bash', ['-c', guideBlock('--import -')], { cwd, env });
  t.after(() => temporary.kill());
  let output = '';
  temporary.stderr.on('data', (text) => (output += text));
  await until('the temporary node is ready', () => /"id" ?: ?"ready"/.test(output), 120_000);
  await type(endMaintenance);
  assert.deepEqual(await valuesOf(await service()), { 's/1': 'in the backup' });
});
