import { ClusterError } from './errors.mjs';
import { publishPath } from './nodes.mjs';
/** @import { Nodes } from './nodes.mjs' */

/**
 * Stops a run. Returns false if there is nothing to stop.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {string} [run]
 * @param {number} [retryMs]
 */
export async function stopRun(nodes, channel, run, retryMs) {
  try {
    await nodes.request(publishPath(channel, { end: 'stopped', run }), { method: 'POST' }, { retryMs });
    return true;
  } catch (error) {
    if (error instanceof ClusterError && error.status === 409) return false;
    throw error;
  }
}
