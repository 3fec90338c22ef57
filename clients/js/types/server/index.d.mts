// Made by clients/js/declare.mjs.
export * from "./errors.mjs";
/** A backend's way to a cluster. Make one, and share it. All times are seconds. */
export class Client {
    /**
     * @param {string | URL | readonly (string | URL)[]} nodes Their addresses, or that of a load balancer.
     * @param {ClientOptions} options
     */
    constructor(nodes: string | URL | readonly (string | URL)[], options?: ClientOptions);
    /**
     * A token for a user's pages. It needs `secret`, and asks no node.
     * @param {string | number} user
     * @param {TokenOptions} options
     */
    token(user: string | number, { expires, claims, ...rights }?: TokenOptions): Promise<string>;
    /**
     * Publishes `data` as JSON, once, and gives the event's id. Calls for one channel take effect in order.
     * @param {string} channel
     * @param {unknown} data
     * @param {PublishOptions} options
     */
    publish(channel: string, data: unknown, { event, id, text, key }?: PublishOptions): Promise<string>;
    /**
     * Publishes any number of events, each once, and gives their ids. Throws `BatchFailed` if one has none.
     * @param {Iterable<Publication>} events
     * @param {{ key?: string }} options
     */
    publishMany(events: Iterable<Publication>, { key }?: {
        key?: string;
    }): Promise<string[]>;
    /**
     * Removes the value of a channel in a group with `latest`, once, and gives the removal's id.
     * @param {string} channel
     * @param {{ key?: string }} options Another call with the same key and channel removes nothing more.
     */
    remove(channel: string, { key }?: {
        key?: string;
    }): Promise<string>;
    /**
     * The data of each channel's newest event, by channel. The channels must lie in groups with `latest`.
     * @param {string | readonly string[]} channels
     * @param {{ match?: boolean }} options With `match` the channels are patterns, such as `sensors/*`.
     */
    values(channels: string | readonly string[], { match }?: {
        match?: boolean;
    }): Promise<Map<string, string>>;
    /**
     * Writes a run, such as a model's answer, and resumes it at any node. Throws `Stopped` if somebody stops it. If the
     * source throws, the run ends as `lost` and that error is thrown here.
     * @param {string} channel
     * @param {Source} source
     * @param {WriteOptions} options
     * @returns {Promise<Written>}
     */
    write(channel: string, source: Source, options?: WriteOptions): Promise<Written>;
    /**
     * Stops the channel's run. With `run` only the one of that name, also if it begins within 30 seconds. False if there
     * is nothing to stop.
     * @param {string} channel
     * @param {{ run?: string }} options
     */
    stop(channel: string, { run }?: {
        run?: string;
    }): Promise<boolean>;
    /**
     * Every event from the first step of the loop on, or one named `gap`. It ends when its channels have ended.
     * @param {string | readonly string[]} channels
     * @param {SubscribeOptions} options
     * @returns {AsyncGenerator<Event, void, void>}
     */
    subscribe(channels: string | readonly string[], options?: SubscribeOptions): AsyncGenerator<Event, void, void>;
    #private;
}
export interface ClientOptions {
    /**
     * The nodes' `jwt.secret`. It signs users' tokens, and the client's own.
     */
    secret?: string | undefined;
    /**
     * The client's own, such as an API key.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * The name in the token that the client signs for itself.
     */
    identity?: string | undefined;
    /**
     * For every token, such as `aud` and `iss`.
     */
    claims?: object | undefined;
    /**
     * How long a request is repeated: 30. Nodes know a repeat for 120.
     */
    patience?: number | undefined;
    fetch?: typeof fetch | undefined;
}
export interface TokenOptions {
    subscribe?: Patterns | undefined;
    publish?: Patterns | undefined;
    end?: Patterns | undefined;
    admin?: Patterns | undefined;
    /**
     * 3600.
     */
    expires?: number | undefined;
    claims?: object | undefined;
}
export type Patterns = string | readonly string[];
export interface PublishOptions {
    /**
     * The event's name.
     */
    event?: string | undefined;
    id?: string | undefined;
    /**
     * `data` is a string, and goes out without the quotes of JSON.
     */
    text?: boolean | undefined;
    /**
     * Another call with the same key and event publishes nothing more.
     */
    key?: string | undefined;
}
/**
 * A line of a batch.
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
export type Pieces = ReadableStream<any> | AsyncIterable<unknown> | Iterable<unknown>;
/**
 * A function gets a signal that is aborted when nobody takes its pieces any more.
 */
export type Source = Pieces | PromiseLike<Pieces> | ((signal: AbortSignal) => Pieces | PromiseLike<Pieces>);
/**
 * `text`: readers join the pieces. `json`: each is one event. `events`: a model's event stream, or its SDK's objects.
 */
export type Format = "text" | "json" | "events";
export interface WriteOptions {
    format?: Format | undefined;
    /**
     * Replaces the channel's run.
     */
    new?: boolean | undefined;
    /**
     * A name for `stop`.
     */
    run?: string | undefined;
    /**
     * How long nodes keep the run after its end.
     */
    ttl?: number | undefined;
    /**
     * How long readers wait for a writer that is gone: 10.
     */
    writerTimeout?: number | undefined;
    /**
     * What readers are told if the source throws.
     */
    explain?: ((error: any) => string) | undefined;
}
export interface Written {
    bytes: number;
    events: number;
    id: string;
}
export interface SubscribeOptions {
    /**
     * The channels are patterns, such as `orders/*`.
     */
    match?: boolean | undefined;
    /**
     * Begins behind this event, or with `earliest` at the oldest.
     */
    lastEventId?: string | undefined;
    /**
     * Begins so many events back.
     */
    last?: number | undefined;
    /**
     * Ends the loop.
     */
    signal?: AbortSignal | undefined;
}
export interface Event {
    id: string;
    /**
     * Its name: `message` if it has none.
     */
    event: string;
    data: string;
    channel?: string | undefined;
    /**
     * Only the end of a run has it.
     */
    ended?: "done" | "lost" | "stopped" | undefined;
}
