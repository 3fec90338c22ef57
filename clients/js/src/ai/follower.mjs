import { sleep } from '../server/abort.mjs';
import { Stopped } from '../server/errors.mjs';
import { hasPrompt, hasResponse, indexOf, isAwaited, isNewResponse } from './messages.mjs';
import { messagesUpTo, newerOf, withSavedHistory } from './messages.mjs';
import { Poller } from './poller.mjs';
import { follows, parseRunName } from './protocol.mjs';
import { ResponseReader, kMaxAbsenceMs, kMaxLagMs } from './reader.mjs';
import { isRef, unref } from './refs.mjs';
import { warn } from './validation.mjs';
/** @import { UIMessage } from 'ai' */
/** @import { RunStatus } from './channel.mjs' */
/** @import { Chunks, FollowedChat } from './index.mjs' */
/** @import { Prompt } from './protocol.mjs' */
/** @import { ChatSession } from './session.mjs' */

/** The pauses between calls of `load` while the backend may still be saving. */
const kSavePausesMs = [250, 500, 1000, 2000];
const kMaxExpectedRuns = 16;
const kUnknownRun = '';

/**
 * Keeps a mounted chat current: displays the responses that its page has not requested, and loads the saved messages
 * when it may have missed some. Announcements are only hints, which may be late, duplicated or lost; the channel's
 * status decides. One check runs at a time, and any number of hints during it cause one more.
 */
export class Follower {
  #session;
  #chat;
  #load;
  #unsubscribe;
  #poller = new Poller();
  #closed = new AbortController();
  #isChecking = false;
  #isCheckDue = false;
  /** True until the first check succeeds. An ended run that this check finds may be much older than the messages. */
  #isFirstCheck = true;
  /** @type {Map<string, boolean>} Runs that were announced but not found yet, and whether each is overdue. */
  #expected = new Map();
  /** @type {'current' | 'unverified' | 'stale'} Unverified at first, because the Back button restores old messages. */
  #freshness = 'unverified';
  /**
   * Whether to load the saved messages when the current response ends. This is needed if displaying the response has
   * hidden later prompts, or if it has replaced a response that the page never displayed.
   */
  #loadsAfterResponse = false;

