import { linkedController, sleep } from '../server/abort.mjs';
import { readEvents } from '../server/reader.mjs';
import { covers } from '../vector.mjs';
import { isRunOpen, pollRun } from './run_status.mjs';
/** @import { Nodes } from '../server/nodes.mjs' */
/** @import { ReadEvent } from '../server/reader.mjs' */
/** @import { Vector } from '../vector.mjs' */
/** @import { Poll } from './run_status.mjs' */

/** How long a stream may be silent before a poll checks it. A long poll waits for the same time. */
const kIdleMs = 3000;
/** How much longer than that poll the stream may take, before it counts as stalled. */
const kHeadStartMs = 1000;
/** After this time, streaming is tried again. */
const kPollingMs = 300_000;
/** Lets tokens accumulate, so that a fast model does not cause a request for each one. */
const kPollPauseMs = 100;

/** @type {WeakMap<Nodes, number>} Until when the responses of one `resumableFetch` are read by polling. */
const pollUntil = new WeakMap();

/** @typedef {Poll & { isUnknown?: boolean }} Check `isUnknown` means that the node has no such run. */

/**
 * Downloads a run from one position, for one pass of a `RunReader`. It reads a stream, replaces a dead connection, and
 * changes to long polling if a proxy buffers the stream. The events can include gaps and duplicates.
 */
export class RunFeed {
  #nodes;
  #channel;
  #seen;
  #retryMs;
  #signal;
  /** The retry timeout of the next stream or long poll. It becomes `#retryMs` once a node has responded. */
  #connectMs;
  #lastId;
  /** The number of the stream or poll that has delivered the latest event. */
  #connection = 0;
  #stalls = 0;
  #hasStreamed = false;
  /** @type {((connection: number) => void) | undefined} Called when a part of an event arrives. */
  #onProgress;

  /**
   * @param {Nodes} nodes
   * @param {string} channel
   * @param {{ lastId?: string, seen: Vector, connectMs: number, retryMs: number, signal: AbortSignal }} options The
   *   caller extends `seen` with each event.
   */
  constructor(nodes, channel, { lastId, seen, connectMs, retryMs, signal }) {
    this.#nodes = nodes;
    this.#channel = channel;
    this.#lastId = lastId;
    this.#seen = seen;
    this.#connectMs = connectMs;
    this.#retryMs = retryMs;
    this.#signal = signal;
  }

