// The postgres input with the postgres transport: the event log contains each committed sse_publish exactly once.
// SSE_WHOLE=1 adds 20 failovers under load.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { call } from '../../harness/http.mjs';
import { PgBouncer } from '../../harness/pgbouncer.mjs';
import { Database, readerOf, schema } from '../../harness/postgres.mjs';
import { logUrl, startLogServer, user } from '../../harness/postgres_storage.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** @import { Node } from '../../harness/node.mjs' */
/** @import { PostgresServer } from '../../harness/postgres_server.mjs' */
/** @import { Stage } from '../../harness/stage.mjs' */

/** Each change has a random version, because a sequence would reuse the numbers that a failover has lost. */
const application = `
  CREATE TABLE items (id int PRIMARY KEY, version uuid);
  CREATE TABLE changes (number serial, id int, version uuid);
  CREATE FUNCTION change(item int, version uuid DEFAULT gen_random_uuid()) RETURNS void LANGUAGE sql AS $$
    INSERT INTO items VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET version = $2;
    INSERT INTO changes (id, version) VALUES ($1, $2);
    SELECT sse_publish('items/' || $1, $2::text);
  $$;`;

/** @param {PostgresServer} server */
const databaseOf = (server) => new Database(server.port, 'postgres');

/** Changes the items from 1 to `count` in one transaction. @param {PostgresServer} server @param {number} count */
const changeItems = (server, count) => server.sql(`SELECT change(n) FROM generate_series(1, ${count}) n`);

/** @param {Stage} stage */
async function startDatabase(stage) {
  const server = await startLogServer(stage);
  await server.sql(`SET ROLE ${user}; ${schema} ${application}`);
  return server;
}

/** @param {Stage} stage @param {{ port: number }} address */
function startNode(stage, address) {
  const channels = [{ match: 'items/*', latest: true }];
  return stage.node({ transport: 'postgres', input: ['postgres'], postgres: { url: logUrl(address) }, channels });
}

/** @param {Stage} stage @param {{ port: number }} target */
async function startProxy(stage, target) {
  const proxy = await Proxy.to(target);
  stage.defer(() => proxy.close());
  return proxy;
}

/**
 * Returns a disconnected replica. It has outbox rows whose events only the primary has stored.
 * @param {Stage} stage @param {PostgresServer} primary
 */
async function laggingReplica(stage, primary) {
  const link = await startProxy(stage, primary);
  const replica = await primary.replica(stage, link.port);
  const blocker = await databaseOf(primary).session(stage);
  await blocker.query('BEGIN; LOCK sse_log IN SHARE MODE');
  await changeItems(primary, 100);
  await replica.catchUpWith(primary);
  link.cut();
  await blocker.query('COMMIT');
  const last = await replica.sql('SELECT max(id) FROM sse_events');
  assert.notEqual(last, '', 'the replica has unpublished rows');
  const isPublished = async () => (await primary.sql(`SELECT count(*) FROM sse_events WHERE id <= ${last}`)) === '0';
  await until('the primary has stored the events', isPublished, 30_000);
  return replica;
}

/** Checks that the log has each item's changes once and in order, and no others. @param {PostgresServer} server */
async function assertStoredOnce(server) {
  const database = databaseOf(server);
  await database.emptied();
  const stored = await database.query(`
    SELECT substring(encode(body, 'escape') FROM '[0-9a-f-]{36}') AS version FROM sse_log
    WHERE channel LIKE 'items/%' ORDER BY channel, number`);
  assert.deepEqual(stored, await database.query('SELECT version FROM changes ORDER BY id::text, number'));
  assert.deepEqual(await database.query('TABLE sse_refused'), []);
}

/** @param {PostgresServer} server @param {Node[]} nodes */
async function assertValuesMatch(server, nodes) {
  const expected = JSON.parse(await server.sql("SELECT json_object_agg('items/' || id, version) FROM items"));
  for (const node of nodes) {
    const matches = async () => {
      const { status, body } = await call(node, 'GET', '/values?match=items/*');
      return status === 200 && isDeepStrictEqual(JSON.parse(body).values, expected);
    };
    await until('the current values match the table', matches, 30_000);
  }
}

