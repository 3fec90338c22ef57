// Searches the storage's files for the text of deleted channels, as "Erase a user's data" in docs/backups.md describes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { diskNode, folder, noSmallDisk, smallDisk, sql } from '../../harness/disk.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { NatsServer, missing as noNats, natsNodes } from '../../harness/nats.mjs';
import { run } from '../../harness/process.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { put } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** @typedef {import('../../harness/node.mjs').Node} Node */

const options = { seconds: 120 };
const timeoutMs = 60_000;
const latest = { channels: [{ match: '*/status', latest: true }] };
const texts = ['secret-event', 'secret-large', 'secret-run', 'secret-shared', 'secret-value'];

/**
 * Returns those of `words` that a file below `path` contains.
 * @param {string} path
 * @param {string[]} words
 */
const found = (path, words = texts) => words.filter((word) => spawnSync('grep', ['-rqF', word, path]).status === 0);

/**
 * @param {Node} node
 * @param {object[]} lines
 */
async function publishLines(node, lines) {
  const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  const response = await call(node, 'POST', '/publish', { headers: ndjson, body });
  assert.equal(response.status, 200, response.body);
}

/**
 * Publishes one user's data of every kind, between events of another user.
 * @param {Node} node
 */
async function publishUserData(node) {
  const pair = (/** @type {number} */ i) => [
    { channel: 'ada-lovelace/inbox', text: `secret-event ${i}` },
    { channel: 'bob/inbox', text: `kept ${i}` },
  ];
  await publishLines(node, [
    ...Array.from({ length: 200 }, (_, i) => pair(i)).flat(),
    { channel: 'ada-lovelace/inbox', text: 'secret-large '.repeat(2000) },
    { channels: ['ada-lovelace/inbox', 'ada-lovelace/chat'], text: 'secret-shared' },
    { channel: 'ada-lovelace/status', text: 'secret-value' },
    { channel: 'bob/status', text: 'kept-value' },
  ]);
  assert.equal((await put(node, '/publish/ada-lovelace%2Frun', '"secret-run"\n'.repeat(30), ndjson)).status, 200);
}

/** @param {Node} node */
async function deleteUser(node) {
  for (const name of ['inbox', 'chat', 'status', 'run'])
    assert.equal((await call(node, 'DELETE', `/channel/ada-lovelace%2F${name}`)).status, 204);
}

/** @param {Node} node */
async function assertOtherUserIntact(node) {
  const { events } = (await call(node, 'GET', '/events?channel=bob/inbox&last=100')).json();
  assert.deepEqual(
    events.map((/** @type {{data: string}} */ { data }) => data),
    Array.from({ length: 100 }, (_, i) => `kept ${i + 100}`),
  );
  assert.match((await call(node, 'GET', '/values?channel=bob/status')).body, /kept-value/);
}

/**
 * Starts a node whose files contain the user's data, also in the saved copy of the values.
 * @param {import('../../harness/stage.mjs').Stage} stage
 * @param {{path: string, max_age?: string}} disk
 */
async function filledDiskNode(stage, disk) {
  const node = await diskNode(stage, { ...latest, disk });
  await publishUserData(node);
  const saved = () => spawnSync('sh', ['-c', 'grep -qF secret-value values.db*'], { cwd: disk.path }).status === 0;
  await until('the value is saved', saved, timeoutMs);
  return node;
}

/**
 * @param {Node} node
 * @param {string} path
 */
async function erased(node, path) {
  await until('no file contains the text', () => found(path).length === 0, timeoutMs);
  await until('the node reports that', async () => (await node.metric('sse_disk_erasure_pending')) === 0, timeoutMs);
}

scenario(
  'disk: events, runs and values of deleted channels leave the files while the node runs',
  async (stage) => {
    const path = folder(stage);
    const node = await filledDiskNode(stage, { path });
    assert.deepEqual(found(path), texts);
    await deleteUser(node);
    await erased(node, path);
    await node.restart();
    await assertOtherUserIntact(node);
    assert.deepEqual(found(path), []);
    assert.deepEqual(sql(node.events, 'PRAGMA integrity_check'), ['ok']);
  },
  options,
);

