import { setImmediate as nextTurn } from 'node:timers/promises';
import { Clock } from '../../js/test/simulation/clock.mjs';

const STEP_MS = 20;

/** The browser simulation's clock, installed as the process's timers and as its source of randomness. */
export class GlobalClock extends Clock {
  #hasRunTask = true;

  install() {
    const start = (call, ms, repeats) => {
      const timer = { isCancelled: false };
      const fire = () => {
        if (timer.isCancelled) return;
        if (repeats) this.after(ms, fire);
        call();
      };
      this.after(ms, fire);
      return timer;
    };
    globalThis.setTimeout = (call, ms = 0) => start(call, ms, false);
    globalThis.setInterval = (call, ms) => start(call, ms, true);
    globalThis.clearTimeout = globalThis.clearInterval = (timer) => timer && (timer.isCancelled = true);
    performance.now = () => this.now;
    Math.random = () => this.below(2 ** 30) / 2 ** 30;
    crypto.getRandomValues = (bytes) => bytes.map(() => this.below(256));
  }

  after(ms, call) {
    super.after(ms, () => {
      this.#hasRunTask = true;
      call();
    });
  }

  sleep(ms) {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Calls `onStep` after each step in which something happened, once all promises and web streams have settled. */
  async advance(ms, onStep) {
    for (const end = this.now + ms; this.now < end;) {
      await this.run(STEP_MS);
      if (!this.#hasRunTask) continue;
      this.#hasRunTask = false;
      await nextTurn();
      onStep();
    }
  }
}
