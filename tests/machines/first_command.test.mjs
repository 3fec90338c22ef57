// The README's two commands, on systems that have nothing but git.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { freePort } from '../harness/ports.mjs';

for (const version of ['12', '13']) {
  test(`Debian ${version}: scripts/run delivers an event, and scripts/test passes`, async (t) => {
    const { status, stdout, stderr } = spawnSync(
      'tests/machines/enter',
      ['--fresh', version, 'tests/machines/readme'],
      {
        env: { ...process.env, HTTP_PORT: await freePort() },
        encoding: 'utf8',
        timeout: 2400000,
        killSignal: 'SIGKILL',
      },
    );
    if (status === 77) return t.skip(stderr.trim().split('\n').at(-1));
    assert.equal(status, 0, stdout.slice(-6000) + stderr.slice(-6000));
    for (const [, note] of stdout.matchAll(/^note: (.*)/gm)) console.log(`note: Debian ${version}: ${note}`);

    const build = stdout.slice(stdout.indexOf('build: the node'), stdout.indexOf('\nReady.'));
    assert.match(build, /^\[1\/\d+, [\d.]+ s\] /m, 'the build shows its progress');
    assert.doesNotMatch(build, /warning:/);
    assert.match(stdout, /^\d+ passed, 0 failed, 0 skipped$/m);
  });
}
