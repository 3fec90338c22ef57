// The report of `scripts/test coverage`.
import assert from 'node:assert/strict';
import test from 'node:test';
import { coverageByModule, formatLcov, parseLcov, uncoveredPieces } from '../../scripts/lib/coverage.mjs';

const record = (path, counts) =>
  [`SF:${path}`, ...Object.entries(counts).map(([line, count]) => `DA:${line},${count}`), 'end_of_record'].join('\n');

const files = parseLcov([
  record('plugins/transport/disk/plugin.cc', { 1: 0, 2: 10 }),
  record('core/api/publish/batch.cc', { 3: 1, 4: 0, 9: 0, 10: 0, 11: 7, 12: 0 }),
  record('core/api/routes.cc', { 1: 0, 2: 0 }),
  record('plugins/example/plugin.cc', { 5: 2 }),
]);

test('a line is covered if any binary has run it', () => {
  const merged = parseLcov([record('core/a.h', { 2: 0, 3: 4, 5: 0 }), record('core/a.h', { 1: 0, 2: 1, 3: 0 })]);
  assert.equal(formatLcov(merged), `${record('core/a.h', { 1: 0, 2: 1, 3: 4, 5: 0 })}\n`);
});

test('lines are counted for each module and plugin, and in total', () => {
  assert.deepEqual(coverageByModule(files), [
    ['core/api', { covered: 2, total: 8 }],
    ['plugins/example', { covered: 1, total: 1 }],
    ['plugins/transport/disk', { covered: 1, total: 2 }],
    ['total', { covered: 4, total: 11 }],
  ]);
});

test('an uncovered range continues across comments, and ends at a covered line or with its file', () => {
  assert.deepEqual(uncoveredPieces(files), [
    { path: 'core/api/publish/batch.cc', first: 4, last: 10, lines: 3 },
    { path: 'core/api/routes.cc', first: 1, last: 2, lines: 2 },
    { path: 'plugins/transport/disk/plugin.cc', first: 1, last: 1, lines: 1 },
    { path: 'core/api/publish/batch.cc', first: 12, last: 12, lines: 1 },
  ]);
});
