// Describes a failed source to subscribers, in the `detail` of a lost run. The Python SDK writes the same text.

const kDetail = /^the source has failed: (\S+)(?: \(status (\d{3})\))?$/;

/** The source of `respond` is not a usable event stream. The message is public, so it never quotes the source. */
export class InvalidSource extends Error {
  name = 'InvalidSource';
}

/** The source of `respond` is an HTTP response with an error status. */
export class ResponseError extends Error {
  name = 'ResponseError';

  /** @param {number} status */
  constructor(status) {
    super(`source: expected a response with status 200, got status ${status}`);
    this.status = status;
  }
}

/**
 * Names the error's class and HTTP status. It leaves out the error's message, which may contain secrets.
 * @param {any} error
 */
export function explainByType(error) {
  if (error instanceof InvalidSource) return error.message;
  // The errors of OpenAI's and Anthropic's SDKs inherit the name "Error".
  const type = (error?.name === 'Error' ? error.constructor?.name : error?.name) || 'Error';
  const status = [error?.status, error?.statusCode, error?.response?.status].find(isErrorStatus);
  return `the source has failed: ${type}${status ? ` (status ${status})` : ''}`;
}

/**
 * Calls the application's `explain` function, and falls back to the default if that throws.
 * @param {unknown} error
 * @param {(error: any) => string} [explain]
 */
export async function detailOf(error, explain) {
  try {
    return `${await (explain ?? explainByType)(error)}`;
  } catch {
    return explainByType(error);
  }
}

/**
 * The inverse of `explainByType`. It returns properties for `Lost`.
 * @param {string} detail
 */
export function parseDetail(detail) {
  const [, errorType, status = 0] = kDetail.exec(detail) ?? [];
  return { errorType, status: Number(status) };
}

/** @param {any} status */
export const isErrorStatus = (status) => Number.isInteger(status) && status >= 400 && status < 600;
