// The transport and the input find the primary behind poolers, and among hosts that do not respond.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { PgBouncer } from '../../harness/pgbouncer.mjs';
import { startPgpool } from '../../harness/pgpool.mjs';
import { Database, readerOf, schema } from '../../harness/postgres.mjs';
import { assertHistory, isAvailable, logConfig, logTest, send } from '../../harness/postgres_log.mjs';
import { serverFolder } from '../../harness/postgres_server.mjs';
import { logUrl, startLogServer, user } from '../../harness/postgres_storage.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const withInput = (url, options) => ({ ...logConfig(url, options), input: ['postgres'] });
const queryVia = async ({ port }, text) => (await new Database(port, 'postgres').query(text))[0];

/** Starts a server with an event log and an outbox. */
async function startPrimary(stage, settings) {
  const server = await startLogServer(stage, settings);
  await server.sql(`SET ROLE ${user};\n${schema}`);
  return server;
}

async function startProxy(stage, target) {
  const proxy = await Proxy.to(target);
  stage.defer(() => proxy.close());
  return proxy;
}

/** Delivering a row of the outbox needs both the input and the transport. */
async function assertDelivers(stage, node, server, data) {
  await until('the transport is connected', () => node.metric('sse_log_up'), 60_000);
  await isAvailable(node);
  await assertReads(stage, node, server, data);
}

async function assertReads(stage, node, server, data = 'hello') {
  const reader = await stage.subscribe(node, '/subscribe/c');
  await server.sql(`SELECT sse_publish('c', '${data}')`);
  await until(`"${data}" arrives`, () => reader.datas.includes(data), 60_000);
  reader.close();
}

/** Starts a node that has only the input, and waits until it reads the outbox. */
async function startReader(stage, url) {
  const node = await stage.node({ input: ['postgres'], postgres: { url } });
  await readerOf([node]);
  return node;
}

/** The second search for the primary shows that the first has ended. */
function searchesTwice(proxy) {
  const before = proxy.accepted;
  return until('the input has searched twice', () => proxy.accepted >= before + 2, 60_000);
}

