// A node reports an incomplete setup, and recovers when the operator follows its advice.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { after, before, describe } from 'node:test';
import { assertHistory, isAvailable, logTest, send } from '../../harness/postgres_log.mjs';
import { OwnedDatabase, roleFlags, startServerWithRoles } from '../../harness/postgres_setup.mjs';
import { Stage } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const shared = new Stage();
let server;

/** Returns the flags of the command in a warning, as a shell reads them, for the application's role `app`. */
function advisedFlags({ text }) {
  const flags = text.match(/`sse-cluster sql (.*?)`/)[1].replace('--app-role ROLE', '--app-role app');
  return execFileSync('sh', ['-c', `printf '%s\\n' ${flags}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
}

const enableRowSecurity = `
  SELECT format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY', tablename)
  FROM pg_tables WHERE schemaname = 'public' \\gexec`;

async function databaseWith(flags) {
  const database = await OwnedDatabase.create(server);
  await database.setUp(flags);
  return database;
}

describe('an incomplete setup', { concurrency: 4 }, () => {
  before(async () => {
    server = await startServerWithRoles(shared);
  });
  after(() => shared.close());

  logTest('an outbox with rows and no reader is reported, also by a role that cannot read it', async (stage) => {
    const database = await databaseWith(['--all', '--app-role', 'app']);
    await database.setUp(['--log', '--node-role', 'nodes']);
    await database.setUp(['--all', '--schema', 'unused', ...roleFlags]);
    const withEmptyOutbox = await stage.node(database.config({ schema: 'unused', input: [] }));
    const node = await stage.node(database.config({ input: [] }));
    await database.sql("SELECT sse_publish('c', 'waited')", 'app');
    await until('the node logs the problem', () => node.log.includes('postgres-outbox-unread'), 60_000);
    await warns(node, /postgres-outbox-unread/, /public\.sse_events.*--input postgres.*another writable server/);

    await stage.node(database.config({ role: 'owner' }));
    await assertHistory(stage, node, ['waited']);
    await stopsWarning(node, /postgres-outbox-unread/);
    assert.doesNotMatch(withEmptyOutbox.log, /postgres-outbox-unread/);
  });

  logTest('the input names the grants that it lacks on the schema and on the tables', async (stage) => {
    const database = await databaseWith(['--schema', 'events', '--app-role', 'app']);
    const node = await stage.node(database.config({ schema: 'events', transport: 'relay' }));
    await database.setUp(advisedFlags(await warns(node, /postgres-away/)));
    await database.assertDelivers(stage, node, 'events');

    await database.sql('REVOKE DELETE ON events.sse_events FROM nodes');
    await database.sql((await warns(node, /postgres-away/, /GRANT/)).text.match(/GRANT .*/)[0]);
    await database.assertDelivers(stage, node, 'events');
  });

  for (const [problem, flags] of [
    [/does not exist/, ['--log']],
    [/another cluster/, ['--all', ...roleFlags]],
    [/reads the one in public/, roleFlags],
  ]) {
    logTest(`the command after "${problem.source}" is quoted for a shell`, async (stage) => {
      const schema = `Ann's "shop" $1`;
      const database = await databaseWith(flags);
      const node = await stage.node(database.config({ schema, transport: 'relay' }));
      assert.deepEqual(advisedFlags(await warns(node, /^postgres-/, problem)).sort(), [
        '--app-role',
        '--node-role',
        '--schema',
        schema,
        'app',
        'nodes',
      ]);
    });
  }

  logTest('the input needs no privilege to use PL/pgSQL', async (stage) => {
    const database = await databaseWith(roleFlags);
    await database.sql('REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC', 'postgres');
    await database.assertDelivers(stage, await stage.node(database.config({ transport: 'relay' })));
  });

  logTest('the transport names the language privilege that it needs for events from the outbox', async (stage) => {
    const database = await databaseWith();
    await database.sql('REVOKE USAGE ON LANGUAGE plpgsql FROM PUBLIC', 'postgres');
    const node = await stage.node(database.config());
    await database.sql("SELECT sse_publish('c', 'waited')", 'app');
    await node.logged(/denied for language.*\n/);
    assert.match(node.log, /GRANT USAGE ON LANGUAGE plpgsql TO \W*nodes/);
    await database.sql('GRANT USAGE ON LANGUAGE plpgsql TO nodes', 'postgres');
    await isAvailable(node);
    await assertHistory(stage, node, ['waited']);
  });

  logTest('row-level security is reported by both plugins', async (stage) => {
    const database = await databaseWith();
    const node = await stage.node(database.config({ history: { max_events: 1 } }));
    const logOnly = await stage.node(database.config({ input: [] }));
    await database.sql(enableRowSecurity);
    await warns(node, /postgres-log-away/, /row-level security is enabled.*sse-cluster sql --all/);
    await warns(logOnly, /postgres-log-away/, /row-level security is enabled.*sse_log_grant/);
    await database.sql("SELECT sse_log_grant('nodes')");
    await isAvailable(node);
    for (const data of [1, 2, 3]) await send(node, data);
    await assertHistory(stage, node, [1, 2, 3]);

    await database.setUp(advisedFlags(await warns(node, /postgres-row-security/)));
    await database.sql("SELECT sse_publish('', 'rejected'), sse_publish('c', '4')", 'postgres');
    await stopsWarning(node, /postgres-row-security/);
    await assertHistory(stage, node, [1, 2, 3, 4]);
  });

  logTest('the command for an empty database sets up the parts that the node uses', async (stage) => {
    const database = await OwnedDatabase.create(server);
    const [logOnly, node] = [{ input: [] }, {}].map((more) => stage.prepare(database.config(more)));
    for (const each of [logOnly, node]) each.spawn();
    const adviceOf = async (each) => {
      await until('the node logs a command', () => /`sse-cluster sql .*`/.test(each.log), 60_000);
      return advisedFlags({ text: each.log });
    };
    assert.deepEqual(await adviceOf(logOnly), ['--log', '--node-role', 'nodes']);
    await database.setUp(await adviceOf(node));
    await until('the node is ready', async () => node.findPort() && (await node.probe('/readyz')) === 200, 60_000);
    await database.assertDelivers(stage, node);
  });

  for (const [transport, id] of [
    ['postgres', /postgres-log-away/],
    ['relay', /postgres-row-security/],
  ]) {
    logTest(`the command in ${id.source} lets the application publish under row-level security`, async (stage) => {
      const database = await databaseWith();
      const node = await stage.node(database.config({ transport }));
      await database.sql(enableRowSecurity);
      await database.setUp(advisedFlags(await warns(node, id, /row-level security/)));
      await stopsWarning(node, id);
      await database.assertDelivers(stage, node);
    });
  }

  logTest('the setup creates the policies that row-level security requires', async (stage) => {
    const database = await databaseWith();
    await database.sql(enableRowSecurity);
    await database.setUp();
    await database.setUp();
    const node = await stage.node(database.config());
    await database.assertDelivers(stage, node);
    assert.doesNotMatch(node.log, /postgres-row-security|postgres-away/);
  });

  // The default search path starts with the schema that has the role's name.
  for (const [source, schema] of [
    ['URL', 'nodes'],
    ['search path', undefined],
  ]) {
    logTest(`the input does not leave the schema of its ${source} for another cluster's outbox`, async (stage) => {
      const database = await databaseWith();
      await database.sql("SELECT sse_publish('c', 'production')");
      await database.setUp(['--log', '--schema', 'nodes', '--node-role', 'nodes']);
      const node = await stage.node(database.config({ schema }));
      const warning = await warns(node, /postgres-away/, /another cluster/);
      await database.setUp(advisedFlags(warning));
      await database.assertDelivers(stage, node, 'nodes');
      await stopsWarning(node, /postgres-away/);

      // The table disappears while the node's next query waits for it. That query must not see the newer row.
      await database.sql(`BEGIN; LOCK nodes.sse_events; UPDATE public.sse_events SET xid = DEFAULT;
        DO $$ BEGIN
          WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'nodes.sse_events'::regclass AND NOT granted) LOOP
            PERFORM pg_sleep(0.05);
          END LOOP;
        END $$;
        DROP TABLE nodes.sse_events; COMMIT`);
      await warns(node, /postgres-away/, /another cluster/);
      assert.equal(await database.sql('SELECT data FROM public.sse_events'), 'production');
      assert.equal(await database.sql("SELECT count(*) FROM nodes.sse_log WHERE channel = 'c'"), '0');
    });
  }

  logTest('the input falls back to a public outbox that has no log, and warns', async (stage) => {
    const database = await databaseWith(roleFlags);
    const node = await stage.node(database.config({ schema: 'prisma', transport: 'relay' }));
    await database.assertDelivers(stage, node);
    const warning = await warns(node, /postgres-outbox-fallback/, /the application must call prisma\.sse_publish/);
    await database.setUp(advisedFlags(warning));
    await stopsWarning(node, /postgres-outbox-fallback/);
    await database.assertDelivers(stage, node, 'prisma');
  });
});
