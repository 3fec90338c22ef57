// Connects `useChat` of AI SDK 6 and 7 to a cluster: `writeAnswer` in the backend, `ClusterTransport` in the browser.
import { ChatChannel } from './channel.mjs';
import { Follower } from './follower.mjs';
import { unref } from './refs.mjs';
import { ChatSession } from './session.mjs';
import {
  checkAnswerArguments,
  checkAnswerOptions,
  checkChat,
  checkChatId,
  checkTransportOptions,
  warn,
} from './validation.mjs';
import { writeResponse } from './writer.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { Client, WriteOptions } from '../server/index.mjs' */

const kDefaultStartTimeout = 600;
const kMethods = /** @type {const} */ (['follow', 'stop', 'claimTools', 'sendMessages', 'reconnectToStream']);

/**
 * Writes the LLM response to a request from `ClusterTransport`. Respond to that request without waiting for this call.
 * @param {Client} client
 * @param {string} channel The chat's channel.
 * @param {ChatRequest} request The parsed JSON body of the request.
 * @param {AnswerSource} source Calls the model. It is not called if another tab has already sent the same tool results.
 * @param {AnswerOptions} options
 * @returns {Promise<'done' | 'stopped'>} `stopped` if the user stopped the response or another response took its place.
 *   Rejects with the source's error, with `Lost` after an `error` chunk, with a `TypeError` for a wrong argument, or
 *   with an error of `Client.write`.
 */
export async function writeAnswer(client, channel, request, source, options = {}) {
  checkAnswerArguments(client, channel, request);
  return writeResponse(client, channel, request, source, checkAnswerOptions(options));
}

/** A transport for `useChat` that posts prompts to your backend and reads the responses from the cluster. */
export class ClusterTransport {
  #options;
  /** @type {Map<string, ChatSession>} */
  #sessions = new Map();

  /**
   * Sends no request, so it can run during server rendering. Throws a `TypeError` for a wrong option.
   * @param {TransportOptions} options
   */
  constructor(options) {
    checkTransportOptions(options);
    this.#options = options;
    // Vue's `ref` calls methods on a proxy, which has no private fields.
    for (const name of kMethods) {
      const value = this[name].bind(this);
      Object.defineProperty(this, name, { value, writable: true, configurable: true });
    }
  }

  /**
   * Displays the responses that this page has not requested: after a reload, and from other tabs. Use it instead of
   * `resume: true`. Failures appear in `chat.error`.
   * @param {FollowedChat} chat The result of `useChat` in React or Vue, or a `Chat`.
   * @returns {() => void} Stops following. Call it when the chat is unmounted.
   */
  follow(chat) {
    checkChat(chat);
    const id = unref(chat.id);
    const { load } = this.#options;
    if (this.#sessions.get(id)?.follower) this.#closeSession(id);
    const session = this.#sessionOf(id);
    session.follower = new Follower(session, chat, load && (() => load(id)));
    return () => {
      if (this.#sessions.get(id) === session) this.#closeSession(id);
    };
  }

  /**
   * Stops the model, for all tabs. `chat.stop()` only stops this page from reading.
   * @param {FollowedChat['id']} chatId
   * @returns {Promise<void>} Rejects with `Denied` if the token lacks the `end` permission or the page's origin is not
   *   in `http.cors.origins`, and with `Unavailable` if no node responds.
   */
  async stop(chatId) {
    await this.#sessionOf(checkChatId(unref(chatId))).stop();
  }

  /**
   * Call it in `onToolCall`, which runs in every tab, before a tool that must run only once.
   * @param {FollowedChat['id']} chatId
   * @returns {Promise<boolean>} True in one tab of this browser for all tool calls of the current response, preferably
   *   in the tab that requested it. Always true where Web Locks are unavailable, as on plain HTTP.
   */
  async claimTools(chatId) {
    return this.#sessionOf(checkChatId(unref(chatId))).claimTools();
  }

  /**
   * Called by `useChat` to request a response.
   * @param {Sending} sending
   * @returns {Promise<Chunks>}
   */
  async sendMessages(sending) {
    return this.#sessionOf(sending.chatId).send(sending, (run) => this.#post(sending, run));
  }

  /**
   * Called by `useChat` to resume. Without `follow` the messages are unknown, so a complete response is not replayed.
   * @param {{ chatId: string, abortSignal?: AbortSignal }} options
   * @returns {Promise<Chunks | null>}
   */
  async reconnectToStream({ chatId, abortSignal }) {
    return this.#sessionOf(chatId).resume(abortSignal);
  }

  /**
   * @param {Sending} sending
   * @param {string} run
   */
  async #post({ chatId, messages, trigger, messageId, abortSignal, body, headers }, run) {
    const { api = '/api/chat', fetch: send = fetch } = this.#options;
    const response = await send(api, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...Object.fromEntries(new Headers(headers)) },
      body: JSON.stringify({ ...body, id: chatId, messages, trigger, messageId, run }),
      signal: abortSignal,
    });
    if (!response.ok) throw new Error((await response.text()) || `${api} returned ${response.status}`);
    if (response.headers?.get('content-type')?.startsWith('text/event-stream')) {
      warn(`${api} returned a stream, which ClusterTransport ignores. Pass the stream to writeAnswer, and return 202`);
    }
  }

  /** @param {string} chatId */
  #sessionOf(chatId) {
    const { channel, startTimeout = kDefaultStartTimeout } = this.#options;
    const name = channel(chatId);
    // The channel of a chat changes if it depends on the user, and another user signs in.
    if (this.#sessions.get(chatId)?.channel.name !== name) this.#closeSession(chatId);
    const session =
      this.#sessions.get(chatId) ?? new ChatSession(new ChatChannel(name, this.#options), 1000 * startTimeout);
    this.#sessions.set(chatId, session);
    return session;
  }

  /** @param {string} chatId */
  #closeSession(chatId) {
    this.#sessions.get(chatId)?.close();
    this.#sessions.delete(chatId);
  }
}

