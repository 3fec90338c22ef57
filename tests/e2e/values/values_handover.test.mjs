// With the relay, current values exist only in memory. A stopping node therefore waits until a peer has copied them.
import assert from 'node:assert/strict';
import { freePort } from '../../harness/node.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { released } from '../../harness/released.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { hosts } from '../../harness/syncs.mjs';
import { latest, setMany, valuesOf } from '../../harness/values.mjs';
import { until, within } from '../../harness/wait.mjs';

/** Enough for several pages. The history keeps almost none of them, so they only travel in a copy of the table. */
const count = 4000;
const base = {
  ...latest,
  history: { max_events: 0 },
  limits: { channels: 10 },
  cluster: { start_timeout: '100ms' },
  drain: { flush: '30s' },
};
const withValues = (release) => release.supports('values');

const hasAll = (node) =>
  until(`${node.config.node.name} has all values`, async () => Object.keys(await valuesOf(node)).length === count);

/**
 * Starts one node for each `{config, options}`, and gives them the values. Node `i` reads from node `j` through the
 * proxy `nodes[i].proxies[j]`.
 */
async function clusterOf(stage, members) {
  const ports = [];
  while (ports.length < members.length) ports.push(await freePort());
  const nodes = [];
  for (const [i, { config, options }] of members.entries()) {
    const proxies = await Promise.all(ports.map((port) => Proxy.to({ port })));
    stage.defer(() => proxies.forEach((proxy) => proxy.close()));
    const peers = hosts(...proxies.filter((_, j) => j !== i).map(({ port }) => port));
    const own = { node: { name: 'abc'[i] }, http: { port: ports[i] }, hosts: peers };
    nodes.push(Object.assign(stage.prepare({ ...base, ...own, ...config }, options), { proxies }));
  }
  // The last node would wait for the others to return.
  stage.defer(() => Promise.all(nodes.map((node) => node.kill())));
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes);
  await setMany(nodes.at(-1), count);
  for (const node of nodes.filter(({ config }) => config.channels === latest.channels)) await hasAll(node);
  return nodes;
}

/** Replaces the process of `node` with one that is ready, but cannot reach any peer yet. */
async function restartIsolated(node) {
  await node.stop();
  node.proxies.forEach((proxy) => proxy.cut());
  await node.start();
}

/** Sends SIGTERM, and returns once the node waits for a copy. */
async function beginStop(node) {
  node.program.signal('SIGTERM');
  await until('it waits, or has exited', () => node.program.output.includes('values-handover') || node.program.ended);
  assert.ok(!node.program.ended, 'it has exited without waiting');
}

async function exitsCleanly(node) {
  assert.equal((await within('it exits', node.program.exited, 20_000)).code, 0);
  assert.doesNotMatch(node.program.output, /values-left-behind/);
}

async function waitsForRestartedPeer(stage, peer) {
  const [a, b] = await clusterOf(stage, [peer, {}]);
  await restartIsolated(a);
  await beginStop(b);
  a.proxies[1].restore();
  await exitsCleanly(b);
  await hasAll(a);
  return b;
}

scenario('a stopping node waits for a restarted peer that has not linked yet', (stage) =>
  waitsForRestartedPeer(stage, {}),
);

released(
  'a stopping node waits for a restarted peer of this release',
  (stage, { options }) => waitsForRestartedPeer(stage, { options }),
  { only: withValues },
);

scenario('a stopping node waits for a peer with other groups, and warns that it may keep less', async (stage) => {
  const channels = [...latest.channels, { match: 't/*', latest: true }];
  assert.match((await waitsForRestartedPeer(stage, { config: { channels } })).log, /values-other-groups/);
});

scenario('a stopping node waits longer than drain.flush while the copy makes progress', async (stage) => {
  const [a, b] = await clusterOf(stage, [{}, { config: { drain: { flush: '2500ms' } } }]);
  await restartIsolated(a);
  a.proxies[1].restore();
  a.proxies[1].throttle(() => 700);
  await b.logged(/relay-feed-begun[^]*relay-feed-begun/);
  await beginStop(b);
  await exitsCleanly(b);
  await hasAll(a);
});

scenario('two nodes that stop together do not count on each other', async (stage) => {
  const [a, b, c] = await clusterOf(stage, [{}, {}, {}]);
  await restartIsolated(a);
  // A node may rightly exit if its peer has not handled the signal yet, so either one can be the node that waits.
  for (const node of [b, c]) node.program.signal('SIGTERM');
  for (const node of [b, c]) await node.logged(/values-handover/);
  a.proxies.forEach((proxy) => proxy.restore());
  for (const node of [b, c]) await exitsCleanly(node);
  await hasAll(a);
});

scenario(
  'values survive restarts in turn that wait for nothing but the exit',
  async (stage) => {
    const nodes = await clusterOf(stage, [{}, {}, {}]);
    for (const node of [...nodes, ...nodes]) {
      await until('it handles signals', () => node.program.output.includes('"listening"'));
      await node.stop();
      node.spawn();
    }
    await linked(nodes);
    for (const node of nodes) await hasAll(node);
    for (const node of nodes) assert.doesNotMatch(node.log, /values-left-behind/);
  },
  { seconds: 60 },
);

scenario(
  'a node gets all values from a peer that is still copying them',
  async (stage) => {
    const [a, b, c] = await clusterOf(stage, [{}, {}, {}]);
    c.proxies[0].cut();
    await restartIsolated(a);
    await restartIsolated(b);
    a.proxies[1].restore();
    b.proxies[2].restore();
    b.proxies[2].throttle(() => 200);
    await beginStop(c);
    await exitsCleanly(c);
    b.program.signal('SIGTERM');
    await exitsCleanly(b);
    await hasAll(a);
  },
  { seconds: 60 },
);

released(
  'a link to this release is not `connected` until its values are copied',
  async (stage, { options }) => {
    const [a, b] = await clusterOf(stage, [{}, { options }]);
    await restartIsolated(a);
    a.proxies[1].restore();
    a.proxies[1].throttle(() => 200);
    const peer = async () => (await a.status()).cluster.nodes.find(({ address }) => address);
    const copying = await until('the copy is shown', async () => {
      const row = await peer();
      return row.copying_values && row;
    });
    assert.equal(copying.link, 'connecting');
    await linked([a, b]);
    assert.equal((await peer()).copying_values, undefined);
    await b.kill();
    await hasAll(a);
  },
  { only: withValues },
);

scenario('a node logs an error if its peer does not return within drain.flush', async (stage) => {
  const [a, b] = await clusterOf(stage, [{}, { config: { drain: { flush: '200ms' } } }]);
  await a.stop();
  await b.stop();
  assert.doesNotMatch(a.log, /values-left-behind/);
  assert.match(b.log, /"error".*values-left-behind/);
});

scenario('a node does not wait for a peer that keeps no values, and logs an error', async (stage) => {
  const [, b] = await clusterOf(stage, [{ config: { channels: [] } }, {}]);
  await b.stop();
  assert.match(b.log, /values-left-behind/);
  assert.doesNotMatch(b.log, /values-handover/);
});

scenario('a node without peers neither waits nor logs an error', async (stage) => {
  const node = await stage.node(base);
  await setMany(node, 1);
  await node.stop();
  assert.doesNotMatch(node.log, /values-left-behind|values-handover/);
});
