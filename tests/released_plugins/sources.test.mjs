// The plugin sources of every release compile with today's SDK, and its relay and its example run in today's node.
// tests/e2e/compat/released_binaries.test.mjs tests the released binaries.
import assert from 'node:assert/strict';
import { readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { describe } from 'node:test';
import { numbers, range } from '../harness/disk.mjs';
import { noBuild } from '../harness/examples.mjs';
import { call, publish, publishAll } from '../harness/http.mjs';
import { freePort } from '../harness/node.mjs';
import { linkedIn, plugins } from '../harness/process.mjs';
import { released, selectedReleases } from '../harness/released.mjs';
import { PluginSources, pluginFoldersOf } from '../harness/released_plugins.mjs';
import { linked } from '../harness/stage.mjs';
import { hosts } from '../harness/syncs.mjs';
import { until } from '../harness/wait.mjs';

const relay = 'transport/relay';
const example = 'example';
const options = { skip: noBuild, seconds: 300 };

/** Two linked nodes of today with the relay that is in `folder`. */
async function nodesWith(stage, folder, config = {}) {
  const ports = [await freePort(), await freePort()];
  const options = { env: { PLUGINS_PATH: `${folder},${plugins}` } };
  const nodes = ports.map((port, i) =>
    stage.prepare({ ...config, node: { name: 'ab'[i] }, http: { port }, hosts: hosts(...ports) }, options),
  );
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes);
  for (const node of nodes) {
    const loaded = readFileSync(`/proc/${node.program.child.pid}/maps`, 'utf8');
    assert.ok(loaded.includes(realpathSync(join(folder, 'transport-relay.so'))), loaded);
  }
  return nodes;
}

async function carriesEvents(stage, folder) {
  const [a, b] = await nodesWith(stage, folder);
  for (const [from, to] of [
    [a, b],
    [b, a],
  ]) {
    const channel = from.config.node.name;
    const [near, far] = await Promise.all([from, to].map((node) => stage.subscribe(node, `/subscribe/${channel}`)));
    await publishAll(from, `/publish/${channel}`, range(1, 5));
    assert.deepEqual(await far.take(5), numbers(1, 5));
    const { id } = await near.next();
    const resumed = await stage.subscribe(to, `/subscribe/${channel}`, { lastEventId: id });
    assert.deepEqual(await resumed.take(4), numbers(2, 5));
  }
}

async function carriesHistory(stage, folder) {
  const [a, b] = await nodesWith(stage, folder, { history: { max_events: 5 }, stream: { backlog_events: 5 } });
  const lastEventId = await publish(a, '/publish/quiet', { data: -1 });
  await b.stop();
  await publish(a, '/publish/quiet', { data: 0 });
  await publishAll(a, '/publish/busy', range(1, 20));
  await until('history is full', async () => (await call(a, 'GET', '/channels/busy')).json().events === 5, 30000);
  await b.start();
  const history = await stage.subscribe(b, '/subscribe/quiet', { lastEventId: 'earliest' });
  assert.deepEqual(await history.take(2), ['-1', '0']);
  const resumed = await stage.subscribe(b, '/subscribe?channel=quiet&channel=busy', { lastEventId });
  await until('the last event', () => resumed.datas.includes('20'));
  const shown = resumed.events.map(({ event, data }) => (event ? `${event} ${JSON.parse(data).channel}` : data));
  assert.deepEqual(shown, ['gap busy', '0', ...numbers(16, 20)]);
}

async function exampleFindsPeer(stage, release) {
  const path = await PluginSources.of(release, example).buildExample();
  const ports = [await freePort(), await freePort()];
  const other = stage.prepare({ node: { name: 'other' }, http: { port: ports[1] } });
  const peers = join(other.folder, 'peers.json');
  writeFileSync(peers, JSON.stringify(hosts(...ports)));
  const settings = { node: { name: 'example' }, http: { port: ports[0] }, discovery: ['file'], file: { path: peers } };
  const node = stage.prepare(settings, { env: { PLUGINS_PATH: `${path},${plugins}` } });
  await Promise.all([other.start(), node.start()]);
  await linked([node]);
}

const folders = new Map(selectedReleases.map((release) => [release, pluginFoldersOf(release)]));

/** Test options for the releases in which the plugin `name` is new or has changed. */
function versionsOf(name) {
  const hashes = selectedReleases.map((release) => release.sourceHash(`plugins/${name}`));
  const isNew = (_, i) => hashes[i] && hashes.indexOf(hashes[i]) === i;
  const wanted = selectedReleases.filter(isNew);
  return { ...options, only: (release) => wanted.includes(release) };
}

released(
  'each released plugin has a source folder',
  async (_, release) => {
    const withSources = folders.get(release).map((name) => name.replace('/', '-'));
    assert.deepEqual(
      release.plugins.filter((plugin) => !withSources.includes(plugin)),
      [],
    );
  },
  options,
);

// One compiler per core. The longest jobs start first.
describe("compiled with today's SDK", { concurrency: availableParallelism() }, () => {
  released(`${example} passes its tests and finds a peer for today's node`, exampleFindsPeer, versionsOf(example));
  released(relay, (_, release) => PluginSources.of(release, relay).linkRelay(), versionsOf(relay));
  for (const name of new Set([...folders.values()].flat())) {
    if (name === relay || name === example) continue;
    released(name, (_, release) => PluginSources.of(release, name).checkSyntax(), versionsOf(name));
  }
});

describe("today's nodes with the released relay", { concurrency: 4 }, () => {
  const skip = noBuild || (linkedIn && 'the one executable takes its own relay');
  const withRelay = (name, body) => {
    const withLibrary = async (stage, release) => body(stage, await PluginSources.of(release, relay).linkRelay());
    released(name, withLibrary, { ...versionsOf(relay), skip });
  };
  withRelay('events reach both nodes, and a client resumes at the other one', carriesEvents);
  withRelay('a late node receives the history, and reports a gap only where events are lost', carriesHistory);
});
