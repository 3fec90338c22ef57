// What a node is given to start with: nothing at all, or something wrong, which is exit status 78 and a sentence.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../harness/node.mjs';
import { Program, root, run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until, within } from '../../harness/wait.mjs';

/** A folder that anybody may look into, with a file that only its owner may read. */
function mounted(stage) {
  const path = mkdtempSync(join(tmpdir(), 'sse-mounted-'));
  stage.defer(() => rmSync(path, { recursive: true, force: true }));
  chmodSync(path, 0o755);
  writeFileSync(join(path, 'secret'), '0123456789abcdef', { mode: 0o000 });
  mkdirSync(join(path, 'folder'));
  writeFileSync(join(path, 'folder', 'file'), '');
  return path;
}

// Root reads everything, so it gives that up.
const anybody = process.getuid() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : [];

/** What `start` and `check` say, which is the same, when they refuse. */
async function refused(args, env = {}) {
  const texts = [];
  for (const command of ['start', 'check']) {
    const { code, output } = await run([command, '--http.port', '0', ...args], { env, prefix: anybody });
    assert.equal(code, 78, output);
    texts.push(output);
  }
  assert.equal(texts[0], texts[1]);
  return texts[0];
}

scenario('scripts/run starts nothing where another process would answer in place of a node', async (stage) => {
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  stage.defer(() => other.close());
  const { port } = other.address();
  const file = join(mounted(stage), 'taken.json');
  writeFileSync(file, JSON.stringify({ http: { port } }));
  const { status, stdout, stderr } = spawnSync(join(root, 'scripts/run'), [file], { encoding: 'utf8', timeout: 20000 });
  assert.deepEqual([status, stdout], [1, '']);
  assert.match(stderr, new RegExp(`^run: .*taken\\.json: port ${port} is already in use`));
});

scenario('a port that is taken is told with its address, and the system is to blame: 1, not 78', async (stage) => {
  for (const port of ['http', 'admin', 'gossip']) {
    const udp = createSocket('udp4').bind(0, '127.0.0.1');
    const tcp = createServer().listen(0, '127.0.0.1');
    stage.defer(() => (udp.close(), tcp.close()));
    await Promise.all([once(udp, 'listening'), once(tcp, 'listening')]);
    const taken = String((port === 'gossip' ? udp : tcp).address().port);
    const ports = { http: '0', gossip: '0', [port]: taken };
    const args = ['--gossip.bind', '127.0.0.1', '--http.address', '127.0.0.1', '--discovery', 'gossip'];
    for (const [name, value] of Object.entries(ports)) args.push(`--${name}.port`, value);
    const { code, output } = await run(['start', ...args], { deadline: 15000 });
    assert.match(output, new RegExp(`127\\.0\\.0\\.1:${taken}.*: cannot bind: Address already in use`));
    assert.equal(code, 1, output);
  }
});

scenario('where the log is JSON, so is the reason why there is no node', async () => {
  for (const [args, status, what] of [
    [['--http.prot', '1'], 78, 'http.prot'],
    [['--tls.certificate', '/nowhere', '--tls.key', '/nowhere'], 78, 'tls.certificate: /nowhere'],
    [['--http.address', '192.0.2.1'], 1, 'cannot bind'],
  ]) {
    const { code, output } = await run(['start', '--log.format', 'json', '--http.port', '0', ...args]);
    assert.equal(code, status, output);
    const line = output.trim().split('\n').map((each) => JSON.parse(each)).find(({ id }) => id === 'start-failed');
    assert.equal(line.level, 'error');
    assert.ok(line.text.includes(what), line.text);
  }
});

scenario('without any configuration it runs a single node', async (stage) => {
  const port = await freePort();
  const program = new Program(['start'], { env: { HTTP_PORT: String(port), HTTP_ADDRESS: '127.0.0.1' } });
  stage.defer(() => program.signal('SIGKILL'));
  const url = `http://127.0.0.1:${port}`;
  const ready = async () => (await fetch(`${url}/readyz`).catch(() => undefined))?.ok;
  await until(`it is ready: ${program.output}`, ready, 15000);
  const { code, stdout } = await run(['probe', url, '--round-trip', 'c'], { deadline: 30000 });
  assert.equal(code, 0);
  assert.match(stdout, /published.*\nresumed/);
  const { cluster } = await (await fetch(`${url}/status`)).json();
  assert.deepEqual(cluster.nodes, []);
  program.signal('SIGTERM');
  assert.equal((await within('it stops', program.exited, 15000)).code, 0);
});

