// The verdict of the soak test, on made-up samples.
import assert from 'node:assert/strict';
import test from 'node:test';
import { checkMovedUsers } from '../../harness/overload/deliveries.mjs';
import { findProblems } from '../../soak/verdict.mjs';

const plan = { minutes: 60, visitsPerMinute: { streams: 100 } };

/** Memory that fills up in ten minutes, and then rises and falls by 2 MiB every four minutes. */
const plateau = (minute) => 10 + 2 * Math.min(minute, 10) + (minute % 4) / 2;

/** An hour of samples. Each option is a function of the minute. */
function samplesOf({ memory = plateau, descriptors = () => 50, threads = () => 8, streams = (m) => 100 * m } = {}) {
  return Array.from({ length: 361 }, (_, i) => i / 6).map((minute) => ({
    minute,
    completed: { streams: Math.round(streams(minute)) },
    processes: {
      a: { memory: memory(minute), descriptors: descriptors(minute), threads: threads(minute) },
      redis: { memory: plateau(minute) },
    },
  }));
}

const problemsOf = (options) => findProblems(samplesOf(options), plan);

test('memory that fills up and then stays on a plateau passes', () => {
  assert.deepEqual(problemsOf(), []);
});

test('a short peak in the last quarter passes', () => {
  assert.deepEqual(problemsOf({ memory: (minute) => plateau(minute) + (minute === 50 ? 20 : 0) }), []);
});

test('a steady leak of 5 MiB per hour fails', () => {
  const memory = (minute) => plateau(minute) + (5 * minute) / 60;
  assert.deepEqual(problemsOf({ memory }), ['a: memory did not level off']);
});

test('a leak that begins too late to move the last median fails', () => {
  const memory = (minute) => 30 + 2 * Math.max(0, minute - 54);
  assert.deepEqual(problemsOf({ memory }), ['a: memory did not level off']);
});

test('leaked descriptors and threads fail', () => {
  const problems = problemsOf({ descriptors: (minute) => 50 + minute, threads: (minute) => 8 + minute / 5 });
  assert.deepEqual(problems, ['a: descriptors did not level off', 'a: threads did not level off']);
});

test('level memory fails if the load has stopped', () => {
  const problems = problemsOf({ streams: (minute) => 100 * Math.min(minute, 45) });
  assert.deepEqual(problems, ['streams: 0 of 1500 visits in the last quarter']);
});

test('samples that end early fail', () => {
  const samples = samplesOf().filter(({ minute }) => minute < 40);
  assert.ok(findProblems(samples, plan).includes('a: memory did not level off'));
});

test('a user who was moved needs every event since the first admission, or a gap in its place', () => {
  const publish = (key) => ({ key, channel: 'news', sequence: 'a', acknowledged: true, beganAt: 10 * key });
  const publishes = [0, 1, 2, 3].map(publish);
  const gap = { gap: '{"reason":"history"}', at: 25 };
  const problemsOf = (received, changes) => {
    const user = { id: 0, node: 'b', admissions: [{ at: 5 }, { at: 25 }], received, ...changes };
    return checkMovedUsers([user], publishes).problems.map(({ kind }) => kind);
  };
  const [first, second, third] = [{ key: 1 }, { key: 2 }, { key: 3 }];
  assert.deepEqual(problemsOf([first, second, second, third]), []);
  assert.deepEqual(problemsOf([first, gap, third]), []);
  assert.deepEqual(problemsOf([first, third]), ['lost']);
  assert.deepEqual(problemsOf([first, third, gap]), ['lateGap']);
  assert.deepEqual(problemsOf([first, third, second]), ['outOfOrder']);
  assert.deepEqual(problemsOf([first, second, third], { node: undefined }), ['a user is not connected']);
});