  /**
   * @param {ChatSession} session
   * @param {FollowedChat} chat
   * @param {() => Promise<UIMessage[]>} [load]
   */
  constructor(session, chat, load) {
    this.#session = session;
    this.#chat = chat;
    this.#load = load;
    this.#unsubscribe = session.channel.watch(
      (run) => this.#onAnnounced(run),
      () => this.#onGap(),
    );
    this.check();
  }

  close() {
    this.#closed.abort();
    this.#unsubscribe();
    this.#poller.restart();
  }

  /** Looks for a new run soon. */
  check() {
    this.#isCheckDue = true;
    this.#poller.restart();
    if (!this.#isChecking) void this.#checkUntilCurrent();
  }

  suspectStaleMessages() {
    if (this.#freshness === 'current') this.#freshness = 'unverified';
  }

  /** The backend has saved the page's prompt by now, so the saved history can be joined with it. */
  onRequestedRunBegun() {
    // The page's run may have replaced one that was announced and never displayed.
    this.#loadsAfterResponse ||= this.#expected.size > 0;
    if (this.#freshness !== 'current' && this.#load) this.check();
  }

  onResponseEnded() {
    if (!this.#loadsAfterResponse || !this.#load) return;
    this.suspectStaleMessages();
    this.check();
  }

  /**
   * Displays the saved messages if they contain the response that `reader` could not read.
   * @param {ResponseReader} reader
   * @param {Prompt} [prompt]
   */
  async showSavedResponse(reader, prompt) {
    /** @param {UIMessage[]} messages */
    const isSaved = (messages) => (prompt ? hasResponse(messages, prompt) : messages.at(-1)?.role === 'assistant');
    const saved = await this.#loadUntil(isSaved);
    if (!saved || !isSaved(saved) || reader.isClosed) return false;
    this.#messages = saved;
    return true;
  }

  /**
   * Removes the displayed part of a response that is about to be replayed.
   * @param {Prompt} prompt
   */
  removePartialResponse(prompt) {
    const messages = this.#messages;
    const isDisplayed = messages.at(-1)?.role === 'assistant' && messages.at(-2)?.id === prompt.id;
    if (isDisplayed) this.#messages = messages.slice(0, -1);
  }

  get #isClosed() {
    return this.#closed.signal.aborted;
  }

  /**
   * `chat.messages` of `useChat` is a snapshot from one render and may be outdated. A function that is passed to
   * `setMessages` receives the current list.
   */
  get #messages() {
    let current = unref(this.#chat.messages) ?? [];
    this.#chat.setMessages?.((messages) => (current = messages));
    return current;
  }

  /** @param {UIMessage[]} messages */
  set #messages(messages) {
    if (this.#isClosed) return;
    if (this.#chat.setMessages) this.#chat.setMessages(() => messages);
    else if (isRef(this.#chat.messages)) this.#chat.messages.value = messages;
    else this.#chat.messages = messages;
  }

  /** @param {string} run */
  #onAnnounced(run) {
    this.#session.onAnnounced(run);
    if (this.#session.knows(run) || this.#expected.has(run)) return;
    this.#expected.set(run, false);
    if (this.#expected.size > kMaxExpectedRuns) this.#expected.delete([...this.#expected.keys()][0]);
    this.check();
  }

  /** A lost announcement may be for a run that has not begun yet, so keep polling for a run of unknown name. */
  #onGap() {
    this.#freshness = 'stale';
    this.#expected.set(kUnknownRun, true);
    this.check();
  }

  async #checkUntilCurrent() {
    this.#isChecking = true;
    while (!this.#isClosed && (this.#isCheckDue || this.#expected.size > 0)) {
      this.#isCheckDue = false;
      await this.#checkOnce().catch((error) => this.#showError(error));
      if (this.#expected.size > 0 && !this.#isCheckDue) await this.#poller.pause();
    }
    this.#isChecking = false;
  }

  async #checkOnce() {
    const { run, ...status } = await this.#session.channel.status(this.#closed.signal);
    // Switching to another run would abort a request that is still being sent.
    await this.#session.posted;
    if (this.#isClosed) return;
    if (run && !this.#session.knows(run)) await this.#onNewRun(run, status);
    this.#isFirstCheck = false;
    this.#updateExpected();
    if (this.#freshness !== 'current') await this.#refresh();
  }

  #updateExpected() {
    const { elapsedMs } = this.#poller;
    for (const [run, isOverdue] of this.#expected) {
      if (this.#session.knows(run) || elapsedMs > kMaxAbsenceMs) {
        this.#expected.delete(run);
      } else if (elapsedMs > kMaxLagMs && !isOverdue) {
        // The run has been replaced or has expired, unless its writer is still retrying.
        this.#expected.set(run, true);
        this.#freshness = 'stale';
      }
    }
  }

  /**
   * @param {string} run
   * @param {RunStatus} status
   */
  async #onNewRun(run, status) {
    const session = this.#session;
    // While the page's own request waits, the channel still holds the previous response.
    if (session.isWaiting && this.#isFirstCheck) {
      this.#loadsAfterResponse ||= !status.ended;
      return session.markSeen(run);
    }
    if (session.isWaiting && status.ended && !this.#expected.has(run)) return;
    const before = session.run;
    const reader = new ResponseReader(session.channel, run);
    const isObsolete = () => this.#isClosed || session.run !== before;
    let isDisplayed = false;
    try {
      if (this.#isFirstCheck && status.ended && (await this.#skipIfSaved(reader, status, isObsolete))) return;
      const prompt = await reader.open();
      const messages = await this.#messagesBefore(run, prompt);
      isDisplayed = !isObsolete();
      if (isDisplayed) await this.#display(reader, messages, prompt);
      else this.#isCheckDue = true;
    } catch (error) {
      if (!(error instanceof Stopped)) throw error;
      this.#isCheckDue = true;
    } finally {
      if (!isDisplayed) reader.close();
    }
  }

  /**
   * A response that ended before the chat was mounted is displayed only if its prompt still lacks a response in the
   * messages. The response may have been saved, or even deleted since. Returns true if it is skipped.
   * @param {ResponseReader} reader
   * @param {RunStatus} status
   * @param {() => boolean} isObsolete
   */
  async #skipIfSaved(reader, status, isObsolete) {
    const prompt = status.prompt ?? (await reader.open());
    const saved = await this.#loadSaved(prompt && indexOf(this.#messages, prompt.id) < 0);
    if (isObsolete()) {
      this.#session.markSeen(reader.run);
      return true;
    }
    const messages = newerOf(this.#messages, saved);
    this.#messages = messages;
    this.#freshness = 'current';
    if (prompt && isAwaited(messages, prompt, status.ended)) return false;
    this.#session.markSeen(reader.run);
    this.#session.run = this.#session.completeRun = reader.run;
    return true;
  }

  /**
   * The messages to which the response must be added.
   * @param {string} run
   * @param {Prompt} [prompt] Undefined if the beginning of the response has been evicted.
   */
  async #messagesBefore(run, prompt) {
    const canPlace = prompt?.message && messagesUpTo(this.#messages, prompt);
    let saved;
    if (prompt && !prompt.message) saved = await this.#loadUntil((messages) => hasPrompt(messages, prompt));
    else if (!canPlace || this.#mayHaveMissedMessages(run, prompt)) saved = await this.#loadSaved(!canPlace);
    const displayed = this.#messages;
    const newer = newerOf(displayed, saved);
    if (!prompt) return newer;
    return messagesUpTo(newer, prompt) ?? messagesUpTo(displayed, prompt) ?? newer.concat(prompt.message ?? []);
  }

  /**
   * Whether this tab or the one that sent the prompt may lack a part of the saved history.
   * @param {string} run The run to be displayed next.
   * @param {Prompt} prompt
   */
  #mayHaveMissedMessages(run, prompt) {
    const messages = this.#messages;
    if (indexOf(messages, prompt.id) < 0 && messages.at(-1)?.id !== prompt.after) return true;
    const { run: current, completeRun } = this.#session;
    const { previousId, isContinuation } = parseRunName(run);
    const isNext = previousId === undefined || follows(run, completeRun);
    return this.#freshness !== 'current' || !isNext || (current !== completeRun && !isContinuation);
  }

  /**
   * @param {ResponseReader} reader
   * @param {UIMessage[]} messages
   * @param {Prompt} [prompt]
   */
  async #display(reader, messages, prompt) {
    const previous = this.#session.run;
    if (previous !== undefined && !follows(reader.run, previous)) void this.#verifyOrder(previous);
    // Switching readers ends the wait for the page's own run. That run has been announced and will not be announced
    // again, so keep polling for it.
    if (previous !== undefined && this.#session.isAboutToBegin) this.#expected.set(previous, false);
    this.#session.switchTo(reader);
    await this.#chat.stop();
    if (reader.isClosed) return;
    this.#loadsAfterResponse ||= this.#messages.some(({ id, role }) => role === 'user' && indexOf(messages, id) < 0);
    this.#messages = messages;
    this.#freshness = 'current';
    const last = messages.at(-1);
    const extendsLast = last?.role === 'assistant' && last.id === prompt?.id;
    this.#start((signal) => this.#session.streamFor(reader, signal), extendsLast);
  }

  /**
   * Called if the name of the new run does not refer to `previous`. The new run may then be an older one that a lagging
   * node has reported, so this checks again once the nodes have had time to catch up.
   * @param {string} previous
   */
  async #verifyOrder(previous) {
    await sleep(kMaxLagMs, this.#closed.signal);
    if (previous !== this.#session.run) this.#session.forget(previous);
    this.check();
  }

  /** Replaces the messages with the saved ones, or only the earlier turns while a response is in progress. */
  async #refresh() {
    const session = this.#session;
    const idleAt = session.isReading ? null : session.run;
    const isStale = this.#freshness === 'stale';
    this.#freshness = 'current';
    const saved = await this.#loadSaved(isStale);
    if (!saved) return;
    const displayed = this.#messages;
    if (session.isReading || session.run !== idleAt) {
      const joined = withSavedHistory(displayed, saved);
      if (joined) this.#messages = joined;
      else this.suspectStaleMessages();
      return;
    }
    this.#loadsAfterResponse = false;
    const messages = isStale ? saved : newerOf(displayed, saved);
    this.#messages = messages;
    if (isNewResponse(messages.at(-1), displayed)) this.#chat.clearError?.();
  }

  /**
   * @param {boolean} [isRequired] If false, a failure is only logged, because a new chat may have nothing to load.
   * @returns {Promise<UIMessage[] | undefined>}
   */
  async #loadSaved(isRequired) {
    try {
      const saved = (await this.#load?.()) ?? undefined;
      if (saved === undefined || Array.isArray(saved)) return saved;
      throw new TypeError('load: expected it to return an array of messages');
    } catch (error) {
      if (isRequired) throw error;
      warn(`load has failed, so the chat keeps its messages: ${error}`);
      return undefined;
    }
  }

  /**
   * Loads until `isReady` accepts the messages or the attempts run out, and returns the last result.
   * @param {(messages: UIMessage[]) => boolean} isReady
   */
  async #loadUntil(isReady) {
    let saved = await this.#loadSaved(true);
    for (const ms of kSavePausesMs) {
      if (!saved || isReady(saved) || this.#isClosed) break;
      await sleep(ms, this.#closed.signal);
      saved = await this.#loadSaved(true);
    }
    return saved;
  }

  /** @param {unknown} error */
  #showError(error) {
    this.#expected.clear();
    if (this.#isClosed) return;
    if (this.#session.isReading) return warn(`the chat may lack messages: ${error}`);
    this.#start(() => {
      throw error;
    });
  }

  /**
   * Makes `useChat` call the transport, which then returns `stream` instead of sending a request.
   * @param {(signal?: AbortSignal) => Chunks} stream
   * @param {boolean} extendsLast Whether the response continues the last message. `resumeStream` would empty it.
   */
  #start(stream, extendsLast = false) {
    if (this.#isClosed) return;
    this.#session.prepared = stream;
    void (extendsLast ? this.#chat.sendMessage() : this.#chat.resumeStream());
  }
}
