import { Unavailable } from './errors.mjs';
import { Retries, errorOf, publishPath, randomId } from './nodes.mjs';
import { Connection, queryOf } from './reader.mjs';
/** @import { Changes } from './changes.mjs' */
/** @import { Nodes } from './nodes.mjs' */

/**
 * The answer may be large, so only silence ends a try.
 * @param {Nodes} nodes
 * @param {readonly string[]} channels
 * @param {boolean} [match]
 * @returns {Promise<Map<string, string>>}
 */
export async function readValues(nodes, channels, match) {
  const retries = new Retries(nodes);
  for (;;) {
    const node = nodes.current;
    const connection = new Connection(`${node}/values?${queryOf(channels, match)}`);
    try {
      const { status, body } = await connection.readWhole(nodes);
      if (status !== 200) throw valuesErrorOf(status, body);
      if (!body.values) throw new Unavailable("the answer has broken off, or is not a node's");
      return new Map(Object.entries(body.values).filter(([, data]) => data !== null));
    } catch (error) {
      await retries.after(node, error, connection.headers);
    } finally {
      connection.close();
    }
  }
}

/**
 * @param {Changes} changes
 * @param {string} channel
 * @param {string} [key]
 * @returns {Promise<string>}
 */
export async function removeValue(changes, channel, key) {
  const headers = { 'idempotency-key': `${encodeURIComponent(key || randomId())}/remove` };
  const call = { method: 'DELETE', headers };
  const path = publishPath(channel);
  const { status, body } = await changes.inOrder({
    channels: [channel],
    send: async (turn) => [await changes.request(turn, path, call, { refusalOf: valuesErrorOf })],
  });
  if (typeof body.id !== 'string') throw errorOf(status, {});
  return body.id;
}

/**
 * During an upgrade the next node may have the routes that this one lacks.
 * @type {typeof errorOf}
 */
function valuesErrorOf(status, problem) {
  const isOld = (status === 404 || status === 405) && problem.detail;
  return isOld ? new Unavailable('this node is too old to keep values', status) : errorOf(status, problem);
}
