import { parseJson } from '../refusal.mjs';
import { linkedController, sleep } from '../server/abort.mjs';
import { Lost, Stopped } from '../server/errors.mjs';
import { Poller } from './poller.mjs';
import { follows, kMaxChunkLength, parseLine, parseRunName } from './protocol.mjs';
/** @import { UIMessageChunk } from 'ai' */
/** @import { ChatChannel, RunStatus } from './channel.mjs' */
/** @import { Line, Prompt } from './protocol.mjs' */

/** How long a node may report an earlier run before the reader concludes that its own run was replaced. */
export const kMaxLagMs = 4000;
/** How long a run that was announced or seen may be absent. Its writer retries for that long. */
export const kMaxAbsenceMs = 30_000;
/** A stream that has sent nothing of the run for this long may be connected to a node that has lost it. */
const kVerifyMs = 15_000;
/** Streams in a row that may end without progress. An evicted line rarely comes back, but a lagging node catches up. */
const kMaxFailures = { evicted: 3, interrupted: 12 };

/** The cluster no longer has the whole response. Only the saved messages can show it. */
export class Incomplete extends Lost {
  constructor() {
    super('the cluster no longer has the whole response; load the saved messages');
  }
}

/**
 * Reads one response: its prompt, then each chunk once and in order, across reconnections and lagging nodes.
 * It buffers at most one chunk. Once closed, it sends no further requests.
 */
export class ResponseReader {
  /** @type {Prompt | undefined} Set when the first line has been read. */
  prompt;
  #channel;
  #request;
  #closed = new AbortController();
  #poller = new Poller();
  #lines = this.#readLines();
  #nextNumber = 0;
  /** @type {'requested' | 'announced' | 'begun' | 'gone'} */
  #phase;
  /** @type {Promise<void> | undefined} */
  #opened;

  /**
   * @param {ChatChannel} channel
   * @param {string} run
   * @param {object} [request] Given if the run has only been requested. Otherwise a node has just reported the run.
   * @param {number} request.timeoutMs How long the run may take to begin.
   * @param {(run: string) => boolean} request.isRival Whether another run makes the request obsolete.
   */
  constructor(channel, run, request) {
    this.#channel = channel;
    this.run = run;
    this.#request = request;
    this.#phase = request ? 'requested' : 'begun';
  }

  get signal() {
    return this.#closed.signal;
  }

  get isClosed() {
    return this.signal.aborted;
  }

  get hasBegun() {
    return this.#phase === 'begun';
  }

  /** Whether the backend has announced the run, but no node has reported it yet. */
  get isAnnounced() {
    return this.#phase === 'announced';
  }

  close() {
    this.#closed.abort(new Stopped('the page has stopped reading the response'));
    this.#poller.restart();
    this.#lines.return().catch(() => {});
  }