scenario(
  'disk: a node that is killed after the deletion finishes it, and the name leaves with the expired deletion',
  async (stage) => {
    const path = folder(stage);
    const node = await filledDiskNode(stage, { path });
    await deleteUser(node);
    await node.kill();
    await node.start();
    await erased(node, path);
    await assertOtherUserIntact(node);
    await node.stop();

    const expiring = await diskNode(stage, { ...latest, disk: { path, max_age: '1s' } });
    await publishLines(expiring, [{ channel: 'bob/inbox', text: 'newest' }]);
    await until('no file contains the name', () => found(path, ['ada-lovelace']).length === 0, timeoutMs);
  },
  options,
);

scenario(
  'disk: delete --match overwrites the text of events that have all expired',
  async (stage) => {
    const path = folder(stage);
    const node = await diskNode(stage, { disk: { path } });
    await publishLines(node, [
      { channel: 'ada-lovelace/inbox', text: 'secret-large '.repeat(2000) },
      { channel: 'bob/inbox', text: 'newest' },
    ]);
    await node.stop();
    const expiring = await diskNode(stage, { disk: { path, max_age: '1s' }, history: { max_age: '1s' } });
    const command = ['delete', '--match', 'ada-lovelace/*', '-c', expiring.file];
    await until('the events have expired', async () => (await run(command)).stdout === '', timeoutMs);
    const { code, stderr } = await run([...command, '--yes']);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /deleted 0 channels/);
    await until('no file contains the text', () => found(path).length === 0, timeoutMs);
  },
  options,
);

scenario(
  'disk: deleted text leaves the files of a volume that events have filled',
  async (stage) => {
    const path = smallDisk(stage, '16m');
    const earlier = await diskNode(stage, { disk: { path } });
    for (let i = 0; i < 50; i++) await publishLines(earlier, [{ channel: 'filler', text: 'x'.repeat(400_000) }]);
    await earlier.stop();
    const node = await filledDiskNode(stage, { path });
    assert.deepEqual(found(path), texts);
    await deleteUser(node);
    await erased(node, path);
    await assertOtherUserIntact(node);
  },
  { ...options, skip: noSmallDisk },
);

for (const [name, redis, args] of /** @type {[string, object, string[]][]} */ ([
  ['with batches', { batch: true }, []],
  ['with one entry per stream node', { pack: true }, ['--stream-node-max-entries', '1']],
])) {
  scenario(
    `redis ${name}: deleted text leaves the files when Redis rewrites them`,
    async (stage) => {
      const server = await redisServer(stage, ['--appendonly', 'yes', '--rdbcompression', 'no', ...args]);
      const [node] = await redisNodes(stage, 1, { ...latest, redis: { servers: [server.address], ...redis } });
      await publishUserData(node);
      await until('the files contain the text', () => found(server.store).length === texts.length, timeoutMs);
      await deleteUser(node);
      const rewritten = async () => {
        await server.cli('save');
        await server.cli('bgrewriteaof');
        const isIdle = async () => /aof_rewrite_in_progress:0/.test(await server.cli('info'));
        await until('the rewrite ends', isIdle, timeoutMs);
        return found(server.store).length === 0;
      };
      await until('no file contains the text', rewritten, timeoutMs);
      assert.deepEqual(found(server.store, ['kept 199', 'kept-value']), ['kept 199', 'kept-value']);
    },
    options,
  );
}

scenario(
  'nats: a deleted value leaves the saved copy when its stream is deleted, and the node saves the others again',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const copy = `${server.store}/jetstream/$G/streams/sse-values`;
    const [node] = await natsNodes(stage, server, 1, latest);
    await publishUserData(node);
    await until('the value is saved', () => found(copy).includes('secret-value'), timeoutMs);
    await deleteUser(node);
    assert.match(await server.request('$JS.API.STREAM.DELETE.sse-values'), /"success":true/);
    await until('the other value is saved again', () => found(copy, ['kept-value']).length > 0, timeoutMs);
    assert.deepEqual(found(copy), []);
  },
  { ...options, skip: noNats },
);
