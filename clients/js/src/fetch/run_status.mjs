import { sleep } from '../server/abort.mjs';
import { Unavailable } from '../server/errors.mjs';
import { kLongSilenceMs } from '../server/exchange.mjs';
import { stopRun } from '../server/stop.mjs';
import { parseVector } from '../vector.mjs';
/** @import { Nodes, Reply } from '../server/nodes.mjs' */
/** @import { ReadEvent } from '../server/reader.mjs' */

const kStopDelaysMs = [0, 250, 500, 1000, 2000];

/**
 * The response to a poll.
 * @typedef {object} Poll
 * @property {ReadEvent[]} events
 * @property {string} lastId The position after the events.
 * @property {string} node The epoch of that position, which identifies a relay node.
 * @property {boolean} isCurrent False if the node has more events than fit into one response.
 */

/**
 * Returns whether the run is open on one node. The response contains no events.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {{ signal?: AbortSignal, retryMs?: number }} options
 */
export async function isRunOpen(nodes, channel, { signal, retryMs }) {
  const query = new URLSearchParams({ channel, last: '0', growing: 'true' });
  return (await nodes.request(`/events?${query}`, { signal }, { retryMs })).status !== 204;
}

/**
 * Returns the events after `lastId`, or else from the beginning of the run.
 * @param {Nodes} nodes
 * @param {string} channel
 * @param {{ lastId?: string, waitMs?: number, signal: AbortSignal, retryMs: number }} options
 * @returns {Promise<Poll>}
 */
export async function pollRun(nodes, channel, { lastId = '', waitMs = 0, signal, retryMs }) {
  const query = new URLSearchParams({ channel, names: 'true', identities: 'true', wait: `${waitMs}ms` });
  if (lastId) query.set('last_event_id', lastId);
  const options = { retryMs, silenceMs: waitMs + kLongSilenceMs, check: checkPoll };
  const { body } = await nodes.request(`/events?${query}`, { signal }, options);
  const { events = [], last_event_id: position = lastId, current } = body;
  return {
    events: events.map(eventOf),
    lastId: position,
    node: position.split('-')[1] ?? '',
    isCurrent: current !== undefined,
  };
}

/** @param {Reply} reply */
function checkPoll({ status, body }) {
  if (status === 204 || Array.isArray(body.events)) return;
  throw new Unavailable(`the response has status ${status}, but is incomplete or not from a node`, status);
}

/**
 * @param {Omit<ReadEvent, 'identity'> & { channels?: string[], identity?: string }} polled
 * @returns {ReadEvent}
 */
function eventOf({ channels, identity, ...event }) {
  return { ...event, channel: channels?.[0], identity: identity ? parseVector(identity) : undefined };
}

/**
 * @param {Nodes} nodes
 * @param {string} channel
 */
async function hasEnded(nodes, channel) {
  const { body } = await nodes.request(`/events?${new URLSearchParams({ channel, last: '1', names: 'true' })}`, {});
  return Boolean(body.events?.at(-1)?.ended);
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
    if (await hasEnded(nodes, channel)) return false;
    nodes.leave(nodes.current);
  }
  return false;
}
