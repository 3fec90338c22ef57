import { sleep } from '../server/abort.mjs';

const kMinPauseMs = 50;
const kMaxPauseMs = 5000;

/** Paces the requests of one wait: the longer the wait has lasted, the longer the pauses. */
export class Poller {
  #since = performance.now();
  #pause = new AbortController();

  get elapsedMs() {
    return performance.now() - this.#since;
  }

  /** Starts a new wait, and ends the current pause. */
  restart() {
    this.#since = performance.now();
    this.#pause.abort();
  }

  pause() {
    this.#pause = new AbortController();
    return sleep(Math.min(Math.max(this.elapsedMs / 3, kMinPauseMs), kMaxPauseMs), this.#pause.signal);
  }
}