/**
 * @typedef {object} TransportOptions
 * @property {string | URL} node The URL of a node or of the load balancer.
 * @property {(chatId: string) => string} channel Returns a chat's channel. The backend must use the same name.
 * @property {string | (() => string | Promise<string>)} [token] Needs `subscribe` and `end` on the channel, and
 *   `subscribe` on `CHANNEL/answers`. A function's result is reused for up to a minute, or until it is rejected.
 * @property {boolean} [withCredentials] Whether to send cookies to a node on another origin. Default: false.
 * @property {string} [api] The URL to which prompts are posted. Default: `/api/chat`.
 * @property {typeof fetch} [fetch] Posts the prompts. Default: the global `fetch`.
 * @property {(chatId: string) => Promise<UIMessage[]>} [load] Fetches the saved messages. `follow` calls it at the
 *   start, and whenever the page may have missed messages.
 * @property {number} [startTimeout] Seconds to wait for a requested response to begin before `chat.error` is set.
 *   `follow` still displays a response that begins later. Default: 600.
 */

/**
 * @typedef {object} FollowedChat
 * @property {string | { value: string }} id
 * @property {(change: (messages: any[]) => any[]) => void} [setMessages]
 * @property {any[] | { value: any[] }} [messages] Used if there is no `setMessages`.
 * @property {() => Promise<void>} resumeStream
 * @property {() => Promise<void>} sendMessage
 * @property {() => Promise<void>} stop
 * @property {() => void} [clearError]
 */

/**
 * @typedef {object} Sending
 * @property {string} chatId
 * @property {UIMessage[]} messages
 * @property {string} trigger
 * @property {string} [messageId]
 * @property {AbortSignal} [abortSignal]
 * @property {object} [body]
 * @property {Record<string, string> | Headers} [headers]
 */

/**
 * @typedef {object} ChatRequest
 * @property {UIMessage[]} messages
 * @property {string} [run] The name under which the page waits for the response. Pass it on unchanged.
 */

/**
 * Options of `Client.write`, and `maxEventBytes`: a chunk above this size is split into several events. Set it if the
 * nodes' `limits.body` is below its default. Default: 4 KiB less than 1 MiB.
 * @typedef {Omit<WriteOptions, 'format' | 'new' | 'run'> & { maxEventBytes?: number }} AnswerOptions
 */

/**
 * Calls the model. Pass the signal on to it: the signal is aborted when the response is stopped.
 * @typedef {(signal: AbortSignal) => Chunks | PromiseLike<Chunks>} AnswerSource
 */

/** @typedef {ReadableStream<UIMessageChunk>} Chunks */
