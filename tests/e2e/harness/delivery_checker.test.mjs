// The delivery checker detects each kind of violation, and reports nothing for a correct history.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertAll, assertOnceInOrder, lostOf } from '../../harness/checker.mjs';
import { checkDelivery, kinds } from '../../harness/delivery_checker.mjs';
import { checkHistory } from '../../harness/load_history.mjs';
import { account } from '../../harness/rolling.mjs';

const tag = '0a1b2c3d';
const all = [1, 2, 3, 4, 5, 6, 7, 8, 9];

/** Event number `n` of publisher p, n seconds after the beginning. */
const event = (n, more) => ({ p: 'p', n, id: `${n}-${tag}`, at: n * 1000, ...more });
const events = (...numbers) => numbers.map((n) => event(n));
const gap = (at, reason = 'history') => ({ gap: { reason }, at });
const opened = (at, node = 'a') => ({ opened: node, at });

/** A publisher to whom the events up to 9 were acknowledged, but for `refused`. */
function publisher({ refused = [], answers = [], ids = {} } = {}) {
  const answered = new Map();
  for (const n of all.filter((one) => !refused.includes(one)))
    answered.set(n, { id: ids[n] ?? `${n}-${tag}`, at: n * 1000 });
  return { name: 'p', tried: 9, answered, answers };
}

const kindsOf = (findings) => [...new Set(findings.map(({ kind }) => kind))];

/** The kinds of what is found for a subscriber that saw `seen`. */
function found(seen, { by = publisher(), begins, ...more } = {}) {
  const watchers = [{ name: 'w', seen: [opened(0), ...seen], begins }];
  return kindsOf(checkHistory({ watchers, publishers: [by], oneLog: true, ...more }));
}

const cases = {
  'everything, once and in order': [events(...all), []],
  'an unreported loss': [events(1, 2, 3, 6, 7, 8, 9), ['lost']],
  'the newest events are missing': [events(1, 2, 3), ['lost']],
  'a loss with its gap': [[...events(1, 2, 3), gap(5500), ...events(6, 7, 8, 9)], ['lostWithGap']],
  'a gap that follows the first event after the loss': [
    [...events(1, 2, 3, 6), gap(6500), ...events(7, 8, 9)],
    ['lateGap', 'needlessGap'],
  ],
  'a gap before the loss was even published': [
    [...events(1), gap(1500), ...events(2, 3, 4, 6, 7, 8, 9)],
    ['lost', 'needlessGap'],
  ],
  'a gap without a loss': [[...events(1, 2, 3), gap(3500), ...events(4, 5, 6, 7, 8, 9)], ['needlessGap']],
  'one of two losses is reported': [
    [...events(1, 2), gap(4500), ...events(4, 5, 7, 8, 9)],
    ['lostWithGap', 'lost'],
  ],
  'an early gap, when the missing event was already stored': [
    [...events(1), gap(5500), ...events(2, 3, 4, 6, 7, 8, 9)],
    ['lostWithGap'],
  ],
  'an event that was never published': [events(...all, 10), ['unpublished']],
  'an event twice': [events(1, 2, 3, 3, 4, 5, 6, 7, 8, 9), ['duplicate']],
  'two events in the wrong order': [events(1, 2, 4, 3, 5, 6, 7, 8, 9), ['outOfOrder']],
  'everything again, as the node does not know the client, and event 3 is lost': [
    [...events(1, 2), gap(4500, 'unknown-position'), ...events(1, 2, 4, 5, 6, 7, 8, 9)],
    ['lostWithGap'],
  ],
  'a full replay without a gap': [[...events(1, 2, 3), opened(3500), ...events(...all)], ['duplicate']],
  'an id that another event had': [[...events(1, 2, 3, 4, 5, 6, 7, 8), event(9, { id: `8-${tag}` })], ['reusedId']],
};

for (const [what, [seen, expected]] of Object.entries(cases))
  test(`${what}: ${expected.join(', ') || 'nothing is wrong'}`, () => assert.deepEqual(found(seen), expected));

test('an acknowledged ID that is delivered with another event is reported', () => {
  assert.deepEqual(found(events(...all), { by: publisher({ ids: { 4: `3-${tag}` } }) }), ['reusedId']);
});

test('a rejected event need not arrive, and may explain a gap', () => {
  const by = publisher({ refused: [4] });
  assert.deepEqual(found(events(1, 2, 3, 5, 6, 7, 8, 9), { by }), []);
  assert.deepEqual(found([...events(1, 2, 3), gap(4500), ...events(5, 6, 7, 8, 9)], { by }), []);
});