  /** Reports that the backend has announced the run, which is therefore about to begin. */
  onAnnounced() {
    if (this.#phase !== 'requested') return;
    this.#phase = 'announced';
    this.#poller.restart();
  }

  /** Reads the prompt. Throws `Stopped`. After any other failure it returns undefined, and `chunks` throws. */
  async open() {
    this.#opened ??= this.#lines.next().then(({ value }) => void (this.prompt = value?.content));
    await this.#opened.catch((error) => error instanceof Stopped && Promise.reject(error));
    return this.prompt;
  }

  /**
   * Throws `Stopped` if the run is stopped or replaced or the reader is closed, and `Lost` or `Incomplete` if it fails.
   * @returns {AsyncGenerator<UIMessageChunk, void, void>}
   */
  async *chunks() {
    await this.open();
    await this.#opened;
    let json = '';
    for await (const { content, fragment, more } of this.#lines) {
      if (fragment === undefined) {
        yield content;
        continue;
      }
      json += fragment;
      if (json.length > kMaxChunkLength) throw new Incomplete();
      if (more) continue;
      yield JSON.parse(json);
      json = '';
    }
    this.signal.throwIfAborted();
  }

  /**
   * Skips the rest of a response that is `Incomplete`.
   * @returns {Promise<RunStatus | undefined>} Undefined if the cluster no longer knows the run.
   */
  async waitForEnd() {
    for (;;) {
      const status = await this.#waitForRun();
      if (!status || status.ended) return status;
      for await (const { line } of this.#events(1)) {
        if (line && line.run !== this.run) break;
      }
      await sleep(100, this.signal);
    }
  }

  /** @returns {AsyncGenerator<Line, void, void>} All lines but the last, which only confirms the end. */
  async *#readLines() {
    if (!this.hasBegun && !(await this.#waitForRun())) throw new Incomplete();
    for (let failures = 0; ;) {
      const before = this.#nextNumber;
      const outcome = yield* this.#readStream();
      if (outcome === 'complete') return;
      failures = this.#nextNumber > before ? 0 : failures + 1;
      if (failures >= kMaxFailures[outcome]) throw new Incomplete();
      await sleep(100 * failures, this.signal);
      if (!(await this.#waitForRun())) throw new Incomplete();
    }
  }

  /** @returns {AsyncGenerator<Line, 'complete' | 'evicted' | 'interrupted', void>} */
  async *#readStream() {
    for await (const { line, ended, data } of this.#events()) {
      if (ended === 'lost') throw new Lost(parseJson(data)?.detail ?? 'the response was interrupted');
      if (ended === 'stopped') throw new Stopped('the response was stopped');
      if (!line) continue;
      if (line.run !== this.run) break;
      if (line.number < this.#nextNumber) continue;
      if (line.number > this.#nextNumber) return 'evicted';
      if (line.content === null) return 'complete';
      this.#nextNumber += 1;
      yield line;
    }
    return 'interrupted';
  }

  /**
   * The events of one stream. An `end` event does not name its run, so `ended` is set only if a line of this run
   * precedes it without a gap.
   * @param {number} [last]
   */
  async *#events(last) {
    this.signal.throwIfAborted();
    const stream = linkedController(this.signal);
    let isOwnRun = false;
    const verify = async () => {
      if (!isOwnRun && (await this.#channel.status(stream.signal)).run !== this.run) stream.abort();
    };
    const timer = setInterval(() => verify().catch(() => {}), kVerifyMs);
    try {
      for await (const { event, data, ended } of this.#channel.events({ signal: stream.signal, last })) {
        const line = parseLine(data);
        if (line || event === 'gap') isOwnRun = line?.run === this.run;
        yield { line, data, ended: isOwnRun ? ended : undefined };
      }
    } finally {
      clearInterval(timer);
      stream.abort();
    }
  }

  /**
   * Polls until a node reports this run. A stream that is opened earlier would replay the previous run and then end.
   * @returns {Promise<RunStatus | undefined>} Undefined if the run has disappeared.
   */
  async #waitForRun() {
    for (this.#poller.restart(); this.#phase !== 'gone'; await this.#poller.pause()) {
      this.signal.throwIfAborted();
      const status = await this.#channel.status(this.signal);
      this.signal.throwIfAborted();
      if (status.run === this.run) {
        this.#phase = 'begun';
        return status;
      }
      if (status.run && this.#isReplacedBy(status.run)) throw new Stopped('another response has replaced this one');
      this.#checkTimeout();
    }
    return undefined;
  }

  /** @param {string} run */
  #isReplacedBy(run) {
    if (!this.hasBegun) return this.#request?.isRival(run);
    // The other run may be an earlier one, reported by a lagging node. It counts as newer only if it continues this
    // run, or if the node has had time to catch up.
    const isNewer = parseRunName(run).isContinuation && follows(run, this.run);
    return isNewer || this.#poller.elapsedMs > kMaxLagMs;
  }

  #checkTimeout() {
    const { elapsedMs } = this.#poller;
    const timeoutMs = this.#request?.timeoutMs ?? Infinity;
    if (this.#phase !== 'requested') {
      if (elapsedMs > kMaxAbsenceMs) this.#phase = 'gone';
    } else if (elapsedMs > timeoutMs) {
      const remedy = 'check that the backend calls writeAnswer with that channel, or raise startTimeout';
      throw new Lost(`no response has begun in ${this.#channel.name} within ${timeoutMs / 1000} s; ${remedy}`);
    }
  }
}
