import { kStreamType, mediaTypeOf } from '../fetch/protocol.mjs';
import { typeOf } from './arguments.mjs';
import { Stopped } from './errors.mjs';
import { randomId } from './nodes.mjs';
import { RouteEncoder } from './route_encoder.mjs';
import { errorReply, runReply } from './route_reply.mjs';
import { InvalidSource, ResponseError, detailOf, isErrorStatus } from './source_errors.mjs';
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
export async function respond(nodes, prefix, source, { sendTo, waitUntil, onError = logFailure, ...options }) {
  checkArguments(prefix, source, sendTo);
  const channel = prefix + randomId();
  const writer = new Writer(nodes, channel, { ...options, format: 'events' }, new RouteEncoder(options.maxEventBytes));
  const response = isResponse(source) ? source : undefined;
  if (response && isErrorStatus(response.status)) {
    const error = rejectResponse(response);
    const reported = (async () => onError(error, channel))().catch((thrown) => logFailure(thrown, channel));
    waitUntil?.(reported);
    return errorReply(await detailOf(error, options.explain), response, sendTo);
  }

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
  return runReply(channel, response, sendTo);
}

/**
 * @param {unknown} prefix
 * @param {any} source
 * @param {RespondOptions['sendTo']} sendTo
 */
function checkArguments(prefix, source, sendTo) {
  if (typeof prefix !== 'string')
    throw new TypeError(`prefix: expected a string such as "runs/ann/", got ${typeOf(prefix)}`);
  if (!source) throw new TypeError(`source: expected an event stream or a function, got ${typeOf(source)}`);
  if (source.writeHead)
    throw new TypeError('source: expected an event stream, got a Node.js response; pass that as the option sendTo');
  if (sendTo && !sendTo.setHeader) throw new TypeError(`sendTo: expected a Node.js response, got ${typeOf(sendTo)}`);
  if (sendTo?.headersSent)
    throw new TypeError('sendTo: the response has already begun; remove its writeHead, flushHeaders and write calls');
}

/**
 * Unwraps a `Response`.
 * @param {EventStream | PromiseLike<EventStream>} pending
 */
async function chunksOf(pending) {
  const stream = await pending;
  if (!isResponse(stream)) return stream;
  const type = mediaTypeOf(stream) ?? kStreamType;
  if (stream.ok && stream.body && type === kStreamType) return stream.body;
  throw rejectResponse(stream);
}

/**
 * Returns the error for a response that is not an event stream. Its body is discarded, because it may contain secrets.
 * @param {Response} response
 */
function rejectResponse(response) {
  void response.body?.cancel?.().catch(() => {});
  if (isErrorStatus(response.status)) return new ResponseError(response.status);
  const found = `status ${response.status} and ${response.body ? mediaTypeOf(response) : 'no body'}`;
  return new InvalidSource(`source: expected a response with status 200 and ${kStreamType}, got ${found}`);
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
