/** The key of the dispatcher of undici 8 (Node.js 26), which has the application's proxy and TLS settings. */
const kGlobalDispatcher = Symbol.for('undici.globalDispatcher.2');
/** How long Bun avoids its pooled connections after a timeout. It covers the retries of the request that timed out. */
const kAvoidPoolMs = 10_000;

const runtime = /** @type {any} */ (globalThis);

/** Forwards to the global dispatcher, and makes it use HTTP/1.1. */
const http1Dispatcher = {
  dispatch: (/** @type {object} */ options, /** @type {unknown} */ handler) =>
    runtime[kGlobalDispatcher].dispatch({ ...options, allowH2: false }, handler),
  get isMockActive() {
    return runtime[kGlobalDispatcher].isMockActive;
  },
};

/**
 * Makes the global `fetch` use a new connection after a request has timed out. Over HTTP/1.1, aborting a request closes
 * its connection. Over HTTP/2 it resets only one stream, so every retry would use the same dead connection. The Fetch
 * standard has no control over connections, so this class uses the extension of each runtime.
 */
export class ConnectionPool {
  /** @type {{ close(): void } | undefined} */
  #denoClient;
  #discardedAt = -Infinity;

  /** Further options for the next call of `fetch`. */
  get fetchOptions() {
    if (runtime.Deno) return this.#denoClient && { client: this.#denoClient };
    if (runtime.Bun) return performance.now() - this.#discardedAt < kAvoidPoolMs ? { keepalive: false } : undefined;
    if (!(parseInt(runtime.process?.versions?.undici) >= 8)) return undefined;
    // Node.js creates the dispatcher when one of the classes of `fetch` is first used. A sandbox may still hide it.
    if (!runtime[kGlobalDispatcher]) void new Headers();
    return runtime[kGlobalDispatcher] && { dispatcher: http1Dispatcher };
  }

  /** Stops using the connections that are open now. Requests in flight continue. */
  discard() {
    this.#discardedAt = performance.now();
    this.#denoClient?.close();
    this.#denoClient = runtime.Deno?.createHttpClient?.({});
  }
}
