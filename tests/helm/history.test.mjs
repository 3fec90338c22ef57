// Transports that keep events: the volume of disk, servers of nats and redis, and what goes with them.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { refused, taken, unshapely } from './cases.mjs';
import { withCluster } from './api_server.mjs';
import { configOf, folder, nodeOf, only, podOf, render } from './chart.mjs';

/** Values of one node with transport disk. */
const disk = ({ config, ...more } = {}) => ({ replicaCount: 1, config: { transport: 'disk', ...config }, ...more });
const claims = (objects) => objects.filter((one) => one.kind === 'PersistentVolumeClaim');
const volumeOf = (objects) => podOf(objects).spec.volumes.find((one) => one.name === 'events');

test('disk has a volume that outlives the release, mounted where the node writes', () => {
  const objects = render(disk({ persistence: { size: '5Gi', annotations: { a: 'b' } } }));
  const [{ metadata, spec }, ...others] = claims(objects);
  assert.deepEqual(others, []);
  assert.deepEqual(metadata.annotations, { a: 'b', 'helm.sh/resource-policy': 'keep' });
  assert.deepEqual(spec, { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '5Gi' } } });
  assert.deepEqual(volumeOf(objects).persistentVolumeClaim, { claimName: metadata.name });
  const mount = nodeOf(objects).volumeMounts.find((one) => one.name === 'events');
  assert.equal(mount.mountPath, configOf(objects).disk.path);
  assert.equal(mount.readOnly, undefined);
});

test('disk renders no gossip settings', () => {
  const objects = render(disk());
  const { discovery, gossip, hosts } = configOf(objects);
  assert.deepEqual([discovery, gossip, hosts], [['hosts'], undefined, undefined]);
  assert.doesNotMatch(JSON.stringify(objects), /gossip|42000/i);
});

test('disk accepts an existing claim, a storage class or an ephemeral volume', () => {
  const own = render(disk({ persistence: { existingClaim: 'mine' } }));
  assert.deepEqual(claims(own), []);
  assert.deepEqual(volumeOf(own).persistentVolumeClaim, { claimName: 'mine' });
  const passing = render(disk({ persistence: { enabled: false } }));
  assert.deepEqual(claims(passing), []);
  assert.deepEqual(volumeOf(passing), { name: 'events', emptyDir: {} });
  const classOf = (storageClass) => claims(render(disk({ persistence: { storageClass } })))[0].spec.storageClassName;
  assert.deepEqual([classOf('fast'), classOf('-'), classOf('')], ['fast', '', undefined]);
});

test('a new installation with disk has no autoscaler', () =>
  withCluster([], (cluster) => {
    const kinds = render(disk(), ...cluster).map((one) => one.kind);
    assert.ok(!kinds.includes('HorizontalPodAutoscaler'));
    assert.throws(() => render({ config: { transport: 'disk' } }, ...cluster), /replicaCount: .*replicaCount: 1/);
  }));

const shared = (transport, options, more) => ({ config: { transport, [transport]: options }, ...more });
const nats = (...servers) => shared('nats', { servers });

/** What Helm makes of `to` where a release with `from` runs. */
const upgraded = (from, to) =>
  withCluster(
    render(from).filter((one) => one.kind === 'StatefulSet' || one.kind === 'ConfigMap'),
    async (cluster) => render(to, ...cluster, '--is-upgrade'),
  );

test('changing the transport of several pods requires planned downtime', async () => {
  const said = /config\.transport: .*relay .*disk .*downtime/;
  await assert.rejects(upgraded({}, disk()), said);
  assert.ok(await upgraded({}, disk({ allowSplit: true })));
  assert.ok(await upgraded({ replicaCount: 1 }, disk()));
  await assert.rejects(upgraded({ replicaCount: 1 }, nats('a:1')), /config\.transport: .*relay .*nats/);
});

test('the samples for a shared log have no gossip and no cluster secret', () => {
  for (const name of ['redis', 'nats', 'postgres-log', 'engine']) {
    const objects = render(join(folder, `ci/${name}-values.yaml`));
    assert.doesNotMatch(JSON.stringify(objects), /gossip|42000/i, name);
    assert.equal(configOf(objects).cluster?.secret_file, undefined, name);
  }
});

