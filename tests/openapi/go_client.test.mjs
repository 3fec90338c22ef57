// Go clients that oapi-codegen generates from the /openapi.json of a node. Each go.mod pins a version of the generator.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { call } from '../harness/http.mjs';
import { folder } from '../harness/jwks.mjs';
import { binary, root } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';
import { TokenFile, bearer, newToken } from '../harness/tokens.mjs';

const execute = promisify(execFile);
const generators = [
  {
    version: '2.0',
    module: 'go',
    command: ['run', 'github.com/deepmap/oapi-codegen/v2/cmd/oapi-codegen'],
    compiler: ['/usr/lib/go-1.19/bin/go', '/usr/bin/go'].find((path) => existsSync(path)) ?? 'go',
  },
  // This one needs Go 1.21 or later in PATH, which downloads the toolchain that go.mod requires.
  { version: '2.9', module: 'go_current', command: ['tool', 'oapi-codegen'], compiler: 'go' },
];
// The caches of tests/harness/go.mjs.
const caches = join(dirname(dirname(binary)), 'interop');
const env = {
  ...process.env,
  GOPATH: join(caches, 'modules'),
  GOCACHE: join(caches, 'cache'),
  GOFLAGS: '-modcacherw',
  GOTOOLCHAIN: 'auto',
};

/** The path of go/main.go's program, built with a client for `document`. */
async function buildPublisher(stage, { module, command, compiler }, document) {
  const cwd = folder(stage);
  const go = (...args) => execute(compiler, args, { cwd, env });
  cpSync(join(root, 'tests/openapi', module), cwd, { recursive: true });
  cpSync(join(root, 'tests/openapi/go/main.go'), join(cwd, 'main.go'));
  mkdirSync(join(cwd, 'api'));
  writeFileSync(join(cwd, 'openapi.json'), document);
  await go(...command, '-generate', 'types,client', '-package', 'api', '-o', 'api/client.go', 'openapi.json');
  await go('vet', '.');
  await go('build', '-o', 'publisher', '.');
  return join(cwd, 'publisher');
}

for (const generator of generators) {
  scenario(
    `a Go client from oapi-codegen ${generator.version} publishes, retries with its key, and reads an error`,
    async (stage) => {
      const key = await newToken({ publish: 'orders/*', subscribe: 'orders/*' });
      const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } });
      const program = await buildPublisher(stage, generator, (await call(node, 'GET', '/openapi.json')).body);
      const url = `http://${node.address}:${node.port}`;
      const publish = async (channel) => (await execute(program, [url, key.token, channel])).stdout.trim();

      const reader = await stage.subscribe(node, '/subscribe/orders/42', { headers: bearer(key.token) });
      const published = await publish('orders/42');
      const { id, event, data } = await reader.next();
      assert.deepEqual({ id, event, data }, { id: published, event: 'paid', data: '{"total":12}' });
      assert.equal(await publish('orders/42'), published);
      await assert.rejects(publish('news'), { stderr: /forbidden: .*"news"/ });
    },
    { seconds: 600 },
  );
}
