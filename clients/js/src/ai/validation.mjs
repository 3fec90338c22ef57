// Checks what applications pass to `writeAnswer` and `ClusterTransport`, and explains the usual mistakes.
/** @import { UIMessageChunk } from 'ai' */
/** @import { AnswerOptions, AnswerSource, TransportOptions } from './index.mjs' */

const kTransportOptions = ['node', 'channel', 'token', 'withCredentials', 'api', 'fetch', 'load', 'startTimeout'];
const kAnswerOptions = ['ttl', 'writerTimeout', 'window', 'explain', 'retryTimeout', 'maxEventBytes'];
const kMinEventBytes = 1024;

/** @param {string} text */
export function warn(text) {
  console.warn(`sse-cluster: ${text}`);
}

/** @param {TransportOptions} options */
export function checkTransportOptions(options) {
  const { channel, load, startTimeout } = options ?? {};
  if (typeof channel !== 'function') {
    throw mistake('ClusterTransport: channel', 'a function', channel, "pass { node, channel: (id) => 'chat/' + id }");
  }
  if (load && typeof load !== 'function') {
    throw mistake('ClusterTransport: load', 'a function', load, 'pass the initial messages to useChat');
  }
  if (startTimeout !== undefined && !(typeof startTimeout === 'number' && startTimeout > 0)) {
    throw mistake('ClusterTransport: startTimeout', 'a positive number', startTimeout, 'the unit is seconds');
  }
  knownOptions('ClusterTransport', options, kTransportOptions);
}

/** @param {any} chat */
export function checkChat(chat) {
  if (typeof chat?.resumeStream !== 'function') {
    throw mistake('follow', 'a chat', chat, 'pass the whole object that useChat returns');
  }
}

/** @param {string} chatId */
export function checkChatId(chatId) {
  if (typeof chatId === 'object' || chatId === undefined) {
    throw mistake('ClusterTransport', 'the ID of a chat', chatId, 'pass chat.id');
  }
  return chatId;
}

/**
 * @param {any} client
 * @param {unknown} channel
 * @param {any} request
 */
export function checkAnswerArguments(client, channel, request) {
  const usage = 'call writeAnswer(client, channel, request, source)';
  if (typeof client?.write !== 'function') {
    throw mistake('writeAnswer: client', "a Client of 'sse-cluster/server'", client, usage);
  }
  if (typeof channel !== 'string') throw mistake('writeAnswer: channel', 'a string', channel, usage);
  if (!Array.isArray(request?.messages)) {
    const expected = 'the parsed body of the request, with `messages` and `run`';
    throw mistake('writeAnswer: request', expected, request, remedyForRequest(request));
  }
  if (request.run === undefined && 'trigger' in request) {
    warn('writeAnswer: the request has no `run`, so its page may not find the response. Does it use ClusterTransport?');
  }
}

/** @param {any} request */
function remedyForRequest(request) {
  if (typeof request?.json === 'function') return 'pass `await request.json()`';
  if (typeof request?.then === 'function') return 'await it first';
  if (typeof request === 'string') return 'parse it with JSON.parse';
  return request?.body ? 'pass `request.body`' : 'pass the whole body that ClusterTransport has posted';
}

/**
 * @param {AnswerOptions} options
 * @returns {AnswerOptions} The options that are known.
 */
export function checkAnswerOptions(options) {
  const { maxEventBytes = kMinEventBytes } = options ?? {};
  if (!(typeof maxEventBytes === 'number' && maxEventBytes >= kMinEventBytes)) {
    const expected = `a number of at least ${kMinEventBytes}`;
    throw mistake('writeAnswer: maxEventBytes', expected, maxEventBytes, "pass the nodes' limits.body in bytes");
  }
  return knownOptions('writeAnswer', options ?? {}, kAnswerOptions);
}

/**
 * Calls the model. A wrong source is rejected only here, within the run, so that the waiting page learns of it.
 * @param {AnswerSource} source
 * @param {AbortSignal} signal
 */
export async function openSource(source, signal) {
  const remedy = 'pass (abortSignal) => streamText({ model, messages, abortSignal }).toUIMessageStream()';
  if (typeof source !== 'function') throw mistake('writeAnswer: source', 'a function', source, remedy);
  const stream = await source(signal);
  if (typeof stream?.getReader !== 'function') {
    throw mistake('writeAnswer: source', 'it to return a ReadableStream', stream, remedy);
  }
  return stream.getReader();
}

/** @param {UIMessageChunk} chunk */
export function checkChunk(chunk) {
  if (typeof chunk?.type === 'string') return chunk;
  throw mistake('writeAnswer: source', 'chunks with a `type`', chunk, 'return the result of toUIMessageStream()');
}

/**
 * Warns of the options that are not in `known`, and returns the others.
 * @param {string} caller
 * @param {object} options
 * @param {string[]} known
 */
function knownOptions(caller, options, known) {
  for (const name of Object.keys(options).filter((each) => !known.includes(each))) {
    warn(`${caller}: the option "${name}" is unknown and ignored. The options are: ${known.join(', ')}`);
  }
  return Object.fromEntries(Object.entries(options).filter(([name]) => known.includes(name)));
}

/**
 * The error names only the type of what was found, which may contain a user's messages or a token.
 * @param {string} where
 * @param {string} expected
 * @param {any} found
 * @param {string} remedy
 */
function mistake(where, expected, found, remedy) {
  const type = found?.constructor?.name ?? typeof found;
  const isHarmless = found === undefined || found === null || typeof found === 'number';
  return new TypeError(`${where}: expected ${expected}, got ${isHarmless ? found : type}; ${remedy}`);
}
