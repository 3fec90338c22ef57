// Made by clients/js/declare.mjs.
export * from "./errors.mjs";
/**
 * The server SDK's connection to a cluster. Create one client and reuse it. All durations are in seconds.
 *
 * Every method that sends requests retries them, and throws `Unavailable` if no node accepts them within
 * `retryTimeout`. It throws `Refused` or `Denied` if a node rejects them permanently.
 */
export class Client {
    /**
     * Throws a `TypeError` for an invalid URL. It does not contact a node.
     * @param {string | URL | readonly (string | URL)[]} nodes The URLs of the nodes, or the URL of a load balancer.
     * @param {ClientOptions} [options]
     */
    constructor(nodes: string | URL | readonly (string | URL)[], options?: ClientOptions, ...args: any[]);
    /**
     * Signs a token for a user's browser, without contacting a node. Throws a `TypeError` if the client has no `secret`,
     * or if `user` or `expires` is invalid.
     * @param {string | number | bigint | { toString(): string }} user The user's ID.
     * @param {TokenOptions} [options]
     * @returns {Promise<string>} A JSON Web Token.
     */
    token(user: string | number | bigint | {
        toString(): string;
    }, options?: TokenOptions, ...args: any[]): Promise<string>;
    /**
     * Publishes one event. Calls for one channel take effect in the order in which they were made.
     * @param {string} channel
     * @param {unknown} data It is published as JSON, unless `text` is set.
     * @param {PublishOptions} [options]
     * @returns {Promise<string>} The event's ID.
     */
    publish(channel: string, data: unknown, options?: PublishOptions, ...args: any[]): Promise<string>;
    /**
     * Publishes any number of events. Throws `BatchFailed` if any of them fails.
     * @param {Iterable<Publication>} events
     * @param {KeyOptions} [options]
     * @returns {Promise<string[]>} The ID of each event.
     */
    publishMany(events: Iterable<Publication>, options?: KeyOptions, ...args: any[]): Promise<string[]>;
    /**
     * Removes the current value of a channel in a group with `latest`.
     * @param {string} channel
     * @param {KeyOptions} [options]
     * @returns {Promise<string>} The ID of the removal event.
     */
    remove(channel: string, options?: KeyOptions, ...args: any[]): Promise<string>;
    /**
     * Reads the current values of channels in groups with `latest`.
     * @param {string | readonly string[]} channels
     * @param {ValuesOptions} [options]
     * @returns {Promise<Map<string, string>>} The data of each channel's latest event, by channel.
     */
    values(channels: string | readonly string[], options?: ValuesOptions, ...args: any[]): Promise<Map<string, string>>;
    /**
     * Streams the chunks of `source` to a channel as a run, such as an LLM response. A function is called only after a
     * node has opened the run, and any other source is read at once. Throws `Stopped` if the run is stopped or replaced,
     * and `Lost` if the writer was disconnected for too long. If the source throws, the run ends as `lost` and that error
     * is rethrown.
     * @param {string} channel
     * @param {Source} source
     * @param {WriteOptions} [options]
     * @returns {Promise<Written>} It resolves when the run is complete.
     */
    write(channel: string, source: Source, options?: WriteOptions, ...args: any[]): Promise<Written>;
    /**
     * Stops the channel's run.
     * @param {string} channel
     * @param {StopOptions} [options]
     * @returns {Promise<boolean>} False if there is nothing to stop.
     */
    stop(channel: string, options?: StopOptions, ...args: any[]): Promise<boolean>;
    /**
     * Yields every event of the channels, or an event named `gap` if some were lost. The subscription starts with the
     * first call of `next`. It ends when the runs of all its channels have ended, or when you call `return`.
     * @param {string | readonly string[]} channels
     * @param {SubscribeOptions} [options]
     * @returns {AsyncGenerator<Event, void, void>}
     */
    subscribe(channels: string | readonly string[], options?: SubscribeOptions, ...args: any[]): AsyncGenerator<Event, void, void>;
    /** Vue does not wrap objects with their own tag in a reactive proxy, through which private fields are unreachable. */
    get [Symbol.toStringTag](): string;
    #private;
}
export interface ClientOptions {
    /**
     * The nodes' `jwt.secret`. It signs users' tokens, and the client's own.
     */
    secret?: string | undefined;
    /**
     * A token or API key for the client's own requests.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * The user name in the client's own token. Default: `sse-cluster:backend`.
     */
    identity?: string | undefined;
    /**
     * Claims to add to every token, such as `aud` and `iss`.
     */
    claims?: object | undefined;
    /**
     * How long a failed request is retried. Default: 30. Idempotency keys expire after
     * 120 seconds, so later retries can create duplicates.
     */
    retryTimeout?: number | undefined;
    /**
     * The former name of `retryTimeout`.
     */
    patience?: number | undefined;
    /**
     * Called before each retry or reconnection, for logs and metrics.
     */
    onRetry?: ((retry: Retry) => unknown) | undefined;
    /**
     * Replaces the global `fetch`.
     */
    fetch?: typeof fetch | undefined;
}
export interface Retry {
    /**
     * Why the attempt failed.
     */
    error: import("./errors.mjs").Unavailable;
    /**
     * The URL of the node at which it failed.
     */
    node: string;
    /**
     * How many attempts in a row have failed, starting at 1.
     */
    attempt: number;
    /**
     * The seconds until the next attempt.
     */
    delay: number;
}
export interface CallOptions {
    /**
     * How long this call retries a failed request. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
export interface TokenOptions {
    /**
     * The channels that the user may subscribe to. Default: none.
     */
    subscribe?: Patterns | undefined;
    /**
     * The channels that the user may publish to. Default: none.
     */
    publish?: Patterns | undefined;
    /**
     * The channels whose runs the user may end. Default: none.
     */
    end?: Patterns | undefined;
    /**
     * The channels that the user may administer. Default: none.
     */
    admin?: Patterns | undefined;
    /**
     * The token's lifetime. Default: 3600.
     */
    expires?: number | undefined;
    /**
     * Another name for `expires`.
     */
    expiresIn?: number | undefined;
    /**
     * Further claims.
     */
    claims?: object | undefined;
}
export type Patterns = string | readonly string[];
export interface KeyOptions {
    /**
     * An idempotency key: repeating the call with it has no further effect. Default: random.
     */
    key?: string | undefined;
    /**
     * How long this call retries a failed request. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
export interface PublishOptions {
    /**
     * The event's name. Default: `message`.
     */
    event?: string | undefined;
    /**
     * An ID of your own for the event.
     */
    id?: string | undefined;
    /**
     * If true, `data` is a string and is published unchanged. Default: false.
     */
    text?: boolean | undefined;
    /**
     * An idempotency key: repeating the call with it has no further effect. Default: random.
     */
    key?: string | undefined;
    /**
     * How long this call retries a failed request. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
/**
 * One event of a batch. It has either `channel` or `channels`, and either `data` (JSON) or `text`.
 */
export interface Publication {
    channel?: string | undefined;
    channels?: readonly string[] | undefined;
    data?: unknown;
    text?: string | undefined;
    event?: string | undefined;
    id?: string | undefined;
    restricted?: boolean | undefined;
}
export interface ValuesOptions {
    /**
     * If true, the channels are patterns such as `sensors/*`. Default: false.
     */
    match?: boolean | undefined;
    /**
     * How long this call retries a failed request. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
/**
 * The chunks of a run.
 */
export type Pieces = ReadableStream<any> | AsyncIterable<unknown> | Iterable<unknown>;
/**
 * A function receives a signal that is aborted when its chunks are no longer needed.
 */
export type Source = Pieces | PromiseLike<Pieces> | ((signal: AbortSignal) => Pieces | PromiseLike<Pieces>);
/**
 * `text`: subscribers concatenate the events. `json`: each chunk is one event. `events`: the source is a model's
 * Server-Sent Events stream, or the objects that its SDK yields.
 */
export type Format = "text" | "json" | "events";
export interface WriteOptions {
    /**
     * How chunks become events. Default: `text`.
     */
    format?: Format | undefined;
    /**
     * If true, the run replaces the channel's previous run. Default: false.
     */
    new?: boolean | undefined;
    /**
     * A name that `stop` can refer to. Default: random.
     */
    run?: string | undefined;
    /**
     * How long nodes retain the run after it ends. Default: the channel's setting.
     */
    ttl?: number | undefined;
    /**
     * How long a disconnected writer has to reconnect. Default: 10.
     */
    writerTimeout?: number | undefined;
    /**
     * How long each request keeps streaming chunks. Default: 0.5.
     */
    window?: number | undefined;
    /**
     * Converts an error of the source into a message for subscribers. By
     * default they see only the error's type.
     */
    explain?: ((error: any) => string) | undefined;
    /**
     * How long this call retries without progress. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
/**
 * The size of a run, and the ID of its end.
 */
export interface Written {
    bytes: number;
    events: number;
    id: string;
}
export interface StopOptions {
    /**
     * Stops only the run with this name, even if it begins up to 30 seconds later.
     */
    run?: string | undefined;
    /**
     * How long this call retries a failed request. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
export interface SubscribeOptions {
    /**
     * If true, the channels are patterns such as `orders/*`. Default: false.
     */
    match?: boolean | undefined;
    /**
     * Starts after this event, or at the oldest one for `earliest`.
     */
    lastEventId?: string | undefined;
    /**
     * Starts with this many past events.
     */
    last?: number | undefined;
    /**
     * Ends the subscription.
     */
    signal?: AbortSignal | undefined;
    /**
     * How long the first connection is retried. Default: the client's.
     */
    retryTimeout?: number | undefined;
}
export interface Event {
    id: string;
    /**
     * Its name, or `message` if it has none.
     */
    event: string;
    data: string;
    channel?: string | undefined;
    /**
     * The outcome, in the final event of a run.
     */
    ended?: "done" | "lost" | "stopped" | undefined;
}
