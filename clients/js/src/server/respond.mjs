import { kRunType, kStreamType, mediaTypeOf } from '../fetch/protocol.mjs';
import { typeOf } from './arguments.mjs';
import { Stopped } from './errors.mjs';
import { randomId } from './nodes.mjs';
import { Writer } from './writer.mjs';
/** @import { EventStream, RespondOptions, RespondSource } from './index.mjs' */
/** @import { Nodes } from './nodes.mjs' */

/**
 * Starts writing `source` to a new channel, and returns the reply for `resumableFetch` once the run is open.
 * @param {Nodes} nodes
 * @param {string} prefix
 * @param {RespondSource} source
 * @param {RespondOptions & { retryMs?: number }} options
 */
export async function respond(nodes, prefix, source, { waitUntil, onError = logFailure, ...options }) {
  if (typeof prefix !== 'string')
    throw new TypeError(`prefix: expected a string such as "runs/ann/", got ${typeOf(prefix)}`);
  if (!source) throw new TypeError(`source: expected an event stream or a function, got ${typeOf(source)}`);
  const channel = prefix + randomId();
  const writer = new Writer(nodes, channel, { ...options, format: 'events' });

  // `waitUntil` is called first, so that no model is started if it throws.
  let onFinished = () => {};
  waitUntil?.(new Promise((resolve) => (onFinished = () => resolve(undefined))));

  await new Promise((resolve, reject) => {
    let isOpen = false;
    const onOpen = () => resolve((isOpen = true));
    const onFailure = async (/** @type {unknown} */ error) => {
      if (!isOpen) reject(error);
      else if (!(error instanceof Stopped)) await onError(error, channel);
    };
    void writer
      .write(typeof source === 'function' ? (signal) => chunksOf(source(signal)) : chunksOf(source), onOpen)
      .catch(onFailure)
      .catch((error) => logFailure(error, channel))
      .finally(onFinished);
  });
  const headers = { 'content-type': kRunType, 'cache-control': 'no-store' };
  return new Response(JSON.stringify({ channel }), { status: 202, headers });
}

/**
 * Unwraps a `Response`. The body of an error is never published, because it may contain secrets.
 * @param {EventStream | PromiseLike<EventStream>} pending
 */
async function chunksOf(pending) {
  const stream = await pending;
  if (!isResponse(stream)) return stream;
  const type = mediaTypeOf(stream) ?? kStreamType;
  if (stream.ok && stream.body && type === kStreamType) return stream.body;
  void stream.body?.cancel?.().catch(() => {});
  const found = type === kStreamType ? `status ${stream.status}` : `status ${stream.status} and ${type}`;
  throw new Error(`source: expected a response with status 200 and ${kStreamType}, got ${found}`);
}

/**
 * `instanceof` would fail for the `Response` classes of frameworks and `fetch` libraries.
 * @param {any} value
 * @returns {value is Response}
 */
const isResponse = (value) => typeof value?.ok === 'boolean' && typeof value.headers?.get === 'function';

/**
 * @param {unknown} error
 * @param {string} channel
 */
function logFailure(error, channel) {
  console.error('sse-cluster: the response in %s has failed:', channel, error);
}
