// Helpers for `AbortSignal`. Pages load this file, and Safari 15.4 has no `AbortSignal.any` or `AbortSignal.timeout`.

/**
 * Returns a controller that is also aborted when one of `signals` is. Abort it when you are done with it, which
 * removes its listeners from `signals`.
 * @param {...(AbortSignal | null | undefined)} signals
 */
export function linkedController(...signals) {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal?.aborted) controller.abort(signal.reason);
    if (!signal || controller.signal.aborted) continue;
    const abort = () => controller.abort(signal.reason);
    signal.addEventListener('abort', abort);
    controller.signal.addEventListener('abort', () => signal.removeEventListener('abort', abort));
  }
  return controller;
}

/**
 * Settles as `promise` does, but rejects with the signal's reason as soon as `signal` is aborted.
 * @template T
 * @param {T} promise
 * @param {AbortSignal | null} [signal]
 * @returns {Promise<Awaited<T>>}
 */
export function unlessAborted(promise, signal) {
  if (!signal) return Promise.resolve(promise);
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort);
    Promise.resolve(promise)
      .then(resolve, reject)
      .finally(() => signal.removeEventListener('abort', abort));
  });
}

/**
 * Waits for `ms` milliseconds. It ends early, and without an error, once `signal` is aborted.
 * @param {number} ms
 * @param {AbortSignal | null} [signal]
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
