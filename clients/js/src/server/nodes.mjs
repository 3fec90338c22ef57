import { parseJson } from '../refusal.mjs';
import { ClusterError, Denied, Lost, Refused, Stopped, Unavailable } from './errors.mjs';

export const kAnswerMs = 5000;
const kFirstPauseMs = 100;
const kLongestPauseMs = 2000;

/** @typedef {{ status: number, headers: Headers, body: any }} Reply `body` is parsed JSON, or `{}`. */
/** @typedef {Omit<RequestInit, 'headers'> & { headers?: Record<string, string>, duplex?: 'half' }} Call */

/** The nodes of a cluster. Requests go to one of them until it fails, so that they keep their order. */
export class Nodes {
  #urls;
  #at = 0;
  #token;
  #fetch;

  /**
   * @param {string[]} urls
   * @param {{ token: () => Promise<string | undefined>, patienceMs: number, fetch?: typeof fetch }} options
   */
  constructor(urls, { token, patienceMs, fetch }) {
    if (urls.length === 0 || !urls.every((url) => /^https?:\/\/[^/]/i.test(url))) {
      throw new TypeError(`nodes: expected URLs such as http://127.0.0.1:8080, got ${JSON.stringify(urls)}`);
    }
    this.#urls = urls.map((url) => url.replace(/\/+$/, ''));
    this.#token = token;
    this.#fetch = fetch;
    this.patienceMs = patienceMs;
  }

  get current() {
    return this.#urls[this.#at];
  }

  get count() {
    return this.#urls.length;
  }

  /** @param {string} node It has failed. Another request may have left it already. */
  leave(node) {
    if (node === this.current) this.#at = (this.#at + 1) % this.count;
  }

  /**
   * One try. Any failure of it is `Unavailable`.
   * @param {string} url
   * @param {Call} call
   */
  async open(url, call) {
    try {
      const token = (await unlessAborted(this.#token(), call.signal))?.trim();
      if (/[^ -~]/.test(token ?? '')) throw new Denied('token: expected one line of ASCII');
      const headers = token ? { ...call.headers, authorization: `Bearer ${token}` } : call.headers;
      return await (this.#fetch ?? fetch)(url, { ...call, headers });
    } catch (error) {
      throw unreachable(url, error);
    }
  }

  /**
   * Tries node after node. The request must be safe to repeat.
   * @param {string} path
   * @param {Call} call
   * @param {object} how
   * @param {(reply: Reply) => void} [how.check] Throws `Unavailable` to have a successful request repeated.
   * @param {typeof errorOf} [how.refusalOf]
   */
  async request(path, call, { check = () => {}, refusalOf = errorOf } = {}) {
    const retries = new Retries(this);
    for (;;) {
      const node = this.current;
      let reply;
      try {
        reply = await replyOf(await this.open(node + path, { ...call, signal: AbortSignal.timeout(kAnswerMs) }));
        if (reply.status >= 300) throw refusalOf(reply.status, reply.body);
        check(reply);
        return reply;
      } catch (error) {
        await retries.after(node, error, reply?.headers);
      }
    }
  }
}

/** When one request is tried again: at once at the next node, and after a pause when all have failed. */
export class Retries {
  #nodes;
  #failures = 0;
  #workedAt;
  /** @type {Map<string, number>} By node, the time that its `Retry-After` names. */
  #notBefore = new Map();

  /**
   * @param {Nodes} nodes
   * @param {AbortSignal} [signal] Ends a pause.
   * @param {number} [since] When the retry timeout began.
   */
  constructor(nodes, signal, since = performance.now()) {
    this.#workedAt = since;
    this.#nodes = nodes;
    this.signal = signal;
    this.patienceMs = nodes.patienceMs;
  }

  reset() {
    this.#failures = 0;
    this.#workedAt = performance.now();
  }

  /**
   * Waits for the next try. Throws `error` if there is to be none.
   * @param {string} node
   * @param {unknown} error
   * @param {Headers} [headers]
   */
  async after(node, error, headers) {
    if (!(error instanceof Unavailable)) throw error;
    const now = performance.now();
    this.#notBefore.set(node, now + 1000 * (Number(headers?.get('retry-after')) || 0));
    // A node that limits a rate is well.
    const isLimited = error.status === 429;
    if (!isLimited) this.#nodes.leave(node);
    this.#failures += 1;
    const rounds = this.#failures / this.#nodes.count;
    const backoff = Math.min(kFirstPauseMs * 2 ** (rounds - 1), kLongestPauseMs) * (1 - Math.random() / 2);
    const asked = (this.#notBefore.get(this.#nodes.current) ?? 0) - now;
    const ms = Math.max(asked, isLimited || Number.isInteger(rounds) ? backoff : 0);
    const hasUntriedNode = rounds < 1 && !isLimited;
    if (now + ms - this.#workedAt > this.patienceMs && !hasUntriedNode) throw error;
    await sleep(ms, this.signal);
  }
}

/**
 * @param {Response} response
 * @returns {Promise<Reply>}
 */
export async function replyOf(response) {
  const text = await response.text().catch((error) => Promise.reject(unreachable(response.url, error)));
  return { status: response.status, headers: response.headers, body: parseJson(text) ?? {} };
}

/**
 * @param {number} status
 * @param {{ detail?: string, ended?: string }} problem
 */
export function errorOf(status, { detail = `the answer is ${status}, and not a node's`, ended }) {
  // The values have filled `latest.budget`. Other nodes have the same ones, and none expires.
  if (status === 507) return new Refused(detail, status);
  if ([408, 429, 499].includes(status) || (status >= 500 && status !== 501)) return new Unavailable(detail, status);
  if (status === 401 || status === 403) return new Denied(detail, status);
  // A writer that is told to add `new` has never had the run.
  const own = detail.includes('new=true') ? undefined : ended;
  if (own === 'stopped') return new Stopped(detail, status);
  return own === 'lost' ? new Lost(detail, status) : new Refused(detail, status);
}

/**
 * @param {string} url
 * @param {any} error
 */
export function unreachable(url, error) {
  if (error instanceof ClusterError) return error;
  const why = error?.cause?.message || error?.cause?.code || error?.message;
  return Object.assign(new Unavailable(`${url.split('?')[0]}: ${why}`), { cause: error });
}

/**
 * `/publish/chat%2F7?new=true`. Parameters without a value are left out.
 * @param {string} channel
 * @param {Record<string, string | undefined>} query
 */
export function publishPath(channel, query = {}) {
  if (typeof channel !== 'string' || /^\.{0,2}$/.test(channel))
    throw new TypeError(`channel: a URL cannot name "${channel}"`);
  const given = /** @type {string[][]} */ (Object.entries(query).filter(([, value]) => value !== undefined));
  return `/publish/${encodeURIComponent(channel)}?${new URLSearchParams(given)}`;
}

/**
 * Ends early, and without an error, once `signal` is aborted.
 * @param {number} ms
 * @param {AbortSignal} [signal]
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
  return new Promise((resolve) => {
    const wake = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = setTimeout(wake, signal?.aborted ? 0 : ms);
    signal?.addEventListener('abort', wake);
  });
}

/**
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal | null} [signal]
 * @returns {Promise<T>}
 */
function unlessAborted(promise, signal) {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    signal?.addEventListener('abort', abort);
    promise.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort));
  });
}

/** Pages of plain `http` have no `randomUUID`. */
export function randomId() {
  return Array.from(crypto.getRandomValues(new Uint8Array(10)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
