// The recipes for banning a user and rotating a JWT secret, on a real Kubernetes: scripts/test kubernetes, or
// tests/kubernetes/cluster node --test tests/kubernetes/credentials.test.mjs.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { publishStatus } from '../harness/bans.mjs';
import { root } from '../harness/process.mjs';
import { until } from '../harness/wait.mjs';
import { folder, helm } from '../helm/chart.mjs';

const [oldSecret, newSecret] = ['o', 'n'].map((letter) => letter.repeat(40));
const cwd = mkdtempSync('/run/operator-');
const guide = readFileSync(join(root, 'docs/access.md'), 'utf8').split('### On Kubernetes')[1];
const [createBans, banValues, replaceBans] = [...guide.matchAll(/^```.*\n([^]*?)^```/gm)].map(([, block]) => block);

/** Runs a script in the operator's folder, and returns what it prints. @param {string} script */
const type = async (script) => (await promisify(execFile)('bash', ['-ec', script], { cwd })).stdout;
const podIds = () => type("kubectl get pods --output 'jsonpath={.items[*].metadata.uid}'");

/** @param {string} sub @param {string} secret */
function tokenOf(sub, secret) {
  const parts = [{ alg: 'HS256' }, { sub, sse: { publish: ['*'] } }];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${createHmac('sha256', secret).update(text).digest('base64url')}`;
}

/** Installs or upgrades the release. @param {object} secret @param {object} [jwt] */
async function deploy(secret, jwt = {}) {
  const values = {
    image: { repository: 'localhost/sse-cluster', tag: '1' },
    config: { auth: ['jwt'], jwt, drain: { delay: '1s', window: '1s' } },
    secret: { clusterSecret: 'c6f1d0b4a97e48258d3b7a1e5f09c2d4', ...secret },
    autoscaling: { enabled: false },
    replicaCount: 1,
    minReadySeconds: 0,
  };
  writeFileSync(join(cwd, 'values.json'), JSON.stringify(values));
  await type(`${helm} upgrade --install events ${folder} --values values.json --values bans.yaml --wait`);
}

/** A change to a pod makes the kubelet update its volumes now, instead of within two minutes. */
const updateVolumes = () => type(`kubectl annotate pods --all --overwrite updated=${Date.now()}`);

test('a user is banned and the JWT secret is rotated without replacing a pod', async (t) => {
  writeFileSync(join(cwd, 'bans.yaml'), banValues);
  await type(createBans);
  t.after(() => type(`${helm} uninstall events --wait --cascade foreground; kubectl delete configmap sse-bans`));
  await deploy({ jwtSecret: oldSecret });
  const address = await type("kubectl get service events-sse-cluster --output 'jsonpath={.spec.clusterIP}'");
  const status = (sub, secret) => publishStatus({ address, port: 80 }, tokenOf(sub, secret));
  await until('the Service has a node', async () => (await status('anna', oldSecret).catch(() => 0)) === 200, 60_000);
  const pods = await podIds();
  const applied = async (what, condition) => {
    await updateVolumes();
    await until(what, condition, 180_000);
  };
  const whileOldTokensWork = (condition) => async () => {
    assert.equal(await status('bob', oldSecret), 200);
    return condition();
  };

  writeFileSync(join(cwd, 'deny.json'), '["anna"]');
  await type(replaceBans);
  await applied(
    'anna is banned',
    whileOldTokensWork(async () => (await status('anna', oldSecret)) === 401),
  );

  const files = { 'jwt-previous-secret': oldSecret };
  const previous = { previous_secret_file: '/etc/sse-cluster/secrets/jwt-previous-secret' };
  await deploy({ jwtSecret: oldSecret, files }, previous);
  const hasReloaded = async () => /"reloaded"/.test(await type('kubectl logs events-sse-cluster-0'));
  await applied('the pod has reloaded', whileOldTokensWork(hasReloaded));
  await deploy({ jwtSecret: newSecret, files }, previous);
  await applied(
    'the new secret works',
    whileOldTokensWork(async () => (await status('bob', newSecret)) === 200),
  );
  await deploy({ jwtSecret: newSecret });
  await applied('the old secret is rejected', async () => (await status('bob', oldSecret)) === 401);

  assert.deepEqual([await status('anna', newSecret), await status('bob', newSecret)], [401, 200]);
  assert.equal(await podIds(), pods);
});
