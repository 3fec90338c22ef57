// What docs/plugins/guide.md quotes, and docs/internals/architecture.md lists, is what the sources say.
import assert from 'node:assert/strict';
import test from 'node:test';
import { exists, matching, product, read, report, stripped } from './sources.mjs';

/** Fenced blocks of a page as {language, text, line}. */
function blocks(page) {
  return [...page.matchAll(/^```(\w+)\n([^]*?)^```$/gm)].map((found) => ({
    language: found[1],
    text: found[2],
    line: page.slice(0, found.index).split('\n').length,
  }));
}

test('code of the plugin guide is quoted word by word from files that a test compiles', () => {
  const pages = matching(/^docs\/plugins\/[\w-]+\.md$/);
  const all = pages.flatMap((page) => blocks(read(page)).map((block) => ({ page, ...block })));
  const quoted = new Set();
  const problems = [];
  for (const { page, language, text, line } of all) {
    if (!['cpp', 'cmake'].includes(language)) continue;
    const where = `${page}:${line}`;
    const [first, ...rest] = text.split('\n');
    const path = first.match(/^(?:\/\/|#) from (plugins\/example[\w-]*\/\S+)$/)?.[1];
    if (!path || !exists(path)) {
      problems.push(`${where}: expected a first line like "// from plugins/example/plugin.cc", got "${first}"`);
      continue;
    }
    quoted.add(path);
    if (!`\n${read(path)}`.includes(`\n${rest.join('\n')}`)) problems.push(`${where}: is not in ${path} as it stands`);
  }
  assert.deepEqual(problems, [], report(problems));
  for (const path of matching(/^plugins\/example[\w-]*\/(.*\.h|plugin\.cc|CMakeLists\.txt)$/)) {
    assert.ok(quoted.has(path), `docs/plugins/guide.md quotes nothing of ${path}`);
  }
});

/** The names that `struct` or `enum class` has in a header: its fields, or its values. */
function membersOf(header, name) {
  const whole = new RegExp(`(?:struct|enum class) ${name}\\b[^{]*\\{([^]*?)\\n\\};`);
  const [, body] = stripped(read(`core/sdk/sse/${header}`)).match(whole);
  const lines = body.split('\n').filter((line) => /^ {2}\w/.test(line) && !/^ {2}(static|enum)\b|\) const/.test(line));
  return lines.map((line) => line.match(/(\w+)(?: = [^;]*|\{[^;]*)?[;,]\s*$/)?.[1]).filter(Boolean);
}

test('the tables of the plugin guide have every field that authors use', () => {
  const guide = read('docs/plugins/guide.md');
  const known = { 'auth.h': ['AuthRequest', 'Decision'], 'rights.h': ['Rights'], 'option.h': ['Option', 'OptionType'] };
  known['filter.h'] = ['FilterEvent'];
  known['messages.h'] = ['Member'];
  known['host.h'] = ['NodeInfo'];
  for (const [header, names] of Object.entries(known)) {
    for (const name of names) {
      const members = membersOf(header, name);
      assert.ok(members.length >= 3, `${name}: found ${members}`);
      const rows = guide.split('\n').filter((line) => line.startsWith('| `'));
      const missing = members.filter((member) => !rows.some((row) => new RegExp(`\`\\.?${member}\``).test(row)));
      assert.deepEqual(missing, [], `${name} in docs/plugins/guide.md`);
    }
  }
});

/** Rows of a table that follows `heading`, as arrays of cells. */
function rowsAfter(page, heading) {
  const table = page.slice(page.indexOf(heading)).match(/(?:^\|.*\n)+/m)[0];
  return table
    .trim()
    .split('\n')
    .slice(2)
    .map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

test('the module dependencies in docs/internals/architecture.md are what CMake links', () => {
  const listed = new Map();
  for (const [rooms, others] of rowsAfter(read('docs/internals/architecture.md'), '## Module dependencies')) {
    for (const room of rooms.split(', ')) listed.set(room, others.split(', ').sort().join());
  }
  assert.ok(listed.size > 12, 'the table was found');
  const problems = [];
  for (const path of matching(/^core\/\w+\/CMakeLists\.txt$/, 15)) {
    const [, room, links] = read(path).match(/sse_room\((\w+)\s*(?:ROOMS ([\w\s]*?))?\s*(?:LIBRARIES[^)]*)?\)/);
    if (room === 'kernel') continue;
    const linked = [...(links ?? '').split(/\s+/).filter(Boolean), 'sdk'].sort().join();
    if (listed.get(room) !== linked) problems.push(`${room}: listed ${listed.get(room)}, linked ${linked}`);
  }
  assert.deepEqual(problems, [], report(problems));
});

/** For each mutex in a file, the outermost class around it, or the class of the method that declares it. */
function classesWithMutex(path) {
  const text = stripped(read(path));
  const owners = /^(?:(?:class|struct) |void (?=\w+::))(\w+)[^;\n]*\{/gm;
  return [...text.matchAll(/\b(?:std::(?:shared_|recursive_)?mutex|base::Mutex)\s+\w+;/g)].map(
    ({ index }) => [...text.slice(0, index).matchAll(owners)].at(-1)?.[1],
  );
}

test('every class with a mutex is among the locks of docs/internals/architecture.md', () => {
  const rows = rowsAfter(read('docs/internals/architecture.md'), '### Locks');
  const listed = (path, name) =>
    rows.some(([folder, classes]) => path.startsWith(`${folder.slice(1, -1)}/`) && classes.includes(`\`${name}\``));
  const found = product
    .filter((path) => !/^(core\/sdk\/sse\/conformance|plugins\/example[\w-]*)\/|^core\/base\/mutex\.h/.test(path))
    .flatMap((path) => classesWithMutex(path).map((name) => [path, name]));
  assert.ok(found.length > 20, `found ${found.length} mutexes`);
  const problems = found.filter(([path, name]) => !listed(path, name)).map(([path, name]) => `${path}: ${name}`);
  assert.deepEqual(problems, [], report(problems));
});

test('the cases of docs/internals/journal.md are those that the test of the planner has', () => {
  const documented = rowsAfter(read('docs/internals/journal.md'), '## Where a stream starts').map(([name]) => name);
  const source = read('tests/core/resume/planner_test.cc');
  const tested = [...source.matchAll(/^ {4}\{"([^"]+)",/gm)].map((found) => found[1]);
  assert.ok(tested.length > 10, `found ${tested.length} cases`);
  assert.deepEqual(documented, tested);
});
