/** @import { Platform } from './browser.mjs' */

/**
 * A tab's entry in a queue. `size` is the number of places that it takes, and 0 if it has left.
 * @typedef {{ tab: string, rank: number, size: number }} QueueEntry
 */

/**
 * Orders the tabs of a site by rank, using only broadcast messages, because plain HTTP has no Web Locks.
 *
 * The order is advisory. Tabs disagree while a message is in transit, and a tab that crashes keeps its entry until the
 * others outrank it. Use it to save connections, never for correctness.
 */
export class TabQueue {
  #channel;
  #onChange;
  /** @type {QueueEntry} */
  #own;
  /** @type {Map<string, QueueEntry>} */
  #others = new Map();

  /**
   * @param {Platform} platform
   * @param {string} name
   * @param {() => void} onChange Called when another tab's entry changes.
   */
  constructor(platform, name, onChange) {
    this.#own = { tab: platform.uniqueName(), rank: 0, size: 0 };
    this.#onChange = onChange;
    this.#channel = platform.openChannel(name, (entry) => this.#receive(entry));
  }

  /** The number of places that tabs with a higher rank take. */
  get placesAhead() {
    const { rank, tab } = this.#own;
    return [...this.#others.values()]
      .filter((other) => other.rank > rank || (other.rank === rank && other.tab > tab))
      .reduce((sum, { size }) => sum + size, 0);
  }

  /** The highest rank among the other tabs. */
  get highestRank() {
    return Math.max(...[...this.#others.values()].map(({ rank }) => rank));
  }

  /**
   * @param {number} rank
   * @param {number} size
   */
  enter(rank, size) {
    if (rank === this.#own.rank && size === this.#own.size) return;
    this.#own = { ...this.#own, rank, size };
    this.#channel.post(this.#own);
  }

  leave() {
    this.enter(0, 0);
  }

  close() {
    this.leave();
    this.#channel.close();
  }

  /** @param {QueueEntry} entry */
  #receive(entry) {
    const isNew = entry.size > 0 && !this.#others.has(entry.tab);
    if (entry.size > 0) this.#others.set(entry.tab, entry);
    else this.#others.delete(entry.tab);
    // A tab that has just opened has not heard the earlier announcements.
    if (isNew && this.#own.size > 0) this.#channel.post(this.#own);
    this.#onChange();
  }
}
