// scripts/run and the build on systems that are not ours: without apt, without a library, not Linux.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { read, root } from './sources.mjs';

function folderOf(t) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-system-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** A folder for PATH with this system's programs, but for apt, those of `without`, and the scripts of `instead`. */
function programs(t, { without = [], instead = {} }) {
  const folder = folderOf(t);
  const absent = ['apt-get', 'dpkg-query', ...without, ...Object.keys(instead)];
  for (const name of readdirSync('/usr/bin').filter((each) => !absent.includes(each))) {
    symlinkSync(join('/usr/bin', name), join(folder, name));
  }
  for (const [name, text] of Object.entries(instead)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  return folder;
}

/** The sources that a node is built of, without a build. */
function checkout(t) {
  const folder = folderOf(t);
  const parts = ['CMakeLists.txt', 'CMakePresets.json', 'README.md', 'cmake', 'config', 'core', 'plugins', 'scripts'];
  for (const part of parts) cpSync(join(root, part), join(folder, part), { recursive: true });
  mkdirSync(join(folder, 'tests'));
  writeFileSync(join(folder, 'tests/CMakeLists.txt'), '');
  return folder;
}

function run(folder, words, env) {
  const { status, stdout, stderr } = spawnSync(words[0], words.slice(1), { cwd: folder, env, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

/** A CMake that does not find these packages, and only says what it would compile. */
function cmakeWithout(...packages) {
  const absent = packages.map((name) => `-DCMAKE_DISABLE_FIND_PACKAGE_${name}=ON`).join(' ');
  return `case $1 in --build) echo "would run: $*" ;; *) exec /usr/bin/cmake "$@" ${absent} ;; esac`;
}

test('on macOS it recommends Docker before building anything', (t) => {
  const folder = checkout(t);
  const PATH = programs(t, { instead: { uname: 'echo Darwin' } });
  const { status, output } = run(folder, ['scripts/run'], { PATH, HTTP_PORT: '1' });
  assert.equal(status, 1);
  assert.match(output, /Use Docker instead.*\n {2}docker build .*\n {2}docker run /);
  assert.ok(!existsSync(join(folder, 'build')));
});

test('without apt it names the programs that are missing', (t) => {
  const PATH = programs(t, { without: ['cmake', 'ninja'] });
  const { status, output } = run(checkout(t), ['scripts/run'], { PATH, HTTP_PORT: '1' });
  assert.equal(status, 1);
  assert.match(output, /programs are missing: cmake ninja;/);
});

test('without apt it names all libraries that are missing, and no other', (t) => {
  const PATH = programs(t, { instead: { cmake: cmakeWithout('Poco', 'prometheus-cpp') } });
  const { status, output } = run(checkout(t), ['scripts/run'], { PATH, HTTP_PORT: '1' });
  assert.equal(status, 1);
  assert.match(output, /libraries are missing:\s+Poco, with Foundation and Net\s+prometheus-cpp\s+Install them/);
});

test("without apt, the build continues if a plugin's library is missing", async (t) => {
  const folder = checkout(t);
  const PATH = programs(t, { instead: { cmake: cmakeWithout('SQLiteCpp') } });
  const build = (files, variables) => {
    const { status, output } = run(folder, ['scripts/build', ...files], { PATH, ...variables });
    assert.equal(status, 0, output);
    return { output, plugins: [...output.matchAll(/ sse_plugin_[a-z]+_(\w+)/g)].map(([, name]) => name).sort() };
  };

  await t.test('the plugin is left out, with a line that says so', () => {
    const { output, plugins } = build([]);
    assert.match(output, /^build: the plugin transport\/disk is left out: its library SQLiteCpp is missing$/m);
    assert.ok(plugins.includes('redis') && !plugins.includes('disk'), output);
  });

  await t.test('it builds the plugins that files and variables name', () => {
    assert.deepEqual(build(['config/single.json']).plugins, ['hosts', 'open', 'relay']);
    const { plugins } = build(['config/single.json'], { AUTH: 'token,jwt' });
    assert.deepEqual(plugins, ['hosts', 'jwt', 'open', 'relay', 'token']);
  });

  await t.test("for a file that names none it builds the node's defaults", () => {
    const rows = read('docs/options.md').matchAll(/^\| `(?:discovery|transport|auth)` \|.*?\| `([a-z]+)` \|/gm);
    const defaults = [...rows].map(([, name]) => name).sort();
    for (const text of ['{}', '{"auth": {"cookie": "sid"}, /*\n"transport": "x",\n*/\n// "discovery": ["y"]\n}']) {
      writeFileSync(join(folder, 'mine.json'), text);
      assert.deepEqual(build(['mine.json']).plugins, defaults, text);
    }
  });

  await t.test('a release requires all plugins', () => {
    const { status, output } = run(folder, ['cmake', '--preset', 'test', '-DSSE_ALL_PLUGINS=ON'], { PATH });
    assert.equal(status, 1);
    assert.match(output, /transport\/disk: expected the library SQLiteCpp, found none/);
  });
});

test('scripts/build names the packages that its configuration needs, and no others', (t) => {
  const folder = checkout(t);
  // An ordinary user without sudo, on a Debian with no packages.
  const instead = { 'apt-get': 'exit 1', 'dpkg-query': 'exit 1', id: 'echo 1000' };
  const PATH = programs(t, { without: ['sudo'], instead });
  const packagesFor = (config) => {
    const { status, output } = run(folder, ['scripts/build', config], { PATH });
    assert.equal(status, 1);
    return output.match(/Run this as root.*\n +scripts\/tools\/apt-install (.*)/)[1].split(' ');
  };
  const single = packagesFor('config/single.json');
  assert.ok(single.includes('libpoco-dev'));
  assert.doesNotMatch(single.join(' '), /kafka|nats|redis|sqlite|libpq|ares/);
  const added = packagesFor('config/redis.json').filter((name) => !single.includes(name));
  assert.deepEqual(added, ['libhiredis-dev']);
});

test('a clone on Windows keeps its line endings', (t) => {
  const folder = folderOf(t);
  const paths = ['scripts/run', 'scripts/packages', 'Dockerfile'];
  execFileSync('git', ['-c', 'core.autocrlf=true', 'checkout-index', `--prefix=${folder}/`, ...paths], { cwd: root });
  for (const path of paths) assert.doesNotMatch(readFileSync(join(folder, path), 'utf8'), /\r/, path);
});
