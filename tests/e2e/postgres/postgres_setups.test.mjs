// PostgreSQL as people set it up: their rights, schemas, encodings and addresses, and the upgrade of its tables.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe } from 'node:test';
import { range } from '../../harness/disk.mjs';
import { call } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Postgres, readerOf, reading, schema, sleeps, withReader } from '../../harness/postgres.mjs';
import { run } from '../../harness/process.mjs';
import { lastBeforeValues, released } from '../../harness/released.mjs';
import { Stage, linked, scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { have, latest } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const shared = new Stage();
let server;

const ofPostgres = { only: lastBeforeValues, seconds: 60 };
const schemaOf = (release) => readFileSync(release.sources('plugins/input/postgres/postgres.sql'), 'utf8');
const grants = `GRANT INSERT ON sse_events TO app; GRANT SELECT ON sse_offset TO app;
  GRANT SELECT, INSERT, UPDATE, DELETE ON sse_events, sse_offset, sse_refused TO nodes;`;
const likeSupabase = ['TABLES', 'FUNCTIONS', 'SEQUENCES']
  .map((kind) => `ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON ${kind} TO anon, web;`)
  .join('');
const asNodes = (database) => ({ postgres: { url: database.url.replace('postgres@', 'nodes@') } });
const postgresWarnings = async (node) => (await node.status()).warnings.filter(({ id }) => id.startsWith('postgres'));

describe('input/postgres', { concurrency: 4 }, () => {
  before(async () => {
    server = await Postgres.begin(shared);
    await server.database(['anon', 'web', 'app', 'shop', 'nodes'].map((role) => `CREATE ROLE ${role} LOGIN`).join(';'));
  });
  after(() => shared.close());

  scenario('a first installation ignores default privileges, and a second one revokes nothing', async (stage) => {
    const database = await server.database(likeSupabase + schema + grants + schema);
    const rights = await database.query(`SELECT relname FROM pg_class, aclexplode(relacl)
      WHERE relname LIKE 'sse%' AND grantee IN (0, 'anon'::regrole, 'web'::regrole)`);
    assert.deepEqual(rights, []);
    await assert.rejects(database.query("SET ROLE anon; SELECT sse_publish('c', 'x')"), /permission denied/);
    await assert.rejects(database.query("SET ROLE anon; SELECT sse_remove('c')"), /permission denied/);
    const { node, reader } = await withReader(stage, database, asNodes(database));
    await database.query("SET ROLE app; SELECT sse_publish('c', 'own')");
    assert.deepEqual(await reader.take(1), ['own']);
    assert.deepEqual(await postgresWarnings(node), []);
  });

  released(
    'a node reads the released tables, and warns about the old schema and excessive privileges',
    async (stage, release) => {
      const database = await server.database(likeSupabase + schemaOf(release) + grants);
      const { node, reader, publish } = await withReader(stage, database, asNodes(database));
      await publish('old tables');
      assert.match((await warns(node, /postgres-old-tables/)).text, /postgres\.sql/);
      await database.query(schema);
      await stopsWarning(node, /postgres-old-tables/);
      await database.query("SET ROLE anon; SELECT sse_publish('c', 'nothing is revoked')");
      assert.deepEqual(await reader.take(2), ['old tables', 'nothing is revoked']);
      const [revoke] = (await warns(node, /postgres-open/)).text.match(/REVOKE .* FROM anon, web$/);
      await database.query(revoke);
      await stopsWarning(node, /postgres-open/);
    },
    { ...ofPostgres, starts: false },
  );

  released(
    'the upgrade waits for no transaction, and its node is still woken and hands over',
    async (stage, release) => {
      const database = await server.database(schemaOf(release) + grants);
      const first = await stage.node(reading(database, asNodes(database)), release.options);
      await readerOf([first]);
      const reader = await stage.subscribe(first, '/subscribe/c');
      const [open, listener] = [await database.session(stage), await database.session(stage)];
      await open.query("SET ROLE app; BEGIN; SELECT sse_publish('c', 'waited')");
      await database.query(schema);
      await open.query('COMMIT');
      assert.deepEqual(await reader.take(1), ['waited']);
      await sleeps(database);
      let notified = false;
      await listener.on('notification', () => (notified = true)).query('LISTEN sse_events');
      await open.query("SELECT sse_publish('c', 'wakes')");
      await until('a notification', () => notified);
      assert.deepEqual(await reader.take(1), ['wakes']);
      await first.stop();
      // As that release leaves a row that it has published and not deleted yet.
      await database.query(`INSERT INTO sse_events (xid, channel, data) VALUES ('3', 'c', 'published already');
        SELECT sse_publish('c', 'next')`);
      const second = await stage.node(reading(database, asNodes(database)));
      await database.emptied();
      assert.deepEqual(await (await stage.subscribe(second, '/subscribe/c?last=9')).take(1), ['next']);
      await second.stop();
      await database.query("SELECT sse_publish('c', 'back')");
      await first.start();
      assert.deepEqual(await (await stage.subscribe(first, '/subscribe/c?last_event_id=earliest')).take(1), ['back']);
    },
    ofPostgres,
  );

  released(
    'after an upgrade by an administrator, backups keep working, and the owner can run the file again',
    async (_stage, release) => {
      const database = await server.database(`GRANT ALL ON SCHEMA public TO shop; SET ROLE shop;
        ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO web;
        ALTER DEFAULT PRIVILEGES GRANT SELECT ON SEQUENCES TO web; ${schemaOf(release)} ${grants}`);
      await database.query(schema);
      for (const role of ['web', 'shop']) await database.tool('pg_dump', [`--role=${role}`]);
      await database.query(`SET ROLE shop; ${schema}`);
      await database.query("SET ROLE app; SELECT sse_publish('c', 'x')");
      await database.query('SET ROLE nodes; UPDATE sse_offset SET asleep = false');
    },
    { ...ofPostgres, starts: false },
  );

  scenario('sse_remove removes a value, and rows outside the groups or over the budget are rejected', async (stage) => {
    const database = await server.database(schema + grants);
    const { node } = await withReader(stage, database, { ...latest, latest: { budget: '4KiB' } });
    const reader = await stage.subscribe(node, '/subscribe?match=s/*');
    await database.query(`SET ROLE app; SELECT sse_publish('s/"ä', '1'), sse_remove('s/"ä'), sse_remove('c'),
      sse_publish('s/large', repeat('x', 5000)), sse_publish('s/2', '2')`);
    await database.emptied();
    await have(node, { 's/2': '2' });
    assert.deepEqual(await reader.take(3), ['1', JSON.stringify({ channel: 's/"ä' }), '2']);
    const refused = await database.query('SELECT channel, reason FROM sse_refused ORDER BY channel');
    assert.deepEqual(
      refused.map(({ channel }) => channel),
      ['c', 's/large'],
    );
    assert.match(refused[0].reason, /group with "latest"/);
    assert.match(refused[1].reason, /latest\.budget/);
    await assert.rejects(database.query('SELECT sse_remove(NULL)'), /not-null/);
  });

  released(
    'after the upgrade, exactly the roles that may publish may remove',
    async (_stage, release) => {
      const database = await server.database(`ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
        ${schemaOf(release)} ${grants} GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO app`);
      await database.query(schema);
      await database.query("SET ROLE app; SELECT sse_remove('s/1')");
      await assert.rejects(database.query("SET ROLE nodes; SELECT sse_remove('s/1')"), /permission denied/);
    },
    { ...ofPostgres, starts: false },
  );

  released(
    'its node publishes a removal as an ordinary event, by which a new node removes the value',
    async (stage, release) => {
      const database = await server.database();
      const ports = [await freePort(), await freePort()];
      const hosts = { peers: ports.map((port) => `127.0.0.1:${port}`) };
      const [old, node] = await Promise.all([
        stage.node(reading(database, { hosts, node: { name: 'old' }, http: { port: ports[0] } }), release.options),
        stage.node({ ...latest, hosts, node: { name: 'new' }, http: { port: ports[1] } }),
      ]);
      await linked([old, node]);
      await database.query("SELECT sse_publish('s/1', '1'), sse_publish('s/2', '2')");
      await have(node, { 's/1': '1', 's/2': '2' });
      const reader = await stage.subscribe(old, '/subscribe/s/1');
      await database.query("SELECT sse_remove('s/1')");
      await have(node, { 's/2': '2' });
      const { event, data } = await reader.next();
      assert.deepEqual([event, data], ['sse-cluster-removed', '{"channel":"s/1"}']);
      assert.equal((await call(old, 'DELETE', '/publish/s/2')).status, 405);
    },
    ofPostgres,
  );

  scenario("sse_publish works from its owner's schema, which Prisma's URL names", async (stage) => {
    const database = await server.database(`CREATE SCHEMA shop AUTHORIZATION shop; SET ROLE shop; ${schema} ${grants}
      GRANT USAGE ON SCHEMA shop TO app, nodes`);
    const url = `${asNodes(database).postgres.url}?schema=shop&pgbouncer=true&connection_limit=1`;
    const { reader } = await withReader(stage, database, { postgres: { url } });
    await database.query("SET ROLE app; SELECT shop.sse_publish('c', '[1]'::jsonb)");
    assert.deepEqual(await reader.take(1), ['[1]']);
  });

  scenario('sse_publish reads no additional blocks under an old snapshot', async (stage) => {
    const database = await server.database();
    const [report, session] = [await database.session(stage), await database.session(stage)];
    const blocks = async () => {
      await session.query("SELECT sse_publish('c', 'x') FROM generate_series(1, 9)");
      const { rows } = await session.query("EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) SELECT sse_publish('c', 'x')");
      return rows[0]['QUERY PLAN'][0].Plan['Shared Hit Blocks'];
    };
    const first = await blocks();
    await report.query('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
    await session.query('DO $$ BEGIN FOR n IN 1..3000 LOOP UPDATE sse_offset SET until = now(); END LOOP; END $$');
    assert.ok((await blocks()) <= first + 2);
  });

  scenario('rows that are not valid UTF-8 are rejected, and their neighbors are published', async (stage) => {
    const database = await server.database(schema, "ENCODING 'WIN1252' TEMPLATE template0");
    const { reader } = await withReader(stage, database);
    await database.query(`SELECT sse_publish('c', CASE WHEN n % 500 = 0 THEN E'\\x81' ELSE 'ä' || n END)
      FROM generate_series(1, 1500) n; SELECT sse_publish(E'\\x9d', 'x'), sse_publish('c', 'x', E'\\x9d')`);
    const good = range(1, 1500).filter((n) => n % 500 !== 0);
    assert.deepEqual(
      await reader.take(good.length),
      good.map((n) => `ä${n}`),
    );
    await database.emptied();
    const refused = await database.query("SELECT FROM sse_refused WHERE reason LIKE '%UTF-8%'");
    assert.equal(refused.length, 5);
  });

  scenario(
    'rows that row security hides are published once a policy reveals them',
    async (stage) => {
      const database = await server.database(`${schema} ${grants} ALTER TABLE sse_events ENABLE ROW LEVEL SECURITY;
        CREATE POLICY some_rows ON sse_events TO nodes USING (data <> 'hidden')`);
      const { node, reader, publish } = await withReader(stage, database, asNodes(database));
      await publish('hidden');
      await publish('shown');
      assert.deepEqual(await reader.take(1), ['shown']);
      await warns(node, /postgres-row-security/, /sse-cluster sql --node-role nodes --schema public/);
      await database.query((await run(['sql', '--node-role', 'nodes', '--schema', 'public'])).stdout);
      assert.deepEqual(await reader.take(1, 20000), ['hidden']);
      await stopsWarning(node, /postgres-row-security/);
    },
    { seconds: 60 },
  );

  scenario('a row that cannot be deleted causes a warning, and is published once', async (stage) => {
    const database = await server.database(`${schema} ${grants} ALTER TABLE sse_events ENABLE ROW LEVEL SECURITY;
      CREATE POLICY reads ON sse_events FOR SELECT TO nodes USING (true)`);
    const { node, reader, publish } = await withReader(stage, database, asNodes(database));
    await publish('once');
    await warns(node, /postgres-away/, /not deleted/);
    await database.query('ALTER TABLE sse_events DISABLE ROW LEVEL SECURITY');
    await publish('next');
    assert.deepEqual(await reader.take(2), ['once', 'next']);
  });

  scenario('rows that replication brings with the xids of another server are published', async (stage) => {
    const database = await server.database();
    const { reader } = await withReader(stage, database);
    await database.query("INSERT INTO sse_events (xid, channel, data) VALUES ('3', 'c', 'a'), ('9000000', 'c', 'b')");
    assert.deepEqual((await reader.take(2, 20000)).sort(), ['a', 'b']);
    await database.query("INSERT INTO sse_events (at, channel, data) VALUES ('infinity', 'c', 'of any time')");
    assert.deepEqual(await reader.take(1), ['of any time']);
    await database.emptied();
  });

  scenario('a row with the maximum timestamp blocks no other row', async (stage) => {
    const { database, reader, publish } = await withReader(stage, await server.database());
    await database.query("INSERT INTO sse_events (at, channel, data) VALUES ('294276-12-01', 'c', 'late')");
    await publish('next');
    assert.deepEqual(await reader.take(2), ['late', 'next']);
    await database.emptied();
  });

  scenario('emptying the tables causes a warning, and later events are published', async (stage) => {
    const database = await server.database();
    const { node, reader, publish } = await withReader(stage, database);
    await publish('before');
    await database.emptied();
    await database.query('TRUNCATE sse_events, sse_offset, sse_refused RESTART IDENTITY');
    await warns(node, /postgres-emptied/);
    await publish('after');
    assert.deepEqual(await reader.take(2), ['before', 'after']);
  });

  scenario('sse_publish does not notify while the notification queue is almost full', async (stage) => {
    // Before PostgreSQL 17, the queue's size is fixed at 8 GB, so the test replaces the function that measures it.
    const database = await server.database(`${schema} CREATE TABLE queue AS SELECT 0.95::float8 AS usage;
      ALTER FUNCTION pg_notification_queue_usage RENAME TO real_queue_usage;
      CREATE FUNCTION pg_catalog.pg_notification_queue_usage() RETURNS float8 LANGUAGE sql AS 'TABLE queue'`);
    const session = await database.session(stage);
    const notified = [];
    session.on('notification', ({ channel }) => notified.push(channel));
    await session.query('LISTEN sse_events; LISTEN emptied');
    await session.query("SELECT sse_publish('c', '1'); UPDATE queue SET usage = 0; NOTIFY emptied");
    await session.query("SELECT sse_publish('c', '2')");
    await until('sse_publish notifies again', () => notified.includes('sse_events'));
    assert.deepEqual(notified, ['emptied', 'sse_events']);
  });

  scenario('a transaction can be prepared after an idle period', async (stage) => {
    const database = await (await Postgres.begin(stage, ['max_prepared_transactions=2'])).database();
    const session = await database.session(stage);
    await session.query('UPDATE sse_offset SET asleep = true');
    await session.query("BEGIN; SELECT sse_publish('c', 'prepared'); PREPARE TRANSACTION 't'");
    const { reader } = await withReader(stage, database);
    await pause(1500);
    await session.query("COMMIT PREPARED 't'");
    assert.deepEqual(await reader.take(1), ['prepared']);
  });

  scenario("the warning has each host's error, and no part of a password", async (stage) => {
    const at = (rest) => stage.node(reading({ url: `postgresql://${rest}` }));
    const two = await at(`postgres@127.0.0.1:${await freePort()},127.0.0.1:${server.port}/no`);
    assert.match((await warns(two, /postgres-away/)).text, /refused.*"no" does not exist/);
    const node = await at(`127.0.0.1:${server.port}/hunter2@db/shop?user=postgres`);
    const { text } = await warns(node, /postgres-away/);
    assert.match(text, /database "\*\*\*@db\/shop" does not exist/);
    assert.doesNotMatch(node.log, /hunter2/);
  });
});
