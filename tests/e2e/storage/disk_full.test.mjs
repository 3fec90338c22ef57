// `transport: disk` on a full volume.
import assert from 'node:assert/strict';
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { diskNode, fill, noSmallDisk, numbers, post, prepareDisk, publishedAgain } from '../../harness/disk.mjs';
import { range, smallDisk, sql } from '../../harness/disk.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const large = 'x'.repeat(60000);
const warningsOf = async (node) => (await node.status()).warnings.filter(({ id }) => id === 'disk-failed');

/** Fills the volume at `path` with another file, except for `bytes`. */
function leaveFree(path, bytes) {
  const { bavail, bsize } = statfsSync(path);
  writeFileSync(join(path, 'other'), Buffer.alloc(bavail * bsize - bytes));
}

scenario(
  'a node keeps accepting events after they have filled its volume',
  async (stage) => {
    const node = await diskNode(stage, { disk: { path: smallDisk(stage, '24m') } });
    await publishAll(node, '/publish/c', range(1, 3));
    for (let i = 0; i < 800; i += 1) assert.equal((await post(node, large, `c${i % 3}`)).status, 200, `event ${i}`);
    assert.equal((await call(node, 'DELETE', '/channel/c0')).status, 204);
    await node.kill();
    await node.start();
    assert.equal((await post(node, large)).status, 200);
    assert.deepEqual(await warningsOf(node), []);
    const kept = sql(node.events, 'SELECT count(*) FROM event')[0];
    assert.ok(kept > 100, `${kept} events are kept`);
  },
  { skip: noSmallDisk },
);

scenario(
  'if other files fill the volume, no event is deleted, and the reason is reported',
  async (stage) => {
    const path = smallDisk(stage, '24m');
    const node = await diskNode(stage, { disk: { path } });
    const reader = await stage.subscribe(node, '/subscribe/c');
    await publishAll(node, '/publish/c', range(1, 100));
    for (let i = 0; i < 50; i += 1) await publish(node, '/publish/other', { data: large });
    const freeSpace = fill(path);
    const refused = await until('a refusal', async () => {
      const answer = await post(node, large);
      return answer.status !== 200 && answer;
    });
    assert.equal(refused.status, 503);
    assert.match(refused.body, /no space is left/);
    assert.equal(refused.headers['retry-after'], '1');
    assert.match((await warningsOf(node))[0].text, /no space is left/);
    await until('the log line', () => /disk-failed.*no space is left/.test(node.log));
    assert.equal(await node.probe('/readyz'), 200);
    freeSpace();
    await publishedAgain(node, 'again');
    await until('the event', () => reader.datas.includes('"again"'));
    await until('the warning is withdrawn', async () => (await warningsOf(node)).length === 0);
    const all = await stage.subscribe(node, '/subscribe/c?last_event_id=earliest');
    assert.deepEqual(await all.take(100), numbers(1, 100));
  },
  { skip: noSmallDisk },
);

scenario(
  'small publishes do not let the write-ahead log use the last free space',
  async (stage) => {
    const path = smallDisk(stage, '64m');
    const node = await diskNode(stage, { disk: { path } });
    await publish(node, '/publish/c', { data: 1 });
    leaveFree(path, 1_300_000);
    for (let i = 0; i < 400; i += 1) assert.equal((await post(node, i)).status, 200, `event ${i}`);
    assert.equal((await call(node, 'DELETE', '/channel/c')).status, 204);
  },
  { skip: noSmallDisk, seconds: 60 },
);

scenario(
  'index blocks are still stored after an event was too large for the free space',
  async (stage) => {
    const path = smallDisk(stage, '24m');
    const node = await diskNode(stage, { disk: { path, index_span: 8 } });
    leaveFree(path, 900_000);
    assert.equal((await post(node, 'x'.repeat(900_000))).status, 503);
    await publishAll(node, '/publish/c', range(1, 16));
    await until('the blocks are stored', async () => (await node.metric('sse_log_index_blocks')) === 2);
  },
  { skip: noSmallDisk },
);

scenario(
  'a node that starts on a full disk warns, and becomes ready when there is space',
  async (stage) => {
    const path = smallDisk(stage, '24m');
    const node = await prepareDisk(stage, { disk: { path } });
    const freeSpace = fill(path);
    node.spawn();
    await until('the reason', async () => (await warningsOf(node).catch(() => [])).length > 0);
    await until('the log line', () => /disk-failed.*no space is left/.test(node.log));
    freeSpace();
    await until('the node is ready', async () => (await node.probe('/readyz')) === 200);
    await publish(node, '/publish/c', { data: 1 });
  },
  { skip: noSmallDisk },
);

/** Releases with runs delete their oldest events to make room, so they never fill a volume to the last byte. */
const fillsUp = (release) => release.has('transport-disk') && !release.supports('runs');

released(
  'a volume that a released node has filled to the last byte accepts events again',
  async (stage, release) => {
    for (const bytes of [60000, 300]) {
      const path = smallDisk(stage, '24m');
      const before = await prepareDisk(stage, { disk: { path } }, release.options);
      await before.start();
      for (const size of [bytes, 300, 1]) {
        const batch = Array.from({ length: 200 }, (_, i) => `{"channel":"c${i}","data":"${'x'.repeat(size)}"}`);
        const body = size < 1000 ? batch.join('\n') : batch[0];
        const headers = { 'content-type': 'application/x-ndjson' };
        while ((await call(before, 'POST', '/publish', { body, headers })).status === 200) continue;
      }
      await before.kill();
      const node = await prepareDisk(stage, { disk: { path } });
      for (const ms of [40, 80, 160]) {
        node.spawn();
        await pause(ms);
        await node.kill();
      }
      await node.start();
      for (let i = 0; i < 100; i += 1) assert.equal((await post(node, large)).status, 200, `event ${i}`);
      assert.equal((await call(node, 'DELETE', '/channel/c1')).status, 204);
      const kept = sql(node.events, 'SELECT count(*) FROM event')[0];
      assert.ok(kept > 150, `${kept} events are kept`);
      await node.stop();
    }
  },
  { only: fillsUp, skip: noSmallDisk, seconds: 60 },
);

released(
  'a volume on which a released node has had to make room keeps accepting events',
  async (stage, release) => {
    const disk = { path: smallDisk(stage, '24m') };
    const before = await (await prepareDisk(stage, { disk }, release.options)).start();
    for (let i = 0; i < 500; i += 1) assert.equal((await post(before, large)).status, 200, `event ${i}`);
    const lastEventId = await publish(before, '/publish/c', { data: 1 });
    await publish(before, '/publish/c', { data: 2 });
    await before.kill();
    const node = await diskNode(stage, { disk });
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId });
    assert.deepEqual(await reader.take(1), ['2']);
    reader.close();
    for (let i = 0; i < 200; i += 1) assert.equal((await post(node, large)).status, 200, `event ${i}`);
    assert.deepEqual(await warningsOf(node), []);
  },
  { only: (release) => release.has('transport-disk') && !fillsUp(release), skip: noSmallDisk, seconds: 60 },
);