test('an upgrade leaves the format of a Redis log to the nodes, and may turn gossip off', async () => {
  const before = shared('redis', { servers: ['a:1'] });
  const { redis, discovery } = configOf(await upgraded(before, before));
  assert.deepEqual([redis.batch, discovery], [undefined, ['gossip']]);
  const after = { config: { ...before.config, discovery: 'hosts' } };
  assert.deepEqual(configOf(await upgraded(before, after)).discovery, ['hosts']);
});

test('disk.max_bytes is checked like disk.max_size', () => {
  const withLimits = (limits) => () => render(disk({ config: { disk: limits } }));
  assert.throws(withLimits({ max_bytes: '8GiB' }), /too small for config\.disk\.max_bytes/);
  assert.throws(withLimits({ max_bytes: '1KiB' }), /disk\.max_bytes.*at least 1MiB/);
  assert.throws(withLimits({ max_bytes: '1GiB', max_size: '1GiB' }), /remove one of them/);
});

test('old and new pods must use the same storage during an upgrade', async () => {
  const before = nats('a:1', 'b:1');
  assert.ok(await upgraded(before, nats('b:1', 'c:1')));
  await assert.rejects(upgraded(before, nats('c:1')), /config\.nats\.servers: .*c:1.*a:1, b:1/);
  const renamed = shared('nats', { servers: ['a:1'], stream: 'shop' });
  await assert.rejects(upgraded(before, renamed), /config\.nats\.stream: .*"sse" .*"shop"/);
  const unlinked = { ...before, secret: { clusterSecret: 'between-nodes' } };
  assert.ok(await upgraded(before, unlinked), 'they have no links that a secret could break');
});

for (const [transport, port] of [
  ['nats', 4222],
  ['redis', 6379],
]) {
  test(`the chart includes a ${transport} server that only its nodes can reach`, () => {
    const objects = render({ config: { transport }, engine: { enabled: true } });
    const name = `my-sse-cluster-${transport}`;
    assert.deepEqual(configOf(objects)[transport].servers, [`${name}:${port}`]);
    const set = only(objects, 'StatefulSet', name);
    const [container] = set.spec.template.spec.containers;
    const service = only(objects, 'Service', name);
    const policy = only(objects, 'NetworkPolicy', name);
    const labels = set.spec.template.metadata.labels;
    for (const selector of [service.spec.selector, policy.spec.podSelector.matchLabels, set.spec.selector.matchLabels])
      assert.deepEqual(selector, labels);
    assert.deepEqual([service.spec.ports[0].port, container.ports[0].containerPort], [port, port]);
    assert.match(container.image, new RegExp(`^docker\\.io/library/${transport}:\\d`));
    const [{ from }] = policy.spec.ingress;
    assert.deepEqual(from, [{ podSelector: only(objects, 'StatefulSet', 'my-sse-cluster').spec.selector }]);
    assert.equal(set.spec.template.spec.securityContext.runAsNonRoot, true);
    assert.deepEqual(container.volumeMounts, [{ name: 'events', mountPath: '/data' }]);
    const [{ persistentVolumeClaim }] = set.spec.template.spec.volumes;
    assert.deepEqual(
      claims(objects).map((one) => one.metadata.name),
      [persistentVolumeClaim.claimName],
    );
  });
}

test('egress rules allow the nodes to reach the bundled server', () => {
  const networkPolicy = { egress: { enabled: true } };
  const objects = render({ config: { transport: 'nats' }, engine: { enabled: true }, networkPolicy });
  const { egress } = only(objects, 'NetworkPolicy', 'my-sse-cluster').spec;
  const selector = only(objects, 'StatefulSet', 'my-sse-cluster-nats').spec.selector;
  const rule = egress.find(({ to }) => to?.[0].podSelector.matchLabels['app.kubernetes.io/component'] === 'engine');
  assert.deepEqual(rule, { to: [{ podSelector: selector }], ports: [{ port: 4222, protocol: 'TCP' }] });
});

test('without a persistent transport there is neither volume nor server', () => {
  const objects = render({});
  assert.deepEqual(render({ persistence: { size: '9Gi' }, engine: { image: 'a' } }), objects);
  assert.doesNotMatch(JSON.stringify(objects), /PersistentVolumeClaim|engine|events/);
});

