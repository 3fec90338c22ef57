// Helpers for tests of `redis.batch`.
import assert from 'node:assert/strict';
import { call, ndjson } from './http.mjs';
import { until } from './wait.mjs';

/** @typedef {import('./redis.mjs').Redis} Redis */
/** @typedef {import('./node.mjs').Node} Node */

/**
 * Publishes a batch, and returns the IDs of its events.
 * @param {Node} node
 * @param {object[]} lines
 * @param {Record<string, string>} [headers]
 * @returns {Promise<string[]>}
 */
export async function publishLines(node, lines, headers = {}) {
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  const response = await call(node, 'POST', '/publish', { body, headers: { ...ndjson, ...headers }, timeout: 20_000 });
  assert.equal(response.status, 200, response.body.slice(0, 300));
  return response.json().results.map((/** @type {{ id: string }} */ { id }) => id);
}

/**
 * Returns the keys of one kind, such as `batch` or `block`, in the order of their numbers.
 * @param {Redis} server
 * @param {string} kind
 */
export async function keysOf(server, kind) {
  const number = (/** @type {string} */ key) => Number(key.split(':').at(-1));
  const keys = (await server.cli('keys', `{sse}:*:${kind}:*`)).split('\n').filter(Boolean);
  return keys.sort((a, b) => number(a) - number(b));
}

/**
 * Counts how often `word`, a Lua pattern, occurs in the log's entries and batches.
 * @param {Redis} server
 * @param {string} word
 */
export async function countStored(server, word) {
  const script = `local count = 0
    local function add(text) count = count + select(2, string.gsub(text, ARGV[1], '')) end
    for _, key in ipairs(redis.call('KEYS', '{sse}:*:batch:*')) do add(redis.call('GET', key)) end
    for _, entry in ipairs(redis.call('XRANGE', '{sse}:log', '-', '+')) do add(table.concat(entry[2], ' ')) end
    return count`;
  return Number(await server.cli('eval', script, '0', word));
}

/**
 * Waits until all nodes know that the log stores batches. Switching an existing log takes ten seconds.
 * @param {Node[]} nodes
 */
export async function switchedToBatches(nodes) {
  for (const node of nodes) await until('the log stores batches', () => node.metric('sse_redis_batches'), 30_000);
}
