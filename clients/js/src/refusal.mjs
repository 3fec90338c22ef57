/** A failed request. `status` is 0 if there was no response. `code` is undefined unless the node has sent one. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} detail
   * @param {string} [code]
   */
  constructor(status, detail, code) {
    super(detail);
    this.status = status;
    this.code = code;
  }

  /**
   * Creates the error for a response, using the `detail` and `code` of its problem document if it has one.
   * @param {number} status
   * @param {string} body
   */
  static of(status, body) {
    const { detail, code } = parseJson(body) ?? {};
    const message = String(detail || `the request failed with status ${status}`).slice(0, 500);
    return new Refusal(status, message, typeof code === 'string' ? code : undefined);
  }

  /** @param {{ status: number, message: string, code?: string }} failure */
  static from({ status, message, code }) {
    return new Refusal(status, message, code);
  }
}

/**
 * Returns undefined if the text is not JSON, such as a proxy's error page.
 * @param {string} text
 */
export function parseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
