// The check of the overload tests finds each way in which a node can fail its users.
import assert from 'node:assert/strict';
import test from 'node:test';
import { checkUsers } from '../../harness/overload/deliveries.mjs';

/** The events 0 to 3 are published at the times 10 to 40. Event 3 belongs to another user. */
const publishes = ['news', 'user/7', 'news', 'user/8'].map((channel, key) => {
  return { key, channel, sequence: channel, acknowledged: true, beganAt: 10 * (key + 1) };
});
const gap = { gap: '{}', at: 25 };
const connected = [{ node: 'b', at: 0 }];
const resumed = [
  { node: 'a', at: 0, endedBy: 'ECONNRESET' },
  { node: 'b', at: 25 },
];

function problems(admissions, entries) {
  const received = entries.map((entry) => (entry === gap ? gap : { key: entry }));
  const user = { id: 7, node: 'b', admissions, received };
  return checkUsers([user], publishes, { killed: 'a', persistent: true }).map(({ kind }) => kind);
}

test('a connected user must receive each shared and private event once, without a gap', () => {
  assert.deepEqual(problems(connected, [0, 1, 2]), []);
  assert.deepEqual(problems(connected, [0, 1]), ['lost']);
  assert.deepEqual(problems(connected, [0, 2]), ['lost']);
  assert.deepEqual(problems(connected, [0, 1, 2, 2]), ['duplicate']);
  assert.deepEqual(problems(connected, [0, 1, 2, gap]), ['a connected user received a gap']);
});

test('a user needs only the events that were published after their admission', () => {
  assert.deepEqual(problems([{ node: 'b', at: 25 }], [2]), []);
  assert.deepEqual(problems([{ node: 'b', at: 25 }], []), ['lost']);
});

test('a user of the killed node may receive a gap, but only for the time before they resumed', () => {
  assert.deepEqual(problems(resumed, [0, gap, 2]), []);
  assert.deepEqual(problems(resumed, [0, 2]), ['lost']);
  assert.deepEqual(problems(resumed, [0, gap]), ['lost']);
});

test('a survivor must not disconnect a user, even if the user misses nothing', () => {
  const admissions = [{ node: 'c', at: 0, endedBy: 'end of stream' }, resumed[1]];
  assert.deepEqual(problems(admissions, [0, 1, 2]), ['a user was disconnected']);
});
