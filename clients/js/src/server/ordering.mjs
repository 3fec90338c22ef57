import { Unavailable } from './errors.mjs';
import { Slots } from './slots.mjs';

const kMaxRequests = 32;
const kMaxCallsPerChannel = 100_000;
/** More than one channel can hold, so that a single full channel does not block the others. */
const kMaxCalls = 200_000;
const kMaxMergedLines = 500;
const kMaxMergedLength = 64 << 10;

/**
 * A call of the client.
 * @template T
 * @typedef {object} Call
 * @property {readonly string[]} channels The channels that it changes. With none, it waits only for a slot.
 * @property {number} [retryMs] Its own retry timeout.
 * @property {string} [line] Set for a publish that may share a request with its neighbors in the channel's queue.
 * @property {(turn: Turn, lines: string[]) => Promise<T[]>} send Makes the requests. It returns one result, or one for
 *   each of `lines` if the call has a `line`.
 */

/**
 * @typedef {object} Queued
 * @property {Call<any>} call
 * @property {number} queuedAt
 * @property {number} retryMs
 * @property {boolean} [hasExpired] It was rejected while it waited, and must not be sent.
 * @property {number} blockers In how many of its channels an earlier call is not finished.
 * @property {() => void} start
 * @property {(result: any) => void} resolve
 * @property {(error: unknown) => void} reject
 */

/** @typedef {{ error: Unavailable, since: number, at: number }} Outage A request was retried from `since` to `at`. */
/** @typedef {{ calls: Queued[], outage?: Outage }} ChannelQueue */

/**
 * Makes the calls for each channel take effect in the order in which they were made. A call starts when all earlier
 * calls for its channels are finished, including their retries, and none of their abandoned attempts can still be
 * applied. It does no I/O, and all times are those of `performance.now()`.
 */
export class Ordering {
  /** @type {Map<string, ChannelQueue>} */
  #queues = new Map();
  /** @type {Map<string, number>} By channel, until when an abandoned attempt may still be applied. */
  #holds = new Map();
  #calls = 0;
  slots = new Slots(kMaxRequests);
  /** @type {Outage | undefined} Set while no request of any channel succeeds. */
  outage;
  /** When a request last succeeded. */
  succeededAt = 0;

  /** @param {number} retryMs The default retry timeout. */
  constructor(retryMs, maxCallsPerChannel = kMaxCallsPerChannel, maxCalls = kMaxCalls) {
    this.retryMs = retryMs;
    this.maxCallsPerChannel = maxCallsPerChannel;
    this.maxCalls = maxCalls;
  }

  /**
   * Queues the call, and returns its result. Throws `Unavailable` if too many calls are waiting.
   * @template T
   * @param {Call<T>} call
   * @returns {Promise<T>}
   */
  run(call) {
    // Cloudflare Workers cancel pending I/O when the incoming request that started it ends. A queue that several
    // requests share could then stall forever, so each call gets its own.
    const isWorker = globalThis.navigator?.userAgent === 'Cloudflare-Workers';
    return (isWorker ? new Ordering(this.retryMs) : this).#enqueue(call);
  }

