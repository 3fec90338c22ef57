// Made by clients/js/declare.mjs.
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
export function writeAnswer(client: Client, channel: string, request: ChatRequest, source: AnswerSource, options?: AnswerOptions): Promise<"done" | "stopped">;
/** A transport for `useChat` that posts prompts to your backend and reads the responses from the cluster. */
export class ClusterTransport {
    /**
     * Sends no request, so it can run during server rendering. Throws a `TypeError` for a wrong option.
     * @param {TransportOptions} options
     */
    constructor(options: TransportOptions);
    /**
     * Displays the responses that this page has not requested: after a reload, and from other tabs. Use it instead of
     * `resume: true`. Failures appear in `chat.error`.
     * @param {FollowedChat} chat The result of `useChat` in React or Vue, or a `Chat`.
     * @returns {() => void} Stops following. Call it when the chat is unmounted.
     */
    follow(chat: FollowedChat): () => void;
    /**
     * Stops the model, for all tabs. `chat.stop()` only stops this page from reading.
     * @param {FollowedChat['id']} chatId
     * @returns {Promise<void>} Rejects with `Denied` if the token lacks the `end` permission or the page's origin is not
     *   in `http.cors.origins`, and with `Unavailable` if no node responds.
     */
    stop(chatId: FollowedChat["id"]): Promise<void>;
    /**
     * Call it in `onToolCall`, which runs in every tab, before a tool that must run only once.
     * @param {FollowedChat['id']} chatId
     * @returns {Promise<boolean>} True in one tab of this browser for all tool calls of the current response, preferably
     *   in the tab that requested it. Always true where Web Locks are unavailable, as on plain HTTP.
     */
    claimTools(chatId: FollowedChat["id"]): Promise<boolean>;
    /**
     * Called by `useChat` to request a response.
     * @param {Sending} sending
     * @returns {Promise<Chunks>}
     */
    sendMessages(sending: Sending): Promise<Chunks>;
    /**
     * Called by `useChat` to resume. Without `follow` the messages are unknown, so a complete response is not replayed.
     * @param {{ chatId: string, abortSignal?: AbortSignal }} options
     * @returns {Promise<Chunks | null>}
     */
    reconnectToStream({ chatId, abortSignal }: {
        chatId: string;
        abortSignal?: AbortSignal;
    }): Promise<Chunks | null>;
    #private;
}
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
     * Needs `subscribe` and `end` on the channel, and
     * `subscribe` on `CHANNEL/answers`. A function's result is reused for up to a minute, or until it is rejected.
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
     * Posts the prompts. Default: the global `fetch`.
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
export interface FollowedChat {
    id: string | {
        value: string;
    };
    setMessages?: ((change: (messages: any[]) => any[]) => void) | undefined;
    /**
     * Used if there is no `setMessages`.
     */
    messages?: any[] | {
        value: any[];
    } | undefined;
    resumeStream: () => Promise<void>;
    sendMessage: () => Promise<void>;
    stop: () => Promise<void>;
    clearError?: (() => void) | undefined;
}
export interface Sending {
    chatId: string;
    messages: UIMessage[];
    trigger: string;
    messageId?: string | undefined;
    abortSignal?: AbortSignal | undefined;
    body?: object | undefined;
    headers?: Headers | Record<string, string> | undefined;
}
export interface ChatRequest {
    messages: UIMessage[];
    /**
     * The name under which the page waits for the response. Pass it on unchanged.
     */
    run?: string | undefined;
}
/**
 * Options of `Client.write`, and `maxEventBytes`: a chunk above this size is split into several events. Set it if the
 * nodes' `limits.body` is below its default. Default: 4 KiB less than 1 MiB.
 */
export type AnswerOptions = Omit<WriteOptions, "format" | "new" | "run"> & {
    maxEventBytes?: number;
};
/**
 * Calls the model. Pass the signal on to it: the signal is aborted when the response is stopped.
 */
export type AnswerSource = (signal: AbortSignal) => Chunks | PromiseLike<Chunks>;
export type Chunks = ReadableStream<UIMessageChunk>;
import type { Client } from '../server/index.mjs';
import type { UIMessage } from 'ai';
import type { WriteOptions } from '../server/index.mjs';
import type { UIMessageChunk } from 'ai';
