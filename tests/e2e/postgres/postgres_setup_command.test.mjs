// `sse-cluster sql` with its flags, run by ordinary roles. Each test also follows the remedies that the setup prints.
import assert from 'node:assert/strict';
import { after, before, describe } from 'node:test';
import { schema as outboxSchema } from '../../harness/postgres.mjs';
import { logTest } from '../../harness/postgres_log.mjs';
import { OwnedDatabase, roleFlags, startServerWithRoles } from '../../harness/postgres_setup.mjs';
import { logSchema } from '../../harness/postgres_storage.mjs';
import { run } from '../../harness/process.mjs';
import { Stage } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const shared = new Stage();
let server;

const ourTables = "SELECT relname FROM pg_class WHERE relname LIKE 'sse%'";
const grantIn = (text) => text.match(/GRANT .*/)[0];
const errorOf = (promise) =>
  promise.then(
    () => assert.fail('the setup has succeeded'),
    ({ message }) => message,
  );

const recreatePublication =
  'BEGIN; DROP PUBLICATION everything; CREATE PUBLICATION everything FOR TABLE orders; COMMIT';

/** Returns a database that publishes all its tables, and a subscriber that has finished its initial copy. */
async function replicatedDatabases(stage) {
  const orders = 'CREATE TABLE orders (id int PRIMARY KEY)';
  const source = await OwnedDatabase.create(server, orders);
  const target = await OwnedDatabase.create(
    await startServerWithRoles(stage, ['wal_retrieve_retry_interval=100ms']),
    orders,
  );
  await source.sql('CREATE PUBLICATION everything FOR ALL TABLES', 'postgres');
  await target.sql(
    `CREATE SUBSCRIPTION ${source.name} CONNECTION '${source.url('postgres')}' PUBLICATION everything`,
    'postgres',
  );
  await assertReplicates(source, target);
  return { source, target };
}

async function assertReplicates(source, target) {
  const id = await source.sql('INSERT INTO orders SELECT count(*) FROM orders RETURNING id');
  const isCurrent = `SELECT EXISTS (SELECT FROM orders WHERE id = ${id}) AND bool_and(srsubstate IN ('s', 'r'))
    FROM pg_subscription_rel`;
  await until('all tables are replicated', async () => (await target.sql(isCurrent)) === 't', 60_000);
}

