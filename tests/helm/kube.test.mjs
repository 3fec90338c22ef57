// scripts/kube, with programs in its PATH that write down how they were called, and a kubectl that leads to no cluster.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { root } from '../harness/process.mjs';
import { withFolder } from './chart.mjs';
import { pathWith } from './programs.mjs';

const id = '0123456789abcdef';
const tag = id.slice(0, 12);
/** What the programs do besides. */
const programs = {
  kubectl: `case $1 in
    config) [ -n "$CONTEXT" ] && echo "$CONTEXT" ;;
    get) [ -z "$DOWN" ] && echo "$PROFILE" ;;
  esac`,
  docker: `[ "$1" != image ] || echo sha256:${id}`,
  helm: 'exit ${REFUSED:-0}',
  kind: '',
  k3d: '',
  minikube: '',
};

/** Runs scripts/kube where `without` is missing; `called` are the calls that changed something. */
const kube = (env, args = [], without = []) =>
  withFolder((folder) => {
    const log = join(folder, 'log');
    const there = Object.entries(programs).filter(([name]) => !without.includes(name));
    const PATH = pathWith(folder, log, Object.fromEntries(there), ['bash', 'dirname', 'sed']);
    const { status, stderr } = spawnSync(join(root, 'scripts/kube'), args, { encoding: 'utf8', env: { PATH, ...env } });
    const lines = existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [];
    return { status, stderr, called: lines.filter((line) => !line.startsWith('kubectl')) };
  });

for (const [name, env, image, load] of [
  ['kind', { CONTEXT: 'kind-try' }, 'localhost/sse-cluster', 'kind load docker-image --name try'],
  ['k3d', { CONTEXT: 'k3d-try' }, 'localhost/sse-cluster', 'k3d image import --cluster try'],
  ['minikube', { CONTEXT: 'any', PROFILE: 'try' }, 'localhost/sse-cluster', 'minikube image load --profile try'],
  ['Docker Desktop', { CONTEXT: 'docker-desktop' }, 'docker.io/library/sse-cluster'],
]) {
  test(`${name}: one command builds the image, loads it and installs the chart`, async () => {
    const { status, stderr, called } = await kube(env, ['events', '--namespace', 'demo']);
    assert.equal(status, 0, stderr);
    assert.deepEqual(called, [
      `docker build --tag ${image}:latest .`,
      `docker image inspect --format {{.Id}} ${image}:latest`,
      `docker tag ${image}:latest ${image}:${tag}`,
      ...(load ? [`${load} ${image}:${tag}`] : []),
      `helm upgrade --install events helm/sse-cluster --set image.repository=${image} --set-string image.tag=${tag} ` +
        '--wait --timeout 5m --namespace demo',
    ]);
  });
}

test('missing prerequisites are reported before anything is built', async () => {
  const here = { CONTEXT: 'kind-try' };
  for (const [env, without, expected] of [
    [here, ['kubectl'], /kubectl is missing; install it: https:/],
    [here, ['helm'], /helm is missing/],
    [here, ['docker'], /docker is missing/],
    [here, ['kind'], /kind is missing/],
    [here, ['helm', 'docker'], /helm is missing.*\n.*docker is missing/],
    [{}, [], /no current context; start a cluster first, for example: kind create cluster/],
    [{ ...here, DOWN: '1' }, [], /the cluster of the context kind-try does not answer/],
    [{ CONTEXT: 'gke_production' }, [], /gke_production is none of kind, .*\n.*need a registry .*docs\/kubernetes\.md/],
  ]) {
    const { status, stderr, called } = await kube(env, [], without);
    assert.equal(status, 1);
    assert.match(stderr, expected);
    assert.deepEqual(called, [], stderr);
  }
  assert.match((await kube(here, ['--namespace', 'demo'])).stderr, /expected the name of the release first/);
});

test('a release that does not become ready is reported with diagnostic commands', async () => {
  const { status, stderr } = await kube({ CONTEXT: 'kind-try', REFUSED: '1' });
  assert.equal(status, 1);
  assert.match(stderr, /not ready; .*\n.*kubectl get events .*\n.*app\.kubernetes\.io\/instance=my-sse-cluster/);
});