refused({
  'several nodes with disk': [
    { config: { transport: 'disk' } },
    /replicaCount: config\.transport: disk .*replicaCount: 1, .*nats or redis/,
  ],
  'durable with the relay': [{ config: { protocol: ['durable'] } }, /config\.protocol: durable .*nats or redis/],
  'an autoscaler with disk': [disk({ autoscaling: { enabled: true } }), /autoscaling\.enabled: .*disk/],
  'disk with discovery': [disk({ config: { discovery: 'dns' } }), /config\.discovery: .*disk.* dns /],
  'disk that names others': [
    disk({ config: { gossip: { hosts: ['a'] }, hosts: { peers: ['a:1'] } } }),
    /config\.gossip\.hosts: .*disk[^]*config\.hosts\.peers: /,
  ],
  'a custom directory for disk': [disk({ config: { disk: { path: '/a' } } }), /config\.disk\.path: .*existingClaim/],
  'a directory in a variable': [
    disk({ extraEnv: [{ name: 'DISK_PATH', value: '/a' }] }),
    /extraEnv: DISK_PATH .*override/,
  ],
  'a volume that is too small': [
    disk({ config: { disk: { max_size: '2GiB' } } }),
    /persistence\.size: 2Gi .*config\.disk\.max_size, 2GiB.* 2112Mi/,
  ],
  'a claim that nobody uses': [{ persistence: { existingClaim: 'mine' } }, /existingClaim: .* mine;/],
  'servers that nobody names': [
    { config: { transport: 'nats' } },
    /config\.nats\.servers: .*\[nats\.example\.org:4222\].*engine\.enabled: true/,
  ],
  'both external and bundled servers': [
    { ...nats('a:1'), engine: { enabled: true } },
    /engine\.enabled: config\.nats .*own servers/,
  ],
  'a server that no transport uses': [{ engine: { enabled: true } }, /engine\.enabled: .*: relay /],
  'more events than the Redis of the chart has room for': [
    shared('redis', { max_bytes: '1GiB' }, { engine: { enabled: true } }),
    /config\.redis\.max_bytes: .*409MiB of events, got 1GiB[^]*persistence\.size: .*at least 3136Mi/,
  ],
  'servers that egress rules block': [
    { ...nats('a:1'), networkPolicy: { egress: { enabled: true } } },
    /networkPolicy\.egress\.extra: .*config\.nats\.servers/,
  ],
  ...Object.fromEntries(
    ['nats.password', 'nats.token', 'nats.credentials', 'redis.password'].map((key) => {
      const [transport, name] = key.split('.');
      const said = new RegExp(`config\\.${key}: .*ConfigMap.*config\\.${key}_file`);
      return [`${key} in the ConfigMap`, [shared(transport, { servers: ['a:1'], [name]: 'x' }), said]];
    }),
  ),
  'an invalid NATS address': [nats('http://a'), /config\.nats\.servers: expected host:port.*"http:\/\/a"/],
  'a stream with a dot': [shared('nats', { servers: ['a:1'], stream: 'a.b' }), /config\.nats\.stream: .*"a\.b"/],
  'a sentinel without a port': [shared('redis', { sentinels: ['a'] }), /config\.redis\.sentinels: .*"a"/],
  'a prefix with braces': [shared('redis', { servers: ['a:1'], prefix: '{a}' }), /config\.redis\.prefix: .*braces/],
  "a volume of the chart's name": [disk({ extraVolumes: [{ name: 'events' }] }), /extraVolumes: events .*reserved/],
});

unshapely({
  'a size that is none': [disk({ persistence: { size: '5 GB' } }), '/persistence/size'],
  'a volume of several hosts': [disk({ persistence: { accessModes: ['ReadWriteMany'] } }), '/persistence/accessModes'],
});

taken({
  'servers with TLS, as addresses, and in a variable': {
    ...shared('nats', { servers: 'tls://a.b,[::1]:4222,10.0.0.1', stream: 'a-b_1' }),
    extraEnv: [{ name: 'NATS_PASSWORD', valueFrom: { secretKeyRef: { name: 'nats', key: 'password' } } }],
  },
  'servers only in a variable': {
    config: { transport: 'redis' },
    extraEnv: [{ name: 'REDIS_SERVERS', value: 'a:6379' }],
  },
  'a Redis of the chart': { config: { transport: 'redis', redis: { max_bytes: '400MiB' } }, engine: { enabled: true } },
  'disk by its name alone': disk(),
  'durable with disk': disk({ config: { protocol: 'durable', durable: { long_poll: '20s' } } }),
  'a volume as large as needed': disk({ config: { disk: { max_size: 1 << 30 } }, persistence: { size: '1088Mi' } }),
  'a volume of that name without disk': { extraVolumes: [{ name: 'events', emptyDir: {} }] },
});
