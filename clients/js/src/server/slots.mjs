/** A first-in, first-out queue whose operations take constant time, however long it is. */
class Queue {
  /** @type {(() => void)[]} */
  #incoming = [];
  /** @type {(() => void)[]} In reverse order. */
  #outgoing = [];

  /** @param {() => void} waiter */
  push(waiter) {
    this.#incoming.push(waiter);
  }

  shift() {
    if (this.#outgoing.length === 0) this.#outgoing = this.#incoming.splice(0).reverse();
    return this.#outgoing.pop();
  }
}

/** Limits how many attempts run at once. Retries go first, so that a long queue cannot delay their timeout. */
export class Slots {
  #free;
  #firstAttempts = new Queue();
  #retries = new Queue();

  /** @param {number} count */
  constructor(count) {
    this.#free = count;
  }

  /**
   * Runs `attempt` as soon as a slot is free.
   * @template T
   * @param {() => Promise<T>} attempt
   * @param {boolean} isRetry
   */
  async run(attempt, isRetry) {
    const queue = isRetry ? this.#retries : this.#firstAttempts;
    if (this.#free > 0) this.#free -= 1;
    else await new Promise((resolve) => queue.push(() => resolve(undefined)));
    try {
      return await attempt();
    } finally {
      const next = this.#retries.shift() ?? this.#firstAttempts.shift();
      if (next) next();
      else this.#free += 1;
    }
  }
}
