// What belongs together stands in one file.
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import test from 'node:test';
import { cpp, read, report, stripped } from './sources.mjs';

const most = 800;
/** Released headers, and the examples that are installed with them. */
const installed = /^core\/sdk\/sse\/|^plugins\/example/;
/** Headers that stay though they have one user, and why. */
const apart = {
  'core/api/writer.h': 'the life of one request is another job than the routes that make channels grow and end',
  'core/kernel/static_plugins.h': 'a source that cmake/StaticPlugins.cmake generates includes it, too',
  'core/server/http2_exchange.h': 'in one file with the connection and the server, an event costs 2 to 3 % more',
  'plugins/transport/relay/progress.h': 'who waits for whom is another job than keeping links',
};

const sources = new Map(cpp.map((path) => [path, read(path)]));
const isProduct = (path) => /^(core|plugins)\//.test(path);
const stem = (path) => path.replace(/\.(cc|h)$/, '');

/**
 * Headers that belong in their one user, as {header, user}. A header and its source count as one, as a user and in
 * their lines. A user in another folder does not count: then the header is what its room offers to others.
 */
function boxes(texts) {
  const lines = (name) => `${texts.get(`${name}.h`) ?? ''}${texts.get(`${name}.cc`) ?? ''}`.split('\n').length - 1;
  const found = [];
  for (const header of [...texts.keys()].filter((path) => isProduct(path) && path.endsWith('.h'))) {
    const line = `#include "${header.replace(/^(core\/sdk|core|plugins)\//, '')}"`;
    const users = new Set([...texts].filter(([, text]) => text.includes(line)).map(([path]) => stem(path)));
    users.delete(stem(header));
    const [user] = users;
    if (users.size !== 1 || dirname(user) !== dirname(header)) continue;
    if (lines(stem(header)) + lines(user) <= most) found.push({ header, user });
  }
  return found;
}

/** Classes whose functions are defined in several sources of a folder, as {name, paths}. */
function spread(texts) {
  const definition = /^(?:\S[^\n(=]*?[ &*])?((?:\w+::)*\w+)::(?:~?\w+|operator[^\w(]+)\(/gm;
  const classes = new Map();
  for (const [path, text] of texts) {
    if (!isProduct(path) || !path.endsWith('.cc')) continue;
    for (const [, name] of stripped(text).matchAll(definition)) {
      const key = `${dirname(path)}: ${name}`;
      classes.set(key, (classes.get(key) ?? new Set()).add(path));
    }
  }
  return [...classes].filter(([, paths]) => paths.size > 1).map(([name, paths]) => ({ name, paths: [...paths] }));
}

test('a header with one user lives in that user', () => {
  const found = boxes(sources).filter(({ header }) => !installed.test(header));
  const problems = found.filter(({ header }) => !apart[header]).map(({ header, user }) => `${header}: only ${user}`);
  for (const header of Object.keys(apart)) {
    if (!found.some((one) => one.header === header)) problems.push(`${header}: needs no exception`);
  }
  assert.deepEqual(problems, [], report(problems));
});

test('a class stands in one source', () => {
  const problems = spread(sources).map(({ name, paths }) => `${name} is in ${paths.join(', ')}`);
  assert.deepEqual(problems, [], report(problems));
});

test('a header stays for a second user, a test, another room, or its size', () => {
  const include = '#include "net/part.h"\n';
  const count = (more) =>
    boxes(new Map(Object.entries({ 'core/net/part.h': '', 'core/net/part.cc': include, ...more }))).length;
  assert.equal(count({ 'core/net/whole.h': include, 'core/net/whole.cc': include }), 1);
  assert.equal(count({ 'core/net/whole.h': include, 'core/net/other.cc': include }), 0);
  assert.equal(count({ 'core/net/whole.h': include, 'tests/core/net/part_test.cc': include }), 0);
  assert.equal(count({ 'core/api/whole.h': include }), 0);
  assert.equal(count({ 'core/net/whole.h': include, 'core/net/whole.cc': '\n'.repeat(most) }), 0);
});

test('a class is found by its definitions, not by calls', () => {
  const names = (text) =>
    spread(new Map(Object.entries({ 'core/net/a.cc': 'Key::Key() {}\n', 'core/net/b.cc': text }))).map(
      ({ name }) => name,
    );
  assert.deepEqual(names('const Text& Key::name() const {}\n'), ['core/net: Key']);
  assert.deepEqual(names('const auto kKey = Key::make();\nvoid f() {\n  Key::make();\n}\n'), []);
});
