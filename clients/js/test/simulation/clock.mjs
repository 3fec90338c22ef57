import { formatWithOptions } from 'node:util';

const ONE_LINE = { breakLength: Infinity, compact: true };

/** Simulated time, and the seeded random numbers of one simulation. */
export class Clock {
  now = 0;
  /** Set this after giving the client a promise. Time does not advance until its continuations have run. */
  hasPromises = false;
  #tasks = [];
  #state;

  constructor(seed, isVerbose) {
    this.#state = Math.imul(seed, 0x9e3779b1) | 1;
    this.log = isVerbose ? (...words) => console.log(formatWithOptions(ONE_LINE, this.now, ...words)) : () => {};
  }

  /** Returns a random integer below `limit`, using xorshift. */
  below(limit) {
    this.#state ^= this.#state << 13;
    this.#state ^= this.#state >>> 17;
    this.#state ^= this.#state << 5;
    return Math.floor(((this.#state >>> 0) / 2 ** 32) * limit);
  }

  oneIn(count) {
    return this.below(count) === 0;
  }

  pick(list) {
    return list[this.below(list.length)];
  }

  after(ms, call) {
    const at = this.now + ms;
    this.#tasks.splice(this.#tasks.findLastIndex((task) => task.at > at) + 1, 0, { at, call });
  }

  /** Returns a simulated link, which delays each call by up to `maxDelayMs` and preserves their order. */
  wire(maxDelayMs) {
    let busyUntil = 0;
    return (call) => {
      busyUntil = Math.max(busyUntil, this.now + 1 + this.below(maxDelayMs));
      this.after(busyUntil - this.now, call);
    };
  }

  async run(ms) {
    const end = this.now + ms;
    for (;;) {
      while (this.hasPromises) {
        this.hasPromises = false;
        for (let i = 0; i < 8; i += 1) await null;
      }
      if (!(this.#tasks.at(-1)?.at <= end)) break;
      const { at, call } = this.#tasks.pop();
      this.now = at;
      call();
    }
    this.now = end;
  }
}
