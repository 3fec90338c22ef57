// Made by clients/js/declare.mjs.
/**
 * Creates a `fetch` function for an LLM client. If your backend replies with `respond`, the function returns an event
 * stream that it reads from the cluster, and resumes it without calling the backend again. It returns all other
 * responses unchanged.
 *
 * The body contains each event once and in order, or reading it throws. Aborting the request ends only the reading.
 * @param {ResumableFetchOptions} options The cluster's URL, and the user's credentials for it.
 * @returns {ResumableFetch} A replacement for `fetch`, with the methods `resume` and `stop`.
 * @throws `TypeError` if `node` is missing.
 * @example
 * const fetch = resumableFetch({ node: 'https://events.example.org', token });
 * const agent = new HttpAgent({ url: '/agent', fetch });
 */
export function resumableFetch(options: ResumableFetchOptions, ...args: any[]): ResumableFetch;
/**
 * The options of `resumableFetch`.
 */
export interface ResumableFetchOptions {
    /**
     * The URL of a node or load balancer, or a list of node URLs.
     */
    node: string | URL | readonly string[];
    /**
     * The user's token, or a function that returns a fresh
     * one. With a function, a response can outlast its token. The token is sent only to `node`.
     */
    token?: string | (() => string | Promise<string>) | undefined;
    /**
     * If true, cookies are sent to a node on another origin. Default: false.
     */
    withCredentials?: boolean | undefined;
    /**
     * Called when a response begins. Save its channel for `resume` and
     * `stop`.
     */
    onrun?: ((channel: string) => unknown) | undefined;
    /**
     * How many seconds the cluster may be unreachable before reading throws. The first
     * connection is retried for at most 30 seconds. Default: 300.
     */
    retryTimeout?: number | undefined;
    /**
     * A custom `fetch` for the requests to your backend. Default: the global `fetch`.
     */
    fetch?: typeof fetch | undefined;
}
/**
 * The methods of a resumable `fetch`.
 */
export interface RunMethods {
    /**
     * Returns the whole
     * response again, for example after a reload or in another tab. It does not call your backend.
     */
    resume: (channel: string, init?: {
        signal?: AbortSignal | null;
    }) => Promise<Response>;
    /**
     * Stops the generation, which needs the `end` permission.
     * Returns false if the run is unknown, or has already ended with another outcome.
     */
    stop: (channel: string) => Promise<boolean>;
}
/**
 * The result of `resumableFetch`.
 */
export type ResumableFetch = typeof fetch & RunMethods;