describe('the setup command', { concurrency: 2 }, () => {
  before(async () => {
    server = await startServerWithRoles(shared, ['wal_level=logical']);
  });
  after(() => shared.close());

  logTest('concurrent runs succeed, and grant each role only what it needs', async (stage) => {
    const database = await OwnedDatabase.create(
      server,
      `ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;
      ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO app`,
    );
    const flags = ['--all', '--schema', 'events', ...roleFlags];
    for (const messages of await Promise.all([database.setUp(flags), database.setUp(flags)]))
      assert.equal(messages, '');
    await database.assertDelivers(stage, await stage.node(database.config({ schema: 'events' })), 'events');
    for (const table of ['sse_log', 'sse_events']) {
      await assert.rejects(database.sql(`TABLE events.${table}`, 'app'), /permission denied/);
    }
    const callable =
      "SELECT proname FROM pg_proc WHERE proname ~ '^sse_log' AND has_function_privilege(oid, 'EXECUTE')";
    assert.equal(await database.sql(callable, 'app'), '');
  });

  logTest("inside a migration, it keeps the caller's transaction, settings and functions", async () => {
    const database = await OwnedDatabase.create(
      server,
      "CREATE FUNCTION sse_log_order() RETURNS int LANGUAGE sql AS 'SELECT 1'",
    );
    const { stdout } = await run(['sql', '--all', ...roleFlags]);
    const state = `SHOW search_path; SHOW lock_timeout; SHOW client_min_messages;
      SELECT has_function_privilege('app', 'sse_log_order()', 'EXECUTE');`;
    assert.equal(await database.sql(`BEGIN; ${stdout} ${state} ROLLBACK; ${ourTables}`), await database.sql(state));
  });

  logTest('a failure changes nothing, and names the missing role or privilege', async () => {
    const database = await OwnedDatabase.create(server, 'CREATE DOMAIN sse_refused int');
    await assert.rejects(database.setUp(), /"sse_refused" already exists/);
    await assert.rejects(database.setUp(['--all', '--app-role', 'public']), /the role public does not exist/);
    assert.equal(await database.sql(ourTables), '');

    await database.sql('CREATE SCHEMA existing');
    for (const [schema, problems] of [
      ['existing', [/cannot create tables/, /nodes cannot use/]],
      ['fresh', [/cannot create the schema/]],
    ]) {
      const setUp = () => database.setUp(['--all', '--schema', schema, '--node-role', 'nodes'], 'other');
      for (const problem of problems) {
        const error = await errorOf(setUp());
        assert.match(error, problem);
        await database.sql(grantIn(error));
      }
      await setUp();
    }
  });

  logTest('names are taken literally, and invalid flags print no SQL', async (stage) => {
    const name = `Ä '"\\ $setup$ $check$ %s {{parts}} {name}; :x`;
    const quoted = `"${name.replace('"', '""')}"`;
    await server.sql(`CREATE ROLE ${quoted} LOGIN`);
    const database = await OwnedDatabase.create(server);
    await database.setUp(['--all', '--schema', name, '--node-role', name, '--app-role', 'app']);
    await database.assertDelivers(stage, await stage.node(database.config({ role: name, schema: name })), quoted);

    for (const flags of [
      ['--schema', ''],
      ['--node-role', 'x'.repeat(64)],
      ['--app-role', 'a\nb'],
      ['--all', '--log'],
      ['--log', '--app-role', 'app'],
    ]) {
      const { code, stdout, stderr } = await run(['sql', ...flags]);
      assert.deepEqual([code, stdout], [78, '']);
      assert.ok(stderr.includes(flags[0]), stderr);
    }
  });

  const byDefault = 'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO other';
  const explicitly = 'CREATE TABLE orders (id int); GRANT SELECT ON orders TO other';
  for (const [flags, grant] of [
    [[], byDefault],
    [['--log'], explicitly],
    [['--all', '--schema', 'events', ...roleFlags], byDefault],
  ]) {
    logTest(`${['sql', ...flags].join(' ')} names the role whose backups would fail`, async (stage) => {
      const database = await OwnedDatabase.create(server, grant);
      const messages = await database.setUp(flags);
      assert.deepEqual(messages.match(/(?<=pg_dump fails for the role )\w+/g), ['other']);
      assert.equal((await database.tool('pg_dump', 'other')).code, 1);
      await database.sql(grantIn(messages));
      assert.doesNotMatch(await database.setUp(flags), /WARNING/);
      assert.equal((await database.tool('pg_dump', 'other')).code, 0);
      if (!flags.includes('--all')) return;

      // A node must not advise revoking that grant again.
      const node = await stage.node(database.config({ schema: 'events' }));
      await database.assertDelivers(stage, node, 'events');
      assert.doesNotMatch(node.log, /postgres-open/);
    });
  }

  logTest('the setup names the role whose backups row-level security breaks', async (stage) => {
    // The remedy changes the role in all databases of the server.
    const database = await OwnedDatabase.create(await startServerWithRoles(stage), byDefault);
    await database.sql(grantIn(await database.setUp()));
    await database.sql('ALTER TABLE sse_events ENABLE ROW LEVEL SECURITY');
    assert.equal((await database.tool('pg_dump', 'other')).code, 1);
    const messages = await database.setUp();
    assert.deepEqual(messages.match(/(?<=pg_dump fails for the role )\w+/g), ['other']);
    await database.sql(messages.match(/ALTER ROLE .*/)[0], 'postgres');
    assert.equal(await database.setUp(), '');
    assert.equal((await database.tool('pg_dump', 'other')).code, 0);
  });

  logTest("the setup does not take the application's role for a backup role", async () => {
    const database = await OwnedDatabase.create(server, 'CREATE TABLE orders (id int); GRANT ALL ON orders TO app');
    assert.equal(await database.setUp(), '');
  });

  logTest('the setup names the owner of tables that another role has created', async () => {
    const database = await OwnedDatabase.create(server);
    await database.setUp(undefined, 'postgres');
    for (const flags of [[], ['--log'], undefined]) {
      await assert.rejects(database.setUp(flags), /permission denied[^]*belong to the role postgres/);
    }
  });

  logTest('a publication that is recreated as the error advises no longer stops the setup', async (stage) => {
    const { source, target } = await replicatedDatabases(stage);
    assert.match(await errorOf(source.setUp()), /drop the publication and recreate it FOR TABLE/);
    await source.sql(recreatePublication, 'postgres');
    assert.equal(await source.setUp(), '');
    await assertReplicates(source, target);
  });

  logTest("replication resumes after the remedy in a plain file's warning about a publication", async (stage) => {
    const { source, target } = await replicatedDatabases(stage);
    const warning = await source.setUp(['--log']);
    assert.match(warning, /subscribers need the tables even if you change the publication/);
    await source.sql(recreatePublication, 'postgres');
    await target.setUp(['--log']);
    await target.sql(warning.match(/TRUNCATE .*/)[0]);
    await assertReplicates(source, target);
  });

  logTest('a publication of all tables stops the setup, and replication survives the remedy', async (stage) => {
    const { source, target } = await replicatedDatabases(stage);
    const error = await errorOf(source.setUp());
    assert.match(error, /publication everything covers[^]*--allow-publication/);
    assert.equal(await source.sql(ourTables), '');

    await target.setUp();
    await target.sql(error.match(/TRUNCATE .*/)[0]);
    assert.match(await source.setUp(['--all', '--allow-publication']), /WARNING: +the publication everything/);
    await source.setUp(); // an upgrade adds no table, so it needs no confirmation
    await target.sql(`ALTER SUBSCRIPTION ${source.name} REFRESH PUBLICATION`, 'postgres');
    await assertReplicates(source, target);
  });

  logTest('the plain files only warn about a publication, and one of named tables is no obstacle', async () => {
    const database = await OwnedDatabase.create(
      server,
      'CREATE TABLE orders (id int); CREATE PUBLICATION named FOR TABLE orders',
    );
    assert.equal(await database.setUp(['--all', '--schema', 'events']), '');
    await database.sql('CREATE PUBLICATION everything FOR ALL TABLES', 'postgres');
    for (const flags of [[], ['--log']])
      assert.match(await database.setUp(flags), /WARNING: +the publication everything /);
    const checksOf = (file) => file.match(/<<checks>>[^]*END checks;/)[0];
    assert.equal(checksOf(outboxSchema), checksOf(await logSchema()));
  });
});