scenario(
  'a lossy failover behind PgBouncer stores the surviving rows once, and none of a lost transaction',
  async (stage) => {
    const primary = await startDatabase(stage);
    const pooler = await PgBouncer.start(stage, primary, { user });
    const node = await startNode(stage, pooler);
    const reader = await stage.subscribe(node, '/subscribe/items/1');
    await changeItems(primary, 10);
    await assertValuesMatch(primary, [node]);
    const replica = await laggingReplica(stage, primary);

    // The failover loses one transaction that is published, and one that the node is still trying to publish.
    await changeItems(primary, 110);
    await assertValuesMatch(primary, [node]);
    await primary.sql('ALTER TABLE sse_log ADD CONSTRAINT unwritable CHECK (false) NOT VALID');
    await changeItems(primary, 120);
    await until('an append has failed', () => primary.program.output.includes('unwritable'), 30_000);
    await replica.promote();
    await pooler.moveTo(replica);

    await assertStoredOnce(replica);
    await assertValuesMatch(replica, [node, await startNode(stage, pooler)]);
    const version = await replica.sql('SELECT version FROM items WHERE id = 1');
    const gapIndex = () => reader.blocks.findIndex((block) => block.event === 'gap');
    await until('the subscriber has received a gap', () => gapIndex() >= 0);
    assert.equal(reader.blocks.slice(0, gapIndex()).filter((block) => block.data === version).length, 1);
  },
  { seconds: 120 },
);

scenario(
  'rereading the rows of transactions that committed out of order stores nothing again',
  async (stage) => {
    const server = await startDatabase(stage);
    const database = databaseOf(server);
    const node = await startNode(stage, server);
    await server.sql('CREATE TABLE copies AS SELECT id, at, channel, data FROM sse_events');
    const keepCopy = 'INSERT INTO copies SELECT id, at, channel, data FROM sse_events';
    const slow = await database.session(stage);
    await slow.query(`BEGIN; SELECT sse_publish('items/1', 'slow'); ${keepCopy}`);
    await database.query(`SELECT sse_publish('items/1', 'fast'); ${keepCopy}`);
    await database.emptied();
    await slow.query('COMMIT');
    await database.emptied();

    await server.sql('INSERT INTO sse_events (id, at, channel, data) OVERRIDING SYSTEM VALUE TABLE copies');
    await database.emptied();
    await server.sql("SELECT sse_publish('items/1', 'last')");
    await database.emptied();
    const reader = await stage.subscribe(node, '/subscribe/items/1?last_event_id=earliest');
    assert.deepEqual(await reader.take(3), ['fast', 'slow', 'last']);
  },
  { seconds: 60 },
);

/** Changes random items until the server is gone. @param {Stage} stage @param {PostgresServer} server */
async function writeUntilCrash(stage, server) {
  const session = await databaseOf(server).session(stage);
  for (let committed = 0; ; committed += 1) {
    try {
      await session.query('SELECT change((random() * 150)::int)');
    } catch (error) {
      return { committed, error };
    }
    await pause(10);
  }
}

for (const pooled of process.env.SSE_WHOLE ? [false, true] : []) {
  scenario(
    `ten lossy failovers under load, ${pooled ? 'behind' : 'without'} PgBouncer, store each surviving row once`,
    async (stage) => {
      let primary = await startDatabase(stage);
      const target = { port: primary.port };
      const address = pooled ? await PgBouncer.start(stage, primary, { user }) : await startProxy(stage, target);
      const nodes = [await startNode(stage, address), await startNode(stage, address)];
      for (let round = 1; round <= 10; round += 1) {
        const writers = [writeUntilCrash(stage, primary), writeUntilCrash(stage, primary)];
        const replica = await laggingReplica(stage, primary);
        await changeItems(primary, 200);
        await pause(Math.random() * 300);
        const crashed = round % 4 === 0 ? await readerOf(nodes, 30_000) : undefined;
        await Promise.all([primary.kill(), crashed?.kill()]);
        for (const { committed, error } of await Promise.all(writers)) assert.ok(committed > 0, error);

        await replica.promote();
        primary = replica;
        target.port = primary.port;
        if (pooled) await address.moveTo(primary);
        if (crashed) nodes[nodes.indexOf(crashed)] = await startNode(stage, address);
        await changeItems(primary, 10);
        await assertStoredOnce(primary);
        await assertValuesMatch(primary, nodes);
      }
    },
    { seconds: 600 },
  );
}
