import { Stopped, Unavailable } from './errors.mjs';
import { kSilenceMs, uploadMs } from './exchange.mjs';
import { errorOf, isTimeout } from './failures.mjs';
import { publishPath, randomId } from './nodes.mjs';
import { fixedBody, streamedBody } from './request_body.mjs';
import { Retries } from './retries.mjs';
/** @import { Backlog } from './backlog.mjs' */
/** @import { Written } from './index.mjs' */
/** @import { Call, Nodes, Reply } from './nodes.mjs' */
/** @import { RequestBody } from './request_body.mjs' */

/** Well below the 1 MiB that nginx accepts by default. */
const kMaxRequestBytes = 256 << 10;
const kMinRequestBytes = 1 << 10;
const kIdleMs = 1000;
/** Behind a load balancer, only some attempts may reach a node that works, for example during a rolling upgrade. */
const kAttemptsPerWriterTimeout = 20;
/** How often nodes may report another run, without progress in between, before this one counts as replaced. */
const kMaxConflicts = 20;
const kUpgradeMessage = 'write needs a node that is newer than version 0.2.0; upgrade the nodes';

/**
 * @typedef {object} UploadConfig
 * @property {string} channel
 * @property {string} contentType
 * @property {boolean} hasLines True if a node stores only complete lines.
 * @property {boolean} replaces True to replace the channel's previous run.
 * @property {string} run
 * @property {number} writerTimeoutMs
 * @property {number} windowMs
 * @property {number} [ttlMs]
 * @property {number} [retryMs]
 */

/**
 * Uploads the backlog of one run, with one short PUT at a time. All requests have the same idempotency key and name
 * their offset, so a late or duplicated request adds nothing.
 *
 * Every request has `end=pause`, except the one that `complete` sends after all chunks were delivered. A request that
 * is aborted or truncated, by this process or by a proxy, therefore cannot complete the run.
 */
export class Upload {
  #nodes;
  #backlog;
  #config;
  #retries;
  #key = randomId();
  #isOpen = false;
  #hasMetOldNode = false;
  /** The offset up to which a node has received the run. It is beyond `backlog.confirmed` after an unfinished line. */
  #delivered = 0;
  /** The highest value that `#delivered` has had. */
  #furthest = 0;
  /** The limit for the new bytes of one request. It adapts to the speed of the link and to the node's rate limits. */
  #requestBytes = kMaxRequestBytes;
  /** The next four counters are reset whenever the upload makes progress. */
  #failures = 0;
  #timeouts = 0;
  #rewinds = 0;
  #conflicts = 0;

  /**
   * @param {Nodes} nodes
   * @param {Backlog} backlog
   * @param {UploadConfig} config
   */
  constructor(nodes, backlog, config) {
    this.#nodes = nodes;
    this.#backlog = backlog;
    this.#config = config;
    this.#retries = new Retries(nodes, config.retryMs);
  }

