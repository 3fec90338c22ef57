// Releases that are installed, scaled, upgraded and rolled back, by each version of Helm.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'node:test';
import { root } from '../harness/process.mjs';
import { YAML, folder, kubernetes, ready, withFolder } from './chart.mjs';
import { helms, withRelease } from './releases.mjs';

const controller = 'kube-controller-manager';
const cpuOf = (autoscaler) => autoscaler.metrics[0].containerResource.target;
const failuresOf = (set) => set.spec.template.spec.containers[0].readinessProbe.failureThreshold;

/** A test with each version of Helm. */
const byBoth = (name, body) => {
  for (const [version, helm] of Object.entries(helms))
    test(`${version}: ${name}`, () => withRelease(helm, (release) => body(release, version === 'Helm 4')));
};

test('both versions of Helm render the same', () => {
  for (const path of ready) {
    const [one, other] = Object.values(helms).map((program) => {
      const args = ['template', 'my', folder, ...kubernetes, '--values', path];
      return execFileSync(program, args, { encoding: 'utf8' });
    });
    assert.deepEqual(YAML.parseAllDocuments(other).map(String), YAML.parseAllDocuments(one).map(String), path);
  }
});

byBoth('a new installation has an autoscaler that counts cores, and keeps it', async (release) => {
  release.install({ replicaCount: 4 });
  assert.equal(failuresOf(await release.set()), 2);
  const autoscaler = await release.autoscaler();
  assert.deepEqual([autoscaler.minReplicas, autoscaler.maxReplicas], [4, 10]);
  assert.deepEqual(cpuOf(autoscaler), { type: 'AverageValue', averageValue: '500m' });
  await release.scale(6, controller);
  for (const more of [[], ['--reuse-values'], ['--reset-then-reuse-values']]) {
    release.upgrade({ replicaCount: 4 }, ...more);
    assert.deepEqual(await release.autoscaler(), autoscaler, more.join());
    assert.equal(await release.pods(), 6, more.join());
    assert.equal(failuresOf(await release.set()), 2, more.join());
  }
  release.rollback(1);
  assert.equal(await release.pods(), 6, 'of a rollback the autoscaler does not notice anything');
  release.upgrade({ replicaCount: 12 });
  assert.deepEqual(await release.autoscaler(), { ...autoscaler, minReplicas: 12, maxReplicas: 12 });
});

byBoth('the notes of a new installation wait for all nodes, and say what will not work', async (release) => {
  const said = release.install({ config: { drain: { delay: '60s' } } });
  assert.match(said, /^ {2}kubectl wait statefulset\/my-sse-cluster --for=jsonpath='{\.status\.readyReplicas}'=3 /m);
  assert.match(said, /NOTE: this cluster has no metrics server/);
  assert.match(said, /With --wait, also pass --timeout \d+m/);
  const again = release.upgrade();
  assert.match(again, /^ {2}kubectl rollout status statefulset\/my-sse-cluster /m);
  assert.doesNotMatch(again, /also pass --timeout \d+m/);
});

byBoth('no autoscaler is created for a single node, or if it is disabled', async (release) => {
  release.install({ replicaCount: 1 });
  assert.equal(await release.autoscaler(), undefined);
  release.upgrade({ replicaCount: 3 });
  assert.equal((await release.autoscaler()).minReplicas, 3);
  release.upgrade({ autoscaling: { enabled: false } });
  assert.equal(await release.autoscaler(), undefined);
});

/** The chart as it was released first. */
const released = 'b6a2ee9';

const scaled = (more) => ({ autoscaling: { enabled: true, ...more } });
for (const [name, values, more] of [
  ['as it was installed', {}, []],
  ['with --reuse-values', {}, ['--reuse-values']],
  ['with an autoscaler of its own', scaled({ maxReplicas: 7 }), []],
  ['scaled by streams alone', scaled({ targetCPUUtilizationPercentage: null, targetSubscribersPerPod: 9 }), []],
]) {
  test(`the released chart keeps pods and autoscaler in an upgrade: ${name}`, () =>
    withFolder((place) => {
      const packed = execFileSync('git', ['archive', released, 'helm/sse-cluster'], { cwd: root });
      execFileSync('tar', ['-x', '-C', place], { input: packed });
      return withRelease(helms['Helm 3'], async (release) => {
        release.install(values, join(place, 'helm/sse-cluster'));
        const before = [await release.autoscaler(), failuresOf(await release.set())];
        await release.scale(5, controller);
        release.upgrade(more.length > 0 ? {} : values, ...more);
        assert.deepEqual([await release.autoscaler(), failuresOf(await release.set())], before);
        assert.equal(await release.pods(), values.autoscaling ? 5 : 3);
      });
    }));
}

