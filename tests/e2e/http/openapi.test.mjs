// /openapi.json, held against the router's table and against the answers of a node.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { call } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { Program, root } from '../../harness/process.mjs';
import { pythonFor } from '../../harness/python.mjs';
import { scenario } from '../../harness/stage.mjs';
import { TokenFile, newToken, timeIn } from '../../harness/tokens.mjs';

const tools = join(root, 'tests/interop/schemathesis');
const interpreter = pythonFor('schemathesis');
const source = readFileSync(join(root, 'core/web/openapi.json'), 'utf8');
const operations = Object.entries(JSON.parse(source).paths).flatMap(([path, item]) =>
  Object.entries(item)
    .filter(([key]) => key !== 'parameters')
    .map(([method, { operationId }]) => ({ route: `${method.toUpperCase()} ${path}`, id: operationId })),
);
const urlOf = (node) => `http://${node.address}:${node.port}`;

/** Clients have to allow for new fields and error codes. With this copy, one that the document lacks is a failure. */
const strictDocument = () =>
  JSON.parse(source, (key, value) => {
    if (value?.['x-extensible-enum']) return { ...value, enum: value['x-extensible-enum'] };
    return value?.properties ? { ...value, additionalProperties: false } : value;
  });

/** Runs Python in a new folder that has the document and the settings of schemathesis; returns that folder. */
async function python(stage, args, env = {}) {
  const cwd = folder(stage);
  writeFileSync(join(cwd, 'openapi.json'), JSON.stringify(strictDocument()));
  copyFileSync(join(tools, 'schemathesis.toml'), join(cwd, 'schemathesis.toml'));
  const options = { program: interpreter, cwd, env: { PYTHONHASHSEED: '0', ...env } };
  const program = new Program(['-B', ...args], options);
  stage.defer(() => program.signal('SIGKILL'));
  assert.equal((await program.exited).code, 0, program.output);
  return cwd;
}

test('the document has each route of the router, and no other', () => {
  const table = readFileSync(join(root, 'core/api/routes.cc'), 'utf8');
  const rows = [...table.matchAll(/Method::(\w+),\s+"([^"*]+)\*?"/g)];
  assert.equal(rows.length, table.match(/Verb::/g).length, 'each row of the table is read');
  const routed = rows.map(([, method, path]) => `${method.toUpperCase()} ${path}`);
  assert.deepEqual(operations.map(({ route }) => route).sort(), routed.sort());
});

// oapi-codegen declares a Go type for each component and a constant for each enum value, all in one package. It renames
// a constant that collides with a type, unless that type is an enum too. tests/openapi runs the real generator.
test('the names of components do not collide in generated Go code', () => {
  const goName = (text) => String(text).replace(/(?:^|[^a-z\d])+([a-z\d])/gi, (_, first) => first.toUpperCase());
  const constants = new Set();
  const { components } = JSON.parse(source, (key, value) => {
    if (key === 'enum') value.forEach((each) => constants.add(goName(each)));
    return value;
  });
  const { schemas, parameters, responses, requestBodies } = components;
  const types = [schemas, parameters, responses, requestBodies].flatMap(Object.entries);
  const names = types.map(([name]) => goName(name));
  assert.deepEqual(
    names.filter((name, index) => names.indexOf(name) !== index),
    [],
  );
  const enums = types.filter(([, type]) => (type.schema ?? type).enum).map(([name]) => goName(name));
  assert.deepEqual(
    enums.filter((name) => constants.has(name)),
    [],
  );
});

scenario('a node serves the document', async (stage) => {
  const answer = await call(await stage.node(), 'GET', '/openapi.json');
  assert.equal(answer.headers['content-type'], 'application/json');
  assert.ok(answer.body === source, 'it is core/web/openapi.json');
});

scenario(
  'responses to the requests that schemathesis generates match the document',
  async (stage) => {
    // A stream that has no event to be left after ends by its age.
    const config = { stream: { max_age: '1s' }, console: { enabled: true }, presence: { channels: ['*'] } };
    const node = await stage.node(config);
    const args = ['-m', 'schemathesis.cli', 'run', 'openapi.json', '--url', urlOf(node), '--no-color'];
    const results = await python(stage, args, { PYTHONPATH: tools, SCHEMATHESIS_HOOKS: 'hooks' });
    const answers = readFileSync(join(results, 'answers.txt'), 'utf8').trim().split('\n');
    const good = answers.filter((line) => / 2\d\d$/.test(line)).map((line) => line.split(' ')[0]);
    console.log(`note: ${answers.length} answers of ${operations.length} operations, ${good.length} with 2xx`);
    // These need something to be there, and succeed in rare_answers.py.
    const succeeded = new Set([...good, 'renew', 'getUploadOffset', 'getChannel', 'getValues', 'removeValue']);
    const onlyRefused = operations.filter(({ id }) => !succeeded.has(id));
    assert.deepEqual(onlyRefused, []);
  },
  { seconds: 300 },
);

scenario(
  'responses that need a run, a peer, an open stream or credentials match the document',
  async (stage) => {
    const key = await newToken({ name: 'ann', publish: '*', subscribe: '*', admin: '*' });
    const weak = await newToken({ name: 'bob', publish: 'other' });
    key.row.expires = timeIn(1800);
    const config = {
      auth: ['token', 'open'],
      open: { admin: ['*'] }, // the stage reads /status
      cluster: { secret: 'known to both nodes' },
      token: { file: new TokenFile(stage, key, weak).path },
      'auth.expiry_warning': '1h',
      limits: { body: '64KiB', clients_per_channel: 1 },
      presence: { channels: ['room'] },
      channels: [{ match: 'price/*', latest: true }],
      latest: { budget: '4KiB' },
    };
    const [node] = await stage.pair(config);
    await python(stage, [join(tools, 'rare_answers.py'), 'openapi.json', urlOf(node), key.token, weak.token]);
  },
  { seconds: 120 },
);
