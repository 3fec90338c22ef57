// What a green run means: scripts/test with suites that are made for the purpose.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { root } from './sources.mjs';

/** Runs `scripts/test unit repository` where these two are the shell's commands `first` and `second`. */
function run(t, { first, second = 'run_file other true', files = {}, env = {}, names = ['unit', 'repository'] }) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-results-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const path of ['scripts', 'tests/skips.txt']) cpSync(join(root, path), join(folder, path), { recursive: true });
  const suites = ['packages_of() { :; }', `suite_unit() { ${first}; }`, `suite_repository() { ${second}; }`];
  suites.push('suite_e2e() { run_file "selected:$1" true; }');
  mkdirSync(join(folder, 'tests/e2e/values'), { recursive: true });
  writeFileSync(join(folder, 'tests/e2e/values/saved.test.mjs'), '');
  writeFileSync(join(folder, 'scripts/lib/suites.sh'), `${suites.join('\n')}\n`);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const options = { encoding: 'utf8', env: { PATH: process.env.PATH, ...env } };
  const { status, stdout, stderr } = spawnSync(join(folder, 'scripts/test'), names, options);
  return { status, stdout, stderr, last: stdout.trim().split('\n').at(-1) };
}

/** A suite of one file of node's with these tests. */
const ofNode = (tests) => ({
  first: 'run_file mine node --import ./scripts/lib/no-early-exit.mjs --test --test-reporter=tap mine.mjs',
  files: { 'mine.mjs': `import test, { describe } from 'node:test';\n${tests}` },
});

const skipping = (reason) =>
  ofNode(`test('a', () => {});
    test('b', { skip: '${reason}' }, () => {});
    describe('c', { skip: '${reason}' }, () => test('d', () => {}));`);

test('each file has a line, and skipped tests are counted and explained', (t) => {
  const { status, stdout, last } = run(t, skipping('no sslscan here'));
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^ {3}mine: 1 passed, 0 failed, 2 skipped \(\d+ s\)$/m);
  assert.match(stdout, /^skipped in mine: b: no sslscan here\nskipped in mine: c: no sslscan here\n\d+ passed/m);
  assert.equal(last, '2 passed, 0 failed, 2 skipped');
});

test('in CI a test that is skipped for a missing tool has failed', (t) => {
  const { status, stdout, last } = run(t, { ...skipping('no sslscan here'), env: { CI: 'true' } });
  assert.equal(status, 1);
  assert.match(stdout, /^failed in mine: b: .*no sslscan here$/m);
  assert.equal(last, '2 passed, 2 failed, 0 skipped');
});

test('in CI a test without the public test data is skipped', (t) => {
  const { status, last } = run(t, { ...skipping('SSE_VECTORS is not set: the folder'), env: { CI: 'true' } });
  assert.deepEqual([status, last], [0, '2 passed, 0 failed, 2 skipped']);
});

test('in CI a test may not be skipped for a missing release', (t) => {
  assert.equal(run(t, { ...skipping('SSE_RELEASED is not set: the folder'), env: { CI: 'true' } }).status, 1);
});

test('a failed test is named, and later suites still run', (t) => {
  const { status, stdout, last } = run(t, ofNode(`test('a', () => {}); test('it holds', () => { throw 1; });`));
  assert.deepEqual([status, last], [1, '2 passed, 1 failed, 0 skipped']);
  assert.match(stdout, /^failed in mine: it holds$/m);
});

const unsound = {
  'has no test': '',
  'ends in the middle': `test('a', () => process.exit(0)); test('b', () => {});`,
  'exits after a test that has passed': `test('a', () => {});
    test('b', () => new Promise(() => setTimeout(() => process.exit(0), 200))); test('c', () => {});`,
  'fails a test that it has skipped': `test('a', () => {}); test('b', (t) => { t.skip('why'); throw 1; });`,
  'fails a test that is to do': `test('a', () => {}); test('b', { todo: true }, () => { throw 1; });`,
};
for (const [name, tests] of Object.entries(unsound)) {
  test(`a file that ${name} has failed`, (t) => assert.match(run(t, ofNode(tests)).last, / 1 failed/));
}

const doctest = (passed) => `echo '7: [doctest] test cases: ${passed} | ${passed} passed | 0 failed | 9 skipped'`;
const outcomes = {
  "what doctest's filters leave to another entry is not skipped": [`run_file a ${doctest(3)}`, '4 passed, 0 failed'],
  'a failure after the last test counts': [`f() { ${doctest(3)}; false; }; run_file a f`, '4 passed, 1 failed'],
  'a program that finds no test has failed': [`run_file a ${doctest(0)}`, '1 passed, 1 failed'],
  'a suite that runs no test has failed': ['true', '1 passed, 1 failed'],
  'a suite whose build breaks has failed': ['run_file a true; false', '2 passed, 1 failed'],
  'a step that fails counts though the suite continues': ['step false; run_file a true', '2 passed, 1 failed'],
  'a failure counts though its suite ends well': ['run_file a false; run_file b true', '2 passed, 1 failed'],
};
for (const [name, [first, expected]] of Object.entries(outcomes)) {
  test(name, (t) => {
    const { status, last } = run(t, { first });
    assert.deepEqual([status, last], [expected.endsWith(' 0 failed') ? 0 : 1, `${expected}, 0 skipped`]);
  });
}

test('a suite that runs out of time has failed', (t) => {
  const { status, stdout } = run(t, { first: 'run_file a true; tail -f /dev/null', env: { SSE_SUITE_SECONDS: '2' } });
  assert.equal(status, 1);
  assert.match(stdout, /^failed in unit: timed out after 2 s$/m);
});

test('a program that cannot run here is skipped, and in CI has failed', (t) => {
  const first = 'f() { echo it needs root; return 77; }; run_file a f';
  assert.match(run(t, { first }).stdout, /^skipped in a: .*it needs root\n1 passed, 0 failed, 1 skipped$/m);
  assert.equal(run(t, { first, env: { CI: 'true' } }).last, '1 passed, 1 failed, 0 skipped');
});

test('a suite that is named twice keeps its first failure', (t) => {
  const { status, last } = run(t, { first: 'run_file mine test -e once; touch once', names: ['unit', 'unit'] });
  assert.deepEqual([status, last], [1, '1 passed, 1 failed, 0 skipped']);
});

test('the repository suite also runs under its former name', (t) => {
  const { status, stdout } = run(t, { first: 'true', names: ['house'] });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^repository: 1 passed/m);
});

test('an area or a file of the end-to-end suite can be run alone', (t) => {
  const { status, stdout } = run(t, { first: 'true', names: ['e2e/values/', 'tests/e2e/values/saved.test.mjs'] });
  assert.equal(status, 0, stdout);
  assert.match(stdout, /selected:values: 1 passed[^]*selected:values\/saved: 1 passed/);
});

test('--ci rejects a suite that CI does not run, instead of running a part of it', (t) => {
  const { status, stderr } = run(t, { first: 'true', names: ['--ci', 'asan'] });
  assert.deepEqual([status, stderr], [2, "test: 'asan' is not a part of --ci; run it without that option\n"]);
});

test('an unknown area is an error that lists the areas', (t) => {
  for (const name of ['e2e/value', 'e2e/./values']) {
    const { status, stderr } = run(t, { first: 'true', names: [name] });
    assert.deepEqual([status, stderr], [2, `test: no area or file '${name}'; the areas are: values\n`]);
  }
});

test('a result that cannot be written ends the run', (t) => {
  assert.notEqual(run(t, { first: 'results=/dev/full run_file mine false; run_file next true' }).status, 0);
});
