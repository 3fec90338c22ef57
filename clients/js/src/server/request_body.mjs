/** @import { Backlog } from './backlog.mjs' */

/**
 * The body of one request of a run.
 * @typedef {object} RequestBody
 * @property {BodyInit} content
 * @property {number} end The offset after the last byte that was handed to `fetch`.
 * @property {number} streamsMs How long the body may stay open. It is 0 if the body has a `Content-Length`.
 * @property {() => void} close Ends the body early.
 */

/**
 * A body with the backlog's unconfirmed bytes before the offset `end`.
 * @param {Backlog} backlog
 * @param {number} end
 * @returns {RequestBody}
 */
export function fixedBody(backlog, end) {
  return { content: backlog.slice(backlog.confirmed, end), end, streamsMs: 0, close() {} };
}

/**
 * A body with the backlog's unconfirmed bytes, and with those that are appended within `windowMs`. It ends earlier if
 * the backlog is closed or grows beyond the offset `limit`.
 * @param {Backlog} backlog
 * @param {number} limit
 * @param {number} windowMs
 * @returns {RequestBody}
 */
export function streamedBody(backlog, limit, windowMs) {
  let isOpen = true;
  const close = () => {
    isOpen = false;
    clearTimeout(timer);
    backlog.wake();
  };
  const timer = setTimeout(close, windowMs);
  /** @param {ReadableStreamDefaultController<Uint8Array>} stream */
  const flush = (stream) => {
    stream.enqueue(backlog.slice(body.end, backlog.end));
    body.end = backlog.end;
  };
  const body = { end: backlog.confirmed, streamsMs: windowMs, close };
  const content = new ReadableStream({
    start: flush,
    async pull(stream) {
      while (isOpen && body.end === backlog.end && !backlog.isClosed) await backlog.changed();
      if (isOpen && body.end < backlog.end && backlog.end <= limit) flush(stream);
      else stream.close();
    },
    cancel: close,
  });
  return Object.assign(body, { content });
}
