/** How far a `Date` header can be behind: it is rounded down, and a node reuses it for a second. */
export const kClockErrorMs = 2000;

/** Estimates the time on the nodes, for `Publish-Deadline`. It uses the local clock until a response contradicts it. */
export class NodeClock {
  #offsetMs = 0;

  /** In Unix milliseconds. */
  now() {
    return Math.round(Date.now() + this.#offsetMs);
  }

  /** @param {number} nodeMs The time that a node has just reported. */
  set(nodeMs) {
    this.#offsetMs = nodeMs - Date.now();
  }

  /**
   * @param {string | null} header The `Date` of a response that has just arrived. Pages of other origins see none.
   * @param {number} elapsedMs How long ago the request was sent.
   */
  checkDate(header, elapsedMs) {
    const date = Date.parse(header ?? '');
    const now = this.now();
    if (now < date || now - elapsedMs > date + kClockErrorMs) this.set(date);
  }
}