  /**
   * Yields events until the caller stops at the run's end. It returns if the node has no such run.
   * @returns {AsyncGenerator<ReadEvent, void, void>}
   */
  async *events() {
    /** @type {string | undefined} The node whose last response was cut off at the size limit of a poll. */
    let unfinishedAt;
    for (;;) {
      const isPolling = performance.now() < (pollUntil.get(this.#nodes) ?? 0);
      const poll = isPolling ? await this.#longPoll() : yield* this.#streamUntilStalled();
      if (!poll || poll.isUnknown) return;
      this.#connectMs = this.#retryMs;
      // The reader distrusts a change of writer between two connections. Every pass would be cut off at the same event,
      // so the rest from the same node counts as the same connection.
      if (!isPolling || poll.node !== unfinishedAt) this.#connection += 1;
      unfinishedAt = poll.isCurrent ? undefined : poll.node;
      for (const event of poll.events) {
        this.#signal.throwIfAborted();
        yield { ...event, connection: this.#connection };
      }
      if (poll.events.length > 0) this.#lastId = poll.lastId;
      if (poll.isCurrent || poll.events.length === 0) await sleep(kPollPauseMs, this.#signal);
    }
  }

  /** @returns {Promise<Check>} */
  async #longPoll() {
    const options = { lastId: this.#lastId, waitMs: kIdleMs, retryMs: this.#connectMs, signal: this.#signal };
    const poll = await pollRun(this.#nodes, this.#channel, options);
    return poll.events.some(isOfRun) ? poll : this.#check(this.#lastId, this.#signal);
  }

  /**
   * Returns the poll that has overtaken the stream, so that its events are not downloaded again.
   * @returns {AsyncGenerator<ReadEvent, Check | undefined, void>}
   */
  async *#streamUntilStalled() {
    const first = this.#connection + 1;
    this.#hasStreamed = false;
    const stream = readEvents(this.#nodes, [this.#channel], {
      lastEventId: this.#lastId,
      withOrigin: true,
      retryMs: this.#connectMs,
      signal: this.#signal,
      onChunk: (text, connection) => {
        this.#hasStreamed = true;
        // Heartbeats are whole lines. They are no progress, because an unknown run has them too.
        if (!text.endsWith('\n')) this.#onProgress?.(connection);
      },
    });
    try {
      for (;;) {
        const next = await this.#nextUnlessStalled(stream);
        if (!next || 'events' in next) return next;
        this.#lastId = next.id;
        this.#connection = first + (next.connection ?? 0);
        yield { ...next, connection: this.#connection };
      }
    } finally {
      await stream.return();
    }
  }

  /**
   * @param {AsyncGenerator<ReadEvent, void, void>} stream
   * @returns {Promise<ReadEvent | Check | undefined>}
   */
  async #nextUnlessStalled(stream) {
    let cancelWatch = () => {};
    try {
      return await new Promise((resolve, reject) => {
        cancelWatch = this.#watch(resolve, reject);
        /** @type {number | undefined} */
        let receiving;
        this.#onProgress = (connection) => {
          // A proxy that cuts off every stream within the same event would otherwise keep this waiting forever.
          if (connection !== (receiving ??= connection)) return;
          cancelWatch();
          cancelWatch = this.#watch(resolve, reject);
        };
        stream.next().then(({ value }) => resolve(value || undefined), reject);
      });
    } finally {
      this.#onProgress = undefined;
      cancelWatch();
    }
  }

  /**
   * Starts to check the stream after `kIdleMs`. Returns a function that cancels this.
   * @param {(poll: Check) => void} onStall
   * @param {(error: unknown) => void} onError
   */
  #watch(onStall, onError) {
    /** @type {AbortController | undefined} */
    let checking;
    const timer = setTimeout(() => {
      const { signal } = (checking = linkedController(this.#signal));
      this.#detectStall(signal).then(onStall, (error) => signal.aborted || onError(error));
    }, kIdleMs);
    return () => {
      clearTimeout(timer);
      checking?.abort();
    };
  }

  /**
   * Polls for as long as the model is merely silent. A stream alone cannot tell that from an unknown run, and takes two
   * heartbeats to detect a dead connection.
   * @param {AbortSignal} signal
   */
  async #detectStall(signal) {
    for (let lastId = this.#lastId; ; await sleep(kIdleMs, signal)) {
      const poll = await this.#check(lastId, signal);
      if (poll.isUnknown) return poll;
      const hasNews = poll.events.some((event) => this.#isNew(event));
      if (hasNews || !this.#hasStreamed) await sleep(kHeadStartMs, signal);
      signal.throwIfAborted();
      if (hasNews || !this.#hasStreamed) {
        // One stall of a working stream is usually a change of network, which a new stream fixes.
        if (!this.#hasStreamed || ++this.#stalls > 1) pollUntil.set(this.#nodes, performance.now() + kPollingMs);
        return poll;
      }
      // Another relay node may return duplicates. The next poll skips them, unless it would also skip a gap.
      if (poll.events.length > 0 && !poll.events.some(({ event }) => event === 'gap')) lastId = poll.lastId;
    }
  }

  /**
   * Polls without waiting. The run's state is requested first, so that a run that has just ended shows its end.
   * @param {string | undefined} lastId
   * @param {AbortSignal} signal
   * @returns {Promise<Check>}
   */
  async #check(lastId, signal) {
    const options = { lastId, retryMs: this.#retryMs, signal };
    const isOpen = await isRunOpen(this.#nodes, this.#channel, options);
    const poll = await pollRun(this.#nodes, this.#channel, options);
    return { ...poll, isUnknown: !isOpen && !poll.events.some(isOfRun) };
  }

  /** @param {ReadEvent} event */
  #isNew(event) {
    return isOfRun(event) && (Boolean(event.ended) || !covers(this.#seen, event.identity ?? {}));
  }
}

/**
 * False for gaps and broadcasts.
 * @param {ReadEvent} event
 */
export const isOfRun = (event) => Boolean(event.ended || (event.channel && event.identity));
