// An acknowledged value survives storage that is full, and a saved copy that loses changes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { noSmallDisk, smallDisk } from '../../harness/disk.mjs';
import { assertProblem, call } from '../../harness/http.mjs';
import { overflow, warningsOf, warns, withLogs } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { current, have, latest, mapOf, post, remove, set, setMany, valuesOf } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const large = 'x'.repeat(8000);
const isAccepted = async (node, channel, data) => (await post(node, channel, data)).status === 200;
const resize = (path, size) => execFileSync('mount', ['-o', `remount,size=${size}`, path]);

/** Publishes new values until the node rejects one. Returns those that it accepted. */
async function fillWithValues(node) {
  const accepted = {};
  for (let i = 0; i < 5000; i += 1) {
    const { status } = await post(node, `s/${i}`, large);
    if (status === 503) return accepted;
    assert.equal(status, 200);
    accepted[`s/${i}`] = large;
  }
  assert.fail('the node has accepted 40 MB of values');
}

const savedRows = async (server) => Number(await server.cli('hlen', '{sse}:values')) - 1;

withLogs(
  'a full Redis saves every value that it accepted, and rejects the rest',
  async (stage, start, { server }) => {
    const first = await start({ max_bytes: '2MiB' });
    await server.cli('config', 'set', 'maxmemory', '5mb');
    const accepted = await fillWithValues(first);
    await until('all are saved', async () => (await savedRows(server)) === Object.keys(accepted).length);
    const second = await start({ max_bytes: '2MiB' });
    await have([first, second], accepted);
    await server.cli('config', 'set', 'maxmemory', '100mb');
    await until('there is room again', () => isAccepted(second, 's/new', '1'), 20_000);
    await have([first, second], { ...accepted, 's/new': '1' });
    assert.deepEqual([await warningsOf(first), await warningsOf(second)], [[], []]);
  },
  { plugin: 'redis' },
  { allFormats: true },
);

withLogs(
  'a full Redis recovers when its events expire, although there are values',
  async (stage, start, { server }) => {
    const node = await start({ max_bytes: '64MiB', max_age: '3s' });
    await set(node, 's/kept', '1');
    await server.cli('config', 'set', 'maxmemory', '4mb');
    let count = 0;
    while (await isAccepted(node, `s/${count % 50}`, large)) assert.ok((count += 1) < 20_000, 'Redis fills');
    await server.cli('config', 'set', 'maxmemory', '3mb');
    await until('publishing works again', () => isAccepted(node, 's/new', '1'), 20_000);
    await node.restart();
    assert.deepEqual(await valuesOf(node, 'channel=s/kept&channel=s/new'), { 's/kept': '1', 's/new': '1' });
  },
  { plugin: 'redis' },
  { allFormats: true },
);

scenario(
  'disk: changes are rejected while the values cannot be saved, and accepted when there is room',
  async (stage) => {
    const path = smallDisk(stage, '24m');
    const node = await stage.node({ ...latest, transport: 'disk', disk: { path, max_size: '2MiB' } });
    const accepted = await fillWithValues(node);
    await warns(node, 'values-unsaved');
    await until('the node rejects changes', async () => {
      const { status } = await call(node, 'DELETE', '/publish/s/none');
      return status === 503 && (await node.metric('sse_channel_latest_unsavable_total')) > 0;
    });
    resize(path, '100m');
    await until('there is room again', () => isAccepted(node, 's/new', '1'), 20_000);
    await node.restart();
    assert.deepEqual(await valuesOf(node), { ...accepted, 's/new': '1' });
  },
  { skip: noSmallDisk, seconds: 90 },
);

withLogs('a node rewrites a deleted copy, so that a restart loses no value', async (stage, start, { dropCopy }) => {
  const node = await start();
  await setMany(node, 2500);
  await overflow(node);
  await node.restart();
  const values = await valuesOf(node);
  const reader = await current(stage, node);
  await dropCopy();
  await node.logged(/values-rewritten/, 20_000);
  await set(node, 's/new', '1');
  await until('the reader follows', () => mapOf(reader)['s/new']);
  assert.deepEqual(mapOf(reader), { ...values, 's/new': '1' });
  assert.equal(await node.metric('sse_log_values_rewritten_total'), 1);
  await node.restart();
  assert.deepEqual(await valuesOf(node), { ...values, 's/new': '1' });
  assert.deepEqual(await warningsOf(node), []);
});

withLogs(
  'a copy that went back is rewritten, and its removed values do not return',
  async (stage, start, { server }) => {
    const node = await start();
    await setMany(node, 3);
    await node.restart();
    await server.cli('copy', '{sse}:values', 'backup');
    await remove(node, 's/0');
    await set(node, 's/1', 'new');
    await overflow(node);
    await node.restart();
    await have(node, { 's/1': 'new', 's/2': '1' });
    await server.cli('rename', 'backup', '{sse}:values');
    await node.logged(/values-rewritten/, 20_000);
    await have([node, await start()], { 's/1': 'new', 's/2': '1' });
  },
  { plugin: 'redis' },
  { allFormats: true },
);

withLogs(
  'a node that could not save keeps its values when a new node declares them lost',
  async (stage, start, { server }) => {
    const allowed = ['~{sse}:*', '+@all'];
    await server.cli('acl', 'setuser', 'first', 'on', '>secret', ...allowed);
    const first = await start({ user: 'first', password: 'secret' });
    await have(first, {});
    const others = ['log', 'head', 'presence', '*:*'].map((key) => `~{sse}:${key}`);
    await server.cli('acl', 'setuser', 'first', 'resetkeys', ...others);
    await warns(first, 'values-unsaved');
    const rejected = await post(first, 's/rejected', '1');
    assert.match(assertProblem(rejected, 503, 'unavailable').detail, /^latest: .*cannot save/);
    // A node without the group accepts what the first one then has to keep.
    const plain = await start({}, {});
    await set(plain, 's/unsaved', '1');
    await have(first, { 's/unsaved': '1' });
    await overflow(first);
    const second = stage.prepare({ ...latest, transport: 'redis', redis: plain.config.redis });
    second.spawn();
    await second.logged(/values-incomplete/, 30_000);
    second.findPort();
    await server.cli('acl', 'setuser', 'first', ...allowed);
    await first.logged(/values-rewritten/, 20_000);
    await have([first, second], { 's/unsaved': '1' });
    assert.equal(await second.metric('sse_log_values_rewritten_total'), 0);
  },
  { plugin: 'redis' },
  { allFormats: true },
);
