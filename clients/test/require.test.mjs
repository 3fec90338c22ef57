// The npm package loads with require(). runtimes/packaging.test.mjs checks this with Jest, TypeScript and Yarn.
import assert from 'node:assert/strict';
import test from 'node:test';
import { root, run } from '../../tests/harness/process.mjs';

/** Runs a CommonJS `script` in the repository, where the package can load itself by name, and returns its output. */
async function outputOf(script, ...flags) {
  const args = [...flags, '--input-type=commonjs', '--eval', script];
  const { code, stdout, output } = await run(args, { program: process.execPath, cwd: root, deadline: 30_000 });
  assert.equal(code, 0, output);
  return stdout.trim();
}

const withoutRequireOfModules = '--no-experimental-require-module';

test('a loader that cannot require ES modules gets the same exports', async () => {
  const script = `(async () => {
    for (const name of ['sse-cluster', 'sse-cluster/server', 'sse-cluster/ai', 'sse-cluster/fetch']) {
      assert.deepStrictEqual(Object.keys(require(name)).sort(), Object.keys(await import(name)));
    }
  })()`;
  await outputOf(script, withoutRequireOfModules);
});

test('in CommonJS, errors of sse-cluster/ai are instances of the classes of sse-cluster/server', async () => {
  const script = `
    const { Denied } = require('sse-cluster/server');
    const { ClusterTransport } = require('sse-cluster/ai');
    globalThis.fetch = async () => Response.json({ detail: 'no permission' }, { status: 403 });
    const transport = new ClusterTransport({ node: 'http://127.0.0.1:8080', channel: () => 'chat' });
    transport.reconnectToStream({ chatId: '1' }).catch((error) => console.log(error instanceof Denied || error));`;
  assert.equal(await outputOf(script, withoutRequireOfModules), 'true');
});

test('where Node.js can require ES modules, require and import share one copy', async () => {
  const script = `import('sse-cluster/server').then(({ Refused }) => {
    console.log(Refused === require('sse-cluster/server').Refused);
  })`;
  assert.equal(await outputOf(script), 'true');
});
