// Follows docs/upgrade.md under load on each transport: upgrades from a release, rolls back, and upgrades again.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe } from 'node:test';
import { documented } from '../../harness/documented.mjs';
import { missing as noProxy } from '../../harness/fronts.mjs';
import { freePort, merge } from '../../harness/node.mjs';
import { root, run } from '../../harness/process.mjs';
import { pythonFor } from '../../harness/python.mjs';
import { switchedToBatches } from '../../harness/redis_batches.mjs';
import { released } from '../../harness/released.mjs';
import { transports } from '../../harness/transports.mjs';
import { UpgradeLoad, loadConfig } from '../../harness/upgrade_load.mjs';
import { until } from '../../harness/wait.mjs';

const today = {};
// The first call installs packages, and would block the scenarios that have already started.
const python = pythonFor(join(root, 'clients/test'));

/** How to add a third node to the configuration in docs/proxies.md, and the `drain.delay` that the proxy needs. */
const proxies = {
  nginx: { delay: '0s', add: (address) => ['keepalive 64;', `server ${address} max_fails=0; keepalive 64;`] },
  haproxy: { delay: '3s', add: (address) => ['  server b ', `  server c ${address}\n  server b `] },
};

/** Starts nodes of `release`, and returns them with their one address. Without a `proxy` there is one node. */
async function startCluster(stage, release, { transport, options, proxy, serverSettings, firstEnv }) {
  const ports = [];
  while (ports.length < (proxy ? 3 : 1)) ports.push(await freePort());
  const peers = ports.map((port) => `127.0.0.1:${port}`);
  const storage = await transport.startStorage(stage, serverSettings);
  const config = merge(loadConfig, {
    transport: transport.plugin,
    [transport.plugin]: { ...transport.options, ...storage.options, ...options },
    drain: { delay: proxies[proxy]?.delay ?? '0s', window: '1s', retry: '200ms' },
    ...(proxy && { hosts: { peers } }),
  });
  const configOf = (port, i) => ({ ...config, node: { name: `${transport.plugin}-${i + 1}` }, http: { port } });
  const first = { ...release.options, env: { ...release.options.env, ...firstEnv } };
  const nodes = ports.map((port, i) => stage.prepare(configOf(port, i), first));
  await Promise.all(nodes.map((node) => node.start()));
  for (const node of nodes) await waitForLinks(node, nodes);
  const front = proxy ? (await documented(stage, proxy, nodes, [proxies[proxy].add(peers[2])])).plain : nodes[0];
  return { nodes, front };
}

/** Step 3 of "Upgrade a cluster". Only the relay has links. */
function waitForLinks(node, nodes) {
  const hasLinks = async () => {
    const links = (await node.status()).cluster.nodes.filter(({ link }) => link === 'connected');
    return node.config.transport !== 'relay' || links.length === nodes.length - 1;
  };
  return until(`${node.config.node.name} is connected to its peers`, hasLinks, 30_000);
}

/** Steps 1 to 4 of "Upgrade a cluster". `options` select the program. Returns its version. */
async function replaceNodes(load, nodes, options) {
  const checked = await run(['check', nodes[0].file], options);
  assert.equal(checked.code, 0, checked.output);
  const [version] = (await run(['--version'], options)).stdout.match(/\d+\.\d+\.\d+\S*/);
  const replace = async (node) => {
    assert.equal((await node.stop(30_000)).code, 0);
    node.options = options;
    await node.start();
    await waitForLinks(node, nodes);
  };
  await load.across(async () => {
    for (const node of nodes) {
      await load.duringRestart(() => replace(node));
      assert.equal((await node.status()).node.version, version);
      await until('clients publish on the new process', async () => (await node.status()).totals.published > 0, 30_000);
      await load.progress();
    }
  });
  return version;
}

/** "Enable batches in Redis". The SDKs may have been upgraded by now. */
async function enableBatches(load, nodes) {
  assert.equal(await nodes[0].metric('sse_redis_batches'), 0);
  await load.withCurrentWriter(async () => {
    await replaceNodes(load, nodes, { args: ['--redis.batch', 'true'] });
    await switchedToBatches(nodes);
    await load.progress();
  });
}

async function upgradeAndRollBack(stage, release, row) {
  const { nodes, front } = await startCluster(stage, release, row);
  const load = await UpgradeLoad.start(stage, front, release, { hasOneOrder: row.transport.persistent, python });
  const versions = [(await nodes[0].status()).node.version];
  await load.check('before the upgrade', nodes);

  versions.push(await replaceNodes(load, nodes, today));
  // The SDKs are upgraded after the nodes, and downgraded before them.
  await load.withCurrentWriter(() => load.progress());
  await load.check('after the upgrade', nodes);

  versions.push(await replaceNodes(load, nodes, release.options));
  await load.check('after the rollback', nodes);

  versions.push(await replaceNodes(load, nodes, today));
  await load.check('after the second upgrade', nodes, { last: row.transport !== transports.redis });

  if (row.transport === transports.redis) {
    await enableBatches(load, nodes);
    await load.check('after the switch to batches', nodes, { last: true });
  }
  console.log(`note: ${row.transport.name}: ${versions.join(' > ')}: ${JSON.stringify(load.summary)}`);
}

const rows = [
  { transport: transports.relay, proxy: 'nginx' },
  // The configuration does not mention batches, so the upgraded nodes must keep the format of the released ones.
  // Only the first processes turn them off, because version 0.5.0 and later would create the log with batches.
  {
    transport: transports.redis,
    options: { batch: undefined },
    firstEnv: { REDIS_BATCH: 'false' },
    proxy: 'nginx',
    serverSettings: [],
  },
  {
    transport: transports.redisBatches,
    options: { batch: true },
    proxy: 'nginx',
    serverSettings: [],
    feature: 'redis-batches',
  },
  { transport: transports.nats, proxy: 'haproxy' },
  { transport: transports.postgres, proxy: 'nginx' },
  { transport: transports.disk },
];

// With all releases there are over twenty clusters. One process cannot serve their clients within the proxies' timeouts.
describe('an upgrade, a rollback and another upgrade under load', { concurrency: rows.length }, () => {
  for (const row of rows) {
    released(`${row.transport.name}: no event, run or value is lost`, (...args) => upgradeAndRollBack(...args, row), {
      only: (release) => release.has(`transport-${row.transport.plugin}`) && release.supports(row.feature ?? 'values'),
      skip: row.transport.skip || (row.proxy && noProxy),
      seconds: 400,
    });
  }
});
