// Runs the browser client on a simulated platform. The checkers in simulation/ state the guarantees.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

const SIMULATIONS = process.env.SSE_SIMULATIONS ?? process.env.SSE_COURSES ?? '3000';
const sources = join(import.meta.dirname, '../src');

/** Runs in a separate process, because promises are several times slower under the test runner. */
function simulate(folder, words = ['1', SIMULATIONS]) {
  const program = join(import.meta.dirname, 'simulation/run.mjs');
  return spawnSync(process.execPath, [program, ...words, folder], { encoding: 'utf8' });
}

/** Returns a copy of the sources in which `code` is replaced. */
function mutated(t, file, code, replacement) {
  const copy = mkdtempSync(join(tmpdir(), 'sse-rule-'));
  t.after(() => rmSync(copy, { recursive: true }));
  cpSync(sources, copy, { recursive: true });
  const path = join(copy, `${file}.mjs`);
  const text = readFileSync(path, 'utf8');
  assert.ok(text.includes(code), `${file}.mjs no longer has: ${code}`);
  writeFileSync(path, text.replace(code, replacement));
  return copy;
}

test('each subscription gets each event once and in order, or a gap, and none without permission', () => {
  const { status, stdout, stderr } = simulate(sources);
  assert.equal(status, 0, `${stdout}${stderr}To see it: node clients/js/test/simulation/run.mjs SEED`);
  assert.ok(stdout.match(/(\d+) deliveries/)[1] > 10 * SIMULATIONS, stdout);
  console.log(`note: the module for pages: ${stdout.trim()}`);
});

// Each row has a rule, its file, its code, the replacement that disables it, and the expected finding.
// If the finding is rare, the row ends with the seed at which the search begins.
const rules = [
  ['own credentials come first', 'feed', 'this.#needsVerifying(post))', 'false)', /without the right/],
  ['a token counts until it expires', 'endpoint', 'expiryOf(token) - sentAt', 'Infinity', /without the right/],
  ['the node decides on restricted events', 'feed', 'isSelected && mayBeRestricted', 'false', /without the right/],
  ['a tab that hears nothing takes over', 'states', "silence: 'takingOver',", '', /starved|rest/],
  [
    'a tab that cannot connect passes the turn on',
    'feed',
    "'resting', 'alone', 'stopped'",
    "'stopped'",
    /starved|rest/,
  ],
  ['silence is a fault', 'connection', 'SILENT_HEARTBEATS = 2.5', 'SILENT_HEARTBEATS = Infinity', /starved/],
  ["a proxy's error is not final", 'connection', 'body), isFinal(head)', 'body), true', /closed without a refusal/],
  ['polls replace a stream that is held back', 'connection', 'BYTE_MS = 1000', 'BYTE_MS = Infinity', /starved/],
  ['a lost post is noticed', 'feed', '!isNext || ', '', /starved/],
  ['a feed joins only where nothing lies between', 'feed', ' && covers(reached, offer.vector)', '', /starved/],
  ["a publisher's id resumes only its own channel", 'feed', 'isNodeId(event.id) ||', 'true ||', /starved|needless gap/],
  ['numbers may fall after an unknown ID', 'feed', 'this.position.forgetSeen()', '{}', /starved/],
  ['a shared stream that lags leaves the ID alone', 'position', '!this.isAheadOf(id)', 'true', /starved/],
  ['a feed that is ahead checks its ID', 'feed', 'this.position.isAheadOf(post.id)', 'false', /starved/, '1576'],
  ['without locks, a tab can take over, too', 'election', 'enter(steal ?', 'enter(false ?', /starved|rest/],
  ['a run is replayed after a reload', 'position', 'mayHaveRuns &&', 'false &&', /starved/],
];

for (const [rule, file, code, without, finding, first = '1'] of rules) {
  test(`the simulation fails without the rule: ${rule}`, (t) => {
    assert.match(simulate(mutated(t, file, code, without), [first, SIMULATIONS]).stdout, finding);
  });
}

test('a tab that hangs before it reads a response does not trust its token for longer', (t) => {
  const seed = ['11332', '1'];
  assert.equal(simulate(sources, seed).status, 0);
  const countingFromResponse = mutated(t, 'connection', 'this.#requestedAt);', 'this.#endpoint.platform.now());');
  assert.match(simulate(countingFromResponse, seed).stdout, /without the right/);
});

test('a state that is loaded again with the same ID does not get the events of a run twice', (t) => {
  const seed = ['1966', '1'];
  assert.equal(simulate(sources, seed).status, 0);
  assert.match(simulate(mutated(t, 'loader', 'if (!isInState)', 'if (true)'), seed).stdout, /twice/);
});

test('each values() map only moves forward, needs its own permission, and ends with the values of the cluster', () => {
  const count = Math.ceil(SIMULATIONS / 15);
  const { status, stdout, stderr } = simulate(sources, ['--values', '1', String(count)]);
  assert.equal(status, 0, `${stdout}${stderr}To see it: node clients/js/test/simulation/run.mjs --values SEED`);
  assert.ok(stdout.match(/(\d+) deliveries/)[1] > 10 * count, stdout);
});

test('a token that expires while its tab hangs is replaced', (t) => {
  const seed = ['--values', '667', '1'];
  assert.equal(simulate(sources, seed).status, 0);
  assert.match(simulate(mutated(t, 'connection', 'this.#mayReplaceToken()', 'false'), seed).stdout, /closed without/);
});

const valueRules = [
  ['a new call needs a snapshot', 'value_group', '!this.#resumable.has(feed)', '!feed', /stale/],
  ['a snapshot is never older', 'value_group', 'snapshotIdAt(endpoint.route.newestValueId)', "''", /back in time/],
  ['a snapshot removes what it lacks', 'values', 'if (isSnapshot)', 'if (false)', /stale/],
  ['own credentials come first', 'value_feed', 'if (!this.isAccepted) return', 'if (false) return', /permission/],
  ['a rejection closes only its cause', 'value_group', 'readers.length === 1', 'true', /closed without/],
  ['calls that conflict are separated', 'value_group', 'feed.moveToNextGroup()', '{}', /starved|rest|not closed/],
  ['tabs limit their streams', 'value_hub', ' - this.#queue.placesAhead', '', /too many streams/],
];

for (const [rule, file, code, without, finding] of valueRules) {
  test(`the simulation of values fails without the rule: ${rule}`, (t) => {
    assert.match(simulate(mutated(t, file, code, without), ['--values', '1', '1000']).stdout, finding);
  });
}
