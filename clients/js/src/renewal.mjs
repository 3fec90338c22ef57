/** @import { Endpoint } from './endpoint.mjs' */

/** Responds to the `token-expiring` event with a new token, if the `token` option is a function. */
export class Renewal {
  #renewedAt = -Infinity;

  /**
   * @param {Endpoint} endpoint The stream's endpoint.
   * @param {string} data The event's data.
   */
  onExpiring(endpoint, data) {
    const now = endpoint.platform.now();
    // If a token's lifetime is shorter than the node's warning period, each renewal triggers another warning at once.
    // To avoid a loop, renewals are at least half of the remaining lifetime apart.
    const halfOfRest = (JSON.parse(data).expires_in * 1000) / 2;
    if (typeof endpoint.options.token !== 'function' || now < this.#renewedAt + halfOfRest) return;
    this.#renewedAt = now;
    // If the renewal fails, the stream ends when its token expires, and the next connection fetches a new token.
    endpoint.renew(data).catch(() => {});
  }
}
