// Configuration files that were written for a released build also work with today's.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Dns, missing } from '../../harness/dns.mjs';
import { everyDirection, readersOn } from '../../harness/mixed.mjs';
import { missing as noNats } from '../../harness/nats.mjs';
import { freePort, merge } from '../../harness/node.mjs';
import { root, run } from '../../harness/process.mjs';
import { released } from '../../harness/released.mjs';
import { follow } from '../../harness/samples.mjs';
import { linked } from '../../harness/stage.mjs';
import { transports } from '../../harness/transports.mjs';

const addresses = ['127.0.0.2', '127.0.0.3'];

/** How nodes find each other at `address` and the other one, by whichever discovery. */
async function meeting(http, dns) {
  const gossip = await freePort();
  const at = (port) => addresses.map((one) => `${one}:${port}`);
  return (address) => ({
    hosts: { peers: at(http) },
    gossip: { bind: address, port: gossip, hosts: at(gossip) },
    dns: { server: dns?.server },
  });
}

/** Both versions accept `file`, and nodes of both that are started with it serve each other's events. */
async function serves(stage, release, file, dns) {
  for (const options of [release.options, {}]) {
    const { code, output } = await run(['check', '--config', file], { ...options, cwd: dirname(file) });
    assert.equal(code, 0, `${basename(file)}: ${output}`);
  }
  const config = JSON.parse(readFileSync(file, 'utf8'));
  if (config.tls) return; // who publishes there needs a token
  const port = await freePort();
  const transport = transports[config.transport ?? 'relay'];
  const sharedStorage = transport.clustered && (await transport.startStorage(stage));
  // UPGRADING.md requires `redis.batch: false` next to a release that cannot read batches.
  const format = release.supports('redis-batches') ? {} : transport.options;
  const met = await meeting(port, dns);
  const nodes = [];
  for (const [i, options] of [release.options, {}].entries()) {
    // What a file cannot know: where on this machine everything is.
    const address = addresses[i];
    const own = { node: { name: `${basename(file, '.json')}-${address}` }, http: { address, port } };
    const storage = sharedStorage || (await transport.startStorage(stage));
    const others = transport.persistent ? { [transport.plugin]: { ...format, ...storage.options } } : met(address);
    nodes.push(stage.prepare(merge(config, { ...own, ...others }), options));
  }
  await Promise.all(nodes.map((node) => node.start()));
  if (!transport.persistent) await linked(nodes);
  for (const cluster of transport.clustered ? [nodes] : nodes.map((node) => [node])) {
    const all = { nodes: cluster, originals: [] };
    await everyDirection(all, await readersOn(stage, all), { rounds: 1 });
  }
}

released(
  'the released sample files work with both versions',
  async (stage, release) => {
    const samples = release.sources('config');
    if (existsSync(join(samples, 'README.md'))) follow(readFileSync(join(samples, 'README.md'), 'utf8'), samples);
    const dns = await Dns.start(stage);
    await dns.serve(addresses.map((address) => [address, 'sse-cluster-headless']));
    const files = readdirSync(samples).filter((name) => name.endsWith('.json'));
    assert.ok(files.length > 0);
    for (const name of files) await serves(stage, release, join(samples, name), dns);
  },
  { skip: missing || noNats, seconds: 60 },
);

released('a file that sets many options works with both versions', (stage, release) =>
  serves(stage, release, join(root, 'tests/harness/many_options.json')),
);
