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

/**
 * Yields each event of one run once and in order, as an SSE block, or throws.
 *
 * A *pass* reads the run from its beginning, and resumes when its connection breaks. If there is any doubt that the
 * stream continues exactly where it was, a new pass begins, which skips the events that were already delivered. Only
 * their number and checksum are kept.
 */
export class RunReader {
  #nodes;
  #channel;
  #retryMs;
  #signal;
  #delivered = { count: 0, checksum: 0 };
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
    for (;;) {
      const error = yield* this.#pass(connectMs);
      this.#signal.throwIfAborted();
      if (!error) return;
      if (this.#failures === kPassDelaysMs.length) throw error;
      if (this.#failures > 0) this.#nodes.leave(this.#nodes.current);
      await sleep(kPassDelaysMs[this.#failures++], this.#signal);
      connectMs = this.#retryMs;
    }
  }

  /**
   * Returns nothing if the run is complete, and an error if another pass may succeed. It throws permanent errors.
   * @param {number} connectMs
   * @returns {AsyncGenerator<string, Error | undefined, void>}
   */
  async *#pass(connectMs) {
    const read = { count: 0, checksum: 0 };
    for await (const event of this.#consecutiveEvents(connectMs)) {
      if (event instanceof Error) return event;
      if (event.ended) return read.count < this.#delivered.count ? this.#replaced() : undefined;
      const block = blockOf(event);
      read.count += 1;
      read.checksum = extendChecksum(read.checksum, block);
      if (read.count === this.#delivered.count && read.checksum !== this.#delivered.checksum) return this.#replaced();
      if (read.count <= this.#delivered.count) continue;
      this.#delivered = { ...read };
      this.#failures = 0;
      yield block;
    }
    return this.#lost('some of its events have expired or are missing; load the saved response instead');
  }

  /**
   * Yields the run's events for as long as they are certain to be consecutive, or an error if the stream has stalled.
   * @param {number} retryMs
   */
  async *#consecutiveEvents(retryMs) {
    const events = readEvents(this.#nodes, [this.#channel], { withOrigin: true, retryMs, signal: this.#signal });
    /** @type {Vector} */
    const seen = {};
    /** @type {ReadEvent | undefined} */
    let previous;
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
 * @param {ReadEvent} previous
 * @param {ReadEvent} next
 */
function mayRepeatBytes(previous, next) {
  const epochOf = (/** @type {ReadEvent} */ { identity = {} }) => Object.keys(identity)[0];
  return previous.connection !== next.connection && epochOf(previous) !== epochOf(next);
}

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
