import { PageNodes } from '../ai/page_nodes.mjs';
import { parseJson } from '../refusal.mjs';
import { linkedController } from '../server/abort.mjs';
import { checkOptions, millisecondsOf, typeOf } from '../server/arguments.mjs';
import { blockOf, kRunType, kStreamType, mediaTypeOf } from './protocol.mjs';
import { RunReader } from './run_reader.mjs';
import { stopStartedRun } from './run_status.mjs';
import { joinEvents } from './split_events.mjs';

const kDefaultRetryMs = 300_000;

/**
 * Creates a `fetch` function for an LLM client. If your backend replies with `respond`, the function returns an event
 * stream that it reads from the cluster, and resumes it without calling the backend again. It returns all other
 * responses unchanged.
 *
 * The body contains each event once and in order, or reading it throws. Aborting the request ends only the reading.
 * @param {ResumableFetchOptions} options The cluster's URL, and the user's credentials for it.
 * @returns {ResumableFetch} A replacement for `fetch`, with the methods `resume` and `stop`.
 * @throws `TypeError` if `node` is missing.
 * @example
 * const fetch = resumableFetch({ node: 'https://events.example.org', token });
 * const agent = new HttpAgent({ url: '/agent', fetch });
 */
export function resumableFetch(options) {
  const { node, onrun, fetch: send = fetch, retryTimeout } = checkOptions('resumableFetch', options, arguments.length);
  if (!node) throw new TypeError("resumableFetch: expected the option node, such as 'https://events.example.org'");
  const retryMs = millisecondsOf('retryTimeout', retryTimeout) ?? kDefaultRetryMs;
  /** @type {PageNodes | undefined} */
  let created;
  // A relative URL cannot be resolved while a server renders the page, so this waits for the first call.
  const getNodes = () => (created ??= new PageNodes(options));

  /** @type {typeof fetch} */
  async function request(input, init) {
    const nodes = getNodes();
    const reply = await send(input, init);
    if (!reply.ok || mediaTypeOf(reply) !== kRunType) return reply;
    try {
      const channel = checkChannel("the backend's reply", parseJson(await reply.text())?.channel);
      await onrun?.(channel);
      const signal = init?.signal ?? /** @type {Request} */ (input).signal;
      return responseOf(streamOf(nodes, channel, retryMs, signal), reply.headers);
    } catch (error) {
      // The model is already running. Clients retry a rejected `fetch`, which would start it again.
      return responseOf(new ReadableStream({ start: (body) => body.error(error) }), reply.headers);
    }
  }

  /** @type {RunMethods} */
  const methods = {
    async resume(channel, init) {
      return responseOf(streamOf(getNodes(), checkChannel('resume', channel), retryMs, init?.signal));
    },
    async stop(channel) {
      return stopStartedRun(getNodes(), checkChannel('stop', channel));
    },
  };
  return Object.assign(request, methods);
}

/**
 * @param {string} where
 * @param {unknown} channel
 */
function checkChannel(where, channel) {
  if (typeof channel === 'string' && channel) return channel;
  throw new TypeError(`${where}: expected a channel name, got ${channel === '' ? 'an empty string' : typeOf(channel)}`);
}

/**
 * @param {ReadableStream<Uint8Array>} body
 * @param {Headers} [replyHeaders]
 */
function responseOf(body, replyHeaders) {
  const headers = new Headers(replyHeaders);
  headers.delete('content-length');
  headers.delete('content-encoding');
  headers.set('content-type', kStreamType);
  return new Response(body, { headers });
}

/**
 * The stream has no queue, so it reads only as fast as its consumer, and an error discards no earlier event.
 * @param {PageNodes} nodes
 * @param {string} channel
 * @param {number} retryMs
 * @param {AbortSignal | null} [signal]
 * @returns {ReadableStream<Uint8Array>}
 */
function streamOf(nodes, channel, retryMs, signal) {
  const reading = linkedController(signal);
  const events = joinEvents(new RunReader(nodes, channel, { retryMs, signal: reading.signal }).events(), channel);
  const encoder = new TextEncoder();

  /** @param {ReadableStreamDefaultController<Uint8Array>} body */
  async function pull(body) {
    try {
      const { done, value } = await events.next();
      if (!done) return body.enqueue(encoder.encode(blockOf(value)));
      body.close();
    } catch (error) {
      body.error(error);
    }
    reading.abort();
  }
  return new ReadableStream({ pull, cancel: () => reading.abort() }, { highWaterMark: 0 });
}

/**
 * The options of `resumableFetch`.
 * @typedef {object} ResumableFetchOptions
 * @property {string | URL | readonly string[]} node The URL of a node or load balancer, or a list of node URLs.
 * @property {string | (() => string | Promise<string>)} [token] The user's token, or a function that returns a fresh
 *   one. With a function, a response can outlast its token. The token is sent only to `node`.
 * @property {boolean} [withCredentials] If true, cookies are sent to a node on another origin. Default: false.
 * @property {(channel: string) => unknown} [onrun] Called when a response begins. Save its channel for `resume` and
 *   `stop`.
 * @property {number} [retryTimeout] How many seconds the cluster may be unreachable before reading throws. The first
 *   connection is retried for at most 30 seconds. Default: 300.
 * @property {typeof fetch} [fetch] A custom `fetch` for the requests to your backend. Default: the global `fetch`.
 */

/**
 * The methods of a resumable `fetch`.
 * @typedef {object} RunMethods
 * @property {(channel: string, init?: { signal?: AbortSignal | null }) => Promise<Response>} resume Returns the whole
 *   response again, for example after a reload or in another tab. It does not call your backend.
 * @property {(channel: string) => Promise<boolean>} stop Stops the generation, which needs the `end` permission.
 *   Returns false if the run is unknown, or has already ended with another outcome.
 */

/**
 * The result of `resumableFetch`.
 * @typedef {typeof fetch & RunMethods} ResumableFetch
 */
