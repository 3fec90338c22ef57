// The revision of the SDK rises whenever the code of its headers changes: a node trusts a plugin of its own revision to
// have the same layouts and virtual tables.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import test from 'node:test';
import { matching, read, root, stripped } from './sources.mjs';

const table = 'tests/repository/sdk_revisions.txt';
const definition = /^#define SSE_SDK_REVISION (\d+)$/m;
const revision = Number(read('core/sdk/sse/build_id.h').match(definition)[1]);

const rowsOf = (text) => [...text.matchAll(/^(\d+) (\w+)$/gm)].map(([, number, hash]) => [Number(number), hash]);
const rows = rowsOf(read(table));

/** The tokens of C++ without comments, white space and the revision. Literals stay as they are. */
function codeOf(text) {
  const code = stripped(text.replace(definition, ''), { literals: true }).replaceAll('\\\n', ' ');
  return code.match(/"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'|\w+|\S/g)?.join(' ') ?? '';
}

function hashOfHeaders() {
  const hash = createHash('sha256');
  const installed = matching(/^core\/sdk\/.*\.h$/).filter((path) => !path.startsWith('core/sdk/sse/internal/'));
  for (const path of installed) hash.update(`${path}\n${codeOf(read(path))}\n`);
  return hash.digest('hex').slice(0, 16);
}

test('the headers of the SDK are those of its revision', () => {
  const hash = hashOfHeaders();
  const [last, recorded] = rows.at(-1);
  const advice =
    revision > last
      ? `SSE_SDK_REVISION is ${revision}: add the row "${revision} ${hash}" to ${table}`
      : `the headers in core/sdk are not those of revision ${revision}: set SSE_SDK_REVISION in ` +
        `core/sdk/sse/build_id.h to ${last + 1}, and add the row "${last + 1} ${hash}" to ${table}`;
  assert.ok(revision === last && hash === recorded, advice);
});

test('each revision has one row, in their order', () => {
  const numbers = rows.map(([number]) => number);
  assert.deepEqual(
    numbers,
    numbers.map((_, i) => numbers[0] + i),
  );
});

test('no row has changed since it was committed', () => {
  // A row of a branch counts as it was merged: two branches may each have taken the same number.
  // The pathspec has no folder, so that the history continues across moves of the table.
  const log = ['log', '--first-parent', '-m', '--format=', '--patch', '--', `:(glob)**/${basename(table)}`];
  const history = execFileSync('git', log, { cwd: root, encoding: 'utf8' });
  const now = new Map(rows);
  const committed = rowsOf(history.replace(/^\+/gm, ''));
  assert.ok(committed.length >= 7, `found ${committed.length} rows in the history of ${table}`);
  for (const [number, hash] of committed) {
    const advice = `${table}: plugins may have been built with "${number} ${hash}": keep that row, and add a new one`;
    assert.ok(now.get(number) === hash, advice);
  }
});

test('every change to a header counts, except for comments and white space', () => {
  const header = 'struct A {\n  virtual void run(int most = 1\'000);  ///< runs\n  const char* url = "a:// b";\n};\n';
  const same = (from, to) => codeOf(header.replace(from, to)) === codeOf(header);
  assert.ok(same('///< runs', '/* starts */'));
  assert.ok(same('run(int', 'run(\n      int'));
  assert.ok(!same('virtual ', ''));
  assert.ok(!same('int most', 'intmost'));
  assert.ok(!same('// b', '//  b'));
});
