// pgbench commits, rolls back and dawdles, while nodes, their links and the database are killed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { folder, range } from '../../harness/disk.mjs';
import { call, publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Database, Postgres, cluster, pooled, readerOf, reading } from '../../harness/postgres.mjs';
import { schema, withReader } from '../../harness/postgres.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { selectTransports, transports } from '../../harness/transports.mjs';
import { until, within } from '../../harness/wait.mjs';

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

/** With `cuts`, so many relay nodes whose links can be cut. */
async function scene(stage, transport, cuts = 0) {
  const server = await Postgres.begin(stage);
  const database = await server.database(schema + counters);
  const file = join(folder(stage), 'changes.sql');
  writeFileSync(file, script);
  const pgbench = () => database.tool('pgbench', ['-n', '-c', '6', '-R', '250', '-T', '2', '-f', file]);
  const load = () => repeat(stage, pgbench);
  const nodes = cuts ? await cuttable(stage, cuts, reading(database)) : await cluster(stage, transport, database);
  return { ...nodes, server, database, pgbench, load };
}

/**
 * Repeats `round` until the returned function is called, which then waits for one more round. A load of a fixed
 * duration could end on a busy machine before the test has injected its fault.
 */
function repeat(stage, round) {
  let remaining = Infinity;
  const running = (async () => {
    while (remaining-- > 0) await round();
  })();
  running.catch(() => {}); // reported when the test waits for the end
  stage.defer(() => (remaining = 0));
  return () => {
    remaining = 1;
    return running;
  };
}

/** Returns the node that reads the table, once it has published some rows. */
function busyReader(nodes) {
  const findReader = async () => {
    const node = await readerOf(nodes);
    return (await node.metric('sse_postgres_rows_total')) >= 50 && node;
  };
  return until('rows are published', findReader, 20000);
}

/** Each node has each committed change once, and those of a row in the order of their commits. */
async function assertWhole(stage, { database, nodes, keeps = false, cutOff }) {
  await database.query("SELECT sse_publish('c', 'last')");
  if (!keeps) await database.emptied();
  const rows = await database.query('TABLE counters');
  for (const node of nodes) {
    const reader = await stage.subscribe(node, '/subscribe/c?last_event_id=earliest');
    const total = rows.reduce((sum, { count }) => sum + count, 1);
    await until('all events', () => reader.datas.includes('last') && reader.datas.length >= total, 30000);
    const counts = new Map(rows.map(({ id }) => [id, 0]));
    const datas = reader.datas.filter((data) => data !== 'last');
    // The relay orders only the events of one node, and a cut lets those of the next reading node overtake.
    if (cutOff) datas.sort((a, b) => a.split(' ')[1] - b.split(' ')[1]);
    for (const data of datas) {
      const [id, count] = data.split(' ').map(Number);
      assert.equal(count, counts.get(id) + 1, `${node.config.node.name} has "${data}"`);
      counts.set(id, count);
    }
    assert.deepEqual(counts, new Map(rows.map(({ id, count }) => [id, count])));
  }
}

/** Keeps rows from being deleted, so that a published page is read again. Returns what ends that. */
async function blockDeletion(stage, database) {
  const session = await database.session(stage);
  await session.query('BEGIN; LOCK sse_refused');
  const saving = "SELECT pid FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '%WITH saved%'";
  const { pid } = await until('a page waits to be deleted', async () => (await database.query(saving))[0]);
  return () => session.query(`SELECT pg_terminate_backend(${pid}, 5000); ROLLBACK`);
}

/** Relay nodes that read each other by proxies. `cutOff(node)` cuts all its links, and returns what mends them. */
async function cuttable(stage, count, config) {
  const ports = await Promise.all(range(1, count).map(freePort));
  const ways = await Promise.all(ports.map(() => Promise.all(ports.map((port) => Proxy.to({ port })))));
  stage.defer(() => ways.flat().forEach((way) => way.close()));
  const start = (port, i) => {
    const peers = ways[i].filter((_, to) => to !== i).map((way) => `127.0.0.1:${way.port}`);
    return stage.node({ ...config, node: { name: `n${i}` }, http: { port }, hosts: { peers } });
  };
  const nodes = await Promise.all(ports.map(start));
  await linked(nodes);
  const cutOff = (node) => {
    const own = [...ways[nodes.indexOf(node)], ...ways.map((row) => row[nodes.indexOf(node)])];
    for (const way of own) way.cut();
    return () => own.forEach((way) => way.restore());
  };
  return { nodes, cutOff };
}

