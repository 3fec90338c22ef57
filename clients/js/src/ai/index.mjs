import { readUIMessageStream } from 'ai';
import { subscribe } from '../index.mjs';
import { Nodes, randomId, sleep } from '../server/nodes.mjs';
import { stopRun } from '../server/stop.mjs';
import { announcementsOf, findAnswer, readAnswer, write } from './answer.mjs';
import { isAnswered, messagesUpTo } from './messages.mjs';
/** @import { UIMessage, UIMessageChunk } from 'ai' */
/** @import { Client, WriteOptions } from '../server/index.mjs' */

const kPatienceMs = 30_000;
const kMostLooks = 10;
const kLookMs = 100;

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
    if (!state.isReading) state.run = undefined;
    let looks = Promise.resolve();
    /** @param {string} [run] */
    const look = (run) => {
      looks = looks.then(() => this.#look(chat, run)).catch((error) => this.#show(chat, () => Promise.reject(error)));
    };
    const announcements = subscribe(announcementsOf(channel(chat.id)), {
      node,
      token,
      withCredentials,
      resume: false,
      last: 1,
    });
    announcements.onmessage = ({ data }) => look(data);
    announcements.ongap = () => look();
    announcements.finished.catch(() => look());
    look();
    return () => {
      announcements.close();
      state.follower = undefined;
    };
  }

  /**
   * Stops the model, for all tabs. The `stop` of `useChat` only ends this page's reading, as does leaving the page.
   * @param {string} chatId
   */
  async stop(chatId) {
    const state = this.#stateOf(chatId);
    const { run, reading } = state;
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
    const run = randomId();
    const read = this.#prepare(chatId, run);
    const response = await send(api, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...Object.fromEntries(new Headers(headers)) },
      body: JSON.stringify({ ...body, id: chatId, messages, trigger, messageId, run }),
      signal: abortSignal,
    });
    if (!response.ok) throw new Error((await response.text()) || `${api} answered ${response.status}`);
    return read(abortSignal);
  }

  /**
   * For `useChat`. Without `follow` it knows no messages, and so resumes no answer that has ended well.
   * @param {{ chatId: string, abortSignal?: AbortSignal }} asking
   * @returns {Promise<Chunks | null>}
   */
  async reconnectToStream({ chatId, abortSignal }) {
    const state = this.#stateOf(chatId);
    const { prepared } = state;
    state.prepared = undefined;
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
  #prepare(chatId, run) {
    const state = this.#stateOf(chatId);
    const own = state.begin(run);
    /** @param {AbortSignal} [signal] */
    return (signal) => {
      signal?.addEventListener('abort', () => own.abort());
      return streamOf(readAnswer(this.#nodes(), this.#options.channel(chatId), run, own.signal), own);
    };
  }

  /**
   * @param {FollowedChat} chat
   * @param {string} [announced] It may reach a node before its run does.
   */
  async #look(chat, announced) {
    const state = this.#stateOf(chat.id);
    const before = state.run;
    if (announced && announced === before) return;
    const find = () => findAnswer(this.#nodes(), this.#options.channel(chat.id));
    let found = await find();
    for (let looks = 1; announced && found?.run !== announced && looks < kMostLooks; looks += 1) {
      await sleep(looks * kLookMs);
      found = await find();
    }
    if (!found || found.run === before) return;
    const { run, question, ended } = found;
    const known = messagesOf(chat);
    const loaded = messagesUpTo(known, question) ? known : ((await this.#options.load?.(chat.id)) ?? known);
    if (state.follower !== chat || state.run !== before) return;
    // A question of this page is on its way, and the channel still has the answer before.
    if (state.isReading && ended) return;
    if (before === undefined && ended && ended !== 'lost' && isAnswered(known, question)) {
      state.run = run;
      return;
    }
    const read = this.#prepare(chat.id, run);
    await chat.stop();
    const messages = messagesUpTo(loaded, question) ?? loaded.concat(question.message ?? []);
    chat.setMessages(() => messages);
    const goesOn = question.message?.role === 'assistant';
    this.#show(chat, async (signal) => (goesOn ? extendLast(chat, messages, read(signal)) : read(signal)));
  }

  /**
   * @param {FollowedChat} chat
   * @param {ChatState['prepared']} read
   */
  #show(chat, read) {
    const state = this.#stateOf(chat.id);
    if (state.follower !== chat) return;
    state.prepared = read;
    void chat.resumeStream();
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
  /** @type {((signal?: AbortSignal) => Promise<Chunks>) | undefined} For the next resume. */
  prepared;

  constructor() {
    this.reading.abort();
  }

  get isReading() {
    return !this.reading.signal.aborted;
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
 * A failure is its last chunk: a stream that fails drops the chunks that are still on their way.
 * @param {AsyncGenerator<UIMessageChunk, void, void>} chunks
 * @param {AbortController} reading
 * @returns {Chunks}
 */
function streamOf(chunks, reading) {
  return new ReadableStream({
    async pull(stream) {
      try {
        const next = await chunks.next();
        if (!next.done) return stream.enqueue(next.value);
      } catch (error) {
        stream.enqueue({ type: 'error', errorText: /** @type {Error} */ (error).message });
      }
      reading.abort();
      stream.close();
    },
    cancel: () => reading.abort(),
  });
}

/**
 * After a call of a tool, an answer goes on in the last message. A resume of `useChat` would begin that anew, so the
 * message is built here, and `useChat` gets only the end.
 * @param {FollowedChat} chat
 * @param {UIMessage[]} messages
 * @param {Chunks} stream
 * @returns {Chunks}
 */
function extendLast(chat, messages, stream) {
  const states = readUIMessageStream({ message: structuredClone(messages.at(-1)), stream, terminateOnError: true });
  const transform = (/** @type {UIMessage} */ last) => chat.setMessages(() => [...messages.slice(0, -1), last]);
  return states.pipeThrough(new TransformStream({ transform }));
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
