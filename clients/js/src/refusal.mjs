/** An answer that is no success. `status` is 0 if there was no answer. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} detail
   */
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }

  /**
   * With the `detail` of the node's problem document, if `body` is one.
   * @param {number} status
   * @param {string} body
   */
  static of(status, body) {
    return new Refusal(status, String(parseJson(body)?.detail || `the node answered ${status}`).slice(0, 500));
  }
}

/**
 * Undefined for anything else, such as a proxy's page.
 * @param {string} text
 */
export function parseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
