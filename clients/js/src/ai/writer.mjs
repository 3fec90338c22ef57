// The backend's half of a chat: writes one response in the format of protocol.mjs.
import { Lost, Refused, Stopped } from '../server/errors.mjs';
import { randomId } from '../server/nodes.mjs';
import { announcementsOf, kMaxChunkLength, parseRunName, summarizePrompt } from './protocol.mjs';
import { checkChunk, openSource } from './validation.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { Client } from '../server/index.mjs' */
/** @import { AnswerOptions, AnswerSource, ChatRequest } from './index.mjs' */

/** The default `limits.body`, less room for the headers that NATS counts toward the same limit. */
const kDefaultMaxEventBytes = (1 << 20) - 4096;
/** A longer prompt is not sent through the cluster: the tab that sent it would have to download it again. */
const kMaxPromptLength = 100_000;
const kMaxFragmentLength = 64 << 10;
/** Room in a line for everything but the fragment or the prompt's message. */
const kEnvelopeBytes = 512;
const kErrorForOldPages = { type: 'error', errorText: 'this response needs a newer version of the page; reload it' };

const encoder = new TextEncoder();

/**
 * @param {Pick<Client, 'publish' | 'write'>} client
 * @param {string} channel
 * @param {ChatRequest} request
 * @param {AnswerSource} source
 * @param {AnswerOptions} options
 * @returns {Promise<'done' | 'stopped'>}
 */
export async function writeResponse(client, channel, { messages, run = randomId() }, source, options) {
  const { maxEventBytes = kDefaultMaxEventBytes, ...writeOptions } = options;
  const response = new ResponseEncoder(run, messages, maxEventBytes);
  const announced = announce(client, channel, run);
  if (parseRunName(run).isContinuation && (await announced) === 'duplicate') return 'stopped';
  const lines = (/** @type {AbortSignal} */ signal) => encodeResponse(response, () => openSource(source, signal));
  try {
    await client.write(channel, lines, { ...writeOptions, format: 'json', new: true, run });
    return 'done';
  } catch (error) {
    // A page can send its next prompt as soon as it has the last line, which may be before this run is closed. The next
    // run then replaces this one, but the response is complete if all its bytes were stored.
    if (error instanceof Stopped) return error.bytes === response.totalBytes ? 'done' : 'stopped';
    throw error;
  } finally {
    await announced;
  }
}

/**
 * Publishes the run's name. All continuations of one run use the same idempotency key with different data, so the
 * cluster accepts the first and rejects the others with 422, whichever backend process sends them.
 * @param {Pick<Client, 'publish'>} client
 * @param {string} channel
 * @param {string} run
 * @returns {Promise<'duplicate' | undefined>}
 */
async function announce(client, channel, run) {
  const { isContinuation, previousId } = parseRunName(run);
  const key = isContinuation ? `continues-${previousId}` : undefined;
  try {
    await client.publish(announcementsOf(channel), run, { text: true, key });
  } catch (error) {
    // Only a duplicate prevents the response. After any other failure, other tabs find the response when they load.
    if (error instanceof Refused && error.status === 422) return 'duplicate';
  }
  return undefined;
}

/**
 * @param {ResponseEncoder} response
 * @param {() => Promise<ReadableStreamDefaultReader<UIMessageChunk>>} callModel
 */
async function* encodeResponse(response, callModel) {
  yield response.firstLine;
  const chunks = await callModel();
  try {
    for (let next = await chunks.read(); !next.done; next = await chunks.read()) {
      const chunk = checkChunk(next.value);
      yield* response.encode(chunk);
      if (chunk.type === 'error') throw new Lost(chunk.errorText);
      if (chunk.type === 'abort') throw new Lost('the call of the model was aborted');
    }
  } finally {
    void chunks.cancel().catch(() => {});
  }
  yield response.end();
}

/** Encodes and numbers the lines of one run, and keeps each within the node's size limit. */
class ResponseEncoder {
  /** @type {number | undefined} The size of all lines. Set when the last one is encoded. */
  totalBytes;
  #bytes = 0;
  #run;
  #maxBytes;
  /** How many characters of JSON always fit in a line. Each takes at most three bytes, even when escaped again. */
  #safeLength;
  #summary;
  #number = 0;

  /**
   * @param {string} run
   * @param {UIMessage[]} messages Read at once, because the application may change the list later.
   * @param {number} maxBytes
   */
  constructor(run, messages, maxBytes) {
    this.#run = run;
    this.#maxBytes = maxBytes;
    this.#safeLength = Math.floor((maxBytes - kEnvelopeBytes) / 3);
    this.#summary = summarizePrompt(messages);
    const { id, after } = this.#summary;
    const message = messages.at(-1);
    const isSmall = JSON.stringify(message ?? null).length <= Math.min(kMaxPromptLength, this.#safeLength);
    this.firstLine = this.#line(isSmall ? { id, after, message } : this.#summary);
  }

  /** @param {UIMessageChunk} chunk */
  *encode(chunk) {
    const json = JSON.stringify(chunk);
    if (json.length > kMaxChunkLength) {
      const found = `${json.length} in a chunk of the type ${chunk.type}`;
      throw new RangeError(`source: expected at most ${kMaxChunkLength} characters, got ${found}; send a URL instead`);
    }
    const whole = encoder.encode(`[${JSON.stringify(this.#run)},${this.#number},${json}]\n`);
    if (whole.length <= this.#maxBytes) {
      yield this.#count(whole);
      return;
    }
    const length = Math.min(kMaxFragmentLength, this.#safeLength);
    for (let at = 0; at < json.length; at += length) {
      yield this.#line(kErrorForOldPages, { fragment: json.slice(at, at + length), more: at + length < json.length });
    }
  }

  end() {
    const line = this.#line(null, { prompt: this.#summary });
    this.totalBytes = this.#bytes;
    return line;
  }

  /** @param {unknown[]} fields */
  #line(...fields) {
    return this.#count(encoder.encode(`${JSON.stringify([this.#run, this.#number, ...fields])}\n`));
  }

  /** @param {Uint8Array} line */
  #count(line) {
    this.#number += 1;
    this.#bytes += line.length;
    return line;
  }
}