describe('input/postgres', { concurrency: 5 }, () => {
  for (const transport of selectTransports()) {
    scenario(
      `${transport.name}: the reading node is killed between a page and its deletion`,
      async (stage) => {
        const all = await scene(stage, transport);
        const finishLoad = all.load();
        const reader = await busyReader(all.nodes);
        const unblock = await blockDeletion(stage, all.database);
        await reader.kill();
        await unblock();
        await reader.start();
        await finishLoad();
        if (!transport.persistent) await linked(all.nodes);
        await assertWhole(stage, all);
      },
      { seconds: 90 },
    );
  }

  scenario(
    'redis: the link to the log breaks under a large page, and no row overtakes another',
    async (stage) => {
      const all = await scene(stage, transports.redis);
      const reader = await readerOf(all.nodes);
      const proxy = all.proxies[all.nodes.indexOf(reader)];
      // The link stalls only when the page reaches it, because the node would replace a link that is silent earlier.
      const stalled = proxy.delayRequestsFrom('data: 1 1\n');
      await all.database.query(`UPDATE counters SET count = 2500 WHERE id = 1;
      SELECT sse_publish('c', '1 ' || n) FROM generate_series(1, 2500) n`);
      await within('the page is on its way', stalled);
      proxy.cut();
      proxy.restore();
      await assertWhole(stage, all);
    },
    { seconds: 90 },
  );

  scenario(
    'the database is killed: streams stay open, /status warns, and no event is lost',
    async (stage) => {
      const all = await scene(stage, transports.relay);
      const { server, database, nodes, pgbench, load } = all;
      const finishLoad = load();
      await busyReader(nodes);
      // Transactions that have ended and are not on the disk: their xids are given out again.
      const session = await database.session(stage);
      for (let i = 0; i < 50; i += 1) await session.query('BEGIN; SELECT pg_current_xact_id(); ROLLBACK');
      await server.kill();
      await assert.rejects(finishLoad());
      const other = await stage.subscribe(nodes[1], '/subscribe/other');
      await publish(nodes[0], '/publish/other', { data: 1 });
      assert.deepEqual(await other.take(1), ['1']);
      for (const node of nodes) await warns(node, /postgres-away/);
      assert.equal((await call(nodes[0], 'GET', '/readyz')).status, 200);
      await server.start();
      await pgbench();
      for (const node of nodes) await stopsWarning(node, /postgres-away/);
      await assertWhole(stage, all);
    },
    { seconds: 90 },
  );

  for (const transport of selectTransports({ plugin: ['relay', 'redis'] })) {
    scenario(
      `${transport.name}: a node that was paused for longer than its lease publishes nothing twice`,
      async (stage) => {
        const all = await scene(stage, transport);
        const finishLoad = all.load();
        const first = await busyReader(all.nodes);
        await first.program.freeze();
        stage.defer(() => first.program.signal('SIGCONT'));
        await finishLoad();
        await readerOf(
          all.nodes.filter((node) => node !== first),
          40000,
        );
        first.program.signal('SIGCONT');
        await until('it has let go', async () => (await first.metric('sse_postgres_reading')) === 0);
        await assertWhole(stage, all);
      },
      { seconds: 120 },
    );
  }

  for (const count of [2, 3]) {
    scenario(
      `relay of ${count}: the reading node loses its peers, and is then stopped`,
      async (stage) => {
        const all = await scene(stage, transports.relay, count);
        const finishLoad = all.load();
        const first = await busyReader(all.nodes);
        all.cutOff(first);
        await finishLoad();
        await first.kill();
        await assertWhole(stage, { ...all, nodes: all.nodes.filter((node) => node !== first), keeps: count === 2 });
      },
      { seconds: 90 },
    );

    scenario(
      `relay of ${count}: the reading node loses its peers, and finds them again`,
      async (stage) => {
        const all = await scene(stage, transports.relay, count);
        const finishLoad = all.load();
        const first = await busyReader(all.nodes);
        const mend = all.cutOff(first);
        if (count === 2) await warns(first, /postgres-keeps/);
        await finishLoad();
        mend();
        await linked(all.nodes);
        await assertWhole(stage, all);
        await stopsWarning(first, /postgres-keeps/);
      },
      { seconds: 90 },
    );
  }

  scenario(
    'a node that reaches no peer deletes no row, unless the peer has shut down gracefully',
    async (stage) => {
      const database = await (await Postgres.begin(stage)).database();
      const ports = [await freePort(), await freePort()];
      const hosts = { peers: ports.map((port) => `127.0.0.1:${port}`) };
      const [first, second] = ports.map((port, i) =>
        stage.prepare(reading(database, { hosts, node: { name: `n${i}` }, http: { port } })),
      );
      await first.start();
      await database.query("SELECT sse_publish('c', 'kept')");
      await warns(first, /postgres-keeps/);
      await first.stop();
      await second.start();
      assert.deepEqual(await (await stage.subscribe(second, '/subscribe/c?last=1')).take(1), ['kept']);
      await first.start();
      await database.emptied();
      await linked([first, second]);
      await first.stop();
      await database.query("SELECT sse_publish('c', 'alone')");
      await database.emptied();
    },
    { seconds: 90 },
  );

  // Only with these transports can a node lose its log while it still reaches the database.
  for (const transport of selectTransports({ plugin: ['nats', 'redis'] })) {
    scenario(
      `${transport.name}: a reading node that has lost its log yields to one that has it`,
      async (stage) => {
        const all = await scene(stage, transport);
        const finishLoad = all.load();
        const first = await busyReader(all.nodes);
        const proxy = all.proxies[all.nodes.indexOf(first)];
        proxy.cut();
        await finishLoad();
        await all.database.emptied();
        proxy.restore();
        await assertWhole(stage, all);
      },
      { seconds: 90 },
    );
  }

  scenario(
    'a lagging replica is promoted behind PgBouncer, and reuses xids and IDs',
    async (stage) => {
      const server = await Postgres.begin(stage);
      const database = await server.database();
      const link = await Proxy.to(server);
      stage.defer(() => link.close());
      const replica = new Database((await server.replica(stage, link.port)).port, database.name);
      const behind = await pooled(stage, database, 'transaction');
      const { reader, publish } = await withReader(stage, behind);
      link.cut();
      for (const n of range(1, 50)) await publish(`old ${n}`);
      await reader.take(50);
      await behind.pause();
      await server.kill();
      await replica.query('SELECT pg_promote()');
      for (const n of range(1, 100)) await replica.query("SELECT sse_publish('c', $1)", [n]);
      await behind.moveTo(replica.port);
      assert.deepEqual((await reader.take(100, 30000)).map(Number), range(1, 100));
      await replica.emptied();
    },
    { seconds: 90 },
  );
});
