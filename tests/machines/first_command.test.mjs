// README's first commands, typed on systems that have nothing but git.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import test from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { freePort } from '../harness/ports.mjs';

/** A process with all that it has printed so far, and the promise of its exit status. */
function start(t, command, words, variables = {}) {
  const child = spawn(command, words, { env: { ...process.env, ...variables }, stdio: ['ignore', 'pipe', 'pipe'] });
  const started = { output: '', exited: once(child, 'close').then(([status]) => (started.status = status ?? -1)) };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (started.output += text));
  t.after(() => child.kill('SIGKILL'));
  return started;
}

/** Whether the process prints this before it ends. */
async function prints(t, started, pattern) {
  while (!pattern.test(started.output) && started.status === undefined) {
    await setTimeout(100, undefined, { signal: t.signal });
  }
  return pattern.test(started.output);
}

for (const version of ['12', '13']) {
  test(`Debian ${version}: scripts/run starts a node that delivers an event`, { timeout: 1500000 }, async (t) => {
    const port = await freePort();
    const begin = Date.now();
    const run = start(t, 'tests/machines/enter', ['--fresh', version, 'scripts/run'], { HTTP_PORT: port });
    const ready = await prints(t, run, /^Ready\./m);
    if (run.status === 77) return t.skip(run.output.trim().split('\n').at(-1));
    assert.ok(ready, run.output.slice(-6000));
    console.log(`note: Debian ${version}: ready after ${Math.round((Date.now() - begin) / 1000)} s, with its packages`);

    const build = run.output.slice(run.output.indexOf('build: the node'));
    assert.match(build, /^\[1\/\d+, [\d.]+ s\] /m, 'it shows how far it is');
    assert.doesNotMatch(build, /warning:/);

    const reader = start(t, 'curl', ['-sN', '-m', '20', `http://127.0.0.1:${port}/subscribe/news`]);
    assert.ok(await prints(t, reader, /^id: /m), reader.output);
    await start(t, 'curl', ['-sf', '-d', 'hello', `http://127.0.0.1:${port}/publish/news`]).exited;
    assert.ok(await prints(t, reader, /^data: hello$/m), reader.output);
  });
}
