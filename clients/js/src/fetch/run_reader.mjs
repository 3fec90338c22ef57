import { parseJson } from '../refusal.mjs';
import { linkedController, sleep } from '../server/abort.mjs';
import { Lost, Stopped, Unavailable } from '../server/errors.mjs';
import { readEvents } from '../server/reader.mjs';
import { covers, raise } from '../vector.mjs';
import { runStatus } from './run_status.mjs';
/** @import { Nodes } from '../server/nodes.mjs' */
/** @import { ReadEvent } from '../server/reader.mjs' */
/** @import { Vector } from '../vector.mjs' */

/** The delay before each further pass. The list starts over whenever a pass delivers a new event. */
const kPassDelaysMs = [0, 500, 1000, 2000];
/** How long a stream may deliver no event before the run's status is checked. */
const kIdleMs = 3000;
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
 * Yields each event of one run once and in order, as an SSE block, or throws.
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

  async *blocks() {
    // The first connection gives up sooner, because its failure usually means a wrong URL or CORS setting.
    let connectMs = Math.min(this.#retryMs, this.#nodes.retryTimeoutMs);
    let start = kBeginning;
    for (;;) {
      const error = yield* this.#pass(start, connectMs);
      this.#signal.throwIfAborted();
      if (!error) return;
      if (this.#failures === kPassDelaysMs.length) throw error;
      if (this.#failures > 0) this.#nodes.leave(this.#nodes.current);
      start = this.#startAfter(error);
      await sleep(kPassDelaysMs[this.#failures++], this.#signal);
      connectMs = this.#retryMs;
    }
  }

  /**
   * Goes back no further than necessary, because a long run is slow to read again, and may have lost its beginning.
   * @param {Error} error `Unavailable` if the stream has only stalled.
   */
  #startAfter(error) {
    if (this.#failures >= kPassesBeforeRestart) return kBeginning;
    return error instanceof Unavailable ? this.#delivered : this.#checkpoints.older;
  }

  /**
   * Returns nothing if the run is complete, and an error if another pass may succeed. It throws permanent errors.
   * @param {Position} start
   * @param {number} connectMs
   * @returns {AsyncGenerator<string, Error | undefined, void>}
   */
  async *#pass(start, connectMs) {
    let { count, checksum } = start;
    const seen = { ...start.seen };
    for await (const event of this.#consecutiveEvents(start, seen, connectMs)) {
      if (event instanceof Error) return event;
      if (event.ended) return count < this.#delivered.count ? this.#replaced() : undefined;
      const block = blockOf(event);
      count += 1;
      checksum = extendChecksum(checksum, block);
      if (count === this.#delivered.count && checksum !== this.#delivered.checksum) return this.#replaced();
      if (count <= this.#delivered.count) continue;
      this.#advance({ count, checksum, seen: { ...seen }, id: event.id, identity: event.identity });
      yield block;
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
   * Yields the run's events for as long as they are certain to be consecutive, or an error if the stream has stalled.
   * @param {Position} start
   * @param {Vector} seen It is extended with each event.
   * @param {number} retryMs
   */
  async *#consecutiveEvents(start, seen, retryMs) {
    const options = { lastEventId: start.id, withOrigin: true, retryMs, signal: this.#signal };
    const events = readEvents(this.#nodes, [this.#channel], options);
    /** @type {Origin | undefined} */
    let previous = start === kBeginning ? undefined : start;
    let hasGap = false;
    try {
      for (let event; (event = await this.#nextUnlessStalled(events, seen));) {
        if (event instanceof Error) return void (yield event);
        if (event.ended && event.ended !== 'done') throw this.#errorForEnd(event);
        // The event after a gap is still read, because it may report that the run was stopped.
        hasGap ||= event.event === 'gap';
        const isOfRun = event.ended || (event.channel && event.identity);
        if (!isOfRun) continue;
        if (hasGap) return;
        if (event.identity && covers(seen, event.identity)) continue;
        if (previous && mayRepeatBytes(previous, event)) return;
        raise(seen, event.identity ?? {});
        previous = event;
        yield event;
      }
    } finally {
      await events.return();
    }
  }

  /**
   * @param {AsyncGenerator<ReadEvent, void, void>} events
   * @param {Vector} seen
   */
  async #nextUnlessStalled(events, seen) {
    /** @type {AbortController | undefined} */
    let watch;
    let timer;
    /** @type {Promise<Error | undefined>} */
    const stalled = new Promise((resolve) => {
      timer = setTimeout(() => {
        watch = linkedController(this.#signal);
        resolve(this.#detectStall(seen, watch.signal));
      }, kIdleMs);
    });
    try {
      return await Promise.race([events.next().then(({ value }) => value || undefined), stalled]);
    } finally {
      clearTimeout(timer);
      watch?.abort();
    }
  }

  /**
   * Polls for as long as the model is merely silent. A stream alone cannot tell that from an unknown run, and takes two
   * heartbeats to detect a dead connection.
   * @param {Vector} seen
   * @param {AbortSignal} signal
   */
  async #detectStall(seen, signal) {
    while (!signal.aborted) {
      const { state, newest = {} } = await runStatus(this.#nodes, this.#channel, { signal, retryMs: this.#retryMs });
      if (state === 'unknown') return this.#lost('the cluster has no such run; it may have expired or been deleted');
      const isBehind = state === 'ended' || !covers(seen, newest);
      // A stream that is behind may be reconnecting, or receiving a large event, so each pass waits longer for it.
      await sleep(isBehind ? kIdleMs * 2 ** this.#failures : kIdleMs, signal);
      if (!isBehind) continue;
      return new Unavailable(`${this.#channel}: the run's events do not arrive; check that no proxy buffers them`);
    }
  }

  /** @param {ReadEvent} end */
  #errorForEnd({ ended, data }) {
    if (ended === 'stopped') return new Stopped(`${this.#channel}: the response was stopped`);
    return this.#lost(parseJson(data)?.detail ?? 'the backend has stopped writing it');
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
 * The block has no `id:` line. TanStack AI would conclude that the backend can resume, and call it again after an error.
 * @param {ReadEvent} event
 */
function blockOf({ event, data }) {
  return `${event === 'message' ? '' : `event: ${event}\n`}data: ${data.replaceAll('\n', '\ndata: ')}\n\n`;
}

/**
 * One step of FNV-1a for each character.
 * @param {number} checksum
 * @param {string} text
 */
function extendChecksum(checksum, text) {
  for (let i = 0; i < text.length; i += 1) checksum = Math.imul(checksum ^ text.charCodeAt(i), 0x01000193);
  return checksum;
}
