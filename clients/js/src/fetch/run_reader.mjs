import { parseJson } from '../refusal.mjs';
import { sleep } from '../server/abort.mjs';
import { Lost, Stopped } from '../server/errors.mjs';
import { parseDetail } from '../server/source_errors.mjs';
import { covers, raise } from '../vector.mjs';
import { RunFeed, isOfRun } from './run_feed.mjs';
/** @import { Nodes } from '../server/nodes.mjs' */
/** @import { ReadEvent } from '../server/reader.mjs' */
/** @import { Vector } from '../vector.mjs' */

/** The delay before each further pass. The list starts over whenever a pass delivers a new event. */
const kPassDelaysMs = [0, 500, 1000, 2000];
/** How many of the further passes begin at a recent position. The others begin with the run's first event. */
const kPassesBeforeRestart = 3;
/** The distance between checkpoints. It is several seconds of a model's output, and more than a peer usually lacks. */
const kCheckpointEvents = 256;

/** @typedef {Pick<ReadEvent, 'identity' | 'connection'>} Origin */

/**
 * The point after an event. `count`, `checksum` and `seen` cover the whole run up to there.
 * @typedef {{ id?: string, identity?: Vector, count: number, checksum: number, seen: Vector }} Position
 */

/** @type {Position} */
const kBeginning = { count: 0, checksum: 0, seen: {} };

/**
 * Yields each event of one run once and in order, or throws.
 *
 * A *pass* reads the run from one position, and resumes when its connection breaks. If there is any doubt that the
 * stream continues exactly where it was, a new pass begins further back, and skips the events that were already
 * delivered. Only their number and checksum are kept.
 */
export class RunReader {
  #nodes;
  #channel;
  #retryMs;
  #signal;
  #delivered = kBeginning;
  #checkpoints = { older: kBeginning, newer: kBeginning };
  /** The number of passes that have failed since the last new event. */
  #failures = 0;

  /**
   * @param {Nodes} nodes
   * @param {string} channel
   * @param {{ retryMs: number, signal: AbortSignal }} options `retryMs` is the longest outage to wait for.
   */
  constructor(nodes, channel, { retryMs, signal }) {
    this.#nodes = nodes;
    this.#channel = channel;
    this.#retryMs = retryMs;
    this.#signal = signal;
  }

  async *events() {
    // The first connection gives up sooner, because its failure usually means a wrong URL or CORS setting.
    let connectMs = Math.min(this.#retryMs, this.#nodes.retryTimeoutMs);
    let start = kBeginning;
    for (;;) {
      const error = yield* this.#pass(start, connectMs);
      this.#signal.throwIfAborted();
      if (!error) return;
      if (this.#failures === kPassDelaysMs.length) throw error;
      if (this.#failures > 0) this.#nodes.leave(this.#nodes.current);
      // A long run is slow to read again and may have lost its beginning, so go back no further than necessary.
      start = this.#failures < kPassesBeforeRestart ? this.#checkpoints.older : kBeginning;
      await sleep(kPassDelaysMs[this.#failures++], this.#signal);
      connectMs = this.#retryMs;
    }
  }

  /**
   * Returns nothing if the run is complete, and an error if another pass may succeed. It throws permanent errors.
   * @param {Position} start
   * @param {number} connectMs
   * @returns {AsyncGenerator<ReadEvent, Error | undefined, void>}
   */
  async *#pass(start, connectMs) {
    let { count, checksum } = start;
    const seen = { ...start.seen };
    for await (const event of this.#consecutiveEvents(start, seen, connectMs)) {
      if (event instanceof Error) return event;
      if (event.ended) return count < this.#delivered.count ? this.#replaced() : undefined;
      count += 1;
      checksum = extendChecksum(checksum, `${event.event}\n${event.data}\r`);
      if (count === this.#delivered.count && checksum !== this.#delivered.checksum) return this.#replaced();
      if (count <= this.#delivered.count) continue;
      this.#advance({ count, checksum, seen: { ...seen }, id: event.id, identity: event.identity });
      yield event;
    }
    return this.#lost('some of its events have expired or are missing; load the saved response instead');
  }

  /** @param {Position} next */
  #advance(next) {
    const { newer } = this.#checkpoints;
    const isDue = next.count - newer.count > kCheckpointEvents;
    // A pass could not begin between two epochs; see `mayRepeatBytes`.
    if (isDue && epochOf(this.#delivered) === epochOf(next)) {
      this.#checkpoints = { older: newer, newer: this.#delivered };
    }
    this.#delivered = next;
    this.#failures = 0;
  }

  /**
   * Yields the run's events for as long as they are certain to be consecutive, or an error if the run is unknown.
   * @param {Position} start
   * @param {Vector} seen It is extended with each event.
   * @param {number} connectMs
   */
  async *#consecutiveEvents(start, seen, connectMs) {
    const options = { lastId: start.id, seen, connectMs, retryMs: this.#retryMs, signal: this.#signal };
    /** @type {Origin | undefined} */
    let previous = start === kBeginning ? undefined : start;
    let hasGap = false;
    for await (const event of new RunFeed(this.#nodes, this.#channel, options).events()) {
      if (event.ended && event.ended !== 'done') throw this.#errorForEnd(event);
      // The event after a gap is still read, because it may report that the run was stopped.
      hasGap ||= event.event === 'gap';
      if (!isOfRun(event)) continue;
      if (hasGap) return;
      if (event.identity && covers(seen, event.identity)) continue;
      if (previous && mayRepeatBytes(previous, event)) return;
      raise(seen, event.identity ?? {});
      previous = event;
      yield event;
    }
    yield this.#lost('the cluster has no such run; it may have expired or been deleted');
  }

  /** @param {ReadEvent} end */
  #errorForEnd({ ended, data }) {
    if (ended === 'stopped') return new Stopped(`${this.#channel}: the response was stopped`);
    const detail = parseJson(data)?.detail ?? 'the backend has stopped writing it';
    return Object.assign(this.#lost(detail), parseDetail(detail));
  }

  #replaced() {
    return this.#lost('another run has replaced it');
  }

  /** @param {string} reason */
  #lost(reason) {
    return new Lost(`${this.#channel}: the response is lost: ${reason}`);
  }
}

/**
 * A writer that moves to another relay node resends the bytes that this node lacks, and they get new identities. A node
 * removes such duplicates within one stream, but cannot always know what a reader has received from a different node.
 * @param {Origin} previous
 * @param {Origin} next
 */
function mayRepeatBytes(previous, next) {
  return previous.connection !== next.connection && epochOf(previous) !== epochOf(next);
}

/** @param {Origin} origin */
const epochOf = ({ identity = {} }) => Object.keys(identity)[0];

/**
 * One step of FNV-1a for each character.
 * @param {number} checksum
 * @param {string} text
 */
function extendChecksum(checksum, text) {
  for (let i = 0; i < text.length; i += 1) checksum = Math.imul(checksum ^ text.charCodeAt(i), 0x01000193);
  return checksum;
}
