// Builds the HTTP response that a route returns after it has called `respond`.
import { kRunType } from '../fetch/protocol.mjs';
import { warnOnce } from './arguments.mjs';
/** @import { NodeResponse, RunReply } from './index.mjs' */

/** These headers describe the source's body or connection, and would be wrong for the reply. */
const kBodyHeaders = /^(content-.*|transfer-encoding|connection|keep-alive|cache-control|etag)$/;
/** The OpenAI and Anthropic clients decide from these whether and when to retry. */
const kRetryHeaders = ['retry-after', 'retry-after-ms', 'x-should-retry'];
/** Without these, a page on another origin would see a network error instead of the status. */
const kCorsHeaders = /^(access-control-.*|vary)$/;
const kSerializedMessage = 'respond: its result cannot be sent as JSON; in Express, pass the option { sendTo: res }';

/**
 * The reply that refers the page to a run.
 * @param {string} channel
 * @param {Response | undefined} source
 * @param {NodeResponse} [sendTo]
 */
export function runReply(channel, source, sendTo) {
  const headers = headersFor(kRunType, source, []);
  return reply(channel, JSON.stringify({ channel }), { status: 202, headers }, sendTo);
}

/**
 * The reply for a source that has already failed.
 * @param {string} message
 * @param {Response} source
 * @param {NodeResponse} [sendTo]
 */
export function errorReply(message, source, sendTo) {
  const headers = headersFor('application/json', source, kRetryHeaders);
  return reply('', JSON.stringify({ error: { message } }), { status: source.status, headers }, sendTo);
}

/**
 * Keeps the headers that the route has set. A fetched response has a URL, and its headers can name the provider account.
 * @param {string} type
 * @param {Response | undefined} source
 * @param {string[]} publicNames The headers to keep of a fetched or failed response.
 */
function headersFor(type, source, publicNames) {
  const headers = new Headers({ 'content-type': type, 'cache-control': 'no-store' });
  source?.headers.forEach?.((value, name) => {
    const isKeptIfOwn = source.ok ? !kBodyHeaders.test(name) : kCorsHeaders.test(name);
    if ((isKeptIfOwn && !source.url) || publicNames.includes(name)) headers.append(name, value);
  });
  return headers;
}

/**
 * @param {string} channel
 * @param {string} body
 * @param {{ status: number, headers: Headers }} init
 * @param {NodeResponse} [sendTo]
 * @returns {RunReply}
 */
function reply(channel, body, init, sendTo) {
  if (sendTo) {
    sendTo.statusCode = init.status;
    init.headers.forEach((value, name) => sendTo[name === 'set-cookie' ? 'appendHeader' : 'setHeader'](name, value));
    sendTo.end(body);
  }
  const response = Object.assign(new Response(body, init), { channel });
  return Object.defineProperty(response, 'toJSON', { value: explainSerialization });
}

/** Express's `res.send(response)` would otherwise send an empty object, and report nothing. */
function explainSerialization() {
  warnOnce(kSerializedMessage);
  return { error: { message: kSerializedMessage } };
}
