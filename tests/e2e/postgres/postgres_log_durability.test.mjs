// The event log acknowledges nothing too early, and reuses no ID after a restore.
import assert from 'node:assert/strict';
import { call, text } from '../../harness/http.mjs';
import { assertHistory, logConfig, logTest, send, untilSql } from '../../harness/postgres_log.mjs';
import { logUrl, startLogServer } from '../../harness/postgres_storage.mjs';
import { until } from '../../harness/wait.mjs';

logTest('a retry waits for the synchronous replica, although its event is already stored', async (stage) => {
  const server = await startLogServer(stage, ['autovacuum=off']);
  const replica = await server.replica(stage);
  await replica.stop();
  await server.sql("ALTER SYSTEM SET synchronous_standby_names = '*'");
  await server.stop();
  await server.start();
  const node = await stage.node(logConfig(logUrl(server)));
  const request = { body: 'once', headers: { ...text, 'idempotency-key': 'k' }, timeout: 60_000 };
  const waiting = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
  // A load report can also wait, if it happens to write WAL. Canceling that wait lets the event's append start.
  const findWaiting = () =>
    server.sql(`SELECT pid ${waiting} AND CASE
      WHEN pid IN (SELECT pid FROM pg_locks WHERE relation = 'sse_log'::regclass AND mode = 'RowExclusiveLock')
      THEN true WHEN wait_event = 'SyncRep' THEN pg_cancel_backend(pid) IS NULL END`);

  const first = call(node, 'POST', '/publish/c', request);
  const pid = await until('the append waits', findWaiting, 30_000);
  await server.sql(`SELECT pg_terminate_backend(${pid})`);
  assert.equal((await first).status, 503);
  await assertHistory(stage, node, ['once']);
  await untilSql(server, `NOT EXISTS (SELECT ${waiting} AND pid = ${pid})`);

  let response;
  const retry = call(node, 'POST', '/publish/c', request).then((result) => (response = result));
  await until('the retry waits or returns', () => response ?? findWaiting(), 30_000);
  assert.equal(response?.status, undefined);
  await replica.start();
  assert.equal((await retry).status, 200);
  await server.kill();
  await replica.promote();
  assert.equal(await replica.sql("SELECT count(*) FROM sse_log WHERE channel = 'c'"), '1');
});

logTest('if a snapshot keeps unlogged tables, as on Aurora, deleting the marker reports the loss', async (stage) => {
  const server = await startLogServer(stage);
  await server.sql('ALTER TABLE sse_log_marker SET LOGGED');
  const node = await stage.node(logConfig(logUrl(server)));
  const snapshot = await server.replica(stage);
  await snapshot.promote();
  const lastEventId = await send(node, 'lost');
  assert.equal(await snapshot.sql('SELECT sse_log_generation() IS NOT NULL'), 't');

  await snapshot.sql('DELETE FROM public.sse_log_marker');
  const restored = await stage.node(logConfig(logUrl(snapshot)));
  await send(restored, 1);
  const reader = await stage.subscribe(restored, '/subscribe/c', { lastEventId });
  await until('the new event arrives', () => reader.datas.includes('1'));
  assert.equal(reader.events[0].event, 'gap');
});
