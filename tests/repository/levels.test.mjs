// The levels of scripts/test: the essential tests stay light, and no test falls between two levels.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { build } from 'esbuild';
import { matching, root } from './sources.mjs';

/** The words that `commands` print, with the functions of the suites defined. */
function printed(commands, { ci = false } = {}) {
  const script = `jobs=2 logs=build/logs ci_only=${ci ? 1 : ''}; . scripts/lib/suites.sh; ${commands}; true`;
  return execFileSync('bash', ['-c', script], { cwd: root, encoding: 'utf8' }).trim().split(/\s+/);
}

const essentials = printed('essentials file');
const e2e = matching(/^tests\/e2e\/(?!timing\/).*\.test\.mjs$/).sort();

/** The files that the suite `e2e` would run, in the order of its pools. */
const e2eOrder = (options) => printed('e2e_tools() { :; }; each_line() { cat; }; e2e_of test 1 1', options);

test('the essential tests import no npm package', async () => {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: essentials,
    bundle: true,
    format: 'esm',
    metafile: true,
    outdir: 'build',
    platform: 'node',
    write: false,
  });
  const imported = Object.keys(metafile.inputs);
  assert.ok(imported.includes('tests/harness/transports.mjs'));
  assert.equal(imported.filter((path) => path.includes('node_modules')).join('\n'), '');
});

test('the suite e2e runs each file once, with the browsers and the chaos and overload tests last', () => {
  const order = e2eOrder();
  assert.deepEqual(order.toSorted(), e2e);
  const firstBrowser = order.findIndex((file) => file.includes('/browsers/'));
  assert.ok(firstBrowser > order.findLastIndex((file) => file.includes('/storage/')));
  assert.deepEqual(order.slice(-2), ['tests/e2e/cluster/chaos.test.mjs', 'tests/e2e/cluster/overload.test.mjs']);
});

test('the essential tests and --ci together run each end-to-end file once, except for repeats in Firefox', () => {
  const both = [...essentials.filter((file) => file.startsWith('tests/e2e/')), ...e2eOrder({ ci: true })];
  const expected = e2e.filter((file) => !file.endsWith('_firefox.test.mjs'));
  assert.deepEqual(both.sort(), expected);
});
