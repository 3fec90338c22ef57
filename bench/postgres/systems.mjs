// The systems that ../postgres.mjs compares: three nodes with an event log, and a plain PostgreSQL table.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { startCluster } from '../../tests/harness/cluster.mjs';
import { PgBouncer } from '../../tests/harness/pgbouncer.mjs';
import { Database } from '../../tests/harness/postgres.mjs';
import { PostgresServer } from '../../tests/harness/postgres_server.mjs';
import { logUrl, startLogServer, user } from '../../tests/harness/postgres_storage.mjs';
import { safe } from '../../tests/harness/redis.mjs';
import { transports } from '../../tests/harness/transports.mjs';
import { until } from '../../tests/harness/wait.mjs';

/** @import { Stage } from '../../tests/harness/stage.mjs' */
/** @typedef {{ channel: string, text: string }} Event */

/**
 * @typedef {object} System
 * @property {string[]} urls The nodes, if any.
 * @property {(events: Event[], caller?: number) => Promise<unknown>} write Stores one batch. Callers are spread over
 *   the nodes, and the first uses the first node.
 * @property {(channel: string) => Promise<number>} read Reads a channel from storage, and counts its events.
 * @property {() => Promise<unknown>} settle Finishes the work that the writes have left behind.
 */

/**
 * @typedef {object} Setup
 * @property {number} limit The size of the event log in bytes.
 * @property {boolean} [keys] Each batch has an idempotency key.
 * @property {boolean} [pooled] The nodes connect to PgBouncer in transaction mode.
 */

/** Moves this process and its future children off one CPU, and returns that CPU's number. */
function reserveCpu() {
  const [, ranges] = readFileSync('/proc/self/status', 'utf8').match(/Cpus_allowed_list:\s+(.*)/) ?? [];
  const [reserved, ...others] = ranges.split(',').flatMap((range) => {
    const [first, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, i) => String(first + i));
  });
  assert.ok(others.length > 0, 'expected at least two CPUs, found one');
  execFileSync('taskset', ['-apc', others.join(), String(process.pid)]);
  return reserved;
}

export const callerCount = 12;

const serverCpu = reserveCpu();
const serverHost = { address: '127.0.0.1', prefix: ['taskset', '-c', serverCpu] };
/** The test harness turns this off. */
const postgresDefaults = ['fsync=on'];

/** @param {string} url @param {RequestInit} [request] */
async function fetchText(url, request) {
  const response = await fetch(url, request);
  const body = await response.text();
  assert.equal(response.status, 200, body);
  return body;
}

/**
 * @param {Stage} stage @param {import('../../tests/harness/transports.mjs').Transport} transport
 * @param {object} options The plugin options that locate the storage.
 * @param {Setup} setup
 * @returns {Promise<System>}
 */
async function startNodes(stage, transport, options, { limit, keys }) {
  // Quiet channels keep only one event in memory, so their history has to come from storage.
  const config = { http: { threads: 1 }, channels: [{ match: 'quiet/*', history: { max_events: 1 } }] };
  const running = { ...transport, startStorage: async () => ({ options }) };
  const { nodes } = await startCluster(stage, running, { config, retain: `${limit}B` });
  const urls = nodes.map(({ port }) => `http://127.0.0.1:${port}`);
  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/settled')));
  const { last_event_id: start } = JSON.parse(await fetchText(`${urls[1]}/events?channel=settled`));

  /** @type {System['write']} */
  const write = (events, caller = 0) =>
    fetchText(`${urls[caller % urls.length]}/publish`, {
      method: 'POST',
      headers: { 'content-type': 'application/x-ndjson', ...(keys && { 'idempotency-key': randomUUID() }) },
      body: events.map((event) => JSON.stringify(event)).join('\n'),
    });

  return {
    urls,
    write,
    read: async (channel) =>
      JSON.parse(await fetchText(`${urls[1]}/events?channel=${channel}&last_event_id=${start}`)).events.length,
    async settle() {
      await write([{ channel: 'settled', text: 'settled' }]);
      for (const reader of readers) {
        assert.equal((await reader.next(60_000)).data, 'settled', 'a node fell behind the start of the log');
      }
    },
  };
}

/** @param {Stage} stage @param {Setup} setup */
export async function startPostgres(stage, setup) {
  const server = await startLogServer(stage, postgresDefaults, { on: serverHost });
  const target = setup.pooled ? await PgBouncer.start(stage, server, { user, on: serverHost }) : server;
  const nodes = await startNodes(stage, transports.postgres, { url: logUrl(target) }, setup);
  const session = await new Database(server.port, 'postgres').session(stage);

  /** Returns the result of an SQL expression. @param {string} expression */
  const select = async (expression) => Number((await session.query(`SELECT (${expression}) AS n`)).rows[0].n);
  /** @param {string} direction */
  const total = (direction) => `(SELECT total FROM sse_log ORDER BY number ${direction} LIMIT 1)`;
  const hasEvicted = async () => (await select(`${total('DESC')} - ${total('ASC')}`)) < 1.1 * setup.limit;

  return {
    ...nodes,
    select,
    /** The bytes that have counted toward the limit since the log was created. */
    written: () => select(total('DESC')),
    async settle() {
      await nodes.settle();
      await until('the log is back at its limit', hasEvicted, 60_000);
      await session.query('VACUUM sse_log');
    },
  };
}

/** @param {Stage} stage @param {Setup} setup */
export async function startRedis(stage, setup) {
  const { server, options } = await transports.redisBatches.startStorage(stage, safe);
  execFileSync('taskset', ['-apc', serverCpu, String(server.program.child.pid)]);
  return startNodes(stage, transports.redisBatches, options, setup);
}

/**
 * A table with an index for the history, but without readers or retention.
 * @param {Stage} stage
 * @returns {Promise<System>}
 */
export async function startTable(stage) {
  const server = await PostgresServer.begin(stage, postgresDefaults, { on: serverHost });
  await server.sql(`
    CREATE TABLE events (number bigserial PRIMARY KEY, channel text, body text);
    CREATE INDEX ON events (channel, number)`);
  const database = new Database(server.port, 'postgres');
  const sessions = await Promise.all(Array.from({ length: callerCount }, () => database.session(stage)));
  const insert = 'INSERT INTO events (channel, body) SELECT * FROM unnest($1::text[], $2::text[])';
  const history = 'SELECT * FROM events WHERE channel = $1 ORDER BY number';
  return {
    urls: [],
    write: (events, caller = 0) =>
      sessions[caller].query(insert, [events.map(({ channel }) => channel), events.map(({ text }) => text)]),
    read: async (channel) => (await sessions[0].query(history, [channel])).rowCount,
    settle: async () => {},
  };
}
