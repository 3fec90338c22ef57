// Helpers for tests that set up the database of the postgres transport themselves.
import assert from 'node:assert/strict';
import { call, ndjson, publish } from './http.mjs';
import { missing } from './postgres_server.mjs';
import { shown } from './runs.mjs';
import { scenario } from './stage.mjs';
import { until } from './wait.mjs';

export const logTest = (name, body, skip = false) =>
  scenario(`postgres: ${name}`, body, { seconds: 120, skip: missing || skip });

/** The node keeps only one event per channel in memory, so history comes from the database. */
export const logConfig = (url, options = {}) => ({
  transport: 'postgres',
  postgres: { url, timeout: '25s', ...options },
  history: { max_events: 1 },
});

export const send = (node, data) => publish(node, '/publish/c', { data });

export async function sendBatch(node, lines) {
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  const response = await call(node, 'POST', '/publish', { body, headers: ndjson });
  assert.equal(response.status, 200, response.body.slice(0, 1000));
}

export const isAvailable = (node) =>
  until(
    'the event log is available',
    async () => (await node.probe('/readyz')) === 200 && (await node.metric('sse_log_up')) === 1,
  );

export async function assertHistory(stage, node, expected, path = '/subscribe/c') {
  const reader = await stage.subscribe(node, path, path.includes('last=') ? {} : { lastEventId: 'earliest' });
  await until('the last event arrives', () => reader.datas.includes(String(expected.at(-1))));
  assert.deepEqual(shown(reader), expected.map(String));
  reader.close();
}

/** Waits until an SQL condition is true. */
export const untilSql = (server, condition) =>
  until(condition, async () => (await server.sql(`SELECT ${condition}`)) === 't', 30_000);
