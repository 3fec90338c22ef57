// An event log in PostgreSQL, installed as the manual describes. Its owner is an ordinary role.
import assert from 'node:assert/strict';
import { PgBouncer } from './pgbouncer.mjs';
import { PostgresServer, loopback } from './postgres_server.mjs';
import { run } from './process.mjs';
import { until } from './wait.mjs';

/** @import { Host, Location } from './postgres_server.mjs' */
/** @import { Stage } from './stage.mjs' */

/** The role that owns the log, and as which the nodes log in. */
export const user = 'sse';

/** Unlike `sse_log_reset` alone, this keeps the saved values. */
const dropLog = `BEGIN;
  CREATE TEMPORARY TABLE saved AS TABLE sse_log_values;
  SELECT sse_log_reset();
  INSERT INTO sse_log_values TABLE saved;
  COMMIT`;

/** @type {ReturnType<typeof run> | undefined} */
let printed;

/** Returns the output of `sse-cluster sql --log`. */
export async function logSchema() {
  printed ??= run(['sql', '--log']);
  const { code, stdout, stderr } = await printed;
  assert.equal(code, 0, stderr);
  return stdout;
}

/** The URL of the log on a server, pooler or proxy. @param {...{ port: number, on?: Host }} hosts */
export function logUrl(...hosts) {
  const addresses = hosts.map(({ port, on = loopback }) => `${on.address}:${port}`);
  const query = hosts.length > 1 ? '?target_session_attrs=read-write' : '';
  return `postgresql://${user}@${addresses.join(',')}/postgres${query}`;
}

/** Starts a server with an empty log. @param {Stage} stage @param {string[]} [settings] @param {Location} [location] */
export async function startLogServer(stage, settings, location) {
  const schema = await logSchema();
  const server = await PostgresServer.begin(stage, settings, location);
  await server.sql(`CREATE ROLE ${user} LOGIN; GRANT ALL ON SCHEMA public TO ${user}; SET ROLE ${user};\n${schema}`);
  return server;
}

/** Waits until no event is due for eviction by size. @param {PostgresServer} server @param {string} size */
function evictedTo(server, size) {
  const limit = `pg_size_bytes('${size.replace('iB', 'B')}')`;
  const isWithinLimit = `SELECT max(total) - min(total) < ${limit} FROM sse_log WHERE number > 0`;
  return until(`the event log has shrunk to ${size}`, async () => (await server.sql(isWithinLimit)) === 't', 30_000);
}

/** Holds the lock of `sse_log_maintain` until the returned function is called. @param {PostgresServer} server */
async function delayEviction(server) {
  const lock = "SELECT pg_advisory_lock('sse_log'::regclass::int, 1); SELECT pg_sleep(600)";
  server.sql(lock).catch(() => {}); // it fails when its session is terminated
  const findHolder = () => server.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'");
  const pid = await until('eviction is locked', findHolder, 30_000);
  return () => server.sql(`SELECT pg_terminate_backend(${pid})`);
}

/**
 * @param {Stage} stage
 * @param {{ settings?: string[], pooled?: boolean }} [setup] `pooled` adds PgBouncer in transaction mode.
 * @returns {Promise<import('./transports.mjs').Storage>}
 */
export async function startPostgresStorage(stage, { settings, pooled = process.env.SSE_PGBOUNCER === '1' } = {}) {
  const server = await startLogServer(stage, settings);
  const pooler = pooled ? await PgBouncer.start(stage, server, { user }) : undefined;
  return {
    options: { url: logUrl(pooler ?? server) },
    path: server.store,
    dropLog: () => server.sql(dropLog),
    dropCopy: () => server.sql('DELETE FROM sse_log_values'),
    newEpoch: () => server.sql('UPDATE sse_log_meta SET epoch = DEFAULT'),
    countStored: async (word) => Number(await server.sql(`SELECT count(*) FROM sse_log WHERE body LIKE '%${word}%'`)),
    evictedTo: (size) => evictedTo(server, size),
    delayEviction: () => delayEviction(server),
    server,
    pooler,
    optionsVia: (port) => ({ url: logUrl({ port }) }),
    keepLastEntry: () => server.sql('DELETE FROM sse_log WHERE number < (SELECT max(number) FROM sse_log)'),
  };
}
