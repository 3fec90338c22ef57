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
 * Writes the LLM response to a request from `ClusterTransport`. Call it in your backend, and respond to the request
 * without waiting for the call to finish.
 * @param {Client} client The server SDK's client.
 * @param {string} channel The chat's channel.
 * @param {ChatRequest} request The parsed JSON body of the request.
 * @param {AnswerSource} source Calls the model. It is not called if another tab has already sent the same tool results.
 * @param {AnswerOptions} options The run's settings.
 * @returns {Promise<'done' | 'stopped'>} `stopped` if the response was stopped or replaced before it was complete.
 * @throws `Lost` if the stream contains an `error` chunk.
 * @throws `TypeError` if an argument is invalid.
 * @throws The source's own error, or any other error of `Client.write`.
 * @example
 * // `events` is a Client, `model` is your language model, and `user` is the signed-in user's ID.
 * const body = await request.json();
 * const messages = await convertToModelMessages(body.messages);
 * const source = (abortSignal) => streamText({ model, messages, abortSignal }).toUIMessageStream();
 * writeAnswer(events, `chat/${user}/${body.id}`, body, source).catch(console.error);
 * return new Response(null, { status: 202 });
 */
export async function writeAnswer(client, channel, request, source, options = {}) {
  checkAnswerArguments(client, channel, request);
  return writeResponse(client, channel, request, source, checkAnswerOptions(options));
}

/** A transport for `useChat` that posts prompts to your backend and reads the responses from the cluster. */
export class ClusterTransport {
  /** Read by `useChat` after `reconnectToStream`. If true, it empties the last message before it reads the stream. */
  resumeStreamIsReplay = true;
  #options;
  /** @type {Map<string, ChatSession>} */
  #sessions = new Map();

  /**
   * Create the transport once, not on every render. The constructor sends no request, so it can run during server-side
   * rendering.
   * @param {TransportOptions} options The node, the chat's channel and the credentials.
   * @throws `TypeError` if an option is invalid.
   * @example
   * const transport = new ClusterTransport({
   *   node: 'https://events.example.org',
   *   channel: (chatId) => `chat/ann/${chatId}`,
   *   token: async () => (await fetch('/api/token')).text(),
   * });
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
   * @returns {() => void} A function that stops following. Call it when the chat is unmounted.
   * @throws `TypeError` if `chat` is not a chat.
   * @example
   * const chat = useChat({ id, messages, transport });
   * useEffect(() => transport.follow(chat), [chat.id]);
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
   * @param {FollowedChat['id']} chatId The chat's ID, or a Vue `ref` that contains it.
   * @returns {Promise<void>}
   * @throws `Denied` if the token lacks the `end` permission, or the page's origin is not in `http.cors.origins`.
   * @throws `Unavailable` if no node responds.
   */
  async stop(chatId) {
    await this.#sessionOf(checkChatId(unref(chatId))).stop();
  }

  /**
   * Selects the tab that runs a client-side tool. `onToolCall` runs in every tab, so call this method there before a
   * tool that must run only once.
   * @param {FollowedChat['id']} chatId The chat's ID, or a Vue `ref` that contains it.
   * @returns {Promise<boolean>} True in one tab of this browser for all tool calls of the current response, preferably
   *   in the tab that requested it. Always true where Web Locks are unavailable, as on plain HTTP.
   */
  async claimTools(chatId) {
    return this.#sessionOf(checkChatId(unref(chatId))).claimTools();
  }

  /**
   * Called by `useChat` to request a response.
   * @param {Sending} sending The chat's messages, and what triggered the request.
   * @returns {Promise<Chunks>} The chunks of the response.
   */
  async sendMessages(sending) {
    return this.#sessionOf(sending.chatId).send(sending, (run) => this.#post(sending, run));
  }

