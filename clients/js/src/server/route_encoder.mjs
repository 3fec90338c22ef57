import { blockOf } from '../fetch/protocol.mjs';
import { kMaxJoinedBytes, splitEvent } from '../fetch/split_events.mjs';
import { EventParser } from '../parser.mjs';
import { bytesOf } from './chunks.mjs';
import { InvalidSource } from './source_errors.mjs';
/** @import { Pieces } from './index.mjs' */

/** The default `limits.body`, less room for the headers that NATS counts. */
const kDefaultMaxEventBytes = (1 << 20) - 4096;
const kMinEventBytes = 4096;
const kFields = ['event', 'data', 'id', 'retry', 'comment'];
const kBlockEnd = /\n\n|[\r\n]\r\n?/g;
const kDataLine = /(^|[\r\n])data([:\r\n]|$)/;
const kFieldOrBlank = /^\s*($|(data|event|id|retry)?:)/;
const kEmptyMessage =
  'the source has ended without an event; if it stops when its request disconnects or is aborted, remove that check, ' +
  'because the request ends as soon as respond returns; otherwise, the route or its framework may have caught an ' +
  "error, as Hono's streamSSE does";

const encoder = new TextEncoder();

/**
 * Encodes the source of one `respond` call. It splits large events, and throws `InvalidSource` for a stream that would
 * otherwise end as `done` without its content. It buffers at most one unfinished SSE block.
 */
export class RouteEncoder {
  #maxEventBytes;
  #pending = '';
  /** The last character of `#pending`. Reading it from that string would copy the string for every chunk. */
  #last = '';
  #hasEvent = false;
  #hasEventObject = false;
  /** The beginning of the first block that is not SSE. */
  #strayText = '';

  constructor(maxEventBytes = kDefaultMaxEventBytes) {
    if (!(typeof maxEventBytes === 'number' && maxEventBytes >= kMinEventBytes)) {
      throw new TypeError(`maxEventBytes: expected a number of at least ${kMinEventBytes}, got ${maxEventBytes}`);
    }
    this.#maxEventBytes = maxEventBytes;
  }

  /**
   * Yields SSE blocks. Invalid UTF-8 becomes U+FFFD, as it would in the client.
   * @param {Pieces} source
   * @param {AbortSignal} signal
   */
  async *bytesOf(source, signal) {
    // The iterator of a Node.js stream would close it only when the next chunk arrives.
    signal.addEventListener('abort', () => /** @type {{ destroy?(): void }} */ (source)?.destroy?.());
    const decoder = new TextDecoder();
    for await (const bytes of bytesOf(source, 'events', signal, (chunk) => this.#convert(chunk))) {
      yield* this.#feed(decoder.decode(bytes, { stream: true }));
    }
    if (!signal.aborted) yield this.#finish(this.#pending + decoder.decode());
  }

  /** @param {any} chunk */
  #convert(chunk) {
    if (!isEventObject(chunk)) return chunk;
    if (this.#pending.trim()) throw notAnEvent(this.#pending);
    const { event, data } = chunk;
    if (/[\r\n]/.test(event)) throw new InvalidSource('source: expected an event name without line breaks');
    this.#hasEventObject = true;
    return blockOf({ event, data: typeof data === 'string' ? data : JSON.stringify(data ?? null) });
  }

  /** @param {string} chunk */
  *#feed(chunk) {
    const text = this.#last + chunk;
    let start = this.#last.length;
    for (const match of text.matchAll(kBlockEnd)) {
      const end = match.index + match[0].length;
      yield* this.#encode(this.#pending + text.slice(start, end));
      this.#pending = '';
      start = end;
    }
    this.#pending += text.slice(start);
    this.#last = this.#pending ? text.slice(-1) : '';
    if (this.#pending.length > kMaxJoinedBytes) throw tooLarge();
  }

  /**
   * @param {string} block
   * @returns {Generator<Uint8Array, void, void>}
   */
  *#encode(block) {
    if (kDataLine.test(block)) this.#hasEvent = true;
    else if (!kFieldOrBlank.test(block)) this.#strayText ||= block.slice(0, 300);
    const bytes = encoder.encode(block);
    if (bytes.length <= this.#maxEventBytes) return yield bytes;
    if (bytes.length > kMaxJoinedBytes) throw tooLarge();
    let event = { event: '', data: '' };
    new EventParser().feed(block, ({ type, data }) => (event = { event: type, data }));
    if (!event.data) return yield bytes;
    for (const part of splitEvent(event, this.#maxEventBytes)) yield encoder.encode(blockOf(part));
  }

  /** @param {string} rest A final block without its blank line. The node decides whether it was truncated. */
  #finish(rest) {
    const hasEvent = this.#hasEvent || kDataLine.test(rest);
    const strayText = kFieldOrBlank.test(rest) ? this.#strayText : rest;
    if (strayText && (!hasEvent || this.#hasEventObject)) throw notAnEvent(strayText);
    if (!hasEvent) throw new InvalidSource(kEmptyMessage);
    const bytes = encoder.encode(rest);
    if (bytes.length > this.#maxEventBytes) throw new InvalidSource('the source has ended in the middle of an event');
    return bytes;
  }
}

/**
 * True for a plain object, from any realm, that describes an event instead of being its data.
 * @param {any} chunk
 */
function isEventObject(chunk) {
  if (typeof chunk?.event !== 'string' || !('data' in chunk)) return false;
  const prototype = Object.getPrototypeOf(chunk);
  const isPlain = !prototype || !Object.getPrototypeOf(prototype);
  return isPlain && Object.keys(chunk).every((name) => kFields.includes(name));
}

/** @param {string} text Only the backend's log shows it. */
function notAnEvent(text) {
  const message = 'source: expected Server-Sent Events such as "data: Hello\\n\\n", got other text';
  return new InvalidSource(message, { cause: text.slice(0, 300) });
}

const tooLarge = () =>
  new InvalidSource(
    `source: expected events of at most ${kMaxJoinedBytes >> 20} MiB; send a URL instead of the content`,
  );
