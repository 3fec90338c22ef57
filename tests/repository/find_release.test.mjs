// scripts/tools/find-release, in a small repository with two releases and a mock of CMake.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';

const script = 'scripts/tools/find-release';

/** Copies the file `program` of the sources. That takes a while, so that concurrent calls overlap. */
const cmake = `#!/bin/sh
case "$*" in *"\${FAIL_AT:-nothing}"*) echo "a compiler error"; exit 1 ;; esac
[ "$1" = --build ] || exit 0
echo build >>"$HOME/builds" && sleep 0.3
mkdir -p "$2/bin" "$2/plugins" && cp "$2/../../program" "$2/bin/sse-cluster" && touch "$2/plugins/auth-open.so"`;

class Sandbox {
  constructor(t) {
    this.home = mkdtempSync(join(tmpdir(), 'sse-find-release-'));
    t.after(() => rmSync(this.home, { recursive: true }));
    this.env = { HOME: this.home, PATH: `${this.home}/bin:/usr/bin:/bin` };
    this.write('bin/cmake', cmake);
    cpSync(join(import.meta.dirname, '../..', script), join(this.home, 'full', script));
    this.git('init');
    this.releases = ['old', 'new'].map((name) => ({ commit: this.commit('program', `#!/bin/sh\necho ${name}`) }));
    this.commit('tests/releases/releases.json', JSON.stringify(this.releases));
  }

  write(path, text) {
    mkdirSync(dirname(join(this.home, path)), { recursive: true });
    writeFileSync(join(this.home, path), text, { mode: 0o755 });
  }

  git(...args) {
    return execFileSync('git', args, { cwd: join(this.home, 'full'), env: this.env, stdio: 'pipe' })
      .toString()
      .trim();
  }

  commit(path, text) {
    this.write(`full/${path}`, text);
    this.git('add', '.');
    this.git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-m', path);
    return this.git('rev-parse', 'HEAD');
  }

  /** Packs a program that runs `command` as the latest release, and returns the environment that selects it. */
  prebuilt(command) {
    this.write('prebuilt/release/bin/sse-cluster', `#!/bin/sh\n${command}`);
    const cwd = join(this.home, 'prebuilt');
    execFileSync('tar', ['-cJf', `${this.releases[1].commit.slice(0, 7)}.tar.xz`, 'release'], { cwd });
    return { SSE_RELEASED: cwd };
  }

  /** Runs the script, and returns the output of each program that it has found. */
  async find({ args = [], env = {}, clone = 'full' } = {}) {
    const { stdout } = await promisify(execFile)(join(this.home, clone, script), args, {
      env: { ...this.env, ...env },
    });
    const folders = stdout.trim().split('\n');
    return folders.map((folder) => execFileSync(join(folder, 'bin/sse-cluster')).toString().trim());
  }
}

test('concurrent calls share one build of the latest release', async (t) => {
  const sandbox = new Sandbox(t);
  assert.deepEqual(await Promise.all([1, 2, 3].map(() => sandbox.find())), [['new'], ['new'], ['new']]);
  assert.deepEqual(await sandbox.find({ args: ['--no-build'] }), ['new']);
  assert.equal(readFileSync(join(sandbox.home, 'builds'), 'utf8'), 'build\n');
});

test('a release is built only if SSE_RELEASED has no build of it that starts', async (t) => {
  const sandbox = new Sandbox(t);
  const env = { ...sandbox.prebuilt('echo prebuilt'), SSE_RELEASES: 'all' };
  assert.deepEqual(await sandbox.find({ env }), ['old', 'prebuilt']);
  assert.deepEqual(await sandbox.find({ env: sandbox.prebuilt('exit 127') }), ['new']);
});

test('a failed build shows its log, and is not cached', async (t) => {
  const sandbox = new Sandbox(t);
  await assert.rejects(sandbox.find({ env: { FAIL_AT: '--build' } }), /a compiler error[^]*did not build/);
  await assert.rejects(sandbox.find({ args: ['--no-build'] }), /has not been built yet/);
  assert.deepEqual(await sandbox.find(), ['new']);
});

test('a compiler warning does not prevent the build', async (t) => {
  assert.deepEqual(await new Sandbox(t).find({ env: { FAIL_AT: 'SSE_WERROR=TESTED' } }), ['new']);
});

test('in a shallow clone, the error says how to get the history', async (t) => {
  const sandbox = new Sandbox(t);
  sandbox.git('clone', '--depth=1', `file://${sandbox.home}/full`, '../shallow');
  await assert.rejects(sandbox.find({ clone: 'shallow' }), /git fetch --unshallow/);
});

test('an unknown commit, selection or folder is rejected', async (t) => {
  const sandbox = new Sandbox(t);
  await assert.rejects(sandbox.find({ args: ['unknown'] }), /expected a commit from/);
  await assert.rejects(sandbox.find({ env: { SSE_RELEASES: 'some' } }), /expected latest or all/);
  await assert.rejects(sandbox.find({ env: { SSE_RELEASED: join(sandbox.home, 'none') } }), /expected a folder/);
});
