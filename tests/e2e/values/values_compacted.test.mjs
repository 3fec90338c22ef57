// Names that are used once do not pile up in NATS, and none comes back after a crash.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { NatsServer, missing, tooOld } from '../../harness/nats.mjs';
import { NatsProxy } from '../../harness/nats_proxy.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { batch, have, latest, set, setMany, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const kept = 1500;
const rounds = Number(process.env.SSE_ROUNDS ?? 12);

// Long enough for a purge to drop whole files of the server.
const job = (round, i) => `s/job-${round}-${i}`.padEnd(250, '.');

async function publishJobs(node, round, members) {
  const lines = Array.from({ length: 1000 }, (_, i) => ({ channel: job(round, i), ...members }));
  assert.equal((await batch(node, lines)).status, 200);
}

/** Jobs begin and end beside the values, while nodes restart. Gives the values that are left. */
async function churn(nodes) {
  const running = { data: 'runs' };
  await have(nodes, {});
  await setMany(nodes[0], kept);
  const expected = await valuesOf(nodes[0]);
  await publishJobs(nodes[0], 0, running);
  for (let round = 0; round < rounds; round += 1) {
    const node = nodes[round % 2];
    if (round % 4 === 0) await node.restart();
    if (round + 1 < rounds) await publishJobs(node, round + 1, running);
    await publishJobs(node, round, { event: 'sse-cluster-removed', data: '' });
    await set(node, `s/${round}`, 'changed');
    expected[`s/${round}`] = 'changed';
  }
  return expected;
}

async function awaitPurge(server, nodes) {
  // No node that has raised the floor is left.
  for (const node of nodes) await node.restart();
  let state;
  const isPurged = async () => {
    // Nodes compact behind a save.
    await Promise.all([set(nodes[0], 's/0', 'changed'), pause(300)]);
    ({ state } = JSON.parse(await server.request('$JS.API.STREAM.INFO.sse-values')));
    return state?.last_seq > rounds * 1000 && state.messages < 2 * kept + 3000;
  };
  await until('removals are purged', isPurged, 90_000).finally(() => {
    console.log(`note: ${state?.messages} messages for ${kept} values and ${rounds * 1000} removed names`);
  });
}

const found = spawnSync(join(root, 'scripts/tools/find-nats'), { encoding: 'utf8' });
const versions = [
  { name: 'a new NATS', program: found.stdout.trim(), purges: true, skip: found.status !== 0 && 'find-nats gave none' },
  { name: 'an old NATS', skip: missing || (!tooOld && "it does not apply: this system's NATS is newer") },
];

for (const { name, program, purges, skip } of versions) {
  for (const count of [1, 3]) {
    const play = async (stage) => {
      const terms = { program };
      const servers =
        count > 1 ? await NatsServer.cluster(stage, count, terms) : [await NatsServer.start(stage, '', terms)];
      const config = { ...latest, transport: 'nats', nats: { servers: servers.map(({ address }) => address) } };
      const nodes = [await stage.node(config), await stage.node(config)];
      const expected = await churn(nodes);
      await (purges ? awaitPurge(servers[0], nodes) : pause(25_000)); // two purges would have come by then
      for (let round = 0; round < rounds; round += 1) {
        await set(nodes[0], job(round, 0), 'again');
        expected[job(round, 0)] = 'again';
      }
      await have(nodes, expected);
      await have(await nodes[0].restart(), expected);
      if (!purges) {
        assert.equal(await nodes[1].metric('sse_log_values_purges_total'), 0);
        assert.match(nodes[1].log, /nats-servers-old.*old values/);
        return;
      }

      await Promise.all(nodes.map((node) => node.stop()));
      await servers[0].kill();
      await servers[0].start();
      await Promise.all(nodes.map((node) => node.start()));
      await have(nodes, expected, 40_000);
    };
    scenario(`${count} of ${name}: removed names stay removed, and can be used again`, play, { seconds: 240, skip });
  }
}

/** Returns the newest message of a subject in the values stream, or undefined. */
async function newest(server, subject) {
  const query = JSON.stringify({ last_by_subj: `sse-values.${subject}` });
  return JSON.parse(await server.request('$JS.API.STREAM.MSG.GET.sse-values', query)).message;
}

const configFor = ({ address }) => ({ ...latest, transport: 'nats', nats: { servers: [address] } });

async function setAndAwaitSave(server, node, channel, data) {
  await set(node, channel, data);
  const isSaved = async () => atob((await newest(server, `c.${channel}`))?.data ?? '').includes(data);
  await until(`${channel} is saved`, isSaved);
}