  /**
   * Called by `useChat` to resume. Without `follow` the messages are unknown, so a complete response is not replayed.
   * @param {{ chatId: string, abortSignal?: AbortSignal }} options The chat's ID, and a signal that stops reading.
   * @returns {Promise<Chunks | null>} The chunks of the response in progress, or `null` if there is none.
   */
  async reconnectToStream({ chatId, abortSignal }) {
    const session = this.#sessionOf(chatId);
    const stream = await session.resume(abortSignal);
    this.resumeStreamIsReplay = !session.respondsToApproval;
    return stream;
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
 * The options of `ClusterTransport`.
 * @typedef {object} TransportOptions
 * @property {string | URL} node The URL of a node or of the load balancer.
 * @property {(chatId: string) => string} channel Returns a chat's channel. The backend must use the same name.
 * @property {string | (() => string | Promise<string>)} [token] The user's token, or a function that fetches it. It
 *   needs the `subscribe` and `end` permissions on the channel, and `subscribe` on `CHANNEL/answers`. A function's
 *   result is reused for up to a minute, or until a node rejects it.
 * @property {boolean} [withCredentials] Whether to send cookies to a node on another origin. Default: false.
 * @property {string} [api] The URL to which prompts are posted. Default: `/api/chat`.
 * @property {typeof fetch} [fetch] A custom `fetch` function for posting prompts. Default: the global `fetch`.
 * @property {(chatId: string) => Promise<UIMessage[]>} [load] Fetches the saved messages. `follow` calls it at the
 *   start, and whenever the page may have missed messages.
 * @property {number} [startTimeout] Seconds to wait for a requested response to begin before `chat.error` is set.
 *   `follow` still displays a response that begins later. Default: 600.
 */

/**
 * The members of a chat that `follow` uses. The result of `useChat` and the AI SDK's `Chat` class both have them.
 * @typedef {object} FollowedChat
 * @property {string | { value: string }} id The chat's ID.
 * @property {(change: (messages: any[]) => any[]) => void} [setMessages] Updates the messages.
 * @property {any[] | { value: any[] }} [messages] The messages. Used if there is no `setMessages`.
 * @property {() => Promise<void>} resumeStream Starts reading a response that is in progress.
 * @property {() => Promise<void>} sendMessage Requests a response.
 * @property {() => Promise<void>} stop Stops reading the response.
 * @property {() => void} [clearError] Resets `chat.error`.
 */

/**
 * The argument that `useChat` passes to `sendMessages`.
 * @typedef {object} Sending
 * @property {string} chatId The chat's ID.
 * @property {UIMessage[]} messages The conversation so far.
 * @property {string} trigger `submit-message` or `regenerate-message`.
 * @property {string} [messageId] The message to regenerate or continue.
 * @property {AbortSignal} [abortSignal] Stops this page from reading the response.
 * @property {object} [body] Additional fields for the request body.
 * @property {Record<string, string> | Headers} [headers] Additional request headers.
 */

/**
 * The JSON body that `ClusterTransport` posts to your backend. It also has the chat's `id`.
 * @typedef {object} ChatRequest
 * @property {UIMessage[]} messages The conversation so far, including the new prompt.
 * @property {string} [run] The name under which the page waits for the response. Pass it on unchanged.
 */

/**
 * The options of `writeAnswer`. All but `maxEventBytes` are passed to `Client.write`. Durations are in seconds.
 *
 * - `maxEventBytes`: A chunk above this size is split into several events. Set it if the nodes' `limits.body` is below
 *   its default. Default: 4 KiB less than 1 MiB.
 * @typedef {Omit<WriteOptions, 'format' | 'new' | 'run'> & { maxEventBytes?: number }} AnswerOptions
 */

/**
 * A function that calls the model. Pass the signal on to the model: it is aborted when the response is stopped.
 * @typedef {(signal: AbortSignal) => Chunks | PromiseLike<Chunks>} AnswerSource
 */

/**
 * A UI message stream of the AI SDK, as `toUIMessageStream()` returns it.
 * @typedef {ReadableStream<UIMessageChunk>} Chunks
 */