  /** Begins the run with an empty request. */
  async open() {
    try {
      while (!this.#isOpen) await this.#attempt('pause', fixedBody(this.#backlog, 0));
    } catch (error) {
      if (!this.#hasMetOldNode || !(error instanceof Unavailable) || error.detail === kUpgradeMessage) throw error;
      const detail = `${kUpgradeMessage} (last error: ${error.detail})`;
      throw Object.assign(new Unavailable(detail, error.status, error.code), { cause: error });
    }
    this.#onProgress();
    this.#retries.limitBackoff(this.#config.writerTimeoutMs / kAttemptsPerWriterTimeout);
  }

  /** Sends chunks as they arrive. Returns when the backlog is closed and a node has received all of it. */
  async deliver() {
    const backlog = this.#backlog;
    for (;;) {
      await this.#waitForChunks();
      if (backlog.isClosed && this.#delivered === backlog.end) return;
      const timeouts = this.#timeouts;
      await this.#attempt('pause', this.#nextBody());
      // A request that timed out may only have been slow. An empty request returns the node's offset, and restarts the
      // writer timeout. It is sent only after every other timeout: otherwise a round-robin balancer with two nodes
      // could send all empty requests to the healthy node, and all chunks to the dead one.
      if (this.#timeouts > timeouts && this.#timeouts % 2 === 1) {
        await this.#attempt('pause', fixedBody(backlog, backlog.confirmed));
      }
    }
  }

  /**
   * Ends the run as `done`. The request is empty, unless the run ends with an unfinished line.
   * @returns {Promise<Written>}
   */
  async complete() {
    for (;;) {
      await this.deliver();
      const result = await this.#attempt('true', fixedBody(this.#backlog, this.#backlog.end));
      if (result) return { bytes: result.bytes, events: result.events, id: result.id };
    }
  }

  /** Also returns when an empty request is due, which keeps the run alive and detects a stop. */
  async #waitForChunks() {
    const backlog = this.#backlog;
    const isIdle = () => this.#delivered === backlog.end && !backlog.isClosed;
    if (!isIdle() || this.#failures > 0) return;
    const { windowMs, writerTimeoutMs } = this.#config;
    let isDue = false;
    const onDue = () => {
      isDue = true;
      backlog.wake();
    };
    const timer = setTimeout(onDue, Math.min(Math.max(kIdleMs, windowMs), writerTimeoutMs / 3));
    while (isIdle() && !isDue) await backlog.changed();
    clearTimeout(timer);
  }

  #nextBody() {
    const backlog = this.#backlog;
    const { hasLines, windowMs, writerTimeoutMs } = this.#config;
    const limit = this.#delivered + this.#requestBytes;
    if (this.#delivered === backlog.end) return fixedBody(backlog, backlog.confirmed);
    if (backlog.end > limit) return fixedBody(backlog, hasLines ? backlog.endOfLines(this.#delivered, limit) : limit);
    // A retry is not streamed, so that its response comes at once.
    if (backlog.isClosed || windowMs === 0 || this.#failures > 0) return fixedBody(backlog, backlog.end);
    // A buffering proxy forwards nothing until the body ends, so the body must end well within the writer timeout.
    return streamedBody(backlog, limit, Math.min(windowMs, writerTimeoutMs / 3));
  }

  /**
   * Sends one request. Returns the node's result, or undefined if the request failed and a retry is due.
   * @param {'pause' | 'true'} end
   * @param {RequestBody} body
   * @returns {Promise<Written | undefined>}
   */
  async #attempt(end, body) {
    const node = this.#nodes.current;
    const began = performance.now();
    let reply;
    try {
      reply = await this.#put(node, end, body).finally(body.close);
      if (reply.status >= 300) return void this.#onRejected(reply);
      this.#onAccepted(reply, body, performance.now() - began - body.streamsMs);
      return reply.body;
    } catch (error) {
      this.#failures += 1;
      if (error instanceof Stopped) error.bytes = Math.max(this.#backlog.confirmed, reply?.body.bytes ?? 0);
      if (isTimeout(error)) this.#onTimeout(body);
      return void (await this.#retries.after(node, error, reply?.headers));
    }
  }

  /**
   * @param {string} node
   * @param {'pause' | 'true'} end
   * @param {RequestBody} body
   */
  async #put(node, end, body) {
    const { channel, contentType, replaces, run, ttlMs, writerTimeoutMs } = this.#config;
    const offset = this.#backlog.confirmed;
    // Once the run is open, any other run on the channel is a newer one, which must not be replaced.
    const isNew = replaces && !this.#isOpen ? 'true' : undefined;
    // Without `resume`, a request at offset 0 would start the run again after its channel was deleted.
    const resume = this.#isOpen ? 'true' : undefined;
    const query = { end, run, new: isNew, resume, ttl: durationOf(ttlMs), writer_timeout: durationOf(writerTimeoutMs) };
    const headers = { 'content-type': contentType, 'idempotency-key': this.#key, 'upload-offset': `${offset}` };
    /** @type {Call} */
    const call = { method: 'PUT', headers, body: body.content, duplex: 'half', redirect: 'manual' };
    // A request exceeds `#requestBytes` only for a long line, which cannot be split. Allow extra time for the excess.
    const sendingMs = uploadMs(Math.max(body.end - offset - this.#requestBytes, 0), this.#timeouts > 0);
    return this.#nodes.attempt(node + publishPath(channel, query), call, this.#silenceMs, body.streamsMs + sendingMs);
  }

  /** Short enough to fail over within the writer timeout. It grows if all nodes are slow, as with slow storage. */
  get #silenceMs() {
    const rounds = Math.min(Math.floor(this.#timeouts / Math.max(this.#nodes.count, 2)), 2);
    return Math.min(Math.max(this.#config.writerTimeoutMs / 4, 1000), kSilenceMs) * 2 ** rounds;
  }

  /**
   * @param {Reply} reply
   * @param {RequestBody} body
   * @param {number} waitedMs
   */
  #onAccepted({ status, body: { bytes } }, body, waitedMs) {
    const backlog = this.#backlog;
    if (!Number.isInteger(bytes) || bytes < backlog.confirmed || bytes > backlog.end) {
      throw new Unavailable(`the response has status ${status}, but is incomplete or not from a node`, status);
    }
    const wasFull = body.end - backlog.confirmed > this.#requestBytes / 2;
    const wasFast = waitedMs < this.#silenceMs / 4;
    if (wasFull && wasFast) this.#requestBytes = Math.min(2 * this.#requestBytes, kMaxRequestBytes);
    this.#isOpen = true;
    this.#delivered = Math.max(this.#delivered, body.end, bytes);
    backlog.confirm(bytes);
    // A successful empty request does not count as progress while chunks are waiting. Otherwise the retry timeout would
    // never expire if only the requests with chunks failed.
    if (this.#delivered <= this.#furthest && (this.#delivered < backlog.end || backlog.isClosed)) return;
    this.#furthest = Math.max(this.#furthest, this.#delivered);
    this.#onProgress();
  }

  #onProgress() {
    this.#failures = this.#timeouts = this.#rewinds = this.#conflicts = 0;
    this.#retries.reset();
  }

  /**
   * Throws, unless the next request can follow at once.
   * @param {Reply} reply
   */
  #onRejected({ status, body: problem }) {
    if (isFromOldNode(problem)) {
      this.#hasMetOldNode = true;
      throw new Unavailable(kUpgradeMessage, status);
    }
    if (problem.code === 'offset-mismatch') return this.#rewind(problem.bytes);
    if (problem.code === 'new-required' && this.#isOpen) throw this.#errorForOtherRun(status, problem.code);
    // The token may have expired during the request. The next request gets a fresh one.
    if (status !== 401 || !this.#isOpen || this.#failures > 0) throw errorOf(status, problem);
    this.#failures += 1;
  }

  /**
   * The node has another run and does not know this one. With the relay, the node may just be lagging, so the error is
   * temporary at first.
   * @param {number} status
   * @param {string} code
   */
  #errorForOtherRun(status, code) {
    if (++this.#conflicts > kMaxConflicts) return new Stopped('channel: a new run has replaced this one', status, code);
    return new Unavailable('channel: the node has another run, and does not know this one', status, code);
  }

  /** @param {number} offset The node has only this many bytes, for example after a failover. */
  #rewind(offset) {
    const backlog = this.#backlog;
    const unavailable = (/** @type {string} */ reason) =>
      new Unavailable(`write: the node has only ${offset} bytes of the run, and ${reason}`, 409, 'offset-mismatch');
    if (!(offset >= backlog.first && offset < backlog.confirmed)) throw unavailable('the next ones are not retained');
    backlog.confirm(offset);
    this.#delivered = offset;
    if (this.#rewinds++ > 0) throw unavailable('resending them has not helped');
  }

  /** @param {RequestBody} body */
  #onTimeout(body) {
    this.#timeouts += 1;
    const isLarge = body.end - this.#backlog.confirmed > kMinRequestBytes;
    if (isLarge) this.#requestBytes = Math.max(this.#requestBytes >> 4, kMinRequestBytes);
  }
}

/**
 * A 0.2.0 node sends no error codes. It rejects `end=pause`, and its other errors for a PUT have `bytes`.
 * @param {{ code?: string, detail?: string, bytes?: number }} problem
 */
function isFromOldNode({ code, detail, bytes }) {
  return code === undefined && (`${detail}`.startsWith('end:') || bytes !== undefined);
}

/** @param {number | undefined} ms */
const durationOf = (ms) => (ms === undefined ? undefined : `${Math.round(ms)}ms`);