test('a subscriber that starts at the oldest event need not receive evicted ones', () => {
  assert.deepEqual(found(events(5, 6, 7, 8, 9), { begins: 'earliest' }), []);
  assert.deepEqual(found(events(5, 6, 8, 9), { begins: 'earliest' }), ['lost']);
  // The log was lost, and event 7 with it.
  const anew = events(5, 6, 8, 9).map((one) => ({ ...one, id: `${one.n}-anew` }));
  assert.deepEqual(found(anew, { begins: 'earliest' }), []);
});

test('without a shared log, duplicates are allowed after a node change but not within a stream', () => {
  const moved = [...events(1, 2, 3, 4), opened(4500, 'b'), ...events(3, 4, 5, 6, 7, 8, 9)];
  assert.deepEqual(found(moved, { oneLog: false }), []);
  assert.deepEqual(found(moved), ['duplicate']);
  assert.deepEqual(found(events(1, 2, 2, 3, 4, 5, 6, 7, 8, 9), { oneLog: false }), ['duplicate']);
});

test('one log has one order for the events of all publishers', () => {
  const other = { name: 'q', tried: 1, answered: new Map([[1, { id: `10-${tag}`, at: 500 }]]), answers: [] };
  const seen = [opened(0), { p: 'q', n: 1, id: `10-${tag}`, at: 500 }, ...events(...all)];
  const of = (oneLog) => checkHistory({ watchers: [{ name: 'w', seen }], publishers: [publisher(), other], oneLog });
  assert.deepEqual(kindsOf(of(true)), ['outOfOrder']);
  assert.deepEqual(of(false), []);
});

test('an expected gap is excused', () => {
  const seen = [...events(1, 2, 3), gap(3500), ...events(4, 5, 6, 7, 8, 9)];
  const excused = ({ gap: { reason } }, node) => reason === 'history' && node === 'a';
  assert.deepEqual(found(seen, { excused }), []);
});

test('slow responses and late events are reported', () => {
  const by = publisher({
    answers: [
      { ms: 900, status: 200 },
      { ms: 5000, status: 503 },
    ],
  });
  assert.deepEqual(found(events(...all), { by, answerMs: 4000 }), ['slowResponse']);
  const [before, late] = [events(1, 2, 3, 4, 5, 6, 7, 8), event(9, { at: 20_000 })];
  assert.deepEqual(found([...before, late], { eventMs: 10_000 }), ['slowDelivery']);
  // Who was away until then got it at once.
  assert.deepEqual(found([...before, opened(19_000), late], { eventMs: 10_000 }), []);
});

test('the cases cover every kind of finding', () => {
  const covered = new Set(Object.values(cases).flatMap(([, expected]) => expected));
  assert.deepEqual(covered, new Set([...Object.keys(kinds), 'reusedId']));
});

test('an unacknowledged event may arrive late, but not twice', () => {
  const options = { by: publisher({ refused: [4] }), oneLog: false };
  assert.deepEqual(found(events(1, 2, 3, 5, 6, 7, 8, 9, 4), options), []);
  assert.deepEqual(found(events(...all, 4), options), ['duplicate']);
});

test('only events of the same sequence have to arrive in order', () => {
  const swapped = (...sequences) => {
    const writes = sequences.map((sequence, key) => ({ key, sequence, acknowledged: true }));
    return kindsOf(checkDelivery(writes, [{ key: 1 }, { key: 0 }]));
  };
  assert.deepEqual(swapped('a', 'a'), ['outOfOrder']);
  assert.deepEqual(swapped('a', 'b'), []);
  assert.deepEqual(swapped(undefined, undefined), []);
});

test('the assertions for one publisher accept neither a gap nor a reconnect as an excuse', () => {
  assertAll({ seen: events(...all) }, publisher());

  const incomplete = { seen: [...events(1, 2, 3), gap(4500), ...events(5, 6, 7, 8, 9)] };
  assertOnceInOrder(incomplete, publisher());
  assert.throws(() => assertAll(incomplete, publisher()), /is missing/);
  assert.deepEqual(lostOf(incomplete, publisher()), ['p 4']);

  const replayed = { seen: [event(1), opened(1500), gap(1500, 'unknown-position'), ...events(...all)] };
  for (const assertion of [assertAll, assertOnceInOrder]) {
    assert.throws(() => assertion(replayed, publisher()), /twice/);
    assert.throws(() => assertion({ seen: events(...all).reverse() }, publisher()), /out of order/);
  }
});

test('a rolling restart counts missing and duplicate events, and fails on an unpublished one', async () => {
  const idle = { channel: 'c', gaps: [], interruptions: [], reconnectedAt: [], lateness: { draining: [], others: [] } };
  const accountOf = (numbers) => account([{ ...idle, numbers }], { published: new Map([['c', 4]]) }, 0);
  const { delivered, missing, repeated } = await accountOf([4, 1, 1]);
  assert.deepEqual({ delivered, missing, repeated }, { delivered: 2, missing: 2, repeated: 1 });
  await assert.rejects(accountOf([1, 2, 3, 5]), /never published/);
});
