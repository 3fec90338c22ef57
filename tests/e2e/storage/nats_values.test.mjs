// The saved copy of the current values on NATS accounts with quotas, and beside servers that are down.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { NatsServer, missing, natsNodes, prepareNode } from '../../harness/nats.mjs';
import { freePort } from '../../harness/node.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { have, latest, post, set, setMany, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const found = spawnSync(join(root, 'scripts/tools/find-nats'), { encoding: 'utf8' });
const program = found.stdout.trim();
const options = { skip: missing || (found.status !== 0 && 'find-nats gave none'), seconds: 90 };

const MiB = 1 << 20;
const account = (limits) =>
  `accounts { A { jetstream: { ${limits} }, users: [{ user: u, password: p }] } }\nno_auth_user: u\n`;
const withBudget = (budget) => ({ ...latest, latest: { budget }, nats: { max_bytes: '4MiB' } });

const streamOf = async (server) => JSON.parse(await server.request('$JS.API.STREAM.INFO.sse-values'));
const limitOf = async (server) => (await streamOf(server)).config?.max_bytes;
const rowOf = async (server, channel) =>
  JSON.parse(await server.request('$JS.API.STREAM.MSG.GET.sse-values', `{"last_by_subj":"sse-values.c.${channel}"}`));
const saved = (server, channel) =>
  until(`${channel} is saved`, async () => (await rowOf(server, channel)).message, 20_000);
const acceptsValues = (node) => until('a value is accepted', async () => (await post(node, 's/1', 'x')).status === 200);

function setAccount(server, limits) {
  server.configure(account(limits));
  server.signal('SIGHUP');
}

scenario(
  'on an account that requires sizes, the stream of values grows with latest.budget and never shrinks',
  async (stage) => {
    const server = await NatsServer.start(stage, account('max_bytes_required: true, max_file: 64MB'), { program });
    const start = async (budget) => (await prepareNode(stage, server, budget, withBudget(budget))).start();
    const first = await start('2MiB');
    await set(first, 's/1', 'x'.repeat(5000));
    await saved(server, 's/1');
    assert.equal(await limitOf(server), 20 * MiB);
    const expected = await valuesOf(first);

    await have(await start('8MiB'), expected);
    assert.equal(await limitOf(server), 32 * MiB);
    await have(await start('1KiB'), expected);
    const tooLarge = await start('100MiB');
    assert.match((await warns(tooLarge, /^nats-values-too-small$/)).text, /from 32 MiB to 216 MiB.*latest\.budget/);
    await set(tooLarge, 's/2', 'x');
    await saved(server, 's/2');
    assert.equal(await limitOf(server), 32 * MiB);
  },
  options,
);

scenario(
  'a quota without room for the stream of values is explained, and values work once it is raised',
  async (stage) => {
    const server = await NatsServer.start(stage, account('max_bytes_required: true, max_file: 10MB'), { program });
    const [node] = await natsNodes(stage, server, 1, withBudget('2MiB'));
    assert.match((await warns(node, /^values-unsaved$/)).text, /sse-values .* 20 MiB.*quota/);
    assert.equal((await post(node, 's/1', 'x')).status, 503);
    setAccount(server, 'max_bytes_required: true, max_file: 64MB');
    await acceptsValues(node);
    await saved(server, 's/1');
  },
  options,
);

scenario(
  'all nodes keep rejecting values while the stream has no room, and save the accepted ones afterwards',
  async (stage) => {
    const server = await NatsServer.start(stage, '', { program });
    const nodes = await natsNodes(stage, server, 2, latest);
    await have(nodes, {});
    // A limit on messages makes a save fail halfway, as a full disk does, while the event log still has room.
    const { config } = await streamOf(server);
    const limit = (max_msgs) =>
      server.request('$JS.API.STREAM.UPDATE.sse-values', JSON.stringify({ ...config, max_msgs }));
    await limit(10);
    await setMany(nodes[0], 20);
    for (const node of nodes) assert.match((await warns(node, /^values-unsaved$/)).text, /no room/);
    for (let i = 0; i < 12; i++) {
      for (const node of nodes) assert.equal((await post(node, 's/late', 'x')).status, 503);
      await pause(250);
    }
    await limit(-1);
    await saved(server, 's/19');
    for (const node of nodes) await acceptsValues(node);
  },
  options,
);

scenario(
  'a node rewrites an incomplete copy whose obsolete rows fill several pages',
  async (stage) => {
    const server = await NatsServer.start(stage, '', { program });
    const [node] = await natsNodes(stage, server, 1, latest);
    await set(node, 's/kept', 'x');
    await saved(server, 's/kept');
    for (let i = 0; i < 12; i++) await server.request(`sse-values.c.s/old-${i}`, '1-4e5f6g7h\ndata: old\n');
    await server.request('sse-values.state', '');
    await node.logged(/values-rewritten/, 20_000);
    assert.doesNotMatch(node.log, /values-unsaved/);
    await node.restart();
    await have(node, { 's/kept': 'x' });
  },
  options,
);

scenario(
  'a server that has never responded prevents purges with a warning, which ends once its version is known',
  async (stage) => {
    const server = await NatsServer.start(stage, '', { program });
    const late = new NatsServer(await freePort(), '', { program });
    const [node] = await natsNodes(stage, server, 1, { ...latest, nats: { servers: [server.address, late.address] } });
    const warning = await warns(node, /^nats-values-not-purged$/);
    assert.ok(warning.text.endsWith(late.address), warning.text);
    stage.defer(() => late.dispose());
    await late.start();
    await stopsWarning(node, /^nats-values-not-purged$/);
  },
  options,
);
