// The SDK in the package sse-cluster-dev and in the tarball: a plugin is written with nothing else but Debian.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync } from 'node:fs';
import { call, text } from '../harness/http.mjs';
import { Reader } from '../harness/stream.mjs';
import { bareRoot, packageTest, node, root, sdk, unpack, unpackedProgram } from './root.mjs';

packageTest('the example is built with the package, passes its tests, and runs in the tarball too', async (undo) => {
  const debian = root(undo, 'dev');
  debian.install(node(), sdk());
  debian.told(['cp', '-r', '/usr/share/doc/sse-cluster-dev/example', '/my-plugin']);
  debian.told(['cmake', '-S', '/my-plugin', '-B', '/my-plugin/build']);
  debian.told(['cmake', '--build', '/my-plugin/build'], { seconds: 240 });
  assert.match(debian.told(['ctest', '--test-dir', '/my-plugin/build']), /100% tests passed/);
  const path = '/my-plugin/build/plugins';
  await runsPlugin(undo, debian, 'sse-cluster', path);
  const bare = bareRoot(undo);
  cpSync(debian.file('my-plugin'), bare.file('my-plugin'), { recursive: true });
  await runsPlugin(undo, bare, unpackedProgram, path);
});

packageTest('a new filter is built with the SDK in the tarball, and runs on a bare glibc', async (undo) => {
  const debian = root(undo, 'dev');
  mkdirSync(debian.file('opt/sse-cluster'));
  unpack(debian.file('opt/sse-cluster'));
  const printed = debian.told([unpackedProgram, 'new-plugin', 'filter', 'my-rules']);
  const commands = [...printed.match(/^ {2}\S.*/gm), 'cmake --install build --prefix /plugins'];
  assert.match(debian.told(['sh', '-ec', commands.join('\n')], { seconds: 240 }), /100% tests passed/);

  const bare = bareRoot(undo);
  cpSync(debian.file('plugins'), bare.file('plugins'), { recursive: true });
  const options = ['--plugins.path', '/plugins', '--filter', 'my-rules'];
  const server = await bare.serve(undo, [unpackedProgram, 'start', ...options], {
    env: { CLUSTER_START_TIMEOUT: '100ms', HTTP_ADDRESS: '127.0.0.1' },
  });
  const node = { address: '127.0.0.1', port: server.port };
  await call(node, 'POST', '/publish/news', { body: 'top secret', headers: text });
  const stream = new Reader(node, '/subscribe/news', { lastEventId: 'earliest' });
  await stream.opened;
  assert.deepEqual(await stream.take(1), ['top ******']);
  stream.close();
  assert.equal(await server.stop(), 0, server.log);
});

async function runsPlugin(undo, system, program, path) {
  assert.match(system.told([program, 'plugins', 'file', '--plugins.path', path]), /discovery\/file 1\.0\.0/);
  const options = ['--plugins.path', path, '--discovery', 'file', '--file.path', '/my-plugin/peers.json'];
  const server = await system.serve(undo, [program, 'start', ...options], {
    env: { CLUSTER_START_TIMEOUT: '100ms' },
  });
  const { plugins } = await (await fetch(`${server.url}/status`)).json();
  const [plugin] = plugins.filter(({ name }) => name === 'file');
  assert.deepEqual([plugin.kind, plugin.version, plugin.state], ['discovery', '1.0.0', 'running']);
  assert.equal(await server.stop(), 0, server.log);
}
