import { parseJson } from './refusal.mjs';
import { covers, parseVector, raise } from './vector.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { Vector } from './vector.mjs' */

/** How far a subscription has read. `id` says where to resume, and `seen` tells the events that then come again. */
export class Position {
  /**
   * The events that it has got, and those from before its start.
   * @type {Vector}
   */
  seen = {};
  /**
   * A reload loses the text of a run. Until the page has it again, this says how far that replay has come.
   * @type {Position | null}
   */
  replay = null;
  /** @type {Vector} The events up to its first ID. */
  #had = {};
  #knowsStart = false;
  #hasEvents = false;

  /** Without an id it starts now, and a run at its beginning. */
  constructor(id = '') {
    this.id = id;
  }

  /**
   * Notes an event. False if it is a repeat.
   * @param {Vector} [identity]
   */
  add(identity) {
    const isNew = !identity || !covers(this.seen, identity);
    raise(this.seen, identity);
    this.#hasEvents ||= isNew;
    return isNew;
  }

  /** Call it after `isUnknownId`. From then on, no event counts as a duplicate of one that came before. */
  forgetSeen() {
    this.seen = {};
  }

  /**
   * True if both IDs count in the same sequence, and `id` comes before this position.
   * @param {string} id
   */
  isAheadOf(id) {
    const isPlain = (/** @type {string} */ each) => isNodeId(each) && !each.includes('~');
    return id !== this.id && isPlain(id) && isPlain(this.id) && covers(parseVector(this.id), parseVector(id));
  }

  /**
   * Moves to the ID of a shared stream, unless that stream is behind. The ID must stay as high as `seen`, because the
   * node needs it to detect that the event log has lost events that this subscription has received.
   * @param {string} id
   */
  follow(id) {
    if (!this.isAheadOf(id)) this.id = id;
  }

  /**
   * Notes what lies before its start, which a node that lags may still send. Later vectors of a node do not count: they
   * include pieces of a run that this node has left out, and that another one may send in place of its own.
   * @param {'had' | 'current'} comment
   * @param {Vector} vector
   */
  noteStart(comment, vector) {
    if (this.#knowsStart) return;
    if (comment === 'had' && !this.#hasEvents) raise(this.#had, vector);
    raise(this.seen, vector);
    this.#knowsStart = comment === 'current';
  }

  /**
   * True if the node has said that the event comes before this position's first ID.
   * @param {Vector} [identity]
   */
  startedAfter(identity) {
    return identity !== undefined && covers(this.#had, identity);
  }

  /**
   * Keeps it for the page that this tab loads next.
   * @param {Platform['storage']} storage
   * @param {string} key
   */
  save(storage, key) {
    storage.set(key, this.id);
    storage.set(`${key} had`, this.id && JSON.stringify(this.seen));
    storage.set(`${key} events`, this.#hasEvents ? 'true' : '');
  }

  /**
   * @param {Platform['storage']} storage
   * @param {string} key
   * @param {boolean} mayHaveRuns
   */
  static restore(storage, key, mayHaveRuns) {
    const position = new Position(storage.get(key));
    const seen = parseJson(storage.get(`${key} had`)) ?? {};
    if (!position.id || Object.keys(seen).length === 0) return position;
    position.noteStart('current', seen);
    position.#hasEvents = storage.get(`${key} events`) === 'true';
    if (mayHaveRuns && position.#hasEvents) position.replay = new Position();
    return position;
  }
}

/**
 * True for the gap by which a node reports that it does not know the last event ID. An event log may then have lost its
 * newest events, so new events can have lower numbers than old ones of the same epoch.
 * @param {StreamEvent} event
 */
export function isUnknownId({ type, data }) {
  return type === 'gap' && parseJson(data)?.reason === 'unknown-id';
}

/**
 * An id that a node has made resumes any list of channels. A publisher's own id, such as `7`, does not: in another
 * channel it is unknown, or names another event.
 * @param {string} id
 */
export function isNodeId(id) {
  return /^\d+-[0-9a-v]{8}(~\d+-[0-9a-v]{8})?$/.test(id);
}
