// Made by clients/js/declare.mjs.
/**
 * All subscriptions of a page, and of the site's other tabs, share one stream.
 * @param {Channel | readonly Channel[]} channels
 * @param {Options} options
 * @returns {Subscription}
 */
export function subscribe(channels: Channel | readonly Channel[], options: Options, ...args: any[]): Subscription;
/**
 * Returns a map with the current value of each channel, and keeps it up to date. The channels must be in groups with
 * `latest`. All calls of a page share one connection.
 * @param {ValuesQuery} query
 * @param {Partial<ValuesOptions>} [options] `node` is needed, here or in `query`.
 * @returns {Values}
 */
export function values(query: ValuesQuery, options?: Partial<ValuesOptions>, ...args: any[]): Values;
/**
 * A channel by its name, or all channels that fit a pattern such as `news/*`.
 */
export type Channel = string | {
    match: string;
};
/**
 * Why a run has ended. `unknown`: the node only says that it is over.
 */
export type Ending = "done" | "lost" | "stopped" | "unknown";
export interface Options {
    /**
     * The address of the node.
     */
    node: string | URL;
    /**
     * Fetches the state. Events wait for it, and it is called again
     * after a gap. Events begin after its `lastEventId`.
     */
    load?: (() => Loaded | Promise<Loaded>) | undefined;
    /**
     * Starts so many events back, also after a reload.
     */
    last?: number | undefined;
    /**
     * `false`: a page that is reloaded starts as a new tab does.
     */
    resume?: boolean | undefined;
    /**
     * A function is called for each connection, and before
     * the token expires.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * Tabs of different users share no stream.
     */
    user?: string | undefined;
    /**
     * A client id, for events to one client. Only with one channel.
     */
    client?: string | undefined;
    /**
     * Adds the events `clients`, `client-joined` and `client-left`.
     */
    presence?: boolean | undefined;
    /**
     * Sends cookies to a node of another origin.
     */
    withCredentials?: boolean | undefined;
}
export type Loaded = {
    lastEventId?: string | null;
} | object | void;
/**
 * An event to all channels has no `channel`. Only the end of a run has a `reason`.
 */
export interface ChannelEvent extends MessageEvent<string> {
    readonly channel?: string;
    readonly reason?: Ending;
}
/**
 * `code` is the node's error code. It is undefined for network errors, proxies and 0.2.0 nodes.
 */
export interface ProblemEvent extends Event {
    readonly message: string;
    readonly code?: string;
}
/**
 * A failed request. `status` is 0 if there was no response, and `code` is as in `ProblemEvent`.
 */
export interface RequestError extends Error {
    readonly status: number;
    readonly code?: string;
}
/**
 * `readyState` is 0 while it connects, 1 when it is open, and 2 when it is closed. `finished` settles when all channels
 * have ended, or after `close`. It is rejected if the node rejects the request permanently.
 */
export interface Subscription {
    readonly readyState: 0 | 1 | 2;
    readonly lastEventId: string;
    readonly finished: Promise<Ending | "closed">;
    onopen?: ((event: Event) => void) | null;
    onerror?: ((event: ProblemEvent) => void) | null;
    onmessage?: ((event: ChannelEvent) => void) | null;
    ongap?: ((event: ChannelEvent) => void) | null;
    onend?: ((event: ChannelEvent) => void) | null;
    addEventListener(type: "error", listener: (event: ProblemEvent) => void, options?: AddEventListenerOptions): void;
    addEventListener(type: string, listener: (event: ChannelEvent) => void, options?: AddEventListenerOptions): void;
    removeEventListener(type: string, listener: (event: never) => void): void;
    close(): void;
}
export type ValuesOptions = Pick<Options, "node" | "token" | "user" | "withCredentials">;
/**
 * Channels as for `subscribe`, or one object with names, patterns and options.
 */
export type ValuesQuery = string | readonly Channel[] | ({
    channel?: string | readonly string[];
    match?: string | readonly string[];
} & Partial<ValuesOptions>);
/**
 * The data of each channel's newest event, by channel. It keeps its values while it is not `current`.
 */
export type Values = ReadonlyMap<string, string> & ValuesState;
export interface ValuesState {
    /**
     * Resolves when it is first `current`. It is rejected if it is `closed` before.
     */
    ready: Promise<void>;
    /**
     * It has caught up with its node, and no fault was noticed since.
     */
    current: boolean;
    /**
     * What went wrong last, until it is `current` again.
     */
    error: string | null;
    /**
     * Closed by `close`, or by a permanent rejection.
     */
    closed: boolean;
    /**
     * Gets the channels that are new, different or removed.
     */
    onchange: ((channels: string[]) => void) | null;
    /**
     * `current`, `error` or `closed` has changed.
     */
    onstatus: (() => void) | null;
    /**
     * Unless it is `closed`, it tries again.
     */
    onerror: ((error: RequestError) => void) | null;
    /**
     * No callback is called after it.
     */
    close: () => void;
}
