import { NodeClock, kClockErrorMs } from './clock.mjs';
import { Unavailable } from './errors.mjs';
import { Retries, errorOf, kAnswerMs, replyOf, sleep } from './nodes.mjs';
import { Ordering } from './ordering.mjs';
/** @import { Call, Nodes, Reply } from './nodes.mjs' */
/** @import { Call as OrderedCall, Turn } from './ordering.mjs' */

/** An attempt's deadline comes this long before its timeout, which leaves time for the response. */
const kResponseMs = 1000;
/** A large body extends the timeout, as if it were uploaded at this speed. */
const kSlowBytesPerMs = 32;
/** The longest that a channel is held in addition because a deadline was set by a clock that was ahead. */
const kMaxExtraHoldMs = 60_000;
/** The codes by which Node.js and Bun report that no connection was made. */
const kNotConnected = ['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'ConnectionRefused'];

/**
 * Sends the requests that publish or remove. Each attempt has a `Publish-Deadline`, after which nodes reject it. If an
 * attempt is abandoned, the next call for its channels waits until that deadline has passed, so the attempt can never
 * undo that call.
 */
export class Changes {
  #nodes;
  #ordering;
  #clock = new NodeClock();

  /** @param {Nodes} nodes */
  constructor(nodes) {
    this.#nodes = nodes;
    this.#ordering = new Ordering(nodes.patienceMs);
  }

  /**
   * As `Ordering.run`.
   * @template T
   * @param {OrderedCall<T>} call
   */
  inOrder(call) {
    // A Worker cancels the I/O of a request when that ends, so a queue that several requests share could stall forever.
    const isWorker = globalThis.navigator?.userAgent === 'Cloudflare-Workers';
    return (isWorker ? new Ordering(this.#nodes.patienceMs) : this.#ordering).run(call);
  }

  /**
   * As `Nodes.request`, for a call that has its turn.
   * @param {Turn} turn
   * @param {string} path
   * @param {Call & { body?: string }} call
   * @param {object} how
   * @param {(reply: Reply) => void} [how.check]
   * @param {typeof errorOf} [how.refusalOf]
   */
  async request(turn, path, call, { check = () => {}, refusalOf = errorOf } = {}) {
    // A large batch takes several requests, and an abandoned part must not undo the next one either.
    if (turn.holdUntil > performance.now()) await sleep(turn.holdUntil - performance.now());
    /** @type {Retries | undefined} */
    let retries;
    for (;;) {
      let node = '';
      let reply;
      try {
        reply = await turn.attempt(async () => {
          node = this.#nodes.current;
          const first = await this.#attempt(turn, node + path, call);
          // The first rejection may only mean that the clocks differ, which is corrected now.
          return isPastDeadline(first) ? this.#attempt(turn, node + path, call) : first;
        });
        if (reply.status >= 300) throw refusalOf(reply.status, reply.body);
        check(reply);
        turn.succeeded();
        return reply;
      } catch (error) {
        if (!node) throw error;
        retries ??= new Retries(this.#nodes, undefined, turn.since);
        await retries.after(node, error, reply?.headers).catch((final) => {
          if (final instanceof Unavailable) turn.gaveUp(final);
          else turn.completed();
          throw final;
        });
      }
    }
  }

  /**
   * @param {Turn} turn
   * @param {string} url
   * @param {Call & { body?: string }} call
   */
  async #attempt(turn, url, call) {
    const timeoutMs = kAnswerMs + Math.floor(new Blob([call.body ?? '']).size / kSlowBytesPerMs);
    const validMs = timeoutMs - kResponseMs;
    const began = performance.now();
    const { offsetMs } = this.#clock;
    const abandon = () => turn.abandoned.push({ until: began + validMs + kClockErrorMs, offsetMs });
    const headers = { ...call.headers, 'publish-deadline': `${this.#clock.now() + validMs}` };
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const reply = await replyOf(await this.#nodes.open(url, { ...call, headers, signal }));
      if (isPastDeadline(reply)) this.#clock.set(reply.body.now);
      else this.#clock.check(reply.headers.get('node-time'), performance.now() - began);
      if (isFromProxy(reply)) abandon();
      return reply;
    } catch (error) {
      if (error instanceof Unavailable && mayHaveConnected(error)) abandon();
      throw error;
    } finally {
      this.#updateHold(turn);
    }
  }

  /**
   * If the clock has turned out to be ahead, the deadlines of the abandoned attempts pass that much later.
   * @param {Turn} turn
   */
  #updateHold(turn) {
    for (const { until, offsetMs } of turn.abandoned) {
      const aheadMs = Math.min(Math.max(offsetMs - this.#clock.offsetMs, 0), kMaxExtraHoldMs);
      turn.holdUntil = Math.max(turn.holdUntil, until + aheadMs);
    }
  }
}

/** @param {Reply} reply */
function isPastDeadline({ status, body }) {
  return status === 503 && Number.isFinite(body.now);
}

/**
 * True if a proxy has given up on the request, which may still be on its way to a node.
 * @param {Reply} reply
 */
function isFromProxy({ status, body }) {
  return (status >= 500 || status === 408 || status === 499) && body.detail === undefined;
}

/** @param {any} error Its `cause` is what `fetch` has thrown. */
function mayHaveConnected({ cause }) {
  return !kNotConnected.includes(cause?.cause?.code ?? cause?.code);
}
