// What can happen to the file of `transport: disk`, and what publishers and subscribers are told.
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, existsSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { diskNode, folder, numbers, post, prepareDisk, publishedAgain, range, sql } from '../../harness/disk.mjs';
import { killed } from '../../harness/disk_kills.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const reasonOf = async (node) => (await node.status()).node.not_ready;

scenario('kill -9 under load loses nothing that was acknowledged', async (stage) => {
  await killed(stage, 5);
});

scenario('a power failure that loses events causes a gap, and no number is reused', async (stage) => {
  const node = await diskNode(stage, { disk: { sync: 'second' } });
  const ids = await publishAll(node, '/publish/c', range(1, 5));
  await node.kill();
  // As after a power cut: the newest events are not in the file, and the system has started anew.
  sql(node.events, 'DELETE FROM event WHERE number > 3', "UPDATE log SET running = 'before the power cut'");
  await node.start();
  const next = await publish(node, '/publish/c', { data: 6 });
  assert.ok(Number(next.split('-')[0]) > 1_000_000, next);
  for (const id of [ids[2], ids[4]]) {
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: id });
    assert.equal((await reader.next()).event, 'gap');
    assert.deepEqual(await reader.take(1), ['6']);
  }
});

scenario('a file that is deleted at run time is recreated, and subscribers receive a gap', async (stage) => {
  const node = await diskNode(stage);
  const [id] = await publishAll(node, '/publish/c', [1]);
  const reader = await stage.subscribe(node, '/subscribe/c');
  for (const part of ['', '-wal', '-shm']) rmSync(node.events + part);
  await publishedAgain(node, 2);
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(1), ['2']);
  const back = await stage.subscribe(node, '/subscribe/c', { lastEventId: id });
  assert.equal(JSON.parse((await back.next()).data).reason, 'unknown-position');
  assert.equal((await call(node, 'GET', '/readyz')).status, 200);
});

scenario('a damaged file is kept beside a new one', async (stage) => {
  const node = await diskNode(stage);
  await publishAll(node, '/publish/c', range(1, 50));
  await node.stop();
  truncateSync(node.events, 5000);
  await node.start();
  await publishedAgain(node, 1);
  assert.ok(existsSync(`${node.events}.damaged`));
  await node.logged(/disk-damaged/);
});

scenario('a file of a newer version, or of another program, is not modified', async (stage) => {
  const node = await diskNode(stage);
  await publish(node, '/publish/c', { data: 1 });
  await node.stop();
  for (const [change, back, reason] of [
    ['PRAGMA user_version = 9', 'PRAGMA user_version = 1', /expected format 1, got 9/],
    ['PRAGMA application_id = 5', `PRAGMA application_id = ${0x5353454c}`, /one of another program/],
  ]) {
    sql(node.events, change);
    node.spawn();
    await until('the reason', async () => reason.test(await reasonOf(node).catch(() => '')));
    await node.kill();
    sql(node.events, back);
  }
  await node.start();
  assert.deepEqual(sql(node.events, 'SELECT count(*) FROM event'), [1]);
});

scenario('a second node on the same folder waits until the first one has ended', async (stage) => {
  const first = await diskNode(stage);
  const id = await publish(first, '/publish/c', { data: 1 });
  const second = await prepareDisk(stage, { disk: { path: join(first.events, '..') } });
  second.spawn();
  await until('the reason', async () => /another node uses it/.test(await reasonOf(second).catch(() => '')));
  assert.equal((await post(second, 2)).status, 503);
  await first.stop();
  await until('the second node is ready', async () => (await second.probe('/readyz')) === 200);
  assert.equal((await publish(second, '/publish/c', { data: 2 })).split('-')[1], id.split('-')[1]);
});

scenario('an unusable directory is rejected at startup, and the error names it', async (stage) => {
  const path = folder(stage);
  const node = await prepareDisk(stage, { disk: { path: join(path, 'none', 'there') } });
  node.spawn();
  assert.notEqual((await node.program.exited).code, 0);
  assert.match(node.log, /disk\.path: .*none\/there/);
});

scenario('a restored copy with a new epoch does not reuse IDs', async (stage) => {
  const node = await diskNode(stage);
  const ids = await publishAll(node, '/publish/c', range(1, 3));
  const copy = join(folder(stage), 'copy.db');
  sql(node.events, `VACUUM INTO '${copy}'`);
  await publish(node, '/publish/c', { data: 'after the copy' });
  await node.stop();
  copyFileSync(copy, node.events);
  for (const part of ['-wal', '-shm']) rmSync(node.events + part, { force: true });
  sql(node.events, "UPDATE log SET tag = 'restored'");
  await node.start();
  const next = await publish(node, '/publish/c', { data: 4 });
  assert.equal(next, '4-restored');
  const back = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[2] });
  assert.equal((await back.next()).event, 'gap');
  assert.deepEqual(await back.take(4), numbers(1, 4));
});

scenario('an event of an unknown kind is replaced by a gap', async (stage) => {
  const node = await diskNode(stage);
  const ids = await publishAll(node, '/publish/c', range(1, 2));
  await node.stop();
  sql(node.events, "INSERT INTO event VALUES (3, 0, 99, 'c', NULL, NULL, NULL, 'data: secret' || char(10))");
  await node.start();
  await publish(node, '/publish/c', { data: 4 });
  const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[0] });
  assert.deepEqual(await reader.take(1), ['2']);
  assert.equal((await reader.next()).event, 'gap');
  assert.deepEqual(await reader.take(1), ['4']);
});

scenario('a directory without write permission is rejected at startup', async (stage) => {
  const path = folder(stage);
  chmodSync(path, 0o500);
  // Root may write everywhere, by this capability.
  const prefix = process.getuid() === 0 ? ['setpriv', '--bounding-set=-dac_override', '--inh-caps=-all'] : [];
  const node = await prepareDisk(stage, { disk: { path } }, { prefix });
  node.spawn();
  assert.notEqual((await node.program.exited).code, 0);
  assert.match(node.log, /disk\.path: .*may write to/);
});
