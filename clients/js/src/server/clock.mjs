/** The margin for the error of the estimate, and for differences between the clocks of the nodes. */
export const kClockErrorMs = 2000;

/**
 * Estimates the time on the nodes, for `Publish-Deadline`. It uses the local clock until a node contradicts it. The
 * `Date` header is of no use here, because proxies replace it with their own time.
 */
export class NodeClock {
  #offsetMs = 0;

  /** How far the nodes are believed to be ahead of the local clock. */
  get offsetMs() {
    return this.#offsetMs;
  }

  /** In Unix milliseconds. */
  now() {
    return Math.round(Date.now() + this.#offsetMs);
  }

  /** @param {number} nodeMs The time that a node has just reported. */
  set(nodeMs) {
    this.#offsetMs = nodeMs - Date.now();
  }

  /**
   * @param {string | null} header The `Node-Time` of a response that has just arrived. Older nodes send none.
   * @param {number} elapsedMs How long ago the request was sent. The node read its clock at some point since then.
   */
  check(header, elapsedMs) {
    if (!/^\d{1,15}$/.test(header ?? '')) return;
    const nodeMs = Number(header);
    const now = this.now();
    if (now < nodeMs || now - elapsedMs > nodeMs) this.set(nodeMs);
  }
}
