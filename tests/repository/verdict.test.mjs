// What scripts/bench --against says of its measurements.
import assert from 'node:assert/strict';
import test from 'node:test';
import { estimate, pairs, verdict, worst } from '../../scripts/lib/verdict.mjs';

/** Nine ratios around `ratio`, as far apart as `noise`. */
const around = (ratio, noise) => Array.from({ length: pairs }, (_, at) => ratio * (1 + (noise * (at - 4)) / 4));
const wordOf = (ratios) => verdict(estimate(ratios));

test('the verdict has a threshold of 2%, and is inconclusive if there is too much noise', () => {
  assert.equal(wordOf(around(1, 0.01)), 'same');
  assert.equal(wordOf(around(1.01, 0.01)), 'same');
  assert.equal(wordOf(around(1.05, 0.01)), 'slower');
  assert.equal(wordOf(around(0.95, 0.01)), 'faster');
  assert.equal(wordOf(around(1.02, 0.01)), 'cannot tell');
  assert.equal(wordOf(around(1, 0.1)), 'cannot tell');
  assert.equal(wordOf(around(1.05, 0.1)), 'cannot tell');
});

test('one outlier does not change the verdict', () => {
  assert.equal(wordOf([...around(1, 0.01).slice(1), 3]), 'same');
  assert.equal(wordOf([...around(1.05, 0.01).slice(1), 0.3]), 'slower');
});

test('the interval contains the true ratio in 96 % of all cases', () => {
  // Noise that meets both versions alike has either sign as often: these are all the cases there are for nine sizes.
  const cases = 2 ** pairs;
  let held = 0;
  for (let signs = 0; signs < cases; signs++) {
    const logs = Array.from({ length: pairs }, (_, at) => 1.1 ** at * ((signs >> at) & 1 ? 0.01 : -0.01));
    const { low, high } = estimate(logs.map(Math.exp));
    if (low <= 1 && high >= 1) held += 1;
  }
  assert.ok(held / cases > 0.95 && held / cases < 0.97, `${held} of ${cases}`);
});

test('the slowest row determines the overall verdict', () => {
  assert.equal(worst(['same', 'slower', 'cannot tell']), 'slower');
  assert.equal(worst(['same', 'cannot tell', 'faster']), 'cannot tell');
  assert.equal(worst(['faster', 'same']), 'same');
  assert.equal(worst(['faster']), 'faster');
});