scenario('a configuration file that is missing, a folder, empty, no JSON, or not to be read', async (stage) => {
  const path = mounted(stage);
  const say = (name) => refused(['--config', join(path, name)]);
  assert.equal(await say('config.json'), `${join(path, 'config.json')}: cannot be read: No such file or directory\n`);
  assert.match(await say('folder'), /folder: cannot be read: Is a directory/);
  assert.match(await say('folder/file/config.json'), /cannot be read: Not a directory/);
  assert.match(await say('secret'), /secret: cannot be read: Permission denied/);
  assert.match(await say('folder/file'), /folder\/file:1:1: invalid JSON/);
});

scenario('a name that is too long, or is more than a word on a line', async () => {
  for (const [name, got] of [
    ['n'.repeat(256), '256 bytes'],
    ['a\nb', 'a control character'],
    [' a', 'a leading or trailing space'],
    ['a ', 'a leading or trailing space'],
    ['a\u0085b', 'a control character'],
  ]) {
    const told = await refused(['--node.name', name]);
    assert.ok(told.includes(`node.name: expected 1 to 255 bytes of UTF-8 without control characters`), told);
    assert.ok(told.includes(got), told);
  }
  assert.equal((await run(['check', '--http.port', '0', '--node.name', 'ü'.repeat(127)])).code, 0);
});

scenario('the error for an invalid node name says where the name was set', async (stage) => {
  const file = join(mounted(stage), 'node.json');
  writeFileSync(file, JSON.stringify({ node: { name: 'web-1\n' } }));
  const expected = 'expected 1 to 255 bytes of UTF-8 without control characters or leading or trailing spaces';
  for (const [source, args, env, got] of [
    [`file ${file}:1`, ['--config', file], {}, 'a control character'],
    ['NODE_NAME', [], { NODE_NAME: 'web-1 ' }, 'a leading or trailing space'],
  ]) {
    const { code, output } = await run(['start', '--http.port', '0', ...args], { env });
    assert.equal(code, 78, output);
    assert.ok(output.includes(`${source}: node.name: ${expected}, got ${got}\n`), output);
  }
});

scenario('a secret in a file that is missing, a folder, empty, or not to be read', async (stage) => {
  const path = mounted(stage);
  for (const [key, variable] of [
    ['cluster.secret_file', 'CLUSTER_SECRET_FILE'],
    ['gossip.secret_key_file', 'GOSSIP_SECRET_KEY_FILE'],
    ['jwt.secret_file', 'JWT_SECRET_FILE'],
  ]) {
    const say = (name) => refused([], { [variable]: join(path, name) });
    for (const [name, why] of [
      ['none', 'cannot be read: No such file or directory'],
      ['folder', 'cannot be read: Is a directory'],
      ['secret', 'cannot be read: Permission denied'],
      ['folder/file', ': expected a secret, got an empty file'],
    ]) {
      const text = await say(name);
      assert.ok(text.includes(key) && text.includes(variable), text);
      assert.ok(text.includes(`${join(path, name)}${why.startsWith(':') ? '' : ' '}${why}`), text);
      assert.doesNotMatch(text, /0123456789abcdef/);
    }
  }
});

scenario('keys and certificates that are missing, folders, no keys, or not to be read', async (stage) => {
  const path = mounted(stage);
  writeFileSync(join(path, 'text'), 'no key\n');
  for (const name of ['none', 'folder', 'secret', 'text']) {
    const file = join(path, name);
    const cases = [
      ['tls.certificate', ['--tls.certificate', file, '--tls.key', file]],
      ['jwt.key', ['--auth', 'jwt', '--jwt.key', file]],
      ['jwt.jwks', ['--auth', 'jwt', '--jwt.jwks', file]],
      ['jwt.ca_file', ['--auth', 'jwt', '--jwt.jwks', 'https://127.0.0.1/keys', '--jwt.ca_file', file]],
    ];
    for (const [key, args] of cases) {
      const text = await refused(args);
      assert.ok(text.includes(key) && text.includes(file), text);
    }
  }
});

scenario('a folder of plugins that is not there names where it was looked for', async (stage) => {
  const path = mounted(stage);
  const text = await refused(['--auth', 'elsewhere', '--plugins.path', join(path, 'none')]);
  assert.ok(text.includes(join(path, 'none', 'auth-elsewhere.so')), text);
});
