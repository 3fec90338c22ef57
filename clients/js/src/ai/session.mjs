import { sleep } from '../server/abort.mjs';
import { Lost, Stopped, Unavailable } from '../server/errors.mjs';
import { createRunName, stateOf, summarizePrompt } from './protocol.mjs';
import { Incomplete, ResponseReader } from './reader.mjs';
import { ToolLocks, tryLock } from './tool_lock.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { ChatChannel } from './channel.mjs' */
/** @import { Follower } from './follower.mjs' */
/** @import { Chunks, Sending } from './index.mjs' */
/** @import { Prompt } from './protocol.mjs' */

/**
 * A continuation is a request that sends tool results. The tab that requested the previous run sends it at once, and
 * other tabs wait for one to two times this long.
 */
const kYieldMs = 1000;
/** How long a page keeps reading after it has stopped the response. */
const kStopMs = 1000;
const kMaxSeenRuns = 100;

/**
 * One chat in one page: sends its requests, and supplies the streams that `useChat` reads.
 * At most one reader is open at a time, and it belongs to `run`.
 */
export class ChatSession {
  /** @type {string | undefined} The run that was displayed or requested last. */
  run;
  /** @type {string | undefined} The last run whose whole response is in the page's messages. */
  completeRun;
  /** @type {Follower | undefined} */
  follower;
  /** @type {Promise<unknown>} Settles when no request is on its way to the backend. */
  posted = Promise.resolve();
  /** @type {((signal?: AbortSignal) => Chunks) | undefined} The follower's stream for the next call by `useChat`. */
  prepared;
  #startTimeoutMs;
  #toolLocks = new ToolLocks();
  /** @type {string | undefined} */
  #requestedRun;
  /** @type {ResponseReader | undefined} */
  #reader;
  /** @type {string | undefined} */
  #stoppedRun;
  /** @type {Set<string>} Runs that must not be displayed again if a lagging node or a late announcement names them. */
  #seen = new Set();

  /**
   * @param {ChatChannel} channel
   * @param {number} startTimeoutMs
   */
  constructor(channel, startTimeoutMs) {
    this.channel = channel;
    this.#startTimeoutMs = startTimeoutMs;
  }

  get isReading() {
    return this.#reader?.isClosed === false;
  }

  /** Whether the page has requested a run that has not begun. */
  get isWaiting() {
    return this.isReading && !this.#reader?.hasBegun;
  }

  /** Whether the run that the page waits for has been announced. */
  get isAboutToBegin() {
    return this.isReading && this.#reader?.isAnnounced;
  }

  /** Whether the run completes approved tool calls, whose parts must therefore stay in the last message. */
  get respondsToApproval() {
    const { message, states } = this.#reader?.prompt ?? {};
    return message ? hasNewApproval(message) : Boolean(states?.includes('approval-responded'));
  }

  /** @param {string} run */
  knows(run) {
    return this.#seen.has(run) || (this.isReading && run === this.run);
  }

