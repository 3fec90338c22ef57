// What the chart looks up of a release that runs: the number of its pods, and what they find each other by.
import assert from 'node:assert/strict';
import test from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { withCluster } from './api_server.mjs';
import { file, only, podOf, refusal, render } from './chart.mjs';

const scaled = { autoscaling: { enabled: true } };
const replicas = (objects) => only(objects, 'StatefulSet').spec.replicas;
/** What is there after an install of `given`, with `count` pods. */
function installed(given, count) {
  const objects = render(given);
  const set = only(objects, 'StatefulSet');
  set.spec.replicas = count;
  return [set, only(objects, 'ConfigMap', set.metadata.name)];
}

test('autoscaling that an upgrade turns on or keeps leaves the number of pods that there are', async () => {
  await withCluster(installed({}, 5), (cluster) => {
    assert.equal(replicas(render(scaled, ...cluster, '--is-upgrade')), 5);
    assert.equal(replicas(render({}, ...cluster, '--is-upgrade')), 3);
  });
  await withCluster(installed({}, 0), (cluster) => {
    assert.equal(replicas(render(scaled, ...cluster, '--is-upgrade')), 3, 'of none an autoscaler makes no more');
  });
  assert.equal(replicas(render(scaled)), undefined, 'without a cluster the number is unknown');
});

test('an autoscaler asks for less CPU than a node may use', async () => {
  await withCluster([], (cluster) => {
    for (const [cpu, expected] of [[undefined, '500m'], ['4', '500m'], ['600m', '300m'], [0.5, '250m']]) {
      const objects = render({ resources: { limits: { cpu } } }, ...cluster);
      const [{ containerResource }] = only(objects, 'HorizontalPodAutoscaler').spec.metrics;
      assert.equal(containerResource.target.averageValue, expected);
    }
    const said = render({ autoscaling: { targetCPU: 2 } }, ...cluster);
    const [{ containerResource }] = only(said, 'HorizontalPodAutoscaler').spec.metrics;
    assert.equal(containerResource.target.averageValue, '2');
  });
});

const gossip = (more) => ({ config: { gossip: more } });
const discovery = (...names) => ({ config: { discovery: names } });
/** What is said of an upgrade from the values `from` to `to`; nothing where it is taken. */
const upgraded = (from, to) =>
  withCluster(installed(from, 3), (cluster) => {
    try {
      render(to, ...cluster, '--is-upgrade');
      return '';
    } catch (error) {
      return error.message;
    }
  });

/** Pods by TLS with the certificate of `existingSecret`, in which they look for `serverName`. */
const secured = (existingSecret, serverName, relay) => ({
  tls: { enabled: true, existingSecret, serverName },
  config: { tls: { client_ca: ['/etc/sse-cluster/tls/ca.crt'] }, relay },
});
/** The same, of which each shows the certificate to those it dials, and they look for `name`. */
const mutual = (existingSecret, name) =>
  secured(existingSecret, 'a.example', {
    client_certificate: '/etc/sse-cluster/tls/tls.crt',
    client_key: '/etc/sse-cluster/tls/tls.key',
    client_names: [`DNS:${name}`],
  });

for (const [name, from, to, expected] of [
  ['another discovery', {}, discovery('dns'), /config\.discovery: .*gossip .*only dns/],
  ['another port of gossip', {}, gossip({ port: 42001 }), /config\.gossip\.port: .*"42000" .*"42001"/],
  ['a first label', gossip({ label: '' }), {}, /config\.gossip\.label: .*"" .*"ns\/my-sse-cluster"/],
  ['a first key of gossip', {}, { secret: { gossipKey: '0123456789abcdef' } }, /secret\.gossipKey: /],
  ['a first secret', {}, { secret: { clusterSecret: 'between-nodes' } }, /secret\.clusterSecret: /],
  ['the last secret', { secret: { clusterSecret: 'between-nodes' } }, {}, /secret\.clusterSecret: /],
  ['TLS', {}, { tls: { enabled: true, existingSecret: 'c' } }, /tls\.enabled: .*config\.relay\.tls: prefer/],
  ['another label', {}, gossip({ label: 'b' }), /config\.gossip\.label: .*"b"/],
  ['a certificate of another name', secured('a', 'a.b'), secured('b', 'b.b'), /tls\.serverName: .*both names/],
  ['another name of those who dial', mutual('a', 'a'), mutual('b', 'b'), /config\.relay\.client_names: .*both names/],
]) {
  test(`an upgrade that would split the cluster is refused: ${name}`, async () => {
    const said = await upgraded(from, to);
    assert.match(said, /allowSplit: true/);
    assert.match(said, expected);
    assert.equal(await upgraded(from, { ...to, allowSplit: true }), '');
  });
}

