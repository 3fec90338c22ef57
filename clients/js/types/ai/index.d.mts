// Made by clients/js/declare.mjs.
/**
 * In the backend: writes the answer to a request of `ClusterTransport`. Reply to that request without waiting for this.
 * @param {Client} client
 * @param {string} channel The chat's.
 * @param {ChatRequest} request Its parsed body.
 * @param {AnswerSource} source
 * @param {AnswerOptions} options
 * @returns {Promise<'done' | 'stopped'>}
 */
export function writeAnswer(client: Client, channel: string, request: ChatRequest, source: AnswerSource, options?: AnswerOptions): Promise<"done" | "stopped">;
/** In the page: a transport for `useChat`. Questions go to the backend, and answers come from the cluster. */
export class ClusterTransport {
    /** @param {TransportOptions} options */
    constructor(options: TransportOptions);
    /**
     * Shows the answers that this page has not asked for: after a reload, and from other tabs. It stands in place of
     * `resume: true`. Gives the function that ends it.
     * @param {FollowedChat} chat What `useChat` gives.
     * @returns {() => void}
     */
    follow(chat: FollowedChat): () => void;
    /**
     * Stops the model, for all tabs. The `stop` of `useChat` only ends this page's reading, as does leaving the page.
     * @param {string} chatId
     */
    stop(chatId: string): Promise<void>;
    /**
     * For `useChat`.
     * @param {Sending} sending
     * @returns {Promise<Chunks>}
     */
    sendMessages({ chatId, messages, trigger, messageId, abortSignal, body, headers }: Sending): Promise<Chunks>;
    /**
     * For `useChat`. Without `follow` it knows no messages, and so resumes no answer that has ended well.
     * @param {{ chatId: string, abortSignal?: AbortSignal }} asking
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
     * The address of the cluster.
     */
    node: string | URL;
    /**
     * The same as the backend's.
     */
    channel: (chatId: string) => string;
    /**
     * With `subscribe` and `end` on the channel and below it.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * Sends cookies to a node of another origin.
     */
    withCredentials?: boolean | undefined;
    /**
     * Where questions go: `/api/chat`.
     */
    api?: string | undefined;
    /**
     * For the questions.
     */
    fetch?: typeof fetch | undefined;
    /**
     * The saved messages, for a tab that has missed some.
     */
    load?: ((chatId: string) => Promise<UIMessage[]>) | undefined;
}
export interface FollowedChat {
    id: string;
    setMessages: (change: (messages: any[]) => any[]) => void;
    resumeStream: () => Promise<void>;
    sendMessage: () => Promise<void>;
    stop: () => Promise<void>;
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
    run?: string;
}
export type AnswerOptions = Pick<WriteOptions, "ttl" | "writerTimeout" | "explain">;
/**
 * Calls the model. Give it the signal, which is aborted by a stop.
 */
export type AnswerSource = (signal: AbortSignal) => Chunks | PromiseLike<Chunks>;
export type Chunks = ReadableStream<UIMessageChunk>;
import type { Client } from '../server/index.mjs';
import type { UIMessage } from 'ai';
import type { WriteOptions } from '../server/index.mjs';
import type { UIMessageChunk } from 'ai';