  /** @param {string} run */
  markSeen(run) {
    this.#seen.add(run);
    if (this.#seen.size > kMaxSeenRuns) this.forget([...this.#seen][0]);
  }

  /** @param {string} run */
  forget(run) {
    this.#seen.delete(run);
  }

  /** @param {string} run */
  onAnnounced(run) {
    if (run === this.run) this.#reader?.onAnnounced();
    // Send the stop again. A node keeps a stop for a run that has not begun for only 30 seconds, and the backend may
    // have queued the request for longer.
    if (run === this.#stoppedRun) this.channel.stop(run).catch(() => {});
  }

  /**
   * Makes `reader` the one that the chat displays.
   * @param {ResponseReader} reader
   */
  switchTo(reader) {
    this.#reader?.close();
    this.#reader = reader;
    this.run = reader.run;
    if (this.completeRun === reader.run) this.completeRun = undefined;
    if (reader.hasBegun) this.markSeen(reader.run);
  }

  close() {
    this.#reader?.close();
    this.follower?.close();
    this.#toolLocks.release();
  }

  claimTools() {
    return this.run === undefined || this.#toolLocks.claim(this.run, this.run === this.#requestedRun);
  }

  /**
   * Requests a response, and returns its stream.
   * @param {Sending} sending
   * @param {(run: string) => Promise<void>} post Sends the request to the backend.
   */
  async send({ messages, trigger, abortSignal }, post) {
    if (this.prepared) return this.#takePrepared(abortSignal);
    const last = messages.at(-1);
    const isContinuation = trigger === 'submit-message' && last?.role === 'assistant' && this.run !== undefined;
    const shouldYield = isContinuation && this.run !== this.#requestedRun && !hasNewApproval(last);
    if (this.run !== this.completeRun) this.follower?.suspectStaleMessages();
    const run = createRunName(this.run, isContinuation);
    const lockName = `continuation of ${this.run}`;
    const isRival = (/** @type {string} */ other) => isContinuation && !this.knows(other);
    const reader = new ResponseReader(this.channel, run, { timeoutMs: this.#startTimeoutMs, isRival });
    const prompt = summarizePrompt(messages);
    this.switchTo(reader);
    this.#requestedRun = run;
    this.#closeOnAbort(reader, abortSignal);
    try {
      if (shouldYield) await this.#yieldToOtherTabs(reader, lockName);
      else if (isContinuation) void tryLock(lockName, reader.signal);
      const posted = post(run);
      this.posted = posted.catch(() => {});
      await posted;
    } catch (error) {
      reader.close();
      throw errorForChat(error);
    }
    return streamOf(this.#read(reader, prompt), reader);
  }

  /**
   * The stream of a response that is in progress or has failed, from its beginning. Returns null if there is none,
   * or if the follower will display it.
   * @param {AbortSignal} [signal]
   */
  async resume(signal) {
    if (this.prepared) return this.#takePrepared(signal);
    const { run, ended = 'lost' } = await this.channel.status();
    if (!run || ended !== 'lost' || signal?.aborted) return null;
    const reader = new ResponseReader(this.channel, run);
    this.switchTo(reader);
    const stream = this.streamFor(reader, signal);
    const prompt = await reader.open().catch(() => undefined); // the stream reports the error
    if (!prompt || !this.follower || reader.isClosed) return stream;
    if ((prompt.message ?? prompt).role !== 'assistant') {
      this.follower.removePartialResponse(prompt);
      return stream;
    }
    // The response extends an earlier message, which a resumed stream would empty. Let the follower display it.
    reader.close();
    this.forget(run);
    this.follower.check();
    return null;
  }

  async stop() {
    await sleep(0); // `useChat` may be about to send a request
    const reader = this.#reader;
    if (this.isWaiting) this.#stoppedRun = this.run;
    await this.channel.stop(this.run);
    // Close the reader if it does not end by itself. It may be far behind, or the run may have been stopped before its
    // first line, in which case the reader never sees the run's end.
    void sleep(kStopMs).then(() => {
      if (!reader || reader.isClosed) return;
      reader.close();
      this.follower?.suspectStaleMessages();
      this.follower?.check();
    });
  }

  /**
   * @param {ResponseReader} reader
   * @param {AbortSignal} [signal]
   */
  streamFor(reader, signal) {
    this.#closeOnAbort(reader, signal);
    return streamOf(this.#read(reader), reader);
  }

  /** @param {AbortSignal} [signal] */
  #takePrepared(signal) {
    const prepared = /** @type {(signal?: AbortSignal) => Chunks} */ (this.prepared);
    this.prepared = undefined;
    return prepared(signal);
  }

  /**
   * @param {ResponseReader} reader
   * @param {AbortSignal} [signal] Aborted by `chat.stop()`, after which the page must not display the run.
   */
  #closeOnAbort(reader, signal) {
    signal?.addEventListener('abort', () => {
      if (!reader.isClosed) this.markSeen(reader.run);
      reader.close();
    });
  }

  /**
   * Every tab that displays a response runs `sendAutomaticallyWhen`. The tab that requested the response continues it
   * at once. The other tabs wait for a random time, and continue the response only if no tab has done so. `writeAnswer`
   * rejects any remaining duplicates.
   * @param {ResponseReader} reader
   * @param {string} lockName Held by a tab of this browser whose continuation may not have begun yet.
   */
  async #yieldToOtherTabs(reader, lockName) {
    await sleep(kYieldMs * (1 + Math.random()), reader.signal);
    const hasLock = await tryLock(lockName, reader.signal);
    const status = reader.isClosed ? undefined : await this.channel.status(reader.signal).catch(() => undefined);
    const hasRival = !hasLock || (status?.run !== undefined && !this.knows(status.run));
    if (hasRival) this.follower?.check();
    if (hasRival || reader.isClosed) throw new Stopped('another tab has continued the response');
  }

  /**
   * @param {ResponseReader} reader
   * @param {Prompt} [requested] The prompt, if this page has sent it.
   */
  async *#read(reader, requested) {
    try {
      if (await reader.open()) {
        this.markSeen(reader.run);
        if (requested) this.follower?.onRequestedRunBegun();
      }
      yield* reader.chunks();
      this.completeRun = reader.run;
    } catch (caught) {
      const error = caught instanceof Incomplete ? await this.#showSaved(reader, requested).catch((e) => e) : caught;
      if (error instanceof Unavailable) this.forget(reader.run);
      if (error instanceof Stopped && !reader.isClosed) this.follower?.check();
      throw error;
    } finally {
      this.follower?.onResponseEnded();
    }
  }

  /**
   * Waits for the end of a response that cannot be read completely, and then displays the saved messages.
   * @param {ResponseReader} reader
   * @param {Prompt} [requested]
   * @returns {Promise<Error>} The error that ends the stream. `Stopped` is not displayed.
   */
  async #showSaved(reader, requested) {
    const status = await reader.waitForEnd();
    const isShown = await this.follower?.showSavedResponse(reader, reader.prompt ?? requested ?? status?.prompt);
    if (status?.ended === 'lost') return new Lost('the response was interrupted');
    if (!isShown) return new Incomplete();
    this.completeRun = reader.run;
    return new Stopped('the saved response is displayed');
  }
}

/**
 * Only a person approves a tool call, and only in one tab, so that request need not wait for other tabs.
 * @param {UIMessage} message
 */
function hasNewApproval({ parts = [] }) {
  return parts.some((part) => stateOf(part) === 'approval-responded');
}

/**
 * A stop must look like `chat.stop()`. After a normal end, `useChat` might send the results of tools.
 * @param {unknown} error
 */
function errorForChat(error) {
  return error instanceof Stopped ? new DOMException(error.message, 'AbortError') : error;
}

/**
 * @param {AsyncGenerator<UIMessageChunk, void, void>} chunks
 * @param {ResponseReader} reader
 * @returns {Chunks}
 */
function streamOf(chunks, reader) {
  /** @param {ReadableStreamDefaultController<UIMessageChunk>} stream */
  const pull = async (stream) => {
    try {
      const next = await chunks.next();
      if (!next.done) return stream.enqueue(next.value);
      stream.close();
    } catch (error) {
      await sleep(0); // a stream that fails drops the chunks that `useChat` has not processed yet
      stream.error(errorForChat(error));
    }
    reader.close();
  };
  return new ReadableStream({ pull, cancel: () => reader.close() }, { highWaterMark: 0 });
}
