// An event that exceeds the nodes' size limit is written as a header, followed by parts that each have the event's name
// and a slice of its data. The header has the form of a model's error, so that a reader that cannot join the parts fails.
import { Lost } from '../server/errors.mjs';

/** Half of the default `grow.max_bytes`, so that a run with such an event can still be read from its beginning. */
export const kMaxJoinedBytes = 32 << 20;

const kHeader = /^\{"type":"RUN_ERROR","code":"sse-cluster-split","parts":([1-9]\d*),/;
const kMessage = 'a large event was split; reload the page, or read the response with a newer resumableFetch';

/** @typedef {{ event: string, data: string }} NamedData */

/**
 * Returns the header and the parts.
 * @param {NamedData} event
 * @param {number} maxBytes The size limit of each part as an SSE block.
 * @returns {NamedData[]}
 */
export function splitEvent({ event, data }, maxBytes) {
  // A line break takes seven bytes in a block, which is more than any other character.
  const length = Math.floor(maxBytes / 8);
  const parts = [];
  for (let start = 0, end; start < data.length; start = end) {
    end = start + length;
    if (/[\uDC00-\uDFFF]/.test(data.charAt(end))) end -= 1;
    parts.push({ event, data: data.slice(start, end) });
  }
  const error = { type: 'sse-cluster-split', message: kMessage };
  const header = { type: 'RUN_ERROR', code: error.type, parts: parts.length, message: kMessage, error };
  return [{ event: 'error', data: JSON.stringify(header) }, ...parts];
}

/**
 * Yields the events of a run as they were before `splitEvent`.
 * @param {AsyncIterable<NamedData>} events
 * @param {string} channel
 */
export async function* joinEvents(events, channel) {
  let missing = 0;
  let joined = '';
  for await (const { event, data } of events) {
    if (missing === 0) {
      missing = event === 'error' ? Number(kHeader.exec(data)?.[1] ?? 0) : 0;
      if (missing === 0) yield { event, data };
      continue;
    }
    joined += data;
    if (joined.length > kMaxJoinedBytes) throw new Lost(`${channel}: an event exceeds ${kMaxJoinedBytes} bytes`);
    if (--missing > 0) continue;
    yield { event, data: joined };
    joined = '';
  }
  if (missing > 0) throw new Lost(`${channel}: the response has ended in the middle of a large event`);
}
