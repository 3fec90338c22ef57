// Short forms of the commands, and reaching the local node without a URL.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Authority } from '../../harness/certificates.mjs';
import { call, publish } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

async function succeeds(args, options) {
  const { code, stdout, output } = await run(args, options);
  assert.equal(code, 0, output);
  return stdout;
}

async function fails(args, why, options) {
  const { code, stderr } = await run(args, options);
  assert.equal(code, 78, stderr);
  assert.match(stderr, why);
}

/** What `subscribe --json` has printed so far. */
function subscriber(stage, args, options) {
  const client = new Program(['subscribe', ...args, '--json'], options);
  stage.defer(() => client.signal('SIGKILL'));
  return () =>
    client.stdout
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line).data);
}

scenario('help and version accept all common spellings', async () => {
  const help = await succeeds(['--help']);
  for (const args of [['-h'], ['help']]) assert.equal(await succeeds(args), help);
  assert.equal(await succeeds(['version']), await succeeds(['--version']));
  const page = await succeeds(['publish', '--help']);
  for (const args of [
    ['help', 'publish'],
    ['publish', '-h'],
  ])
    assert.equal(await succeeds(args), page);
  await fails(['help', 'publsh'], /did you mean sse-cluster publish\?/);
  await fails(['publish', 'news', 'x', '--http.port', '1'], /--http\.port .*-c FILE/);
});

scenario('check and start accept each way of passing the configuration file', async (stage) => {
  const port = await freePort();
  const node = stage.prepare({ http: { port } });
  for (const args of [
    ['check', node.file],
    ['check', '-c', node.file],
  ])
    await succeeds(args);
  const started = new Program(['start', node.file]);
  stage.defer(() => started.signal('SIGKILL'));
  await until('it serves', async () => (await call({ port }, 'GET', '/livez').catch(() => ({}))).status === 200);
  started.signal('SIGTERM');
  assert.equal((await started.exited).code, 0);
});

scenario('publish and subscribe find the local node from a file or a variable', async (stage) => {
  const port = await freePort();
  const node = await stage.node({ http: { port } });
  const options = { env: { HTTP_PORT: String(port) } };
  for (const text of ['one', 'two', 'three']) await succeeds(['publish', 'a/b', text, '-c', node.file]);
  const last = subscriber(stage, ['a/b', '--last', '2'], options);
  await until('the last two', () => last().length === 2);
  assert.deepEqual(last(), ['two', 'three']);
  await succeeds(['publish', 'a/b', 'four'], options);
  await until('the next', () => last()[2] === 'four');
  await fails(['publish', `localhost:${port}/publish/a`, 'x'], /expected http\[s\]:\/\/host/);
  await fails(['publish', `http://127.0.0.1:${port}/publish/a`, 'x', '-c', node.file], /--config/);
  await fails(['publish', 'a', 'x'], /http\.port: .*URL/, { env: { HTTP_PORT: '0' } });
});

scenario('subscribe uses a pattern with --match, and warns about a star without it', async (stage) => {
  const node = await stage.node({ http: { port: await freePort() } });
  const read = (...args) => {
    const client = new Program(['subscribe', ...args, '-c', node.file]);
    stage.defer(() => client.signal('SIGKILL'));
    return client;
  };
  const [all, one] = [read('a+b/*', '--match'), read('a+b/*')];
  await until('both read', async () => (await node.status()).totals.subscribers === 2);
  await succeeds(['publish', 'a+b/c', 'fits', '-c', node.file]);
  await succeeds(['publish', 'a+b/*', 'itself', '-c', node.file]);
  await until('what fits', () => /data: fits\n[^]*data: itself\n/.test(all.stdout));
  await until('what is called so', () => one.stdout.includes('data: itself\n'));
  assert.doesNotMatch(one.stdout, /fits/);
  assert.equal(all.stderr, '');
  assert.match(one.stderr, /^subscribe: .*--match.*\n$/);
  await fails(['subscribe', `http://127.0.0.1:${node.port}/subscribe/a`, '--match'], /--match: .*\?match=news\/\*/);
});

scenario('commands reach the local node over TLS, and can verify its certificate', async (stage) => {
  const authority = new Authority(stage);
  const { certificate, key } = authority.issue('DNS:node.example');
  const node = stage.prepare({ http: { port: await freePort() }, tls: { certificate: [certificate], key: [key] } });
  node.tls = { rejectUnauthorized: false };
  await node.start();
  const publishes = (...flags) => ['publish', 'c', 'x', '-c', node.file, ...flags];
  await succeeds(publishes());
  await succeeds(publishes('--ca-file', authority.file, '--server-name', 'node.example'));
  const { code, stderr } = await run(publishes('--ca-file', authority.file, '--server-name', 'other.example'));
  assert.notEqual(code, 0);
  assert.match(stderr, /other\.example/);
});

scenario('options shows one section in each format', async () => {
  const keys = async (...args) =>
    JSON.parse(await succeeds(['options', ...args, '--format', 'json'])).map(({ key }) => key);
  assert.ok((await keys('http')).every((key) => key.startsWith('http.')));
  assert.ok((await keys('relay')).includes('relay.tls'));
  assert.deepEqual(await keys('http.port'), ['http.port']);
  assert.match(await succeeds(['options', 'gossip']), /--gossip\.hosts/);
  await fails(['options', 'htp'], /expected a section/);
});