scenario(
  'a node compacts the stream even if another node always saves while it reads the oldest rows',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const proxy = await NatsProxy.start(stage, server);
    const other = await stage.node(configFor(server));
    await setAndAwaitSave(server, other, 's/replaced', 'version 0');
    // Only a node that starts later counts these removals, so only that node compacts.
    for (let i = 0; i < 10; i += 1) await server.request(`sse-values.c.s/removed-${i}`);
    await setAndAwaitSave(server, other, 's/kept', 'kept');
    const compacting = await stage.node(configFor(proxy));

    let version = 0;
    proxy.onFrame = async (frame, forward) => {
      if (frame.includes('"sse-values.c.s/removed-0"')) {
        await setAndAwaitSave(server, other, 's/replaced', `version ${(version += 1)}`);
      }
      forward(frame);
    };
    const isCompacted = async () => {
      await Promise.all([set(compacting, 's/busy', 'busy'), pause(100)]);
      return newest(server, 'floor');
    };
    await until('the floor is raised', isCompacted, 30_000);
    assert.ok(version > 0, 'the other node saved during the read');

    await Promise.all([other.stop(), compacting.stop()]);
    await have(await other.start(), { 's/replaced': `version ${version}`, 's/kept': 'kept', 's/busy': 'busy' });
  },
  { seconds: 90, skip: missing },
);

scenario(
  'a compaction does not raise the floor of a stream that was recreated while it read',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const proxy = await NatsProxy.start(stage, server);
    const other = await stage.node(configFor(server));
    await setAndAwaitSave(server, other, 's/busy', 'first');
    // The oldest remaining message gets a number at which the new stream will have values.
    for (let i = 0; i < 50; i += 1) await server.request(`sse-values.c.s/removed-${i % 10}`);
    await setAndAwaitSave(server, other, 's/busy', 'second');
    const compacting = await stage.node(configFor(proxy));

    let release;
    proxy.onFrame = (frame, forward) => {
      if (release || !frame.includes('"sse-values.c.s/removed-0"')) return forward(frame);
      release = () => forward(frame);
    };
    const isReading = async () => {
      await Promise.all([set(compacting, 's/busy', 'busy'), pause(100)]);
      return release;
    };
    await until('the node reads the oldest rows', isReading, 30_000);
    await setMany(other, 200);
    await until('the values are saved', () => newest(server, 'c.s/199'));
    // After one more save, the node will write each value to the new stream only once.
    await setAndAwaitSave(server, other, 's/busy', 'third');
    await server.request('$JS.API.STREAM.DELETE.sse-values');
    await until('the new stream has the values', () => newest(server, 'c.s/199'));
    await other.stop();
    release();

    await setAndAwaitSave(server, compacting, 's/busy', 'last');
    const expected = await until('the values', () => valuesOf(compacting).catch(() => undefined));
    assert.equal(Object.keys(expected).length, 201);
    await compacting.stop();
    await have(await other.start(), expected);
  },
  { seconds: 90, skip: missing },
);

scenario(
  'a row below the floor is ignored, because a server may restore it after a crash',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const node = await stage.node({ ...latest, transport: 'nats', nats: { servers: [server.address] } });
    await node.stop();
    await server.request('sse-values.c.s/before', '1-4e5f6g7h\ndata: 1\n');
    const { seq } = JSON.parse(await server.request('sse-values.c.s/at', '2-4e5f6g7h\ndata: 2\n'));
    await server.request('sse-values.floor', String(seq));
    await have(await node.start(), { 's/at': '2' }, 5000);
  },
  { skip: missing },
);

scenario(
  'a hung save delays others only briefly, and its rows cannot be applied late',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const node = await stage.node({ ...latest, transport: 'nats', nats: { servers: [server.address] } });
    await node.stop();
    const { seq } = JSON.parse(await server.request('sse-values.claim', '20'));
    await set(await node.start(), 's/1', 'new');
    await node.stop();
    assert.doesNotMatch(node.log, /values-unsaved/);
    for (let last = seq; last < 20; last += 1) {
      await server.request('sse-values.c.s/1', '1-4e5f6g7h\ndata: old\n', { 'Nats-Expected-Last-Sequence': last });
    }
    await have(await node.start(), { 's/1': 'new' }, 5000);
  },
  { skip: missing },
);

scenario(
  'a server that loses every state record causes a warning, and the node becomes ready',
  async (stage) => {
    const server = await NatsServer.start(stage, 'mappings { "sse-values.state": "sse-values.elsewhere" }');
    const node = await stage.node({ ...latest, transport: 'nats', nats: { servers: [server.address] } });
    await until('the warning', () => /values-unsaved.*just acknowledged/.test(node.log));
  },
  { skip: missing },
);