describe('primary', { concurrency: 3 }, () => {
  logTest('a node skips frozen hosts, even if that takes longer than a request may wait', async (stage) => {
    const server = await startPrimary(stage);
    const frozen = [await startProxy(stage, server), await startProxy(stage, server)];
    for (const host of frozen) host.choke();
    const node = stage.prepare(logConfig(`${logUrl(...frozen, server)}&connect_timeout=12`, { timeout: '10s' }));
    node.spawn();
    await until('the node listens', () => node.findPort() || node.failIfEnded());
    await until('the node is ready', async () => (await node.probe('/readyz')) === 200, 60_000);
    await send(node, 1);
    for (const host of frozen) assert.equal(host.accepted, 1, 'only the first connection searches');
  });

  logTest('a node follows a switchover between two PgBouncers that report the former roles', async (stage) => {
    const first = await startPrimary(stage);
    const second = await first.replica(stage);
    const poolers = await Promise.all([first, second].map((server) => PgBouncer.start(stage, server, { user })));
    await queryVia(poolers[1], 'SELECT 1');
    const node = await stage.node(withInput(logUrl(...poolers)));
    await assertDelivers(stage, node, first, 'before');

    await first.stop();
    await second.promote();
    await first.follow(second);
    await until('the node has moved', () => node.metric('sse_postgres_recoveries_total'), 60_000);
    await assertDelivers(stage, node, second, 'after');
  });

  logTest('a node follows an address that moves to the PgBouncer of a promoted replica', async (stage) => {
    const first = await startPrimary(stage);
    const second = await first.replica(stage);
    const pooler = await PgBouncer.start(stage, second, { user });
    const target = { port: first.port };
    const node = await stage.node(withInput(logUrl(await startProxy(stage, target))));
    await assertDelivers(stage, node, first, 'before');

    target.port = pooler.port;
    await first.stop();
    for (const id of [/^postgres-log-away$/, /^postgres-away$/]) await warns(node, id, /read-only/);
    await second.promote();
    await assertDelivers(stage, node, second, 'after');
  });

  logTest('a PgBouncer that accepts logins but runs no query is skipped, also in a service file', async (stage) => {
    const server = await startPrimary(stage);
    const pooler = await PgBouncer.start(stage, server, { user });
    await queryVia(pooler, 'SELECT 1');
    await pooler.pause();
    const file = join(serverFolder(stage), 'services');
    writeFileSync(file, `[events]\nhost=127.0.0.1,127.0.0.1\nport=${pooler.port},${server.port}\ndbname=postgres\n`);
    const config = withInput(`service=events user=${user} connect_timeout=2`);
    await assertDelivers(stage, await stage.node(config, { env: { PGSERVICEFILE: file } }), server, 'hello');
  });

  logTest('the input leaves a PgBouncer that queues its query once another server is the primary', async (stage) => {
    const first = await startPrimary(stage);
    const second = await first.replica(stage);
    const pooler = await PgBouncer.start(stage, first, { user });
    const node = await startReader(stage, `${logUrl(pooler, second)}&connect_timeout=2`);
    await second.promote();
    await pooler.pause();
    await until('the input disconnects', () => /postgres-away.*\n/.test(node.log), 60_000);
    assert.match(node.log.match(/postgres-away.*/)[0], /another host in postgres.url is now the primary/);
    await assertReads(stage, node, second);
  });

  logTest('the input waits for a slow query on its primary, even if an earlier host accepts writes', async (stage) => {
    const server = await startPrimary(stage);
    const other = await server.replica(stage);
    const proxy = await startProxy(stage, server);
    const node = await startReader(stage, `${logUrl(other, proxy)}&connect_timeout=25`);
    await other.promote();
    const session = await new Database(server.port, 'postgres').session(stage);
    await session.query('BEGIN; LOCK sse_events');
    await searchesTwice(proxy);
    await session.query('COMMIT');
    await assertReads(stage, node, server);
    assert.doesNotMatch(node.log, /postgres-away/);
  });

  logTest('the input waits for a busy PgBouncer if the other host leads to the same server', async (stage) => {
    const server = await startPrimary(stage);
    const pooler = await PgBouncer.start(stage, server, { user });
    const proxy = await startProxy(stage, server);
    const node = await startReader(stage, `${logUrl(pooler, proxy)}&connect_timeout=2`);
    await pooler.pause();
    await searchesTwice(proxy);
    await pooler.moveTo(server);
    await assertReads(stage, node, server);
    assert.doesNotMatch(node.log, /postgres-away/);
  });

  logTest('Pgpool-II sends none of the reads of a node to its replica', async (stage) => {
    const server = await startPrimary(stage, ['log_statement=all']);
    const replica = await server.replica(stage);
    const pooler = await startPgpool(stage, server, replica);
    const { port } = await queryVia(pooler, 'SELECT inet_server_port() AS port');
    assert.equal(port, replica.port, 'other reads go to the replica');
    const node = await stage.node(withInput(logUrl(pooler)));
    const large = 'x'.repeat(100_000);
    await send(node, large);
    await assertDelivers(stage, node, server, 'hello');
    await assertHistory(stage, node, [JSON.stringify(large), 'hello']);
    assert.doesNotMatch(replica.program.output, /FROM sse_/);
    assert.doesNotMatch(node.log, /postgres-log-away|postgres-away/);
  });

  logTest('reads that a pooler sends to a replica are reported with the remedy', async (stage) => {
    const server = await startPrimary(stage);
    const replica = await server.replica(stage);
    const pooler = await PgBouncer.start(stage, server, { user });
    const node = await stage.node(logConfig(logUrl(pooler)));
    await until('the node has finished connecting', () => node.metric('sse_postgres_log_polling'));
    await pooler.moveTo(replica);
    await node.logged(/postgres-log-away.*\n/);
    assert.match(node.log.match(/postgres-log-away.*/)[0], /a pooler must not send this role's reads to a replica/);
  });

  logTest('the input lets the server disconnect it when suspended, but changes no pooled session', async (stage) => {
    const server = await startPrimary(stage, ['log_statement=all']);
    const startInput = (host) => stage.node({ input: ['postgres'], postgres: { url: logUrl(host) } });
    await readerOf([await startInput(await PgBouncer.start(stage, server, { user }))]);
    assert.doesNotMatch(server.program.output, /tcp_user_timeout/);
    await startInput(server);
    await until('the timeout is set', () => server.program.output.includes("SET tcp_user_timeout = '30s'"));
  });
});
