/** @import { Platform } from './browser.mjs' */

const GRACE_MS = 2000;

/** A timer with at most one pending call. */
export class Timer {
  #platform;
  #cancel = () => {};
  #due = Infinity;

  /** @param {Platform} platform */
  constructor(platform) {
    this.#platform = platform;
  }

  get isSet() {
    return this.#due < Infinity;
  }

  /** True if the call is late. Browsers delay the timers of a hidden page by up to a minute. */
  get isOverdue() {
    return this.#platform.now() > this.#due + GRACE_MS;
  }

  /**
   * @param {number} ms With `Infinity`, the call never happens.
   * @param {() => void} call
   */
  set(ms, call) {
    this.clear();
    if (ms === Infinity) return;
    this.#due = this.#platform.now() + ms;
    this.#cancel = this.#platform.after(ms, () => {
      this.#due = Infinity;
      call();
    });
  }

  clear() {
    this.#cancel();
    this.#due = Infinity;
  }
}