byBoth('an upgrade succeeds after `kubectl scale`', async (release, keeps) => {
  const fixed = { autoscaling: { enabled: false } };
  release.install(fixed);
  for (const count of [0, 5]) {
    await release.scale(count);
    const said = release.upgrade({ ...fixed, config: { log: { level: 'debug' } } });
    // Helm 3 has always asked for replicaCount again.
    assert.equal(await release.pods(), keeps ? count : 3);
    assert.equal(said.includes(`keeps the ${count} nodes`), keeps);
  }
  release.upgrade({ ...fixed, replicaCount: 3 });
  const more = { ...fixed, replicaCount: 4 };
  if (keeps) assert.throws(() => release.upgrade(more), /conflict with "kubectl" .*\.spec\.replicas/);
  release.upgrade(more, ...(keeps ? ['--force-conflicts'] : []));
  assert.equal(await release.pods(), 4);
  release.upgrade({ ...fixed, replicaCount: 2 });
  assert.equal(await release.pods(), 2, 'the number is that of Helm again');
});

byBoth('the events of transport disk outlive the release, and the next one of its name gets them', async (release) => {
  const given = { replicaCount: 1, config: { transport: 'disk' } };
  const claim = async () => (await release.claim())?.metadata.uid;
  release.install(given);
  const first = await claim();
  assert.ok(first);
  release.helm('uninstall', []);
  assert.equal(await release.set(), undefined);
  assert.equal(await claim(), first);
  release.install(given);
  assert.equal(await claim(), first);
  release.upgrade({ replicaCount: 1 });
  assert.equal(await claim(), first, 'nor does another transport delete it');
});

byBoth('a release can be scaled to 0, upgraded and scaled up again', async (release) => {
  release.install();
  await release.scale(3, controller);
  await release.scale(0);
  const said = release.upgrade({ secret: { clusterSecret: 'between-nodes' }, allowSplit: true });
  assert.equal(await release.pods(), 0);
  assert.match(said, /keeps the 0 nodes .*\n\n {2}kubectl scale statefulset\/my-sse-cluster --replicas=3 /);
  await release.scale(3);
  release.upgrade({ secret: { clusterSecret: 'between-nodes' } });
  assert.equal(await release.pods(), 3);
});

byBoth('an autoscaler that is added later starts from the current number of pods', async (release, refuses) => {
  release.install({ autoscaling: { enabled: false }, replicaCount: 5 });
  release.upgrade(scaled());
  assert.equal(await release.pods(), 5);
  await release.scale(7, controller);
  release.upgrade(scaled());
  assert.equal(await release.pods(), 7);
  // As README.md says.
  if (refuses) assert.throws(() => release.rollback(2), /conflict with "kube-controller-manager"/);
  else release.rollback(2);
  assert.equal(await release.pods(), refuses ? 7 : 5);
});

byBoth('a rollback brings back the autoscaler', async (release) => {
  release.install();
  const before = await release.autoscaler();
  release.upgrade({ autoscaling: { enabled: false } });
  release.rollback(1);
  assert.deepEqual(await release.autoscaler(), before);
  release.upgrade();
  assert.deepEqual(await release.autoscaler(), before);
});

byBoth('the commands in the notes fix a missing image', async (release) => {
  const said = release.install();
  const [first] = said.split('NOTES:\n')[1].split('\n');
  assert.match(first, /^No pod can start yet, unless each host has the image sse-cluster:\d/);
  const [, pushed] = said.match(/^ {2}docker build --tag (\S+) \. && docker push \1$/m);
  const [, again] = said.match(/^ {2}helm upgrade my (.*)$/m);
  const args = again.replace('./helm/sse-cluster', join(root, 'helm/sse-cluster')).split(' ');
  const upgraded = release.helm('upgrade', args);
  assert.equal((await release.set()).spec.template.spec.containers[0].image, pushed);
  assert.doesNotMatch(upgraded, /No pod can start/);
});
