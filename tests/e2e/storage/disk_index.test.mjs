// The channel index and the idempotency keys of `transport: disk`, and the migration from earlier versions.
import assert from 'node:assert/strict';
import { readFileSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { diskNode, folder, noSmallDisk, smallDisk, sql } from '../../harness/disk.mjs';
import { History, indexesOf, killDuringMigration, readingNode, revertSchema } from '../../harness/disk_history.mjs';
import { nodeWithOldRuns } from '../../harness/disk_runs.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const blocksOf = (node) => sql(node.events, 'SELECT hex(bytes) FROM index_block ORDER BY upto, part');

/** Publishes a batch of events of 150 bytes to many channels, with a key, as the server SDKs do. */
async function publishBatch(node, first, count) {
  const line = (_, i) => JSON.stringify({ channel: `user/${((first + i) * 7919) % 2000}`, data: 'x'.repeat(148) });
  const body = Array.from({ length: count }, line).join('\n');
  const headers = { ...ndjson, 'idempotency-key': String(first) };
  assert.equal((await call(node, 'POST', '/publish', { body, headers })).status, 200);
}

scenario('missing and damaged blocks lose no event, and are reported and rebuilt', async (stage) => {
  const node = await (await readingNode(stage, folder(stage))).start();
  const history = new History();
  await history.publish(node, 100);
  await until('the blocks are stored', async () => (await node.metric('sse_log_index_blocks')) === 12);
  assert.ok((await node.metric('sse_log_index_bytes')) > 0);
  const intact = blocksOf(node);
  await node.stop();
  sql(
    node.events,
    'DELETE FROM index_block WHERE upto = 16',
    'UPDATE index_block SET bytes = zeroblob(length(bytes)) WHERE upto = 40',
    'UPDATE index_block SET bytes = substr(bytes, 1, length(bytes) - 1) WHERE upto = 64',
  );
  await node.start();
  await history.check(stage, node);
  await until('three repairs', async () => (await node.metric('sse_log_index_repairs_total')) === 3);
  await node.logged(/log-index-damaged/);
  await until('the blocks are rebuilt', () => blocksOf(node).join() === intact.join());
  await history.check(stage, node);
});

scenario('the span of the index can change between starts', async (stage) => {
  const path = folder(stage);
  const history = new History();
  for (const span of [8, 50, 3, 65536]) {
    const node = await (await readingNode(stage, path, { disk: { index_span: span } })).start();
    await history.publish(node, 70);
    await history.check(stage, node);
    await node.kill();
  }
});

scenario(
  'a node that is killed during the migration loses nothing',
  async (stage) => {
    assert.ok((await killDuringMigration(stage, (point) => 2 * point + 1)) >= 5);
  },
  { seconds: 120 },
);

released(
  'the database survives a rollback, writes of the old version and a new upgrade',
  async (stage, release) => {
    const path = folder(stage);
    const history = new History();
    for (const [round, version] of [undefined, release, undefined].entries()) {
      const node = await (await readingNode(stage, path, { release: version })).start();
      if (round > 0) await history.check(stage, node);
      await history.publish(node, 60);
      await history.delete(node, 'abc'[round]);
      await history.publish(node, 30);
      await history.expire(node, 20 + 23 * round);
      await history.check(stage, node);
      if (!version) {
        assert.deepEqual(indexesOf(node), ['event_input_key']);
        assert.ok(blocksOf(node).length > 5);
        assert.equal(await node.metric('sse_log_index_repairs_total'), 0);
      }
      await node.kill();
    }
  },
  { only: (release) => release.has('transport-disk'), seconds: 120 },
);

scenario(
  'without room for the new key index, the node keeps the old one and migrates later',
  async (stage) => {
    const path = smallDisk(stage, '24m');
    const node = await (await readingNode(stage, path, { disk: { index_span: 65536 } })).start();
    const history = new History();
    await history.publish(node, 30);
    await node.stop();
    revertSchema(node);
    sql(
      node.events,
      `WITH RECURSIVE n(i) AS (VALUES (31) UNION ALL SELECT i + 1 FROM n WHERE i < 40000)
     INSERT INTO event SELECT i, ${Date.now() * 1000}, 0, 'input', NULL, NULL,
       CAST(x'FE696E70' || printf('%020d', i) AS BLOB), 'data: x' || char(10) FROM n`,
    );
    const { bavail, bsize } = statfsSync(path);
    writeFileSync(join(path, 'other'), Buffer.alloc(bavail * bsize - 700_000));
    await node.start();
    await node.logged(/disk-migration-postponed/);
    assert.deepEqual(indexesOf(node), ['event_key']);
    await history.publish(node, 3);
    await history.check(stage, node);
    writeFileSync(join(path, 'other'), '');
    await node.restart();
    assert.deepEqual(indexesOf(node), ['event_input_key']);
  },
  { skip: noSmallDisk, seconds: 60 },
);

scenario('an Idempotency-Key applies after kill -9, and keys beyond disk.max_keys are reported', async (stage) => {
  const node = await diskNode(stage, { disk: { max_keys: 100 }, history: { max_events: 2 } });
  await publishBatch(node, 0, 1000);
  await until('the evictions', async () => (await node.metric('sse_disk_keys_evicted_total')) === 900);
  assert.equal(await node.metric('sse_disk_keys'), 100);
  await node.logged(/disk-keys-evicted/);
  const headers = { 'idempotency-key': 'order-17' };
  const id = await publish(node, '/publish/c', { data: 1 }, headers);
  await node.kill();
  await node.start();
  assert.equal(await publish(node, '/publish/c', { data: 1 }, headers), id);
});

scenario(
  'runs are recovered from the log while the node is still loading its newest events',
  async (stage) => {
    const node = await nodeWithOldRuns(stage);
    for (let i = 0; i < 2; i += 1) {
      await node.kill();
      await node.start();
      await until('the runs are read', async () => (await node.metric('sse_log_pages_total')) > 0);
      assert.doesNotMatch(node.log, /disk-failed/);
    }
  },
  { seconds: 120 },
);

scenario(
  'a full log writes at most 2,000 bytes for an event of 150 bytes with a key',
  async (stage) => {
    const node = await diskNode(stage, { disk: { max_size: '2MiB', sync: 'second' } });
    const written = () => Number(readFileSync(`/proc/${node.program.child.pid}/io`, 'utf8').match(/wchar: (\d+)/)[1]);
    for (let first = 0; first < 12_000; first += 1000) await publishBatch(node, first, 1000);
    assert.ok(sql(node.events, 'SELECT lost FROM log')[0] > 0);
    const before = written();
    for (let i = 0; i < 100; i += 1) await publishBatch(node, 12_000 + 64 * i, 64);
    const perEvent = (written() - before) / 6400;
    assert.ok(perEvent > 150 && perEvent <= 2000, `${perEvent} bytes per event`);
  },
  { seconds: 60 },
);
