// Log messages for rejected requests, and the warnings of `start` and `check` about options that have no effect.
import assert from 'node:assert/strict';
import { assertProblem, call, stream, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { Signer } from '../../harness/jwks.mjs';
import { hub, hubConfig, legacyToken, post as postUpdate } from '../../harness/mercure.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';

const secret = 'a secret of at least thirty-two bytes';
const page = 'http://localhost:3000';

/** The lines `request-refused` of the log, as objects. */
const refusals = (node) =>
  node.log
    .split('\n')
    .filter((line) => line.includes('"request-refused"'))
    .map((line) => JSON.parse(line));

/** Waits until a line tells of a refusal whose text has `pattern`. */
async function told(node, pattern) {
  await node.logged(new RegExp(`"request-refused"[^\n]*${pattern.source}`));
  return refusals(node).find((line) => pattern.test(line.text));
}

const post = (node, headers = {}, path = '/publish/news') =>
  call(node, 'POST', path, { body: 'x', headers: { ...text, ...headers } });

scenario('a rejection is logged once for each reason, with a count when the node stops', async (stage) => {
  const node = await stage.node({ auth: ['jwt'], jwt: { secret } });
  for (let i = 0; i < 5; i++) assertProblem(await post(node), 401);
  const line = await told(node, /no credentials/);
  assert.equal(line.level, 'info');
  assert.deepEqual(line.fields, {
    status: '401',
    count: '1',
    method: 'POST',
    path: '/publish/news',
    address: '127.0.0.1',
  });
  await node.stop();
  assert.deepEqual(
    refusals(node).map(({ fields }) => fields.count),
    ['1', '4'],
  );
});

scenario('the error for misplaced credentials says where they belong, and they are not logged', async (stage) => {
  const node = await stage.node({ auth: ['jwt'], jwt: { secret } });
  const token = await (await Signer.make('HS256', undefined, { secret })).token({ sse: { publish: ['*'] } });
  const query = await post(node, {}, `/publish/news?token=${token}`);
  assert.match(assertProblem(query, 401).detail, /"token" .*access_token/);
  const bare = await post(node, { authorization: token });
  assert.match(assertProblem(bare, 401, 'unauthenticated').detail, /Authorization: .*"Bearer"/);
  assert.equal((await post(node, {}, `/publish/news?access_token=${token}`)).status, 200);
  await told(node, /access_token/);
  await told(node, /Bearer/);
  await node.stop();
  assert.ok(!node.log.includes(token.slice(-20)), 'no token is in the log');
});

scenario('the error for a token names the missing claim or permission', async (stage) => {
  const signer = await Signer.make('HS256', undefined, { secret });
  const key = await newToken({ subscribe: '*' });
  const jwt = { secret, issuer: ['me'], audience: ['events'] };
  const node = await stage.node({ auth: ['jwt', 'token'], jwt, token: { file: new TokenFile(stage, key).path } });
  const good = { iss: 'me', aud: 'events', sse: { publish: ['news'] } };
  const detail = async (claims, status, path) => {
    const token = await signer.token({ ...good, ...claims });
    return assertProblem(await post(node, bearer(token), path), status).detail;
  };
  assert.match(await detail({ iss: undefined }, 401), /^iss: .*no issuer.*jwt\.issuer/);
  assert.match(await detail({ aud: undefined }, 401), /^aud: .*no audience.*jwt\.audience/);
  assert.match(await detail({ iss: 'you' }, 401), /^iss: .*not listed/);
  assert.match(await detail({ aud: 'you' }, 401), /^aud: .*not listed/);
  assert.match(await detail({ sse: undefined }, 403), /no permissions claim \(sse\)/);
  assert.match(await detail({}, 403, '/publish/other'), /claim sse, .*"publish" .*"other"$/);
  assert.match(await detail({}, 403, '/channel'), /"publish" .*"\*"/);
  const { detail: ofKey } = assertProblem(await post(node, bearer(key.token)), 403);
  assert.match(ofKey, new RegExp(`^the key "${key.row.name}" .*"publish" .*"news"$`));
  await told(node, /no permissions claim \(sse\)/);
});

scenario('the error for a rejected origin names it and the options that allow it', async (stage) => {
  const off = await stage.node({});
  const answer = await post(off, { origin: page });
  const detail = assertProblem(answer, 403, 'forbidden').detail;
  assert.ok(detail.includes(`got "${page}"`), detail);
  assert.match(detail, /http\.cors\.enabled.*http\.cors\.origins/);
  await told(off, /localhost:3000/);
  const enabled = { http: { cors: { enabled: true, origins: ['https://app.example'] } }, node: { name: 'n2' } };
  const on = await stage.node(enabled);
  const unlisted = assertProblem(await post(on, { origin: page }), 403, 'forbidden').detail;
  assert.match(unlisted, /http\.cors\.origins/);
  assert.doesNotMatch(unlisted, /http\.cors\.enabled/);
  assert.match(assertProblem(await post(on, { origin: 'null' }), 403).detail, /"null"; .*cannot be allowed/);
});

scenario('the node logs a request whose response CORS hides from the page', async (stage) => {
  const node = await stage.node({});
  const reader = await stage.subscribe(node, '/subscribe/news', { headers: { ...stream, origin: page } });
  assert.equal(reader.status, 200);
  assert.match((await told(node, /browsers block/)).text, /"http:\/\/localhost:3000".*http\.cors\.enabled/);
  const dead = 'http://localhost:3001';
  await call(node, 'GET', '/events.js', { headers: { origin: dead } });
  assert.equal((await told(node, /localhost:3001/)).fields.path, '/events.js');
  assert.ok((await node.status()).refused.some(({ reason, path }) => reason.includes(dead) && path === '/events.js'));
  const own = await stage.node({ node: { name: 'n2' } });
  const origin = `http://127.0.0.1:${own.port}`;
  await stage.subscribe(own, '/subscribe/news', { headers: { origin } });
  await call(own, 'GET', '/events.js', { headers: { origin } });
  await stage.subscribe(own, '/subscribe/news');
  const asked = { origin: page, 'access-control-request-method': 'POST' };
  await call(own, 'OPTIONS', '/publish/c', { headers: asked });
  assert.equal((await told(own, /browsers block/)).fields.path, '/publish/c');
  assert.equal(refusals(own).length, 1);
});

scenario('user input is logged as one short line', async (stage) => {
  const node = await stage.node({ auth: ['jwt'], jwt: { secret }, log: { format: 'text' } });
  const hostile = await post(node, { origin: `http://evil.example/\u009b31m${'x'.repeat(3000)}` });
  assertProblem(hostile, 403);
  assertProblem(await post(node, {}, `/publish/${'y'.repeat(250)}`), 401);
  await node.logged(/request-refused.*yyyy/);
  await node.stop();
  const lines = node.log.split('\n').filter((line) => line.includes('request-refused'));
  assert.ok(lines.length >= 2);
  for (const line of lines) assert.ok(line.length < 800 && !/[\u0080-\u009f]/.test(line), line.slice(0, 300));
});

const update = (token) => (node) => postUpdate(node, token, [['topic', 'a']]);
const bare = (bytes) => async (node, stage) => (await stage.wire(node)).send(bytes).expect(/^HTTP\/1\.1 \d+ /);
const http2 = async (node, stage) => request(await connect(stage, node), 'POST', '/publish/h2', { body: 'x' });

/** Kind of request, how it is sent, and what people are told of it: status, path, reason. */
const refused = [
  ['an event', (node) => post(node), 401, '/publish/news', /^no credentials/],
  ['one as original nodes send it', (node) => post(node, {}, '/channel/news'), 401, '/channel/news', /^no credentials/],
  ['one by HTTP/2', http2, 401, '/publish/h2', /^no credentials/],
  ['one for a Mercure hub', update(), 401, hub, /./],
  ['the same with a bad token', update('x.y.z'), 401, hub, /./],
  ['the same without a right', update(legacyToken([], ['a'])), 403, hub, /./],
  ['a stream', (node) => call(node, 'GET', '/subscribe/news'), 401, '/subscribe/news', /^no credentials/],
  ['a wrong path', (node) => post(node, {}, '/pubish/news?access_token=x'), 404, '/pubish/news', /^path: expected/],
  ['a wrong method', (node) => call(node, 'DELETE', '/channels/news'), 405, '/channels/news', /DELETE is at/],
  ['no body', bare('POST /publish/x HTTP/1.1\r\nHost: h\r\n\r\n'), 411, '/publish/x', /curl -d hello/],
  ['no HTTP at all', bare('\x16\x03\x01\x02\r\n\r\n'), 400, '', /./],
];

scenario('every rejected request is in the log and in /status, whatever its protocol', async (stage) => {
  const node = await stage.node(hubConfig({ mercure: { anonymous: false } }));
  for (const [kind, send, status, path, reason] of refused) {
    await send(node, stage);
    const rows = (await node.status()).refused;
    const row = rows.find((one) => one.path === path && one.status === status);
    assert.ok(row, `${kind} is listed in ${JSON.stringify(rows)}`);
    assert.match(row.reason, reason, kind);
    assert.ok(row.count >= 1 && row.seconds_ago < 30, kind);
  }
  await node.stop();
  const logged = refusals(node);
  for (const [kind, , status, , reason] of refused)
    assert.ok(
      logged.some(({ fields, text: line }) => fields.status === String(status) && reason.test(line)),
      kind,
    );
});

scenario('a list of rejected requests shows no token, and no probe', async (stage) => {
  const node = await stage.node({ auth: ['jwt', 'open'], open: { admin: ['*'] }, jwt: { secret } });
  await post(node, {}, '/publish/news&access_token=eyJhbGciOi');
  await call(node, 'GET', '/readyz');
  assert.deepEqual(
    (await node.status()).refused.map(({ path }) => path),
    ['/publish/news&access_token'],
  );
});

scenario('a rejected line of a batch is reported even if the other lines are published', async (stage) => {
  const node = await stage.node();
  const body = '{"channel":"c","data":1}\n{"channel":"c","price":1}';
  assert.equal((await call(node, 'POST', '/publish', { body })).status, 207);
  const [row] = (await node.status()).refused;
  assert.deepEqual([row.status, row.path, row.count], [400, '/publish', 1]);
});

scenario('a temporarily rejected stream is reported although its status is 200', async (stage) => {
  const node = await stage.node({ limits: { channels: 1 } });
  await stage.subscribe(node, '/subscribe/a');
  const second = await stage.subscribe(node, '/subscribe/b', { raw: true });
  assert.equal(second.status, 200);
  const [row] = (await node.status()).refused;
  assert.deepEqual([row.status, row.path, row.reason], [200, '/subscribe/b', 'channels: limits.channels is reached']);
});

scenario('check warns about unused options, prints a summary, and succeeds', async () => {
  const check = async (...flags) => {
    const { code, stdout, stderr } = await run(['check', ...flags.flatMap(([key, value]) => [`--${key}`, value])]);
    assert.equal(code, 0, stderr);
    return { warnings: stderr, last: stdout.trimEnd().split('\n').at(-1) };
  };
  const forgotten = await check(['jwt.secret', secret], ['http.address', '127.0.0.1']);
  assert.match(forgotten.warnings, /options-unused: jwt\.secret: .*anyone.*add jwt/);
  assert.match(forgotten.last, /^http:\/\/127\.0\.0\.1:8080 · auth open \(anyone .*\) · no peers: .*gossip\.hosts/);
  const peers = [
    ['discovery', 'hosts'],
    ['hosts.peers', 'a:8080,b:8080'],
  ];
  const guarded = await check(['auth', 'jwt,open'], ['jwt.secret', secret], ['open.subscribe', '*'], ...peers);
  assert.match(guarded.warnings, /peers-without-secret: cluster\.secret/);
  assert.match(guarded.last, /· auth jwt, then open \(read only\) · 2 peers via hosts$/);
  assert.match((await check(['auth', 'open,jwt'], ['jwt.secret', secret])).warnings, /auth-never-asked: .*jwt/);
  assert.match((await check()).warnings, /auth-open: .*set open\.subscribe/);
  const useless = await check(['auth', 'jwt,open'], ['jwt.secret', secret], ['http.address', '127.0.0.1']);
  assert.match(useless.warnings, /auth-open/);
  assert.doesNotMatch((await check(['http.address', '127.0.0.1'])).warnings, /warning/);
});

scenario('start warns about unused options too', async (stage) => {
  const node = await stage.node({ jwt: { secret }, gossip: { hosts: ['a'] } });
  await node.logged(/options-unused.*jwt\.secret/);
  await node.logged(/options-unused.*gossip\.hosts/);
});
