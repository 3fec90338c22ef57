import { parseVector } from './vector.mjs';
/** @import { Ending } from './index.mjs' */
/** @import { Vector } from './vector.mjs' */

/**
 * An event, with the metadata from the node's comments. Publishers cannot write comments, so the metadata is trusted.
 * @typedef {object} StreamEvent
 * @property {string} id
 * @property {string} type
 * @property {string} data
 * @property {boolean} [cut] The data was truncated.
 * @property {Ending} [reason] Only the end of a run has one.
 * @property {string[]} [channels] Missing if the event applies to all channels.
 * @property {boolean} [restricted] Set for an event with several channels. Older nodes do not send it.
 * @property {Vector} [identity] Missing for events that the node generates, such as `gap`.
 */

/** Parses an event stream (WHATWG HTML 9.2.6) from chunks of text. */
export class EventParser {
  /** The ID to resume from. */
  lastId;
  /** @type {number | null} */
  retry = null;
  /** True if nothing has arrived since the end of a run. */
  behindEnd = false;
  #maxLength;
  #rest = '';
  #afterCr = false;
  /** @type {Partial<StreamEvent>} */
  #block = {};

  /** `most` is the maximum number of characters to keep of a line, and of an event's data. */
  constructor({ most = Infinity, lastId = '' } = {}) {
    this.#maxLength = most;
    this.lastId = lastId;
  }

  /**
   * @param {string} chunk
   * @param {(event: StreamEvent) => void} onEvent
   * @param {(word: string, text: string) => void} onNote Receives the name and value of each `id:` line, and of two SSE
   *   comments with version vectors: `: had` (the events that the client had when the stream opened) and `: current`
   *   (the events that the node had when the stream caught up).
   */
  feed(chunk, onEvent, onNote = () => {}) {
    const text = this.#afterCr && chunk.startsWith('\n') ? chunk.slice(1) : chunk;
    if (chunk) this.#afterCr = chunk.endsWith('\r');
    const lines = text.split(/\r\n|\n|\r/);
    lines[0] = this.#rest + lines[0];
    const rest = lines.pop() ?? '';
    for (const line of lines) {
      this.behindEnd = line === '' && this.#block.reason !== undefined;
      if (line === '') this.#endBlock(onEvent);
      else this.#parseField(line, onNote);
    }
    this.#rest = this.#shortened(rest);
  }

  /** Discards the incomplete event of a broken stream. */
  broken() {
    this.#rest = '';
    this.#afterCr = false;
    this.#block = {};
    this.behindEnd = false;
  }

  /**
   * @param {string} line
   * @param {(word: string, text: string) => void} onNote
   */
  #parseField(line, onNote) {
    const block = this.#block;
    const [field, value = ''] = line.split(/: ?([^]*)/);
    if (field === 'data') block.data = this.#shortened(block.data === undefined ? value : `${block.data}\n${value}`);
    if (field === 'event') block.type = value;
    if (field === 'retry' && /^\d+$/.test(value)) this.retry = Number(value);
    if (field === '') this.#parseComment(value, onNote);
    if (field === 'id' && !value.includes('\0')) {
      block.id = value;
      onNote(field, value);
    }
  }

  /**
   * @param {string} comment
   * @param {(word: string, text: string) => void} onNote
   */
  #parseComment(comment, onNote) {
    const block = this.#block;
    const [word, text = ''] = comment.split(/ ([^]*)/);
    if (word === 'ended' && text) block.reason = /** @type {Ending} */ (text);
    if (word === 'channel') block.channels = [...(block.channels ?? []), text];
    if (word === 'restricted') block.restricted = text === 'true';
    if (word === 'identity') block.identity = parseVector(text);
    // The `id:` line before `: current` is the stream's position. Apply it now, because for some kinds of client the
    // node sends no empty line to end the block.
    if (word === 'current') this.lastId = block.id ?? this.lastId;
    if (word === 'had' || word === 'current') onNote(word, text);
  }

  /** @param {(event: StreamEvent) => void} onEvent */
  #endBlock(onEvent) {
    const { id = this.lastId, type, data, cut = false, ...comments } = this.#block;
    this.#block = {};
    this.lastId = id;
    if (data === undefined || type === 'sse-cluster-position') return;
    onEvent({ id, type: type || 'message', data, cut, ...comments });
  }

  /** @param {string} text */
  #shortened(text) {
    if (text.length > this.#maxLength) this.#block.cut = true;
    return text.slice(0, this.#maxLength);
  }
}
