import { parseVector } from './vector.mjs';
/** @import { Ending } from './index.mjs' */
/** @import { Vector } from './vector.mjs' */

/**
 * An event, with what the node's comments say about it. No publisher can write a comment.
 * @typedef {object} StreamEvent
 * @property {string} id
 * @property {string} type
 * @property {string} data
 * @property {boolean} [cut] The data was longer than the parser keeps.
 * @property {Ending} [reason] Only the end of a run has one.
 * @property {string[]} [channels] None for an event to all channels.
 * @property {boolean} [restricted] Of an event for several channels. Older nodes do not tell.
 * @property {Vector} [identity] None for the node's own events, such as `gap`.
 */

/** Parses an event stream (WHATWG HTML 9.2.6) from pieces of its text. */
export class EventParser {
  /** The id to resume from. */
  lastId;
  /** @type {number | null} */
  retry = null;
  /** True if nothing has come since the end of a run. */
  behindEnd = false;
  #most;
  #rest = '';
  #afterCr = false;
  /** @type {Partial<StreamEvent>} */
  #block = {};

  /** `most`: how many characters of a line, and of an event's data, are kept. */
  constructor({ most = Infinity, lastId = '' } = {}) {
    this.#most = most;
    this.lastId = lastId;
  }

  /**
   * @param {string} piece
   * @param {(event: StreamEvent) => void} onEvent
   * @param {(word: string, text: string) => void} onNote Gets each line `id:`, and the comments `had` and `current`.
   */
  feed(piece, onEvent, onNote = () => {}) {
    const text = this.#afterCr && piece.startsWith('\n') ? piece.slice(1) : piece;
    if (piece) this.#afterCr = piece.endsWith('\r');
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

  /** Forgets the unfinished event of a stream that broke. */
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
    // The id before this comment is a position, which some kinds of client get without an empty line.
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
    if (text.length > this.#most) this.#block.cut = true;
    return text.slice(0, this.#most);
  }
}
