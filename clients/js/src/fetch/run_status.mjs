import { sleep } from '../server/abort.mjs';
import { stopRun } from '../server/stop.mjs';
import { parseVector } from '../vector.mjs';
/** @import { Nodes } from '../server/nodes.mjs' */
/** @import { Vector } from '../vector.mjs' */

const kStopDelaysMs = [0, 250, 500, 1000, 2000];

/**
 * Returns what one node knows about a run. `newest` is the identity of an open run's newest event, if it has one.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {{ signal?: AbortSignal, retryMs?: number }} options
 * @returns {Promise<{ state: 'open' | 'ended' | 'unknown', newest?: Vector }>}
 */
export async function runStatus(nodes, channel, { signal, retryMs } = {}) {
  const path = `/events?${new URLSearchParams({ channel, last: '1', names: 'true', identities: 'true' })}`;
  const open = await nodes.request(`${path}&growing=true`, { signal }, { retryMs });
  if (open.status !== 204) {
    const event = open.body.events?.at(-1);
    return { state: 'open', newest: event?.channels?.length ? parseVector(event.identity ?? '') : undefined };
  }
  const { body } = await nodes.request(path, { signal }, { retryMs });
  return { state: body.events?.at(-1)?.ended ? 'ended' : 'unknown' };
}

/**
 * Stops a run that has begun on some node. The request is repeated if it reaches a node that does not have the run yet.
 * @param {Nodes} nodes
 * @param {string} channel
 */
export async function stopStartedRun(nodes, channel) {
  for (const delayMs of kStopDelaysMs) {
    await sleep(delayMs);
    if (await stopRun(nodes, channel)) return true;
    if ((await runStatus(nodes, channel)).state === 'ended') return false;
    nodes.leave(nodes.current);
  }
  return false;
}
