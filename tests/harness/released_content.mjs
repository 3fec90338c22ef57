// Compares what a node serves with the JSON files in a release's stored data. tests/releases/README.md describes them.
import assert from 'node:assert/strict';
import { call } from './http.mjs';
import { hub, signed, withToken } from './mercure.mjs';
import { readAll } from './runs.mjs';
import { current, mapOf, valuesOf } from './values.mjs';

/** The configuration with which the current values were stored. */
export const sensors = { channels: [{ match: 'sensors/*', latest: true }] };

/** The Mercure topic of the restricted event, which the JSON files list under `private`. */
export const books = 'https://example.com/books/1';

const permissions = { publish: ['*'], subscribe: ['*'] };

/** Grants access to all channels of a node with `hubConfig`. */
export const headers = withToken(signed({ mercure: permissions, sse: permissions }));

/** Subscribes to `channel` from its earliest event. The node needs `hubConfig`. */
export function readHistory(stage, node, channel) {
  const path =
    channel === 'private'
      ? `${hub}?${new URLSearchParams({ match: books, lastEventID: 'earliest' })}`
      : `/subscribe?${new URLSearchParams({ channel, last_event_id: 'earliest' })}`;
  return stage.subscribe(node, path, { headers, raw: true });
}

/** A Mercure stream starts with these lines, in the block of its first event. */
const preamble = /^: \nretry: \d+\n/;

/** The text of the next `count` events. */
export async function nextBlocks(reader, count) {
  const blocks = [];
  while (blocks.length < count) blocks.push((await reader.next()).raw.replace(preamble, ''));
  return blocks;
}

/** `events` has the text of each channel's events. Both sides pass through `normalize` before they are compared. */
export async function assertEvents(stage, node, events, normalize = (block) => block) {
  for (const [channel, expected] of Object.entries(events)) {
    const actual = await nextBlocks(await readHistory(stage, node, channel), expected.length);
    assert.deepEqual(actual.map(normalize), expected.map(normalize), channel);
  }
}

/** Compares all values, so one that the release has removed must not return. */
export async function assertValues(stage, node, expected) {
  assert.deepEqual(await valuesOf(node, 'match=sensors/*'), expected);
  assert.deepEqual(mapOf(await current(stage, node, undefined, '/subscribe?match=sensors/*&latest=true')), expected);
}

export async function assertRun(stage, node, run) {
  const idOf = (block) => block.match(/^id: (.*)/)[1];
  // From the start, and from inside the first, a middle and the last pack.
  for (const skipped of [0, 1, run.length >> 1, run.length - 2]) {
    const lastEventId = skipped === 0 ? 'earliest' : idOf(run[skipped - 1]);
    const { events } = await readAll(stage, node, '/subscribe/packed', { lastEventId });
    assert.deepEqual(
      events.map(({ raw }) => raw),
      run.slice(skipped),
      `after ${skipped} chunks`,
    );
  }
  const afterEnd = { 'last-event-id': idOf(run.at(-1)) };
  assert.equal((await call(node, 'GET', '/subscribe/packed', { headers: afterEnd })).status, 204);
}
