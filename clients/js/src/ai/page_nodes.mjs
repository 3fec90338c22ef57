import { Denied } from '../server/errors.mjs';
import { Nodes } from '../server/nodes.mjs';
/** @import { Call } from '../server/nodes.mjs' */
/** @import { TransportOptions } from './index.mjs' */

const kRetryMs = 30_000;
const kTokenReuseMs = 60_000;

/** Sends the requests of one chat to the cluster, with the page's credentials. It replaces a rejected token once. */
export class PageNodes extends Nodes {
  #tokens;

  /** @param {Pick<TransportOptions, 'token' | 'withCredentials'> & { node: string | URL | readonly string[] }} options */
  constructor({ node, token, withCredentials }) {
    const tokens = typeof token === 'function' ? new TokenCache(token) : undefined;
    const urls = [node].flat().map((url) => new URL(url, globalThis.location?.href).href);
    super(urls, {
      token: async () => (typeof token === 'function' ? tokens?.get() : token),
      retryTimeoutMs: kRetryMs,
      fetch: (url, init) => fetch(url, { ...init, credentials: withCredentials ? 'include' : 'same-origin' }),
    });
    this.#tokens = tokens;
  }

  /**
   * @param {string} url
   * @param {Call} call
   */
  async open(url, call) {
    const response = await this.#openOnce(url, call);
    if (!this.#tokens || (response.status !== 401 && response.status !== 403)) return response;
    void response.body?.cancel().catch(() => {});
    this.#tokens.clear();
    return this.#openOnce(url, call);
  }

  /**
   * @param {string} url
   * @param {Call} call
   */
  #openOnce(url, call) {
    return super.open(url, call).catch((error) => {
      // The token function has returned something other than a token, such as a proxy's error page.
      if (error instanceof Denied) this.#tokens?.clear();
      throw error;
    });
  }
}

/**
 * Shares the result of a token function among requests. The time spent in the function counts toward a request's
 * timeout, so on a slow link every retry would time out if it called the function again. Retries reuse the pending call
 * instead. A call is replaced after `kTokenReuseMs`, even if it is still pending.
 */
class TokenCache {
  #fetchToken;
  /** @type {Promise<string> | undefined} */
  #token;
  #requestedAt = 0;

  /** @param {() => string | Promise<string>} fetchToken */
  constructor(fetchToken) {
    this.#fetchToken = fetchToken;
  }

  get() {
    if (!this.#token || Date.now() - this.#requestedAt > kTokenReuseMs) {
      this.#requestedAt = Date.now();
      this.#token = Promise.resolve(this.#fetchToken());
      this.#token.catch(() => this.clear());
    }
    return this.#token;
  }

  clear() {
    this.#token = undefined;
  }
}
