import { parseJson } from './refusal.mjs';
import { covers, parseVector, raise } from './vector.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { Vector } from './vector.mjs' */

/** A subscription's position. `id` is where it resumes, and `seen` identifies the duplicates that may then arrive. */
export class Position {
  /**
   * The events that the subscription has received, and those that precede its start.
   * @type {Vector}
   */
  seen = {};
  /**
   * The progress of the replay that restores the text of a run after a page reload. Null if no replay is pending.
   * @type {Position | null}
   */
  replay = null;
  /** @type {Vector} The events up to the position's first ID. */
  #had = {};
  #knowsStart = false;
  #hasEvents = false;

  /** Without an ID, the subscription starts now, or at the beginning of a run. */
  constructor(id = '') {
    this.id = id;
  }

  /**
   * Records an event. Returns false if it is a duplicate.
   * @param {Vector} [identity]
   */
  add(identity) {
    const isNew = !identity || !covers(this.seen, identity);
    raise(this.seen, identity);
    this.#hasEvents ||= isNew;
    return isNew;
  }

  /** Call it after an `unknown-id` gap. No later event is then treated as a duplicate of an earlier one. */
  forgetSeen() {
    this.seen = {};
  }

  /**
   * True if both IDs belong to the same sequence, and `id` precedes this position.
   * @param {string} id
   */
  isAheadOf(id) {
    return precedes(id, this.id);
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
   * Records the events that precede the subscription's start, which a lagging node may still send. Vectors after the
   * first `current` are ignored. They also cover chunks of a run that the reporting node has omitted. Another node may
   * deliver those chunks, and they must not be dropped as duplicates then.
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
   * True if the node has reported that the event precedes this position's first ID.
   * @param {Vector} [identity]
   */
  startedAfter(identity) {
    return identity !== undefined && covers(this.#had, identity);
  }

  /**
   * Saves the position for the next page that this tab loads.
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
 * True if both IDs belong to the same sequence, and `first` comes before `second`.
 * @param {string} first
 * @param {string} second
 */
export function precedes(first, second) {
  const isPlain = (/** @type {string} */ each) => isNodeId(each) && !each.includes('~');
  return first !== second && isPlain(first) && isPlain(second) && covers(parseVector(second), parseVector(first));
}

/**
 * True for the gap with which a node reports that it does not know the last event ID. The event log may have lost its
 * newest events, so new events can have lower numbers than old ones of the same epoch.
 * @param {StreamEvent} event
 */
export function isUnknownId({ type, data }) {
  return type === 'gap' && parseJson(data)?.reason === 'unknown-id';
}

/**
 * For the gap with which a node reports a possible loss, returns the ID that the stream had reached before. For any
 * other event, returns an empty string.
 * @param {StreamEvent} event
 * @returns {string}
 */
export function idBeforeHole({ type, data, identity }) {
  const gap = type === 'gap' && !identity ? parseJson(data) : undefined;
  return gap?.reason === 'peer-hole' ? gap.last_event_id : '';
}

/**
 * True for an ID that a node has generated, which can resume any list of channels. A publisher's own ID, such as `7`,
 * cannot: in another channel it is unknown, or identifies a different event.
 * @param {string} id
 */
export function isNodeId(id) {
  return /^\d+-[0-9a-v]{8}(~\d+-[0-9a-v]{8})?$/.test(id);
}
