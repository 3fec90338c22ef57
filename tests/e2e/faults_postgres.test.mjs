// pgbench commits, rolls back and dawdles, while nodes, their links and the database are killed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { folder } from './support/disk.mjs';
import { call, publish } from './support/http.mjs';
import { Postgres, cluster, readerOf, schema, skip } from './support/postgres.mjs';
import { scenario } from './support/stage.mjs';
import { calms, warns } from './support/told.mjs';
import { until } from './support/wait.mjs';

// Each row counts its committed changes, and publishes the count. So the table says what has to arrive.
const counters = 'CREATE TABLE counters AS SELECT id, 0 AS count FROM generate_series(1, 20) id;';
const script = `\\set id random(1, 20)
\\set fate random(1, 100)
BEGIN;
UPDATE counters SET count = count + 1 WHERE id = :id;
SELECT sse_publish('c', id || ' ' || count) FROM counters WHERE id = :id;
SAVEPOINT s;
SELECT sse_publish('c', 'undone');
ROLLBACK TO s;
\\if :fate <= 3
\\sleep 200 ms
\\endif
\\if :fate % 5 = 0
ROLLBACK;
\\else
COMMIT;
\\endif
`;

async function scene(stage, transport) {
  const server = await Postgres.begin(stage);
  const database = await server.database(schema + counters);
  const file = join(folder(stage), 'changes.sql');
  writeFileSync(file, script);
  const load = (seconds) => database.tool('pgbench', ['-n', '-c', '6', '-R', '250', '-T', `${seconds}`, '-f', file]);
  return { server, database, load, ...(await cluster(stage, transport, database)) };
}

/** Waits until `node` has published some more rows. */
async function busy(node) {
  const rows = () => node.metric('sse_postgres_rows_total');
  const before = await rows();
  await until('rows are published', async () => (await rows()) >= before + 50, 20000);
}

/** Each node has each committed change once, and those of a row in the order of their commits. */
async function assertWhole(stage, { database, nodes }) {
  await database.query("SELECT sse_publish('c', 'last')");
  await database.emptied();
  const rows = await database.query('TABLE counters');
  for (const node of nodes) {
    const reader = await stage.subscribe(node, '/subscribe/c?last_event_id=earliest');
    await until('the last event', () => reader.datas.includes('last'));
    const counts = new Map(rows.map(({ id }) => [id, 0]));
    for (const data of reader.datas.slice(0, -1)) {
      const [id, count] = data.split(' ').map(Number);
      assert.equal(count, counts.get(id) + 1, `${node.config.node.name} has "${data}"`);
      counts.set(id, count);
    }
    assert.deepEqual(counts, new Map(rows.map(({ id, count }) => [id, count])));
  }
}

/** Keeps the offset from being saved, so that a published page is read again. Returns what ends that. */
async function blockOffset(stage, database) {
  const session = await database.session(stage);
  await session.query('BEGIN; SELECT FROM sse_offset FOR UPDATE');
  const saving = "SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%WITH saved%'";
  const { pid } = await until('a page waits to be saved', async () => (await database.query(saving))[0]);
  return () => session.query(`SELECT pg_terminate_backend(${pid}, 5000); ROLLBACK`);
}

describe('input/postgres', { skip, concurrency: 5 }, () => {
  for (const transport of ['relay', 'disk', 'nats', 'redis']) {
    scenario(
      `${transport}: the reading node is killed between a page and its offset`,
      async (stage) => {
        const all = await scene(stage, transport);
        const loading = all.load(5);
        const reader = await readerOf(all.nodes);
        await busy(reader);
        const unblock = await blockOffset(stage, all.database);
        await reader.kill();
        await unblock();
        await reader.start();
        await loading;
        await all.relinked?.();
        await assertWhole(stage, all);
      },
      { seconds: 90 },
    );
  }

  scenario(
    'redis: the link to the log breaks under a large page, and no row overtakes another',
    async (stage) => {
      const all = await scene(stage, 'redis');
      const reader = await readerOf(all.nodes);
      const proxy = all.proxies[all.nodes.indexOf(reader)];
      proxy.hold();
      await all.database.query(`UPDATE counters SET count = 2500 WHERE id = 1;
      SELECT sse_publish('c', '1 ' || n) FROM generate_series(1, 2500) n`);
      await until('the page is on its way', async () => (await reader.metric('sse_log_waiting')) === 1000);
      proxy.cut();
      proxy.restore();
      await assertWhole(stage, all);
    },
    { seconds: 90 },
  );

  scenario(
    'the database is killed: streams go on, /status says so, and nothing is missing',
    async (stage) => {
      const all = await scene(stage, 'relay');
      const { server, database, nodes, load } = all;
      const loading = load(30).catch(() => {});
      await busy(await readerOf(nodes));
      // Transactions that have ended and are not on the disk: their xids are given out again.
      const session = await database.session(stage);
      for (let i = 0; i < 50; i += 1) await session.query('BEGIN; SELECT pg_current_xact_id(); ROLLBACK');
      await server.kill();
      await loading;
      const other = await stage.subscribe(nodes[1], '/subscribe/other');
      await publish(nodes[0], '/publish/other', { data: 1 });
      assert.deepEqual(await other.take(1), ['1']);
      for (const node of nodes) await warns(node, /postgres-away/);
      assert.equal((await call(nodes[0], 'GET', '/readyz')).status, 200);
      await server.start();
      await load(2);
      for (const node of nodes) await calms(node, /postgres-away/);
      await assertWhole(stage, all);
    },
    { seconds: 90 },
  );

  scenario(
    'a node that stood still for longer than its lease publishes nothing twice',
    async (stage) => {
      const all = await scene(stage, 'redis');
      const loading = all.load(4);
      const first = await readerOf(all.nodes);
      await busy(first);
      await first.program.freeze();
      stage.defer(() => first.program.signal('SIGCONT'));
      await readerOf(
        all.nodes.filter((node) => node !== first),
        20000,
      );
      first.program.signal('SIGCONT');
      await until('it has let go', async () => (await first.metric('sse_postgres_reading')) === 0);
      await loading;
      await assertWhole(stage, all);
    },
    { seconds: 90 },
  );
});
