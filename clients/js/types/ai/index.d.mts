// Made by clients/js/declare.mjs.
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
export function writeAnswer(client: Client, channel: string, request: ChatRequest, source: AnswerSource, options?: AnswerOptions): Promise<"done" | "stopped">;
/** A transport for `useChat` that posts prompts to your backend and reads the responses from the cluster. */
export class ClusterTransport {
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
    constructor(options: TransportOptions);
    /** Read by `useChat` after `reconnectToStream`. If true, it empties the last message before it reads the stream. */
    resumeStreamIsReplay: boolean;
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
    follow(chat: FollowedChat): () => void;
    /**
     * Stops the model, for all tabs. `chat.stop()` only stops this page from reading.
     * @param {FollowedChat['id']} chatId The chat's ID, or a Vue `ref` that contains it.
     * @returns {Promise<void>}
     * @throws `Denied` if the token lacks the `end` permission, or the page's origin is not in `http.cors.origins`.
     * @throws `Unavailable` if no node responds.
     */
    stop(chatId: FollowedChat["id"]): Promise<void>;
    /**
     * Selects the tab that runs a client-side tool. `onToolCall` runs in every tab, so call this method there before a
     * tool that must run only once.
     * @param {FollowedChat['id']} chatId The chat's ID, or a Vue `ref` that contains it.
     * @returns {Promise<boolean>} True in one tab of this browser for all tool calls of the current response, preferably
     *   in the tab that requested it. Always true where Web Locks are unavailable, as on plain HTTP.
     */
    claimTools(chatId: FollowedChat["id"]): Promise<boolean>;
    /**
     * Called by `useChat` to request a response.
     * @param {Sending} sending The chat's messages, and what triggered the request.
     * @returns {Promise<Chunks>} The chunks of the response.
     */
    sendMessages(sending: Sending): Promise<Chunks>;
    /**
     * Called by `useChat` to resume. Without `follow` the messages are unknown, so a complete response is not replayed.
     * @param {{ chatId: string, abortSignal?: AbortSignal }} options The chat's ID, and a signal that stops reading.
     * @returns {Promise<Chunks | null>} The chunks of the response in progress, or `null` if there is none.
     */
    reconnectToStream({ chatId, abortSignal }: {
        chatId: string;
        abortSignal?: AbortSignal;
    }): Promise<Chunks | null>;
    #private;
}
/**
 * The options of `ClusterTransport`.
 */
export interface TransportOptions {
    /**
     * The URL of a node or of the load balancer.
     */
    node: string | URL;
    /**
     * Returns a chat's channel. The backend must use the same name.
     */
    channel: (chatId: string) => string;
    /**
     * The user's token, or a function that fetches it. It
     * needs the `subscribe` and `end` permissions on the channel, and `subscribe` on `CHANNEL/answers`. A function's
     * result is reused for up to a minute, or until a node rejects it.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * Whether to send cookies to a node on another origin. Default: false.
     */
    withCredentials?: boolean | undefined;
    /**
     * The URL to which prompts are posted. Default: `/api/chat`.
     */
    api?: string | undefined;
    /**
     * A custom `fetch` function for posting prompts. Default: the global `fetch`.
     */
    fetch?: typeof fetch | undefined;
    /**
     * Fetches the saved messages. `follow` calls it at the
     * start, and whenever the page may have missed messages.
     */
    load?: ((chatId: string) => Promise<UIMessage[]>) | undefined;
    /**
     * Seconds to wait for a requested response to begin before `chat.error` is set.
     * `follow` still displays a response that begins later. Default: 600.
     */
    startTimeout?: number | undefined;
}
/**
 * The members of a chat that `follow` uses. The result of `useChat` and the AI SDK's `Chat` class both have them.
 */
export interface FollowedChat {
    /**
     * The chat's ID.
     */
    id: string | {
        value: string;
    };
    /**
     * Updates the messages.
     */
    setMessages?: ((change: (messages: any[]) => any[]) => void) | undefined;
    /**
     * The messages. Used if there is no `setMessages`.
     */
    messages?: any[] | {
        value: any[];
    } | undefined;
    /**
     * Starts reading a response that is in progress.
     */
    resumeStream: () => Promise<void>;
    /**
     * Requests a response.
     */
    sendMessage: () => Promise<void>;
    /**
     * Stops reading the response.
     */
    stop: () => Promise<void>;
    /**
     * Resets `chat.error`.
     */
    clearError?: (() => void) | undefined;
}
/**
 * The argument that `useChat` passes to `sendMessages`.
 */
export interface Sending {
    /**
     * The chat's ID.
     */
    chatId: string;
    /**
     * The conversation so far.
     */
    messages: UIMessage[];
    /**
     * `submit-message` or `regenerate-message`.
     */
    trigger: string;
    /**
     * The message to regenerate or continue.
     */
    messageId?: string | undefined;
    /**
     * Stops this page from reading the response.
     */
    abortSignal?: AbortSignal | undefined;
    /**
     * Additional fields for the request body.
     */
    body?: object | undefined;
    /**
     * Additional request headers.
     */
    headers?: Headers | Record<string, string> | undefined;
}
/**
 * The JSON body that `ClusterTransport` posts to your backend. It also has the chat's `id`.
 */
export interface ChatRequest {
    /**
     * The conversation so far, including the new prompt.
     */
    messages: UIMessage[];
    /**
     * The name under which the page waits for the response. Pass it on unchanged.
     */
    run?: string | undefined;
}
/**
 * The options of `writeAnswer`. All but `maxEventBytes` are passed to `Client.write`. Durations are in seconds.
 *
 * - `maxEventBytes`: A chunk above this size is split into several events. Set it if the nodes' `limits.body` is below
 *   its default. Default: 4 KiB less than 1 MiB.
 */
export interface AnswerOptions extends Omit<WriteOptions, "format" | "new" | "run"> {
    maxEventBytes?: number;
}
/**
 * A function that calls the model. Pass the signal on to the model: it is aborted when the response is stopped.
 */
export type AnswerSource = (signal: AbortSignal) => Chunks | PromiseLike<Chunks>;
/**
 * A UI message stream of the AI SDK, as `toUIMessageStream()` returns it.
 */
export type Chunks = ReadableStream<UIMessageChunk>;
import type { Client } from '../server/index.mjs';
import type { UIMessage } from 'ai';
import type { WriteOptions } from '../server/index.mjs';
import type { UIMessageChunk } from 'ai';
