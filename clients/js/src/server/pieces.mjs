/** @import { Format, Pieces } from './index.mjs' */

const encoder = new TextEncoder();

/** @type {Record<Format, string>} */
export const contentTypes = { text: 'text/plain', json: 'application/x-ndjson', events: 'text/event-stream' };

/**
 * The bytes of a source's pieces. The source is closed once `signal` is aborted, also while it is silent.
 * @param {Pieces} source
 * @param {Format} format
 * @param {AbortSignal} signal
 */
export async function* bytesOf(source, format, signal) {
  const pieces = iteratorOf(source);
  // The streams of OpenAI's and Anthropic's SDKs have one. They end without an error when it is aborted.
  const { controller } = /** @type {{ controller?: AbortController }} */ (source);
  const close = () => {
    controller?.abort?.();
    (async () => pieces.return?.())().catch(() => {});
  };
  if (signal.aborted) return void close();
  signal.addEventListener('abort', close);
  let half = ''; // of an emoji, which a model may cut in two
  for (let next = await pieces.next(); !next.done && !signal.aborted; next = await pieces.next()) {
    const piece = await next.value;
    if (piece instanceof Uint8Array || piece instanceof ArrayBuffer) {
      yield new Uint8Array(piece);
      continue;
    }
    const text = half + textOf(piece, format);
    half = /[\uD800-\uDBFF]$/.test(text) ? text.slice(-1) : '';
    yield encode(half ? text.slice(0, -1) : text);
  }
  signal.removeEventListener('abort', close);
  controller?.signal?.throwIfAborted();
  yield encode(half);
}

/**
 * @param {any} source
 * @returns {{ next(): any, return?(): any }}
 */
function iteratorOf(source) {
  if (typeof source === 'string' || source instanceof Uint8Array) return [source].values();
  if (source?.getReader) {
    const reader = source.getReader();
    return { next: () => reader.read(), return: () => reader.cancel() };
  }
  const iterator = source?.[Symbol.asyncIterator]?.() ?? source?.[Symbol.iterator]?.();
  if (!iterator) throw new TypeError('source: expected a stream, or something to iterate over');
  return iterator;
}

/**
 * @param {any} piece
 * @param {Format} format
 */
function textOf(piece, format) {
  if (format === 'json') return `${JSON.stringify(piece ?? null)}\n`;
  // The first and the last delta of a model often have no text.
  if (typeof (piece ?? '') === 'string') return piece ?? '';
  if (format === 'text')
    throw new TypeError(`piece: expected text or bytes, got ${typeof piece}; see the option format`);
  const name = /^[\w.-]+$/.test(piece.type ?? '') ? `event: ${piece.type}\n` : '';
  return `${name}data: ${JSON.stringify(piece)}\n\n`;
}

/** @param {string} text */
function encode(text) {
  if (/\p{Surrogate}/u.test(text))
    throw new TypeError('piece: expected text that UTF-8 can hold, got half a character');
  return encoder.encode(text);
}
