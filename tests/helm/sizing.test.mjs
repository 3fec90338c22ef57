// The chart leaves room for current values and idempotency keys, or warns that there is none.
import assert from 'node:assert/strict';
import test from 'node:test';
import { firstWithValues, releases } from '../harness/released.mjs';
import { checkConfig, configOf, notes, only, podOf, refusal, render } from './chart.mjs';
import { helms, withRelease } from './releases.mjs';

const channels = [{ match: 'plain/*' }, { match: 'v/*', latest: true }];

/** @param {object} config @param {object} more Other chart values. */
const withValues = (config = {}, more = {}) => ({ config: { channels, ...config }, ...more });
/** @param {string | null} memory */
const podWith = (memory) => ({ resources: { limits: { memory } } });
/** @param {object} more */
const engine = (more = {}) => ({ engine: { enabled: true, ...more } });
const redis = { transport: 'redis' };
const disk = { transport: 'disk' };
const largeNatsLog = { transport: 'nats', nats: { max_bytes: '1700MiB' } };
const unlimited = podWith(null);
const oneNode = { replicaCount: 1, ...unlimited };
const largeRedis = engine({ maxMemory: '1Gi', resources: { limits: { memory: '2Gi' } } });

/** @param {object} values @returns {Promise<string[]>} The first line of each warning in the notes. */
const warnings = async (values) => (await notes(values)).match(/^WARNING: .*/gm) ?? [];

/** @type {Record<string, [object, string | undefined]>} The values, and the budget that the chart sets for them. */
const derived = {
  'no group with latest': [podWith('512Mi'), undefined],
  'the default pod': [withValues(), '261MiB'],
  'a large pod': [withValues({}, podWith('1536Mi')), undefined],
  'few channels': [withValues({ limits: { channels: 20_000 } }), undefined],
  'no memory limit': [withValues({}, unlimited), undefined],
  'a small pod': [withValues({}, podWith('512Mi')), '56MiB'],
  'a large history': [withValues({ history: { budget: '512MiB' } }), '159MiB'],
  "the chart's Redis": [withValues(redis, engine()), '102MiB'],
  "the chart's Redis with more memory": [withValues(redis, { ...largeRedis, ...unlimited }), '405MiB'],
  'an external Redis': [withValues({ ...redis, redis: { servers: ['a:1'] } }, unlimited), undefined],
  "the chart's NATS": [withValues({ transport: 'nats' }, { ...engine(), ...unlimited }), '246MiB'],
  "the chart's NATS with a large log": [withValues(largeNatsLog, engine()), '189MiB'],
  'the default volume': [withValues(disk, oneNode), '274MiB'],
  'a volume of unknown size': [withValues(disk, { ...oneNode, persistence: { existingClaim: 'a' } }), undefined],
};

for (const [name, [values, budget]] of Object.entries(derived)) {
  test(`with ${name}, latest.budget is ${budget ?? "the node's default"}, and there is no warning`, async () => {
    assert.equal(configOf(render(values)).latest?.budget, budget);
    const text = await notes(values);
    assert.equal(text.match(/has set config\.latest\.budget to (\w+)/)?.[1], budget);
    assert.doesNotMatch(text, /WARNING/);
  });
}

test('the node accepts a derived budget, and a change of it restarts no pod', async () => {
  const objects = render(withValues(redis, engine()));
  const { code, output } = await checkConfig(objects);
  assert.equal(code, 0, output);
  assert.deepEqual(podOf(render(withValues(redis, largeRedis))), podOf(objects));
});

/** @param {string | number} budget */
const explicit = (budget) => ({ latest: { budget } });

/** @type {Record<string, [object, RegExp]>} */
const tooLarge = {
  'a budget above the pod': [withValues(explicit('8GiB')), /limits\.memory is 1024Mi, .* 8192MiB can need 11098Mi/],
  'a budget in bytes': [withValues(explicit(2 ** 30)), /resources\.limits\.memory .* 1024MiB can need 2138Mi/],
  'a budget in a variable': [
    withValues({}, { extraEnv: [{ name: 'LATEST_BUDGET', value: '1GiB' }] }),
    /resources\.limits\.memory .* 1024MiB/,
  ],
  'a budget above Redis': [
    withValues({ ...redis, ...explicit('103MiB') }, engine()),
    /engine\.maxMemory is 512Mi, .* 513Mi/,
  ],
  'a budget above the volume': [
    withValues({ ...disk, ...explicit('512MiB') }, oneNode),
    /persistence\.size is 2048Mi, .* 2880Mi/,
  ],
  'a pod without room for values': [withValues({}, podWith('306Mi')), /limits\.memory .* 8MiB can need 390Mi/],
  'a log that leaves no room for keys': [
    { config: { ...redis, redis: { max_bytes: '409MiB' } }, ...engine() },
    /engine\.maxMemory is 512Mi, but the event log and the idempotency keys/,
  ],
  'a Redis pod without room for a rewrite': [
    { config: redis, ...engine({ maxMemory: '1Gi' }) },
    /engine\.resources\.limits\.memory is 1024Mi/,
  ],
};

for (const [name, [values, warning]] of Object.entries(tooLarge)) {
  test(`the chart installs ${name}, and warns`, async () => {
    const found = await warnings(values);
    assert.equal(found.length, 1, found.join('\n'));
    assert.match(found[0], warning);
  });
}

test('an explicit budget is never changed, and gets no warning if it fits or is unknown', async () => {
  assert.equal(configOf(render(withValues(explicit('8GiB')))).latest.budget, '8GiB');
  assert.deepEqual(await warnings(withValues({ ...redis, ...explicit('102MiB') }, engine())), []);
  const extraEnv = [{ name: 'LATEST_BUDGET', valueFrom: { configMapKeyRef: { name: 'a', key: 'b' } } }];
  const values = withValues({}, { extraEnv, ...podWith('306Mi') });
  assert.equal(configOf(render(values)).latest, undefined);
  assert.deepEqual(await warnings(values), []);
});

test('engine.maxMemory sets the memory of Redis, and limits the size of its log', () => {
  const values = { config: { ...redis, redis: { max_bytes: '600MiB' } }, ...largeRedis };
  const [{ command }] = only(render(values), 'StatefulSet', 'my-sse-cluster-redis').spec.template.spec.containers;
  assert.equal(command[command.indexOf('--maxmemory') + 1], '1024mb');
  assert.match(refusal({ config: redis, ...engine({ maxMemory: '256Mi' }) }), /for 204MiB of events, got 256MiB/);
});

// The chart of this release does not derive a budget yet.
const previous = releases.find(firstWithValues);

for (const [version, helm] of Object.entries(helms)) {
  test(`${version}: an upgrade with --reuse-values derives a budget, and does not restart Redis`, () =>
    withRelease(helm, async (release) => {
      release.install(withValues(redis, engine()), previous.sources('helm/sse-cluster'));
      const redisPod = async () => (await release.set('my-sse-cluster-redis')).spec.template;
      const before = await redisPod();
      assert.match(release.upgrade({}, '--reuse-values'), /has set config\.latest\.budget to 102MiB/);
      assert.deepEqual(await redisPod(), before);
      assert.match(release.upgrade(podWith('400Mi'), '--reuse-values'), /has set config\.latest\.budget to 12MiB/);
    }));
}
