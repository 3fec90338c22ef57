// The entry of the package, and its public types. Importing it does nothing, so a server may render the page.
import { browser } from './browser.mjs';
import { optionsAmong, splitQuery, withNode } from './options.mjs';
import { PageSubscription } from './subscription.mjs';
import { PageValues } from './values.mjs';

/**
 * All subscriptions of a page, and of the site's other tabs, share one stream.
 * @param {Channel | readonly Channel[]} channels
 * @param {Options} options
 * @returns {Subscription}
 */
export function subscribe(channels, options) {
  const all = withNode(optionsAmong('subscribe', options, arguments[2]));
  return /** @type {Subscription} */ (new PageSubscription(browser, channels, all));
}

/**
 * Returns a map with the current value of each channel, and keeps it up to date. The channels must be in groups with
 * `latest`. All calls of a page share one connection.
 * @param {ValuesQuery} query
 * @param {Partial<ValuesOptions>} [options] `node` is needed, here or in `query`.
 * @returns {Values}
 */
export function values(query, options) {
  const [channels, all] = splitQuery(query, optionsAmong('values', options, arguments[2]));
  return new PageValues(browser, channels, withNode(all, 'values'));
}

/**
 * A channel by its name, or all channels that fit a pattern such as `news/*`.
 * @typedef {string | { match: string }} Channel
 */

/**
 * Why a run has ended. `unknown`: the node only says that it is over.
 * @typedef {'done' | 'lost' | 'stopped' | 'unknown'} Ending
 */

/**
 * @typedef {object} Options
 * @property {string | URL} node The address of the node.
 * @property {() => Loaded | Promise<Loaded>} [load] Fetches the state. Events wait for it, and it is called again
 *   after a gap. Events begin after its `lastEventId`.
 * @property {number} [last] Starts so many events back, also after a reload.
 * @property {boolean} [resume] `false`: a page that is reloaded starts as a new tab does.
 * @property {string | (() => string | Promise<string>)} [token] A function is called for each connection, and before
 *   the token expires.
 * @property {string} [user] Tabs of different users share no stream.
 * @property {string} [client] A client id, for events to one client. Only with one channel.
 * @property {boolean} [presence] Adds the events `clients`, `client-joined` and `client-left`.
 * @property {boolean} [withCredentials] Sends cookies to a node of another origin.
 */

/** @typedef {{ lastEventId?: string | null } | object | void} Loaded */

/**
 * An event to all channels has no `channel`. Only the end of a run has a `reason`.
 * @typedef {MessageEvent<string> & { readonly channel?: string, readonly reason?: Ending }} ChannelEvent
 */

/**
 * `code` is the node's error code. It is undefined for network errors, proxies and 0.2.0 nodes.
 * @typedef {Event & { readonly message: string, readonly code?: string }} ProblemEvent
 */

/**
 * A failed request. `status` is 0 if there was no response, and `code` is as in `ProblemEvent`.
 * @typedef {Error & { readonly status: number, readonly code?: string }} RequestError
 */

/**
 * `readyState` is 0 while it connects, 1 when it is open, and 2 when it is closed. `finished` settles when all channels
 * have ended, or after `close`. It is rejected if the node rejects the request permanently.
 * @typedef {{
 *   readonly readyState: 0 | 1 | 2,
 *   readonly lastEventId: string,
 *   readonly finished: Promise<Ending | 'closed'>,
 *   onopen?: ((event: Event) => void) | null,
 *   onerror?: ((event: ProblemEvent) => void) | null,
 *   onmessage?: ((event: ChannelEvent) => void) | null,
 *   ongap?: ((event: ChannelEvent) => void) | null,
 *   onend?: ((event: ChannelEvent) => void) | null,
 *   addEventListener(type: 'error', listener: (event: ProblemEvent) => void, options?: AddEventListenerOptions): void,
 *   addEventListener(type: string, listener: (event: ChannelEvent) => void, options?: AddEventListenerOptions): void,
 *   removeEventListener(type: string, listener: (event: never) => void): void,
 *   close(): void,
 * }} Subscription
 */

/** @typedef {Pick<Options, 'node' | 'token' | 'user' | 'withCredentials'>} ValuesOptions */

/**
 * Channels as for `subscribe`, or one object with names, patterns and options.
 * @typedef {string | readonly Channel[]
 *   | { channel?: string | readonly string[], match?: string | readonly string[] } & Partial<ValuesOptions>
 * } ValuesQuery
 */

/**
 * The data of each channel's newest event, by channel. It keeps its values while it is not `current`.
 * @typedef {ReadonlyMap<string, string> & ValuesState} Values
 */

/**
 * @typedef {object} ValuesState
 * @property {Promise<void>} ready Resolves when it is first `current`. It is rejected if it is `closed` before.
 * @property {boolean} current It has caught up with its node, and no fault was noticed since.
 * @property {string | null} error What went wrong last, until it is `current` again.
 * @property {boolean} closed Closed by `close`, or by a permanent rejection.
 * @property {((channels: string[]) => void) | null} onchange Gets the channels that are new, different or removed.
 * @property {(() => void) | null} onstatus `current`, `error` or `closed` has changed.
 * @property {((error: RequestError) => void) | null} onerror Unless it is `closed`, it tries again.
 * @property {() => void} close No callback is called after it.
 */