test('upgrades whose pods find those that run are taken', async () => {
  const both = discovery('gossip', 'dns');
  const unlabelled = { gossip: { label: '' } };
  const moved = { config: { discovery: ['gossip', 'dns'], gossip: { port: 42001, label: 'b' } } };
  const steps = [[{}, {}], [{}, both], [both, moved], [both, discovery('dns')], [discovery('dns'), both]];
  for (const [from, to] of steps) assert.equal(await upgraded(from, to), '', JSON.stringify(to));
  assert.equal(await upgraded({ config: unlabelled }, { config: { ...unlabelled, log: { level: 'debug' } } }), '');
});

test('a name that pods are selected by does not change', async () => {
  const named = { nameOverride: 'events', fullnameOverride: 'my-sse-cluster' };
  const said = await upgraded({}, { ...named, allowSplit: true });
  assert.match(said, /nameOverride: .*"sse-cluster"/);
  assert.equal(await upgraded(named, named), '');
});

test('an upgrade that would replace the running cluster by one of another name is refused', async () => {
  for (const to of [{ nameOverride: 'foo' }, { fullnameOverride: 'foo' }]) {
    const said = await upgraded({}, to);
    assert.match(said, /nameOverride: .* my-sse-cluster, .* (my-)?foo;/);
    assert.equal(await upgraded({}, { ...to, allowSplit: true }), '');
    assert.match(await upgraded(to, {}), /nameOverride: .* (my-)?foo, .* my-sse-cluster;/, 'a forgotten value');
  }
});

test('a chart above may get a second cluster of this chart by an alias', async () => {
  const objects = installed({ fullnameOverride: 'first' }, 3);
  objects[0].metadata.labels['helm.sh/chart'] = 'first-0.1.0';
  await withCluster(objects, (cluster) => render({}, ...cluster, '--is-upgrade'));
});

test('an install looks at nothing that runs', async () => {
  await withCluster([], (cluster) => render(gossip({ port: 42001 }), ...cluster));
  assert.match(refusal({ allowSplit: 'yes' }), /allowSplit/);
});

test('the ways of README.md without a split are taken', async () => {
  const [, section] = file('README.md').split('## What splits a running cluster');
  const steps = (heading) => section.split(`### ${heading}\n`)[1].split('\n#')[0].match(/(?<=^\d\. ).*/gm);
  const addDns = 'Set `config.discovery: [gossip, dns]`.';
  assert.deepEqual(steps('Changing the discovery method'), [addDns, 'Set `config.discovery: dns`.']);
  assert.deepEqual(steps('Changing gossip settings'), [
    addDns,
    'Change the gossip setting.',
    'Set `config.discovery: gossip`.',
  ]);
  assert.deepEqual(steps('Changing the certificate name'), [
    'Set `tls.existingSecret` to a certificate with both names.',
    'Switch `tls.serverName` or `config.relay.client_names` to the new name.',
    'Set `tls.existingSecret` to a certificate with only the new name.',
  ]);
  const changed = { port: 42001, label: 'b' };
  const both = { discovery: ['gossip', 'dns'] };
  const moved = [{}, { config: both }, { config: { ...both, gossip: changed } }, gossip(changed)];
  const secret = { gossipKey: '0123456789abcdef' };
  const keyed = [{}, { config: both }, { config: both, secret }, { secret }];
  const prefer = { config: { relay: { tls: 'prefer', ca_file: '/ca/ca.crt', server_name: 'a.example' } } };
  const tls = { enabled: true, existingSecret: 'c', serverName: 'a.example' };
  const encrypted = [{}, prefer, { ...prefer, tls }, { tls }];
  const renamed = [['old', 'a.b'], ['both', 'a.b'], ['both', 'b.b'], ['new', 'b.b']].map((one) => secured(...one));
  for (const [way, rolls] of [
    [moved, [true, true, true]],
    [keyed, [true, true, true]],
    [[...keyed].reverse(), [true, true, true]],
    [encrypted, [false, true, false]],
    [renamed, [true, false, true]],
  ]) {
    const pods = way.map((values) => podOf(render(values)));
    assert.deepEqual(rolls, pods.slice(1).map((pod, index) => !isDeepStrictEqual(pod, pods[index])), 'rolled by each');
    for (const [index, to] of way.slice(1).entries()) assert.equal(await upgraded(way[index], to), '');
  }
});
