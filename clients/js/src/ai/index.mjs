import { subscribe } from '../index.mjs';
import { Stopped } from '../server/errors.mjs';
import { Nodes, randomId, sleep } from '../server/nodes.mjs';
import { stopRun } from '../server/stop.mjs';
import { announcementsOf, findAnswer, readAnswer, write } from './answer.mjs';
import { isAnswered, isOutdated, messagesUpTo } from './messages.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { Client, WriteOptions } from '../server/index.mjs' */

const kPatienceMs = 30_000;

/**
 * In the backend: writes the answer to a request of `ClusterTransport`. Reply to that request without waiting for this.
 * @param {Client} client
 * @param {string} channel The chat's.
 * @param {ChatRequest} request Its parsed body.
 * @param {AnswerSource} source
 * @param {AnswerOptions} options
 * @returns {Promise<'done' | 'stopped'>}
 */
export function writeAnswer(client, channel, request, source, options = {}) {
  return write(client, channel, request, source, options);
}

/** In the page: a transport for `useChat`. Questions go to the backend, and answers come from the cluster. */
export class ClusterTransport {
  #options;
  #nodes;
  /** @type {Map<string, ChatState>} */
  #chats = new Map();

  /** @param {TransportOptions} options */
  constructor(options) {
    const { node, token, withCredentials } = options;
    this.#options = options;
    this.#nodes = () =>
      new Nodes([new URL(node, globalThis.location?.href).href], {
        token: async () => (typeof token === 'function' ? token() : token),
        patienceMs: kPatienceMs,
        fetch: (url, call) => fetch(url, { ...call, credentials: withCredentials ? 'include' : 'same-origin' }),
      });
  }