scenario('a JWT from the command line is accepted by a node with the same configuration', async (stage) => {
  const secret = 'a secret of at least thirty-two bytes'.repeat(2);
  for (const jwt of [
    {},
    { algorithm: 'HS512', claim: '/app/sse', identity_claim: 'user', issuer: ['me'], audience: ['events'] },
  ]) {
    const node = await stage.node({ auth: ['jwt'], jwt: { secret, ...jwt } });
    const token = await succeeds(['token', 'jwt', '--name', 'bob', '--subscribe', 'user-{sub}', '-c', node.file]);
    const status = async (channel) =>
      (await stage.subscribe(node, `/subscribe/${channel}`, { headers: bearer(token.trim()) })).status;
    assert.equal(await status('user-bob'), 200);
    assert.equal(await status('news'), 403);
  }
  const node = await stage.node({ auth: ['jwt'], jwt: { secret } });
  const wanted = ['token', 'jwt', '--publish', 'news', '--expires', '2m'];
  for (const [args, options] of [[wanted, { env: { JWT_SECRET: secret } }], [[...wanted, '--jwt.secret', secret]]]) {
    const token = (await succeeds(args, options)).trim();
    await publish(node, '/publish/news', { data: 1 }, bearer(token));
  }
  await fails(wanted, /jwt\.secret/);
  await fails(['token', 'jwt', '--subscrib', 'news', '--jwt.secret', secret], /did you mean --subscribe\?/);
});

scenario('a token is signed with the publisher or subscriber secret if they differ', async (stage) => {
  const [publisher_secret, subscriber_secret] = ['p', 's'].map((letter) => letter.repeat(32));
  const node = await stage.node({ auth: ['jwt'], jwt: { publisher_secret, subscriber_secret } });
  const tokenFor = async (...rights) => bearer((await succeeds(['token', 'jwt', ...rights, '-c', node.file])).trim());
  const stream = await stage.subscribe(node, '/subscribe/news', { headers: await tokenFor('--subscribe', 'news') });
  await publish(node, '/publish/news', { data: 1 }, await tokenFor('--publish', 'news'));
  assert.equal((await stream.next()).data, '1');
  await fails(['token', 'jwt', '--publish', 'news', '--subscribe', 'news', '-c', node.file], /either --publish/);
});

scenario('an API key from the command line expires after the given duration', async () => {
  const { row } = await newToken({ expires: '30d' });
  const days = (Date.parse(row.expires) - Date.now()) / 86400000;
  assert.ok(days > 29.9 && days <= 30, row.expires);
  await fails(['token', 'new', '--expires', 'soon'], /--expires: expected a duration/);
  await fails(['token', 'new', '--jwt.secret', 'x'], /unknown flag --jwt\.secret/);
});

scenario('errors for mistyped arguments suggest a correction', async (stage) => {
  await fails(['check', '--port', '80'], /--port: unknown flag; did you mean --http\.port\?/);
  await fails(['check', '--http.cors', 'true'], /did you mean --http\.cors\.enabled\?/);
  await fails(['strat'], /did you mean sse-cluster start\?/);
  const file = join(folder(stage), 'node.json');
  writeFileSync(file, '{"tls.cert": "a.pem"}');
  await fails(['check', file], /tls\.cert: unknown key; did you mean tls\.certificate\?/);
});

scenario('a configuration may contain comments, alternative spellings and relative paths', async (stage) => {
  const place = folder(stage);
  mkdirSync(join(place, 'keys'));
  writeFileSync(join(place, 'keys/cluster'), 'a secret');
  const file = join(place, 'node.json');
  writeFileSync(
    file,
    `# a node
{
  "http": {"port": 0, "address": "127.0.0.1"}, // any port
  /* sizes as people write them */
  "history": {"budget": "64MB", "max_age": "15 m"},
  "log": {"level": "WARN"},
  "discovery": "hosts",
  "cluster": {"secret_file": "keys/cluster"}
}`,
  );
  await succeeds(['check', file]);
  writeFileSync(file, '{"cluster": {"secret_file": "keys/none"}}');
  await fails(['check', file], /keys\/none cannot be read/);
});

scenario('prefixed variables take precedence, and unknown ones cause a warning', async (stage) => {
  const port = await freePort();
  const env = { SSE_CLUSTER_HTTP_PORT: String(port), HTTP_PORT: 'tcp://10.0.0.7:8081', SSE_CLUSTER_HTP_PORT: '1' };
  const node = stage.prepare({}, { env: { ...env, SSE_CLUSTER_PORT: 'tcp://10.0.0.7:8081' } });
  await node.start();
  assert.equal(node.port, port);
  await node.logged(/variable-passed-over.*SSE_CLUSTER_HTP_PORT.*did you mean SSE_CLUSTER_HTTP_PORT\?/);
  assert.equal(node.log.match(/variable-passed-over/g).length, 1, node.log);
  const { code, stderr } = await run(['check', node.file], { env: { HTTP_PORT: 'tcp://10.0.0.7:8081' } });
  assert.equal(code, 0, stderr);
  assert.match(stderr, /HTTP_PORT: .*Kubernetes.* named http/);
});

scenario("other software's variables for Kafka, schemas and filters do not configure the node", async (stage) => {
  const { file } = stage.prepare({});
  const env = { FILTER: 'status=open', KAFKA_SASL: 'true', KAFKA_PASSWORD_FILE: '/none', SCHEMA_FILE: 'a.graphql' };
  const shared = await run(['check', file], { env });
  assert.equal(shared.code, 0, shared.stderr);
  for (const [name, value] of Object.entries(env)) {
    assert.match(shared.stderr, RegExp(`environment ${name}: ignored.*use SSE_CLUSTER_${name}`));
    if (name === 'SCHEMA_FILE') continue; // Only the filter reads its file.
    assert.equal((await run(['check', file], { env: { [`SSE_CLUSTER_${name}`]: value } })).code, 78, name);
  }
});
