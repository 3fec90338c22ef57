/** @import { Platform } from './browser.mjs' */

const GRACE_MS = 2000;

/** At most one pending call. */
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

  /** Browsers delay the timers of a hidden page by up to a minute. */
  get isOverdue() {
    return this.#platform.now() > this.#due + GRACE_MS;
  }

  /**
   * @param {number} ms `Infinity`: never.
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
