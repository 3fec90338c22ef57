import { EventParser } from '../parser.mjs';
import { linkedController } from './abort.mjs';
import { Unavailable } from './errors.mjs';
import { Exchange, kLongSilenceMs } from './exchange.mjs';
import { errorOf } from './failures.mjs';
import { Retries } from './retries.mjs';
/** @import { Event, SubscribeOptions } from './index.mjs' */
/** @import { Nodes } from './nodes.mjs' */

/** These headers make a node treat the client as an `EventSource`, and send its position in terminated SSE blocks. */
const kHeaders = { accept: 'text/event-stream', pragma: 'no-cache' };

/**
 * `onChunk` receives the text of the streams as it arrives.
 * @typedef {Omit<SubscribeOptions, 'retryTimeout'>
 *   & { retryMs?: number, withOrigin?: boolean, onChunk?: (text: string, connection: number) => void }} ReadOptions
 */

/**
 * With the option `withOrigin`, an event also has its identity and the number of the connection that delivered it, and
 * a broadcast has no `channel`.
 * @typedef {Event & { identity?: import('../vector.mjs').Vector, connection?: number }} ReadEvent
 */

/**
 * Yields the events of the channels, and reconnects when a stream breaks. The retry timeout applies only to the first
 * connection. Unlike in a plain generator, `return` and `throw` take effect while a call of `next` is waiting.
 * @param {Nodes} nodes
 * @param {readonly string[]} channels
 * @param {ReadOptions} options
 * @returns {AsyncGenerator<ReadEvent, void, void>}
 */
export function readEvents(nodes, channels, options) {
  const closed = new AbortController();
  async function* readUntilClosed() {
    const controller = linkedController(options.signal, closed.signal);
    try {
      yield* readStreams(nodes, channels, { ...options, signal: controller.signal });
    } finally {
      controller.abort();
    }
  }
  const events = readUntilClosed();
  for (const name of /** @type {const} */ (['return', 'throw'])) {
    const finish = events[name].bind(events);
    events[name] = (/** @type {any} */ value) => {
      closed.abort();
      return finish(value);
    };
  }
  return events;
}

/**
 * @param {Nodes} nodes
 * @param {readonly string[]} channels
 * @param {ReadOptions & { signal: AbortSignal }} options
 * @returns {AsyncGenerator<ReadEvent, void, void>}
 */
async function* readStreams(nodes, channels, { match, last, lastEventId, retryMs, withOrigin, onChunk, signal }) {
  const query = queryOf(channels, match);
  const only = channels.length === 1 && !match ? channels[0] : undefined;
  if (only === undefined || withOrigin) query.set('names', 'true');
  if (withOrigin) query.set('identities', 'true');
  if (last !== undefined) query.set('last', `${last}`);
  const parser = new EventParser({ lastId: lastEventId });
  const retries = new Retries(nodes, retryMs, signal);
  for (let connection = 0; !signal.aborted; connection += 1) {
    const node = nodes.current;
    if (parser.lastId) query.set('last_event_id', parser.lastId);
    const exchange = new Exchange(nodes, `${node}/subscribe?${query}`, kLongSilenceMs, signal);
    try {
      if (!(await openStream(exchange))) return;
      retries.reset();
      retries.retryMs = Infinity;
      for (let text; (text = await exchange.read()) !== undefined;) {
        onChunk?.(text, connection);
        for (const { identity, ...event } of parse(parser, text, withOrigin ? undefined : only)) {
          yield withOrigin ? { ...event, identity, connection } : event;
          if (signal.aborted || (event.ended && only !== undefined)) return;
        }
      }
      throw new Unavailable('the stream has ended');
    } catch (error) {
      exchange.close();
      parser.broken();
      if (!signal.aborted) await retries.after(node, error, exchange.response?.headers);
    } finally {
      exchange.close();
    }
  }
}

/**
 * Returns false if the runs of all channels have ended. The open stream times out after two missing heartbeats.
 * @param {Exchange} exchange
 */
async function openStream(exchange) {
  const { status, headers } = await exchange.open({ headers: kHeaders });
  if (status === 204) return false;
  if (status !== 200 || !headers.get('content-type')?.startsWith('text/event-stream')) {
    throw errorOf(status, (await exchange.readReply()).body);
  }
  if (!headers.has('last-event-id')) {
    // An `EventSource` would not retry after a 503, so the node sends a stream with the reason in a comment.
    const comment = (await exchange.read()) ?? ': the stream has ended';
    throw new Unavailable(comment.split('\n')[0].slice(2), 503);
  }
  exchange.silenceMs = 2 * Number(headers.get('heartbeat-interval') ?? 25_000) + 2000;
  return true;
}

/**
 * @param {readonly string[]} channels
 * @param {boolean} [match]
 */
export function queryOf(channels, match) {
  return new URLSearchParams(channels.map((channel) => [match ? 'match' : 'channel', channel]));
}

/**
 * @param {EventParser} parser
 * @param {string} text
 * @param {string | undefined} only The stream's one channel.
 */
function parse(parser, text, only) {
  /** @type {ReadEvent[]} */
  const events = [];
  parser.feed(text, ({ id, type, data, reason, channels, identity }) => {
    // No renewal is needed. The node ends the stream when its token expires, and reconnecting gets a new token.
    if (type === 'token-expiring') return;
    const channel = type === 'gap' ? JSON.parse(data).channel : (only ?? channels?.[0]);
    events.push({ id, event: type, data, channel, ended: /** @type {Event['ended']} */ (reason), identity });
  });
  return events;
}
