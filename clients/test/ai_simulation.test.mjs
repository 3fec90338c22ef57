// Runs the chat transport in a simulated cluster. chat_simulation/checker.mjs states the guarantees that are checked.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

const SIMULATIONS = process.env.SSE_CHAT_SIMULATIONS ?? '200';
const sources = join(import.meta.dirname, '../js/src');

/** Returns one result for each folder. It needs a process of its own, because it replaces the global timers. */
function simulate(folders, first = '1', count = SIMULATIONS) {
  const program = join(import.meta.dirname, 'chat_simulation/run.mjs');
  const { stdout, stderr } = spawnSync(process.execPath, [program, first, count, ...folders], { encoding: 'utf8' });
  assert.equal(stderr, '');
  return stdout.split('\n\n');
}

test('each tab ends with the saved messages or an error, no text is doubled, and no turn calls the model twice', () => {
  const [result] = simulate([sources]);
  const [, calls] = result.match(/^\d+ simulations, (\d+) model calls$/) ?? [];
  assert.ok(calls > SIMULATIONS, `${result}\nTo see it: node clients/test/chat_simulation/run.mjs SEED`);
});

test('later messages reappear after a late continuation of an earlier response', () => {
  assert.match(simulate([sources], '3957', '2')[0], /^2 simulations/);
});

test('a response that is replaced right after a reload appears once it is saved', () => {
  assert.match(simulate([sources], '4717', '2')[0], /^2 simulations/);
});

test("a response that the tab's own request replaces before it has appeared is loaded afterward", () => {
  assert.match(simulate([sources], '8713', '2')[0], /^2 simulations/);
});

// Each row: the rule, its file, its code, the code without the rule, and what the checker then finds.
const rules = [
  ['a duplicate continuation is rejected', 'writer', 'error.status === 422', 'false', /second model call/],
  ['repeated lines are skipped', 'reader', 'line.number < this.#nextNumber', 'false', /doubled|needless|differs/],
  ['a missing line is noticed', 'reader', 'line.number > this.#nextNumber', 'false', /missing|needless|differs/],
  ['the initial messages are verified', 'follower', "#freshness = 'unverified';", "#freshness = 'current';", /differs/],
  ['a tab reacts to lost announcements', 'follower', '() => this.#onGap()', '() => {}', /differs/],
  ['an evicted response is loaded', 'session', 'caught instanceof Incomplete', 'false', /needless error/],
];

test('the simulation fails without any one of these rules', (t) => {
  const parent = mkdtempSync(join(tmpdir(), 'sse-chat-rules-'));
  t.after(() => rmSync(parent, { recursive: true }));
  const copies = rules.map(([, file, code, without], index) => {
    const copy = join(parent, `${index}`);
    cpSync(sources, copy, { recursive: true });
    const path = join(copy, `ai/${file}.mjs`);
    const text = readFileSync(path, 'utf8');
    assert.ok(text.includes(code), `${file}.mjs no longer has: ${code}`);
    writeFileSync(path, text.replace(code, without));
    return copy;
  });
  const results = simulate(copies);
  for (const [index, [rule, , , , finding]] of rules.entries()) assert.match(results[index], finding, rule);
});