  /**
   * @template T
   * @param {Call<T>} call
   * @returns {Promise<T>}
   */
  #enqueue(call) {
    return new Promise((resolve, reject) => {
      const full = call.channels.find((name) => this.#queues.get(name)?.calls.length === this.maxCallsPerChannel);
      if (full !== undefined) {
        throw new Unavailable(`channel: ${this.maxCallsPerChannel} calls already wait for "${full}"; await some first`);
      }
      if (this.#calls === this.maxCalls) {
        throw new Unavailable(`client: ${this.maxCalls} calls are already waiting; await some first`);
      }
      this.#calls += 1;
      const { retryMs = this.retryMs } = call;
      /** @type {Queued} */
      const queued = { call, retryMs, queuedAt: performance.now(), blockers: 0, start: () => {}, resolve, reject };
      // Start the call through a promise, so that it runs in its caller's async context and not in the previous call's.
      new Promise((start) => (queued.start = () => start(undefined))).then(() => this.#send(queued));
      for (const name of call.channels) {
        const queue = this.#queues.get(name) ?? { calls: [] };
        this.#queues.set(name, queue);
        if (queue.calls.push(queued) > 1) queued.blockers += 1;
      }
      if (queued.blockers === 0) this.#startAfterHolds(queued);
    });
  }

  /** @param {Queued} queued */
  #startAfterHolds(queued) {
    const until = queued.call.channels.reduce((latest, name) => Math.max(latest, this.#holds.get(name) ?? 0), 0);
    const ms = until - performance.now();
    if (ms > 0) setTimeout(queued.start, ms);
    else queued.start();
  }

  /** @param {Queued} first */
  async #send(first) {
    const queues = first.call.channels.map((name) => /** @type {ChannelQueue} */ (this.#queues.get(name)));
    const group = first.call.line === undefined || first.hasExpired ? [first] : mergeable(queues[0].calls);
    const turn = new Turn(this, group[group.length - 1].queuedAt, queues, first.retryMs);
    try {
      const lines = group.flatMap(({ call }) => call.line ?? []);
      const results = first.hasExpired ? [] : await first.call.send(turn, lines);
      group.forEach(({ resolve }, i) => resolve(results[i]));
    } catch (error) {
      for (const { reject } of group) reject(error);
    }
    this.#calls -= group.length;
    this.#hold(first.call.channels, turn.holdUntil);
    for (const [i, { calls }] of queues.entries()) {
      calls.splice(0, group.length);
      if (calls.length === 0) this.#queues.delete(first.call.channels[i]);
      else if (--calls[0].blockers === 0) this.#startAfterHolds(calls[0]);
    }
  }

  /**
   * @param {readonly string[]} channels
   * @param {number} until
   */
  #hold(channels, until) {
    const now = performance.now();
    for (const [name, time] of this.#holds) {
      if (time > now) break;
      this.#holds.delete(name);
    }
    if (until <= now) return;
    for (const name of channels) {
      this.#holds.delete(name);
      this.#holds.set(name, until);
    }
  }
}

/**
 * The publishes at the front of a channel's queue that fit into one request, and have the same retry timeout.
 * @param {Queued[]} calls
 */
function mergeable(calls) {
  let length = 0;
  const end = calls.findIndex(({ call: { line }, retryMs, hasExpired }, i) => {
    length += line?.length ?? Infinity;
    const isFull = i === kMaxMergedLines || length > kMaxMergedLength;
    return i > 0 && (isFull || hasExpired || retryMs !== calls[0].retryMs);
  });
  return end < 0 ? [...calls] : calls.slice(0, end);
}

/**
 * The state of the call that is being sent, through which its requests report to the `Ordering`.
 *
 * Waiting behind requests that succeed does not count toward a call's retry timeout, so a long queue does not fail by
 * itself. Waiting behind one that gives up does count, so during an outage the whole queue fails in about one retry
 * timeout.
 */
export class Turn {
  /** The next call for these channels must not start before this time. */
  holdUntil = 0;
  /** @type {{ until: number, offsetMs: number }[]} When each abandoned attempt expires, and its clock offset. */
  abandoned = [];
  /** @type {number | undefined} When the retry timeout of the current request began, once it has had a slot. */
  since;
  #ordering;
  #queuedAt;
  #queues;

  /**
   * @param {Ordering} ordering
   * @param {number} queuedAt
   * @param {ChannelQueue[]} queues
   * @param {number} retryMs
   */
  constructor(ordering, queuedAt, queues, retryMs) {
    this.retryMs = retryMs;
    this.#ordering = ordering;
    this.#queuedAt = queuedAt;
    this.#queues = queues;
  }

  /**
   * Runs one attempt in a slot. Throws instead if the retry timeout ran out while the call waited.
   * @template T
   * @param {() => Promise<T>} attempt
   */
  attempt(attempt) {
    return this.#ordering.slots.run(() => {
      const since = this.#startOfTimeout();
      this.since ??= since;
      return attempt();
    }, this.since !== undefined);
  }

  /** A request has succeeded, so the cluster works. */
  succeeded() {
    this.#ordering.outage = undefined;
    this.#ordering.succeededAt = performance.now();
    this.completed();
  }

  /** A request has received its final response. */
  completed() {
    this.since = undefined;
    for (const queue of this.#queues) queue.outage = undefined;
  }

  /**
   * An attempt has failed. Waiting calls with a shorter retry timeout do not wait for all of this call's retries.
   * @param {Unavailable} error
   */
  failed(error) {
    const now = performance.now();
    for (const { calls } of this.#queues) {
      for (const queued of calls) {
        if (queued.retryMs >= this.retryMs) continue;
        if (now - Math.max(queued.queuedAt, this.since ?? now) < queued.retryMs) continue;
        queued.hasExpired = true;
        queued.reject(error);
      }
    }
  }

  /** @param {Unavailable} error A request has used up its retry timeout. */
  gaveUp(error) {
    const at = performance.now();
    const since = this.since ?? at;
    for (const queue of this.#queues) queue.outage = { error, since, at };
    // A rate limit is not an outage of the cluster: the node may still accept requests for other channels.
    if (error.status === 429) return;
    const { outage, succeededAt } = this.#ordering;
    this.#ordering.outage = { error, since: Math.max(Math.min(since, outage?.since ?? since), succeededAt), at };
  }

  #startOfTimeout() {
    const now = performance.now();
    let since = now;
    for (const { outage } of [...this.#queues, this.#ordering]) {
      if (!outage || outage.at < this.#queuedAt) continue;
      since = Math.min(since, Math.max(this.#queuedAt, outage.since));
      if (now - since >= this.retryMs) throw outage.error;
    }
    return since;
  }
}
