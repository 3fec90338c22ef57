// install.sh, piped into the shell of a user who is not root, from a server on this host.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, join } from 'node:path';
import { deliversEvent, startDev } from '../harness/dev.mjs';
import { folder } from '../harness/jwks.mjs';
import { run } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';
import { dist, tarball } from './root.mjs';

const prefix = process.getuid() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];

/** A user with an empty home. `changes` has a function for each file that the server is to send otherwise. */
async function newUser(stage) {
  const user = { home: folder(stage), changes: {} };
  const server = createServer(({ url }, reply) => {
    const change = user.changes[basename(url)] ?? ((bytes) => bytes);
    const body = change(readFileSync(join(dist, basename(url))));
    reply.writeHead(body ? 200 : 404).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => server.close());
  chmodSync(user.home, 0o777);
  const url = `http://127.0.0.1:${server.address().port}`;
  const shell = { prefix, cwd: user.home, env: { HOME: user.home, PATH: `${user.home}:/usr/bin`, PLUGINS_PATH: '' } };
  const line = `curl -fsSL ${url}/install.sh | sh -s -- --from ${url} "$@"`;
  user.install = (...args) => run(['-c', line, 'sh', ...args], { ...shell, program: 'sh' });
  user.dev = (where) => startDev(stage, ['dev'], { ...shell, program: join(user.home, where, 'bin/sse-cluster') });
  return user;
}

scenario('the script installs a working node, and can reinstall while it runs', async (stage) => {
  const user = await newUser(stage);
  const begin = performance.now();
  assert.match((await user.install()).output, /\.local\/bin\/sse-cluster" dev/);
  const node = await user.dev('.local');
  await deliversEvent(stage, node);
  const seconds = ((performance.now() - begin) / 1000).toFixed(1);
  console.log(`note: install.sh: ${(statSync(tarball()).size / 1e6).toFixed(1)} MB, ${seconds} s to the first event`);
  assert.equal((await user.install()).code, 0);
  await deliversEvent(stage, node);
  assert.deepEqual(readdirSync(join(user.home, '.local/opt')), ['sse-cluster']);
});

scenario('a folder may have any name', async (stage) => {
  const user = await newUser(stage);
  const name = "Ann's \\tools $(x) ü";
  assert.equal((await user.install('--prefix', name)).code, 0);
  await deliversEvent(stage, await user.dev(name));
});

scenario('a corrupt download leaves the old installation unchanged', async (stage) => {
  const user = await newUser(stage);
  await user.install();
  const installed = join(user.home, '.local/opt');
  const { ino } = statSync(join(installed, 'sse-cluster'));
  for (const [name, change, message] of [
    [basename(tarball()), (bytes) => bytes.subarray(0, -1), /expected the SHA-256/],
    [basename(tarball()), () => undefined, /could not download/],
    ['SHA256SUMS', () => '<html>Sign in</html>', /expected SHA-256 checksums/],
    ['install.sh', (bytes) => bytes.subarray(0, -9), /syntax error/i],
  ]) {
    user.changes = { [name]: change };
    const { code, stderr } = await user.install();
    assert.notEqual(code, 0);
    assert.match(stderr, message);
    assert.deepEqual(readdirSync(installed), ['sse-cluster']);
    assert.equal(statSync(join(installed, 'sse-cluster')).ino, ino);
  }
});

scenario('the script does not modify a directory that it did not create', async (stage) => {
  const user = await newUser(stage);
  assert.match((await user.install('--prefix', '/usr')).stderr, /expected a writable folder/);
  mkdirSync(join(user.home, 'opt/sse-cluster'), { recursive: true });
  chmodSync(join(user.home, 'opt'), 0o777);
  assert.match((await user.install('--prefix', '.')).stderr, /is not an sse-cluster installation/);
});

scenario('the script does not replace a command that was installed in another way', async (stage) => {
  const user = await newUser(stage);
  const command = join(user.home, 'bin/sse-cluster');
  mkdirSync(join(user.home, 'bin'));
  chmodSync(join(user.home, 'bin'), 0o777);
  writeFileSync(command, 'by pip');
  assert.match((await user.install('--prefix', '.')).stderr, /installed in another way/);
  assert.equal(readFileSync(command, 'utf8'), 'by pip');
});

scenario('the script prints its help, and installs from a directory', async (stage) => {
  const user = await newUser(stage);
  assert.match((await user.install('--help')).stdout, /^usage: /);
  for (const name of ['SHA256SUMS', basename(tarball())]) copyFileSync(join(dist, name), join(user.home, name));
  assert.equal((await user.install('--from', '.')).code, 0);
  await deliversEvent(stage, await user.dev('.local'));
});

for (const [system, processor] of Object.entries({ Darwin: 'x86_64', Linux: 'riscv64' })) {
  scenario(`${system} on ${processor} gets the Docker command`, async (stage) => {
    const user = await newUser(stage);
    const uname = `#!/bin/sh\n[ "$1" = -s ] && echo ${system} || echo ${processor}\n`;
    writeFileSync(join(user.home, 'uname'), uname, { mode: 0o755 });
    const { code, stderr } = await user.install();
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`no build for this ${system} on ${processor}[^]*docker run `));
  });
}
