// The life of a release on a real Kubernetes, by Helm and kubectl: scripts/test kubernetes, or
// tests/kubernetes/cluster node --test tests/kubernetes/release.test.mjs. Each test goes on where the one before ended.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import test from 'node:test';
import { promisify } from 'node:util';
import { call } from '../harness/http.mjs';
import { Source, Subscriber, account } from '../harness/rolling.mjs';
import { until } from '../harness/wait.mjs';
import { folder, helm as program } from '../helm/chart.mjs';

const name = 'my-sse-cluster';
const set = `statefulset/${name}`;

/** Runs a program to its end, and returns what it prints; throws where it fails. */
const told = async (...command) => (await promisify(execFile)(command[0], command.slice(1))).stdout;
const kubectl = (...args) => told('kubectl', ...args);
/** What the cluster knows of an object, by a path such as .spec.replicas. */
const known = (path, ...object) => kubectl('get', ...object, '--output', `jsonpath={${path}}`);
const helm = (...args) => told(program, ...args);

/** Arguments for the image with this tag; nodes drain in less time than by default. */
const values = (tag) => {
  const image = `image.repository=localhost/sse-cluster,image.tag=${tag}`;
  return [name, folder, '--set-string', `${image},config.drain.delay=3s,config.drain.window=5s`];
};

const pods = () => known('.items[*].metadata.uid', 'pods');
const scaled = async (count) => {
  await kubectl('scale', set, `--replicas=${count}`);
  await kubectl('wait', set, `--for=jsonpath={.status.replicas}=${count}`, '--timeout=3m');
  await kubectl('wait', set, `--for=jsonpath={.status.readyReplicas}=${count}`, '--timeout=3m');
};

/** Waits until the Service has routed a request to every pod. kube-proxy adds a pod some time after it is ready. */
async function waitForRoutes(address) {
  const replicas = Number(await known('.spec.replicas', set));
  const reached = new Set();
  await until('the Service routes to every pod', async () => {
    const { node } = (await call({ address, port: 80 }, 'GET', '/status?channels=none')).json();
    reached.add(node.name);
    return reached.size === replicas;
  });
}

/**
 * Runs `change` while events are published and read by the Service: everybody gets each of them once, or is told a gap.
 * The account. `topic` begins the names of the channels.
 */
async function withStreams(topic, change) {
  const address = await known('.spec.clusterIP', 'service', name);
  await waitForRoutes(address); // otherwise, the pods that `change` stops might have no streams
  const service = { pick: () => ({ address, port: 80, config: { node: { name } } }) };
  const channels = [1, 2, 3, 4].map((number) => `${topic}-${number}`);
  const subscribers = Array.from({ length: 40 }, (_, index) => new Subscriber(service, channels[index % 4]));
  let source;
  try {
    await until('every stream is open', () => subscribers.every((one) => one.connected));
    source = new Source(service, channels, 20); // not earlier: a stream begins with the next event
    await change();
    await source.stop();
    const counted = await account(subscribers, source);
    const { published, reconnects, missing, repeated, gaps } = counted;
    console.log(`note: ${topic}: ${JSON.stringify({ published, reconnects, missing, repeated, gaps })}`);
    assert.ok(reconnects > 0, 'no stream had to move');
    assert.equal(repeated, 0);
    if (gaps.length === 0) assert.equal(missing, 0);
    return counted;
  } finally {
    await source?.stop();
    await Promise.all(subscribers.map((one) => one.close()));
  }
}

test('right after an installation `helm test` passes, and the command of the notes waits for all nodes', async () => {
  const notes = await helm('install', ...values('1'));
  const [wait] = notes.match(/kubectl .*statefulset.*/);
  await Promise.all([helm('test', name), told('bash', '-c', wait)]);
  assert.equal(await known('.status.readyReplicas', set), '3');
});

test('an upgrade that renames the objects is rejected, and the nodes keep running', async () => {
  const before = await pods();
  for (const value of ['nameOverride', 'fullnameOverride'])
    await assert.rejects(helm('upgrade', ...values('1'), '--set', `${value}=foo`), /would be replaced by a new, empty/);
  assert.equal(await pods(), before);
});

test('an upgrade loses no event, though every stream moves', async () => {
  const before = (await pods()).split(' ');
  const counted = await withStreams('upgrade', () => helm('upgrade', ...values('2'), '--wait'));
  assert.deepEqual(counted.gaps, []);
  assert.ok(counted.reconnects >= counted.subscribers);
  const after = await pods();
  assert.ok(
    before.every((one) => !after.includes(one)),
    'every pod is a new one',
  );
});

/** Kills the process of a node, which is the first one of its container. */
function kill(pod) {
  const isNode = (id) => readFileSync(`/proc/${id}/environ`, 'latin1').split('\0').includes(`NODE_NAME=${pod}`);
  process.kill(
    readdirSync('/proc')
      .filter((id) => /^\d+$/.test(id))
      .find(isNode),
    'SIGKILL',
  );
}

test('a node that is killed comes back, and its subscribers know what they missed', () =>
  withStreams('kill', async () => {
    const pod = `${name}-1`;
    const restarts = () => known('.status.containerStatuses[0].restartCount', 'pod', pod);
    kill(pod);
    await until('it is started again', async () => (await restarts()) === '1', 60000);
    await kubectl('wait', 'pod', pod, '--for=condition=Ready', '--timeout=1m');
  }));

test('scaling down and up loses no event', async () => {
  await scaled(5);
  const { gaps } = await withStreams('scale', async () => {
    await scaled(3);
    await scaled(5);
  });
  assert.deepEqual(gaps, []);
});

test('nothing is left of a release that is uninstalled', async () => {
  await helm('uninstall', name, '--wait');
  const kinds = 'all,configmaps,secrets,serviceaccounts,networkpolicies,poddisruptionbudgets,persistentvolumeclaims';
  const left = () => kubectl('get', kinds, '--selector', `app.kubernetes.io/instance=${name}`, '--output', 'name');
  await until('all objects are gone', async () => (await left()) === '', 60000);
});
