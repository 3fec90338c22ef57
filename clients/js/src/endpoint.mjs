import { parseJson } from './refusal.mjs';
import { PRESENCE_KEY } from './selection.mjs';
/** @import { Platform, Receiver } from './browser.mjs' */
/** @import { Options } from './index.mjs' */

export const SHORT_BACKOFF_MS = 100;
export const MAX_BACKOFF_MS = 30_000;
const MAX_TRUST_MS = 300_000;
const MIN_TRUST_MS = 2000;

/**
 * What a page has learned about the network path to a node.
 * @typedef {object} Route
 * @property {number} retry The node's reconnection delay, in milliseconds.
 * @property {number} pollUntil The page polls until this time, because a proxy has buffered a stream.
 * @property {string} newestValueId The ID of the newest state of the values that the page has received.
 * @property {boolean} [isMultiplexed] The last response came over HTTP/2 or HTTP/3.
 * @property {object} [scout] The connection that is testing whether a proxy buffers streams.
 */

/** Sends requests to the node with the credentials of one subscription. */
export class Endpoint {
  #names;

  /**
   * @param {Platform} platform
   * @param {string[]} names The subscription's channels.
   * @param {Partial<Options>} options
   */
  constructor(platform, names, options) {
    this.#names = names;
    this.platform = platform;
    this.options = options;
    this.node = nodeUrl(platform, options.node);
    this.route = platform.routes.get(this.node.href) ?? { retry: 2000, pollUntil: 0, newestValueId: '' };
    platform.routes.set(this.node.href, this.route);
  }

  /** @param {string[]} keys */
  streamUrl(keys) {
    const { client } = this.options;
    if (!client) return new URL(`subscribe?${keys.join('&')}`, this.node);
    const path = `channel/${this.#names.map(encodeURIComponent)}/client/${encodeURIComponent(client)}`;
    return new URL(keys.includes(PRESENCE_KEY) ? `${path}?${PRESENCE_KEY}` : path, this.node);
  }

  /**
   * @param {'events' | 'values'} path
   * @param {string[]} keys
   */
  pollUrl(path, keys) {
    return new URL(`${path}?${keys.join('&')}`, this.node);
  }

  /**
   * Returns the delay before a retry. After a 200 response it is the node's retry interval. Otherwise it doubles with
   * each failure.
   * @param {number} status
   * @param {number} failures The number of earlier failures.
   */
  backoffAfter(status, failures) {
    return Math.min(this.route.retry * (status === 200 ? 1 : 2 ** failures) || SHORT_BACKOFF_MS, MAX_BACKOFF_MS);
  }

  /** Returns the subscription's token, or an empty string if it has none. */
  async token() {
    const { token } = this.options;
    return (typeof token === 'function' ? await token() : token) || '';
  }

  /**
   * @param {URL} url
   * @param {{ token: string, method?: string, headers?: Record<string, string>, body?: string }} init
   * @param {Receiver} receiver
   * @returns {() => void} Aborts the request.
   */
  request(url, { token, ...init }, receiver) {
    const headers = { ...init.headers, ...(token && { Authorization: `Bearer ${token}` }) };
    const credentials = this.options.withCredentials ? 'include' : 'same-origin';
    /** @type {Receiver['onHead']} */
    const onHead = (head) => {
      // HTTP/2 and HTTP/3 have no reason phrase, so their `statusText` is empty. The Resource Timing API cannot be used
      // instead, because it hides the protocol of another origin.
      this.route.isMultiplexed = url.protocol === 'https:' && head.statusText === '';
      receiver.onHead?.(head);
    };
    return this.platform.request(url, { ...init, headers, credentials, cache: 'no-store' }, { ...receiver, onHead });
  }

  /**
   * Renews the token of an open stream.
   * @param {string} body The data of the `token-expiring` event.
   */
  async renew(body) {
    const init = { token: await this.token(), method: 'POST', headers: { 'Content-Type': 'application/json' }, body };
    this.request(new URL('auth/renew', this.node), init, {});
  }

  /**
   * Returns the time until which `token` is considered valid after the node has accepted it: at most until a JSON Web
   * Token expires. If the token appears to have expired already, this device's clock is ahead, and the token is
   * considered valid for as long as it appears to have been expired.
   * @param {string} token
   * @param {number} sentAt When the request was sent. A page that hangs may read the response much later.
   */
  acceptedUntil(token, sentAt) {
    const distance = Math.abs(expiryOf(token) - sentAt);
    return sentAt + Math.min(MAX_TRUST_MS, Math.max(MIN_TRUST_MS, distance));
  }
}

/**
 * Resolves the `node` option to the base of the node's routes. It defaults to the node that served this module.
 * @param {Platform} platform
 * @param {string | URL} [node]
 */
export function nodeUrl(platform, node) {
  return asDirectory(parseNodeUrl(String(node || '.'), platform.baseUrl()));
}

/**
 * `fetch` rejects every URL with a password, and quotes it in its error. The errors thrown here do not quote the URL.
 * @param {string} text
 * @param {string} base
 */
function parseNodeUrl(text, base) {
  if (/^(\s*([a-z]+:)?\/\/)?[^/]*@/i.test(text)) {
    throw new TypeError('the option node: expected a URL without a user name or password; use the option token');
  }
  try {
    // A relative URL inherits the user name and password of the page's own URL.
    return Object.assign(new URL(text, base), { username: '', password: '' });
  } catch {
    throw new TypeError("the option node: expected a URL such as 'https://events.example.org'");
  }
}

/**
 * Adds a trailing slash, without which relative URLs would replace the last segment of a prefix such as `/sse`. The URL
 * of the client's own script is left unchanged, because its directory is the prefix.
 * @param {URL} url
 */
function asDirectory(url) {
  if (!/\/(events\.js)?$/.test(url.pathname)) url.pathname += '/';
  return url;
}

/** @param {string} token */
function expiryOf(token) {
  try {
    const claims = atob(token.split('.')[1]?.replaceAll('-', '+').replaceAll('_', '/') ?? '');
    return parseJson(claims)?.exp * 1000 || Infinity;
  } catch {
    return Infinity;
  }
}
