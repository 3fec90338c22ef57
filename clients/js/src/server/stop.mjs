import { ClusterError } from './errors.mjs';
import { publishPath } from './nodes.mjs';
/** @import { Nodes } from './nodes.mjs' */

/**
 * False if there is nothing to stop.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {string} [run]
 */
export async function stopRun(nodes, channel, run) {
  try {
    await nodes.request(publishPath(channel, { end: 'stopped', run }), { method: 'POST' });
    return true;
  } catch (error) {
    if (error instanceof ClusterError && error.status === 409) return false;
    throw error;
  }
}
