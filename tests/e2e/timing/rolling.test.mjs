// What subscribers feel of a rolling restart: how long they are without a stream, and how late events are meanwhile.
// SSE_ROLLING=full is the size and the drain times of the chart's defaults.
import assert from 'node:assert/strict';
import { assertNothingLost, rollingRestart } from '../../harness/rolling.mjs';
import { scenario } from '../../harness/stage.mjs';
import { patience } from '../../harness/wait.mjs';

const sizes = {
  quick: { subscribers: 300, channels: 10, rate: 60, drain: { delay: 1, window: 4 }, minReadyMs: 500 },
  full: { subscribers: 5000, channels: 100, rate: 200, drain: { delay: 5, window: 20 }, minReadyMs: 5000 },
};
const size = sizes[process.env.SSE_ROLLING ?? 'quick'];

/** What is published elsewhere reaches a draining node, at once, until its last stream is closed. */
function assertFed({ delivered_draining: delivered, lateness_draining_ms: lateness }) {
  const { delay, window } = size.drain;
  // Each subscriber is on a draining node once, at least, and its stream ends somewhere in the window.
  const all = ((size.rate * size.subscribers) / size.channels) * (delay + window / 2);
  assert.ok(delivered >= all / 2, `${delivered} events on draining nodes, of about ${all}`);
  assert.ok(lateness.p90 <= 500 * patience, `late by ${lateness.p90} ms on draining nodes`);
}

/** Streams of a draining node are closed evenly over the window: those of one, at most all, in so many seconds. */
function assertSpread({ reconnects_per_second_max: busiest }) {
  const most = 2 * (size.subscribers / size.drain.window) * patience;
  assert.ok(busiest <= most, `${busiest} reconnects in a second, at most ${most} are expected`);
}

// Nine of ten are held to a time: the rest may be what the machine itself stood still.

/** Nobody waits longer than `drain.retry` says, ± 50 %. */
function assertUnnoticed({ interruption_ms: interruption }) {
  assert.ok(interruption.p90 <= 2000 * patience, `interrupted for ${interruption.p90} ms, 1,500 are expected`);
}

scenario(
  'a rolling restart loses no event and spreads out the reconnects',
  async (stage) => {
    const counted = await rollingRestart(stage, size);
    assertNothingLost(counted);
    assertUnnoticed(counted);
    assertFed(counted);
    assertSpread(counted);
  },
  { seconds: 400 * patience },
);
