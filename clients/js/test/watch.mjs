import assert from 'node:assert/strict';
import { until } from '../../../tests/harness/wait.mjs';
import { subscribe } from '../src/index.mjs';

/** A subscription that records what it receives. */
export function watch(stage, { port }, channels, options) {
  const source = subscribe(channels, { node: `http://127.0.0.1:${port}`, ...options });
  stage.defer(() => source.close());
  const seen = Object.assign(source, { got: [], channels: [], errors: [] });
  source.onmessage = ({ data, channel }) => {
    seen.got.push(Number(data));
    seen.channels.push(channel);
  };
  source.ongap = () => seen.got.push('gap');
  source.onerror = ({ message }) => seen.errors.push(message);
  seen.opened = () => until('it is open', () => source.readyState === 1, 15000).then(() => seen);
  seen.gets = async (wanted) => {
    await until(`${wanted}`, () => seen.got.length >= wanted.length, 15000).catch(() => {});
    assert.deepEqual(seen.got, wanted);
  };
  return seen;
}

/** Waits until the node has `count` streams, which read these channels. */
export const reads = (node, channels, count = 1) =>
  until(`${count} stream of ${channels}`, async () => {
    const { totals, channels: all } = await node.status();
    const read = Object.keys(all).filter((name) => all[name].length > 0);
    return totals.subscribers === count && read.sort().join() === channels.join();
  });
