// The postgres transport shares its database with an application, and must not disturb it.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { call } from '../../harness/http.mjs';
import { PgBouncer } from '../../harness/pgbouncer.mjs';
import { Database } from '../../harness/postgres.mjs';
import { logConfig, logTest, send, sendBatch, untilSql } from '../../harness/postgres_log.mjs';
import { logSchema, logUrl, startLogServer, user } from '../../harness/postgres_storage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const connect = (stage, { port }) => new Database(port, 'postgres').session(stage);

/** The server must log its statements. */
const untilListening = (server) =>
  until('the node listens', () => /LISTEN sse_log[^]*FROM sse_log_feed/.test(server.program.output));

/** Holds a snapshot and the locks of pg_dump until the test ends. */
async function beginDump(stage, server, tables) {
  const session = await connect(stage, server);
  await session.query(`BEGIN ISOLATION LEVEL REPEATABLE READ; LOCK ${tables} IN ACCESS SHARE MODE; TABLE sse_log`);
  return session;
}

describe('guest', { concurrency: 2 }, () => {
  logTest('appends, eviction and upgrades coexist with dumps, replication and long transactions', async (stage) => {
    // A lock that conflicts with the replica's reader would stop its replay permanently.
    const settings = ['wal_level=logical', 'max_standby_streaming_delay=-1', 'hot_standby_feedback=on'];
    const server = await startLogServer(stage, settings);
    await server.sql('CREATE PUBLICATION everything FOR ALL TABLES; CREATE TABLE orders (id int)');
    const replica = await server.replica(stage);
    const dump = await beginDump(
      stage,
      server,
      await server.sql("SELECT string_agg(t::text, ',') FROM sse_log_tables() t"),
    );
    await dump.query('INSERT INTO orders VALUES (1)');
    await replica.catchUpWith(server);
    const report = await beginDump(stage, replica, 'sse_log, sse_log_channels');

    const node = await stage.node(logConfig(logUrl(server), { max_bytes: '1MiB' }));
    const lines = Array(200).fill({ channels: ['a', 'b'], text: 'x'.repeat(1000) });
    for (let i = 0; i < 10; i += 1) await sendBatch(node, lines);
    assert.equal((await call(node, 'DELETE', '/channel/a')).status, 204);
    await server.sql("UPDATE sse_log_deletions SET at = at - interval '1 minute'");
    await untilSql(server, 'count(*) < 1000 AND NOT EXISTS (TABLE sse_log_deletions) FROM sse_log');
    await server.sql(`VACUUM sse_log; SET ROLE ${user};\n${await logSchema()}`);
    await send(node, 1);

    assert.match(await server.tool('pg_dump', []), /COPY public.sse_log /);
    await replica.catchUpWith(server);
    await Promise.all([dump.query('COMMIT'), report.query('COMMIT')]);
    assert.doesNotMatch(node.log, /postgres-log-away|postgres-maintenance-failed/);
  });

  logTest('an idle node has three connections, makes few calls, and writes nothing', async (stage) => {
    const server = await startLogServer(stage, ['log_statement=all', 'autovacuum=off']);
    const node = await stage.node(logConfig(logUrl(server)));
    await send(node, 1);
    await untilListening(server);
    const nextTransaction = () => server.sql('SELECT pg_snapshot_xmax(pg_current_snapshot())');
    const countCalls = () => server.program.output.match(/SELECT \* FROM sse_log_/g).length;

    const before = { transaction: await nextTransaction(), time: performance.now(), calls: countCalls() };
    await pause(3000);
    const calls = countCalls() - before.calls;
    const seconds = (performance.now() - before.time) / 1000;
    // Each of the four timers can fire once more at the edge of the interval.
    assert.ok(calls <= 3 * seconds + 4, `${calls} calls in ${seconds} s`);
    assert.equal(await nextTransaction(), before.transaction);
    assert.equal(await server.sql(`SELECT count(*) FROM pg_stat_activity WHERE usename = '${user}'`), '3');
  });

  logTest('behind a transaction pooler, nodes poll and leave no subscription to the log in the pool', async (stage) => {
    const server = await startLogServer(stage, ['log_statement=all']);
    const config = logConfig(logUrl(await PgBouncer.start(stage, server, { user })));
    const nodes = await Promise.all([stage.node(config), stage.node(config)]);
    for (const node of nodes) await until('the node polls', () => node.metric('sse_postgres_log_polling'));
    const reader = await stage.subscribe(nodes[1], '/subscribe/c');
    await send(nodes[0], 1);
    await reader.take(1);
    assert.doesNotMatch(server.program.output, /LISTEN sse_log$/m);
  });

  logTest('events are stored and delivered without NOTIFY while its queue is almost full', async (stage) => {
    const server = await startLogServer(stage);
    // Before PostgreSQL 17, the queue's size is fixed at 8 GB, so the test replaces the function that measures it.
    await server.sql(`CREATE TABLE queue AS SELECT 0.95::float8 AS usage; GRANT SELECT ON queue TO ${user};
      ALTER FUNCTION pg_notification_queue_usage RENAME TO real_queue_usage;
      CREATE FUNCTION pg_notification_queue_usage() RETURNS float8 LANGUAGE sql AS 'TABLE queue'`);
    const listener = await connect(stage, server);
    const notified = [];
    listener.on('notification', ({ channel }) => notified.push(channel));
    await listener.query('LISTEN sse_log; LISTEN emptied');
    const node = await stage.node(logConfig(logUrl(server)));
    const reader = await stage.subscribe(node, '/subscribe/c');

    await send(node, 1);
    assert.deepEqual(await reader.take(1), ['1']);
    await listener.query('UPDATE queue SET usage = 0; NOTIFY emptied');
    await send(node, 2);
    await until('appends notify again', () => notified.includes('sse_log'));
    assert.equal(notified[0], 'emptied');
  });

  logTest('a node that is suspended during an append does not keep the lock', async (stage) => {
    const server = await startLogServer(stage);
    const config = logConfig(logUrl(server));
    const [suspended, other] = await Promise.all([stage.node(config), stage.node(config)]);
    const blocker = await connect(stage, server);
    await blocker.query('BEGIN; SELECT sse_log_lock(0)');
    const publishWhileSuspended = async () => {
      await untilSql(server, "EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted)");
      await suspended.program.freeze();
      await blocker.query('COMMIT');
      await send(other, 1).finally(() => suspended.program.signal('SIGCONT'));
    };
    await Promise.all([send(suspended, 'x'.repeat(200_000)), publishWhileSuspended()]);
  });

  // This waits for the server's timeout of 30 seconds, so it belongs to the suite `long`.
  if (process.env.SSE_WHOLE) {
    logTest('a suspended node that receives many notifications does not block vacuum indefinitely', async (stage) => {
      const server = await startLogServer(stage, ['log_statement=all']);
      const node = await stage.node(logConfig(logUrl(server)));
      await untilListening(server);
      await node.program.freeze();
      stage.defer(() => node.program.signal('SIGCONT'));
      await server.sql("SELECT count(pg_notify('sse_log', n || repeat('x', 7000))) FROM generate_series(1, 5000) n");
      const holdsSnapshot = `EXISTS (SELECT FROM pg_stat_activity
        WHERE usename = '${user}' AND wait_event = 'ClientWrite' AND backend_xmin IS NOT NULL)`;
      await untilSql(server, holdsSnapshot);
      await until(
        'the server disconnects the node',
        () => /connection to client lost/.test(server.program.output),
        90_000,
      );
      await untilSql(server, `NOT ${holdsSnapshot}`);
    });
  }
});
