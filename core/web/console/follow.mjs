// @ts-check
import { Refusal } from '../../../clients/js/src/refusal.mjs';
/** @import { EventParser, StreamEvent } from '../../../clients/js/src/parser.mjs' */

const kTemporaryStatuses = [429, 502, 503, 504];
const kFirstRetry = 2000;
const kMaxRetry = 30_000;

/** Reads a stream as EventSource does, reconnecting from the last ID until `signal` is aborted. Throws if the node
 *  rejects the request permanently. Returns true when the runs of all channels have ended. Unless the stream has a
 *  `single` channel, only a 204 confirms that, because the stream may have broken right after one run ended.
 *
 *  `ask(lastId)` sends the request, and `each` receives the events. `tell` receives the state: "connecting", "open",
 *  or, before each retry, "ended" or "no response" with the delay in milliseconds and the error.
 *  @param {object} options
 *  @param {EventParser} options.parser
 *  @param {AbortSignal} options.signal
 *  @param {(lastId: string) => Promise<Response>} options.ask
 *  @param {(state: string, wait?: number, problem?: unknown) => void} options.tell
 *  @param {(event: StreamEvent) => void} options.each
 *  @param {boolean} [options.single] */
export async function follow({ parser, signal, ask, tell, each, single = false }) {
  for (let failures = 0; !signal.aborted;) {
    tell('connecting');
    let problem;
    const response = await streamOf(ask(parser.lastId)).catch((error) => {
      if (error instanceof Refusal && !kTemporaryStatuses.includes(error.status)) throw error;
      problem = error;
    });
    if (response === null) return !signal.aborted;
    failures = response ? 0 : failures + 1;
    if (response) {
      // When a connection breaks, the browser discards unread data, which may include the initial position.
      parser.lastId ||= response.headers.get('Last-Event-ID') ?? '';
      tell('open');
      await readAll(response.body, (text) => parser.feed(text, each));
      const { behindEnd } = parser;
      parser.broken();
      if (behindEnd && single) return true;
      if (behindEnd) continue;
    }
    if (signal.aborted) return;
    const wait = Math.min(kMaxRetry, (parser.retry ?? kFirstRetry) * 2 ** Math.max(0, failures - 1));
    tell(response ? 'ended' : 'no response', wait, problem);
    if (!signal.aborted) await pause(wait, signal);
  }
}

/**
 * Returns the error for a response, with the detail of its problem document if it has one.
 * @param {Response} response
 */
export async function refusal(response) {
  return Refusal.of(response.status, await response.text().catch(() => ''));
}

/**
 * Returns the response if it is an event stream, or null for 204. Throws otherwise.
 * @param {Promise<Response>} request
 */
async function streamOf(request) {
  const response = await request;
  if (response.status === 204) return null;
  if (response.status !== 200) throw await refusal(response);
  if (/^text\/event-stream\b/.test(response.headers.get('Content-Type') ?? '')) return response;
  throw new Refusal(200, 'the response is not an event stream');
}

/**
 * @param {Response['body']} body
 * @param {(text: string) => void} take
 */
async function readAll(body, take) {
  if (!body) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (;;) {
    // A broken or aborted stream is handled like one that ended normally.
    const chunk = await reader.read().catch(() => null);
    if (!chunk || chunk.done) return;
    take(chunk.value);
  }
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 */
function pause(ms, signal) {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
    signal.addEventListener('abort', resolve, { once: true });
  });
}
