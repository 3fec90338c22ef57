// Runs the browser client on a simulated platform. simulation/checker.mjs states the guarantee that is checked.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

const SIMULATIONS = process.env.SSE_SIMULATIONS ?? process.env.SSE_COURSES ?? '3000';
const sources = join(import.meta.dirname, '../src');

/** In a process of its own: under the test runner, promises take several times as long. */
function simulate(folder) {
  const program = join(import.meta.dirname, 'simulation/run.mjs');
  return spawnSync(process.execPath, [program, '1', SIMULATIONS, folder], { encoding: 'utf8' });
}

test('each subscription gets each event once and in order, or a gap, and none without the right to it', () => {
  const { status, stdout, stderr } = simulate(sources);
  assert.equal(status, 0, `${stdout}${stderr}To see it: node clients/js/test/simulation/run.mjs SEED`);
  assert.ok(stdout.match(/(\d+) deliveries/)[1] > 10 * SIMULATIONS, stdout);
  console.log(`note: the module for pages: ${stdout.trim()}`);
});

// Each row: the rule, its file, its code, what stands there without the rule, and what the checker then finds.
const rules = [
  ['own credentials come first', 'feed', 'this.#needsVerifying(post))', 'false)', /without the right/],
  ['a token counts until it expires', 'endpoint', 'Math.abs(expiryOf(token) - now)', 'Infinity', /without the right/],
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
  ['a feed that is ahead checks its ID', 'feed', 'this.position.isAheadOf(post.id)', 'false', /starved/],
  ['a run is replayed after a reload', 'position', 'mayHaveRuns &&', 'false &&', /starved/],
];

for (const [rule, file, code, without, finding] of rules) {
  test(`the simulation fails without the rule: ${rule}`, (t) => {
    const copy = mkdtempSync(join(tmpdir(), 'sse-rule-'));
    t.after(() => rmSync(copy, { recursive: true }));
    cpSync(sources, copy, { recursive: true });
    const path = join(copy, `${file}.mjs`);
    const text = readFileSync(path, 'utf8');
    assert.ok(text.includes(code), `${file}.mjs no longer has: ${code}`);
    writeFileSync(path, text.replace(code, without));
    assert.match(simulate(copy).stdout, finding);
  });
}
