// During an upgrade, released pods share the new ConfigMap. They must be able to restart, and stay in the cluster:
// tests/kubernetes/cluster node --test tests/kubernetes/mixed_rollout.test.mjs
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { released } from '../harness/released.mjs';
import { pause, until } from '../harness/wait.mjs';
import { YAML, file } from '../helm/chart.mjs';
import { CheckedLoad, deploy, execute, get, importImage, kubectl, metricsOf, name } from './deployment.mjs';
import { readyPods, repository, uninstall } from './deployment.mjs';

const mesh = YAML.parse(file('ci/mesh-values.yaml'));
const relayPort = mesh.config.relay.port;

const valuesFor = (tag, { config, ...others } = {}) => ({
  image: { repository, tag },
  autoscaling: { enabled: true },
  secret: { clusterSecret: 'c6f1d0b4a97e48258d3b7a1e5f09c2d4' },
  config: { drain: { delay: '3s', window: '3s' }, ...config },
  ...others,
});
const tagOf = (pod) => pod.spec.containers[0].image.split(':')[1];
const variableOf = (pod, variable) => pod.spec.containers[0].env.find((entry) => entry.name === variable)?.value;

async function listensOnRelayPort(pod) {
  const socket = connect(relayPort, pod.status.podIP);
  const isConnected = await once(socket, 'connect').catch(() => false);
  socket.destroy();
  return Boolean(isConnected);
}

/** Asserts that each pod is linked to the other two, and that events reach all subscribers. */
async function assertOneCluster(pods, load) {
  const isLinked = (metric) => metric('sse_cluster_nodes') === 2 && metric('sse_cluster_unlinked') === 0;
  await until('all pods are linked', async () => (await Promise.all(pods.map(metricsOf))).every(isLinked), 30_000);
  await load.progress();
}

/** Stops the container of `pod` once it has the current ConfigMap, and waits until it is ready again. */
async function restartWithNewConfig(pod) {
  const id = pod.status.containerStatuses[0].containerID.split('//')[1];
  const tasks = (...args) => execute('ctr', '--namespace', 'k8s.io', 'tasks', ...args);
  const [, pid] = (await tasks('list')).match(new RegExp(`^${id} +(\\d+)`, 'm'));
  const mounted = () => readFileSync(`/proc/${pid}/root/etc/sse-cluster/config/config.json`, 'utf8');
  const expected = (await get('configmap', name)).data['config.json'];
  // A change to a pod makes the kubelet update its volumes now, instead of within two minutes.
  await kubectl('annotate', 'pod', pod.metadata.name, 'updated=now');
  await until('the pod has the new configuration file', () => mounted() === expected, 180_000);

  await tasks('kill', '--signal', 'SIGTERM', id);
  const isBack = async () => {
    await pause(500); // kubectl needs a lot of CPU time
    const [{ restartCount, ready }] = (await get('pod', pod.metadata.name)).status.containerStatuses;
    assert.ok(restartCount <= 1, 'the released container has failed to start');
    return restartCount === 1 && ready;
  };
  await until('the released container is ready again', isBack, 120_000);
}

/** Upgrades `release` to the values `extra` under load, and restarts an old container halfway. Returns the load. */
async function upgradeWithRestart(stage, release, extra = {}) {
  await importImage(release);
  await deploy(valuesFor(release.commit), release.sources('helm/sse-cluster'));
  stage.defer(uninstall);
  const load = await CheckedLoad.start(stage, await readyPods(3), { count: 60, rate: 20 });

  // The changed option shows when the new file has arrived. The partition holds the rollout after the first pod.
  const values = valuesFor('1', { ...extra, config: { ...extra.config, history: { max_events: 5000 } } });
  await deploy({ ...values, updateStrategy: { rollingUpdate: { partition: 2 } } });
  const mixed = await readyPods(3, 1);
  assert.deepEqual(mixed.map(tagOf), [release.commit, release.commit, '1']);
  assert.equal(variableOf(mixed[2], 'STREAM_REBALANCE'), 'true');
  await assertOneCluster(mixed, load);
  await restartWithNewConfig(mixed[0]);
  await assertOneCluster(mixed, load);

  await deploy(values);
  const upgraded = await readyPods(3);
  assert.deepEqual(upgraded.map(tagOf), ['1', '1', '1']);
  await assertOneCluster(upgraded, load);
  return load;
}

released(
  'a released container restarts during an upgrade that enables rebalancing',
  async (stage, release) => {
    const load = await upgradeWithRestart(stage, release);
    console.log(`note: restart during the upgrade: ${JSON.stringify(await load.finish())}`);
  },
  { seconds: 400 },
);

released(
  'a released container restarts during an upgrade that enables the relay port, which can be disabled again',
  async (stage, release) => {
    // Helm 3 merges lists of ports by their numbers, and gossip has two entries with the same number.
    const assertPorts = async (...added) => {
      const expected = ['gossip-tcp/TCP', 'gossip-udp/UDP', 'http/TCP', ...added];
      const { ports } = (await get('service', `${name}-headless`)).spec;
      assert.deepEqual(ports.map((port) => `${port.name}/${port.protocol}`).sort(), expected);
      const declared = ports.filter(({ appProtocol }) => appProtocol === 'tcp').map((port) => port.name);
      assert.deepEqual(declared.sort(), added.length > 0 ? ['gossip-tcp', 'tcp-relay'] : []);
      for (const pod of await readyPods(3)) assert.equal(await listensOnRelayPort(pod), added.length > 0);
    };
    const load = await upgradeWithRestart(stage, release, mesh);
    await assertPorts('tcp-relay/TCP');

    await deploy(valuesFor('1', { config: { history: { max_events: 5000 } } }));
    await assertOneCluster(await readyPods(3), load);
    await assertPorts();
    console.log(`note: relay port on and off: ${JSON.stringify(await load.finish())}`);
  },
  { seconds: 500 },
);

released(
  'the chart runs a released image, which ignores the variables that it does not know',
  async (stage, release) => {
    await importImage(release);
    await deploy(valuesFor(release.commit, mesh));
    stage.defer(uninstall);
    const pods = await readyPods(3);
    for (const pod of pods) {
      assert.ok(variableOf(pod, 'STREAM_REBALANCE') && variableOf(pod, 'SSE_CLUSTER_RELAY_PORT'));
      const log = await kubectl('logs', pod.metadata.name);
      assert.doesNotMatch(log, /STREAM_REBALANCE/);
      // Earlier releases may warn about this variable, each in its own words.
      if (release.supports('relay-port')) assert.doesNotMatch(log, /SSE_CLUSTER_RELAY_PORT/);
      assert.equal(await listensOnRelayPort(pod), release.supports('relay-port'));
    }
    const load = await CheckedLoad.start(stage, pods, { count: 60, rate: 20 });
    await assertOneCluster(pods, load);
    await load.finish();
  },
  { seconds: 200 },
);