  /**
   * Shows the answers that this page has not asked for: after a reload, and from other tabs. It stands in place of
   * `resume: true`. Gives the function that ends it.
   * @param {FollowedChat} chat What `useChat` gives.
   * @returns {() => void}
   */
  follow(chat) {
    const { node, token, withCredentials, channel } = this.#options;
    const state = this.#stateOf(chat.id);
    state.follower = chat;
    let looks = Promise.resolve();
    /** @param {string} [run] */
    const look = (run, isBehindGap = false) => {
      looks = looks
        .then(() => this.#look(chat, run, isBehindGap))
        .catch((error) => this.#show(chat, () => Promise.reject(error)));
    };
    state.lookAgain = look;
    const announcements = subscribe(announcementsOf(channel(chat.id)), {
      node,
      token,
      withCredentials,
      resume: false,
      last: 1,
    });
    announcements.onmessage = ({ data }) => look(data);
    announcements.ongap = () => look(undefined, true);
    announcements.finished.catch(() => look());
    look();
    return () => {
      announcements.close();
      state.follower = undefined;
      state.run = undefined;
      state.reading.abort();
    };
  }

  /**
   * Stops the model, for all tabs. The `stop` of `useChat` only ends this page's reading, as does leaving the page.
   * @param {string} chatId
   */
  async stop(chatId) {
    await sleep(0); // for a question that is being sent
    const { run, reading } = this.#stateOf(chatId);
    await stopRun(this.#nodes(), this.#options.channel(chatId), run);
    // A run that is stopped before its first event could not be told from the one before it.
    void sleep(1000).then(() => reading.abort());
  }

  /**
   * For `useChat`.
   * @param {Sending} sending
   * @returns {Promise<Chunks>}
   */
  async sendMessages({ chatId, messages, trigger, messageId, abortSignal, body, headers }) {
    const { api = '/api/chat', fetch: send = fetch } = this.#options;
    const state = this.#stateOf(chatId);
    const prepared = state.takePrepared();
    if (prepared) return prepared(abortSignal);
    const run = randomId();
    const read = this.#prepare(chatId, run, false);
    const { reading } = state;
    try {
      const response = await send(api, {
        method: 'POST',
        headers: { 'content-type': 'application/json', ...Object.fromEntries(new Headers(headers)) },
        body: JSON.stringify({ ...body, id: chatId, messages, trigger, messageId, run }),
        signal: abortSignal,
      });
      if (!response.ok) throw new Error((await response.text()) || `${api} answered ${response.status}`);
    } catch (error) {
      reading.abort();
      throw error;
    }
    return read(abortSignal);
  }

  /**
   * For `useChat`. Without `follow` it knows no messages, and so resumes no answer that has ended well.
   * @param {{ chatId: string, abortSignal?: AbortSignal }} asking
   * @returns {Promise<Chunks | null>}
   */
  async reconnectToStream({ chatId, abortSignal }) {
    const prepared = this.#stateOf(chatId).takePrepared();
    if (prepared) return prepared(abortSignal);
    const found = await findAnswer(this.#nodes(), this.#options.channel(chatId));
    return found && (found.ended ?? 'lost') === 'lost' ? this.#prepare(chatId, found.run)(abortSignal) : null;
  }

  /** @param {string} chatId */
  #stateOf(chatId) {
    const state = this.#chats.get(chatId) ?? new ChatState();
    this.#chats.set(chatId, state);
    return state;
  }

  /**
   * Makes `run` the one that the chat shows.
   * @param {string} chatId
   * @param {string} run
   */
  #prepare(chatId, run, hasBegun = true) {
    const state = this.#stateOf(chatId);
    const own = state.begin(run);
    /** @param {AbortSignal} [signal] */
    return (signal) => {
      signal?.addEventListener('abort', () => own.abort());
      const terms = { run, hasBegun, signal: own.signal };
      return streamOf(readAnswer(this.#nodes(), this.#options.channel(chatId), terms), own, () => state.lookAgain());
    };
  }

  /**
   * @param {FollowedChat} chat
   * @param {string} [announced]
   */
  async #look(chat, announced, isBehindGap = false) {
    const state = this.#stateOf(chat.id);
    const before = state.run;
    if (state.follower !== chat || (announced && announced === before)) return;
    const found = await findAnswer(this.#nodes(), this.#options.channel(chat.id), announced);
    if (!found && (announced || isBehindGap)) return this.#reload(chat);
    if (!found || state.follower !== chat || found.run === before) return;
    const { run, question, ended } = found;
    const known = messagesOf(chat);
    // Such an answer may have been saved, or deleted since.
    const isOld = before === undefined && (ended === 'lost' ? isOutdated(known, question) : ended !== undefined);
    const isUnknown = isOld ? !known.some(({ id }) => id === question.id) : !messagesUpTo(known, question);
    const loaded = isUnknown ? ((await this.#options.load?.(chat.id)) ?? known) : known;
    if (state.follower !== chat || state.run !== before) return;
    // A question of this page is on its way, and the channel still has the answer before.
    if (state.isReading && ended && (run !== announced || isAnswered(known, question))) return;
    if (isOld && (isUnknown || isAnswered(known, question))) {
      state.run = run;
      return chat.setMessages(() => loaded);
    }
    const read = this.#prepare(chat.id, run);
    await chat.stop();
    chat.setMessages(() => messagesUpTo(loaded, question) ?? loaded.concat(question.message ?? []));
    this.#show(chat, async (signal) => read(signal), question.message?.role === 'assistant');
  }

  /**
   * The page has missed an answer that no node has any more.
   * @param {FollowedChat} chat
   */
  async #reload(chat) {
    const state = this.#stateOf(chat.id);
    const before = state.run;
    const saved = await this.#options.load?.(chat.id);
    if (saved && state.follower === chat && state.run === before && !state.isReading) chat.setMessages(() => saved);
  }

  /**
   * @param {FollowedChat} chat
   * @param {ChatState['prepared']} read
   * @param {boolean} extendsLast The answer goes on in the last message, as after a tool. A resume would empty that.
   */
  #show(chat, read, extendsLast = false) {
    const state = this.#stateOf(chat.id);
    if (state.follower !== chat) return;
    state.prepared = read;
    void (extendsLast ? chat.sendMessage() : chat.resumeStream());
  }
}

/** What the transport knows of one chat. */
class ChatState {
  /** @type {string | undefined} The newest that was shown or asked for. */
  run;
  /** Is aborted when the reading of `run` is over. */
  reading = new AbortController();
  /** @type {FollowedChat | undefined} */
  follower;
  /** @type {((signal?: AbortSignal) => Promise<Chunks>) | undefined} For the next request. */
  prepared;
  /** For a run that may have replaced this one. */
  lookAgain = () => {};

  constructor() {
    this.reading.abort();
  }

  get isReading() {
    return !this.reading.signal.aborted;
  }

  takePrepared() {
    const { prepared } = this;
    this.prepared = undefined;
    return prepared;
  }

  /** @param {string} run */
  begin(run) {
    this.reading.abort();
    this.reading = new AbortController();
    this.run = run;
    return this.reading;
  }
}

/**
 * The `messages` of `useChat` are those of one rendering.
 * @param {FollowedChat} chat
 */
function messagesOf(chat) {
  /** @type {UIMessage[]} */
  let current = [];
  chat.setMessages((messages) => (current = messages));
  return current;
}

/**
 * A stop ends it as the `stop` of `useChat` would. After a good end, that might send the results of tools.
 * @param {AsyncGenerator<UIMessageChunk, void, void>} chunks
 * @param {AbortController} reading
 * @param {() => void} onStopped
 * @returns {Chunks}
 */
function streamOf(chunks, reading, onStopped) {
  /** @param {ReadableStreamDefaultController<UIMessageChunk>} stream */
  const pull = async (stream) => {
    try {
      const next = await chunks.next();
      if (!next.done) return stream.enqueue(next.value);
      stream.close();
    } catch (error) {
      await sleep(0); // a stream that fails drops the chunks that are still on their way
      stream.error(error instanceof Stopped ? new DOMException(error.message, 'AbortError') : error);
      if (error instanceof Stopped && !reading.signal.aborted) onStopped();
    }
    reading.abort();
  };
  return new ReadableStream({ pull, cancel: () => reading.abort() }, { highWaterMark: 0 });
}

/**
 * @typedef {object} TransportOptions
 * @property {string | URL} node The address of the cluster.
 * @property {(chatId: string) => string} channel The same as the backend's.
 * @property {string | (() => string | Promise<string>)} [token] With `subscribe` and `end` on the channel and below it.
 * @property {boolean} [withCredentials] Sends cookies to a node of another origin.
 * @property {string} [api] Where questions go: `/api/chat`.
 * @property {typeof fetch} [fetch] For the questions.
 * @property {(chatId: string) => Promise<UIMessage[]>} [load] The saved messages, for a tab that has missed some.
 */

/**
 * @typedef {object} FollowedChat
 * @property {string} id
 * @property {(change: (messages: any[]) => any[]) => void} setMessages
 * @property {() => Promise<void>} resumeStream
 * @property {() => Promise<void>} sendMessage
 * @property {() => Promise<void>} stop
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

/** @typedef {{ messages: UIMessage[], run?: string }} ChatRequest */
/** @typedef {Pick<WriteOptions, 'ttl' | 'writerTimeout' | 'explain'>} AnswerOptions */

/**
 * Calls the model. Give it the signal, which is aborted by a stop.
 * @typedef {(signal: AbortSignal) => Chunks | PromiseLike<Chunks>} AnswerSource
 */

/** @typedef {ReadableStream<UIMessageChunk>} Chunks */
