// What takes long with events in a file: a hundred deaths, and a deletion of very many events.
import assert from 'node:assert/strict';
import { diskNode, post, sql } from '../../harness/disk.mjs';
import { killDuringMigration } from '../../harness/disk_history.mjs';
import { killed } from '../../harness/disk_kills.mjs';
import { nodeWithOldRuns } from '../../harness/disk_runs.mjs';
import { call } from '../../harness/http.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

scenario(
  'kill -9 a hundred times under load loses nothing that was acknowledged',
  async (stage) => {
    const events = await killed(stage, 100);
    console.log(`note: disk: ${events} acknowledged events, 100 rounds, 0 missing, 0 twice, 0 gaps`);
  },
  { seconds: 600 },
);

scenario(
  'publishes continue while a channel with 300,000 events is deleted, also after kill -9',
  async (stage) => {
    const node = await diskNode(stage);
    const body = '{"channel":"big","data":"an event"}\n{"channel":"small","data":"another one"}\n'.repeat(5000);
    const headers = { 'content-type': 'application/x-ndjson' };
    for (let i = 0; i < 60; i += 1) assert.equal((await call(node, 'POST', '/publish', { body, headers })).status, 200);
    const left = () => sql(node.events, "SELECT count(*) FROM event WHERE channel = 'big'")[0];
    let slowest = 0;
    const publishFor = async (ms) => {
      for (const end = Date.now() + ms; Date.now() < end;) {
        const start = performance.now();
        assert.equal((await post(node, 'in time')).status, 200);
        slowest = Math.max(slowest, performance.now() - start);
      }
    };
    const publishing = publishFor(2000);
    assert.equal((await call(node, 'DELETE', '/channel/big')).status, 204);
    await publishing;
    console.log(`note: disk: publishes took ${slowest.toFixed(0)} ms at most while 300,000 events were deleted`);
    assert.ok(slowest < 300, `a publish took ${slowest} ms`);
    await node.kill();
    await node.start();
    await until('all are erased', () => left() === 1, 60000);
    assert.equal(sql(node.events, "SELECT count(*) FROM event WHERE channel = 'small'")[0], 300000);
  },
  { seconds: 200 },
);

released(
  'both versions serve everything after a kill at any write of the migration',
  async (stage, release) => {
    const kills = await killDuringMigration(stage, (point) => point + 1, release);
    console.log(`note: disk: killed the migration from ${release.commit} at each of ${kills} writes and syncs`);
    assert.ok(kills > 20);
  },
  { only: (release) => release.has('transport-disk') && !release.supports('disk-index'), seconds: 600 },
);

scenario(
  'no read fails or times out while a starting node recovers runs and loads its newest events',
  async (stage) => {
    const node = await nodeWithOldRuns(stage);
    for (let i = 0; i < 2; i += 1) {
      await node.kill();
      await node.start();
      await until('the runs are read', async () => (await node.metric('sse_log_pages_total')) > 0);
      assert.equal(await node.metric('sse_log_pages_failed_total'), 0);
    }
  },
  { seconds: 120 },
);
