// jwt.deny_file: what a ban closes and rejects, and how the node follows the file.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DenyFile, denyConfig, manyRows, publishStatus, tokenOf } from '../../harness/bans.mjs';
import { ask, expect } from '../../harness/durable.mjs';
import { assertProblem, call, json, ndjson, requestTo, text } from '../../harness/http.mjs';
import * as http2 from '../../harness/http2.mjs';
import { folder } from '../../harness/jwks.mjs';
import { hub, listen, signed } from '../../harness/mercure.mjs';
import { root, run } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const now = () => Math.floor(Date.now() / 1000);
const mercureToken = (sub) => signed({ sub, mercure: { subscribe: ['*'] } });
const untilStatus = (node, token, status) =>
  until(`the token gets ${status}`, async () => (await publishStatus(node, token)) === status);
const warningsOf = async (node) => (await node.status()).warnings.map(({ id }) => id);

/** Starts a request whose body stays open. `status` is set when the response arrives. */
function upload(stage, node, method, path, headers, start) {
  const request = requestTo(node, { method, path, headers, agent: false }).on('error', () => {});
  stage.defer(() => request.destroy());
  const state = { request };
  request.on('response', (response) => (state.status = response.resume().statusCode)).write(start);
  return state;
}

/** Opens every kind of long request as `user`. In the result, `ended()` returns the names of those that have ended. */
async function openEverything(stage, node, user) {
  const token = tokenOf(user);
  const headers = bearer(token);
  const session = await http2.connect(stage, node);
  const { 'stream-next-offset': offset } = (await expect(201, node, 'PUT', user, 'a', headers)).headers;
  const streams = {
    stream: await stage.subscribe(node, '/subscribe/quiet', { headers }),
    'pattern stream': await stage.subscribe(node, '/subscribe?match=quiet/*', { headers }),
    'stream of values': await stage.subscribe(node, '/subscribe/value/1?latest=true', { headers, raw: true }),
    'HTTP/2 stream': await http2.subscribe(session, `/subscribe/quiet?access_token=${token}`),
    'Mercure subscription': await listen(stage, node, ['quiet'], { token: mercureToken(user) }),
    'Durable Streams SSE': await stage.subscribe(node, `/v1/stream/${user}?offset=-1&live=sse`, { headers, raw: true }),
  };
  for (const [name, { status }] of Object.entries(streams)) assert.equal(status, 200, name);
  const position = streams.stream.blocks[0].id;
  const poll = `/events?channel=quiet&wait=2m&last_event_id=${position}`;
  const overHttp2 = (fields, body) => {
    const state = {};
    const stream = session.request({ ...fields, ...headers }).on('error', () => {});
    stream.on('response', (head) => (state.status = head[':status'])).resume();
    if (body) stream.write(body);
    return state;
  };
  const get = (path) => {
    const state = upload(stage, node, 'GET', path, { ...headers, 'content-length': 0 }, '');
    state.request.end();
    return state;
  };
  const polls = {
    poll: get(poll),
    'HTTP/2 poll': overHttp2({ ':path': poll }),
    'Durable Streams poll': get(`/v1/stream/${user}?offset=${offset}&live=long-poll`),
  };
  const writers = {
    run: upload(stage, node, 'PUT', `/publish/${user}/text`, { ...text, ...headers }, 'a'),
    'run of lines': upload(stage, node, 'PUT', `/publish/${user}/lines`, { ...ndjson, ...headers }, '{"data":1}\n'),
    'HTTP/2 run': overHttp2({ ':method': 'PUT', ':path': `/publish/${user}/http2`, ...text }, 'a'),
  };
  const batch = upload(stage, node, 'POST', '/publish', { ...ndjson, ...headers }, '{"channel":"late","data":1}\n');
  const ended = () =>
    Object.entries({ ...streams, ...polls, ...writers })
      .filter(([name, state]) => (name in streams ? state.ended : state.status))
      .map(([name]) => name);
  return { ended, writers, batch, readers: Object.keys({ ...streams, ...polls }).length };
}

scenario('a ban ends every stream, poll and writer of that user, and of nobody else', async (stage) => {
  const file = new DenyFile(stage);
  const more = {
    protocol: ['mercure', 'durable'],
    durable: { long_poll: '2m' },
    limits: { body_time: '5m' },
    channels: [{ match: 'value/*', latest: true }],
  };
  const node = await stage.node(denyConfig(file.path, more));
  const [anna, bob] = [await openEverything(stage, node, 'anna'), await openEverything(stage, node, 'bob')];
  await until('all readers are open', async () => (await node.status()).totals.subscribers === 2 * anna.readers);
  await until('all writers are open', async () => (await node.metric('sse_api_writers')) === 6);

  file.write(['anna']);
  await until('all of her requests have ended', () => anna.ended().length === anna.readers + 3);
  for (const [name, { status }] of Object.entries(anna.writers)) assert.equal(status, 401, name);
  anna.batch.request.end();
  assert.equal(await until('the batch is answered', () => anna.batch.status), 401);
  assert.equal((await node.status()).totals.subscribers, bob.readers);
  assert.deepEqual(bob.ended(), []);

  const headers = bearer(tokenOf('anna'));
  const rejected = assertProblem(await call(node, 'GET', '/events?channel=quiet', { headers }), 401);
  assert.match(rejected.detail, /revoked.*jwt\.deny_file/);
  assert.equal((await listen(stage, node, ['quiet'], { token: mercureToken('anna') })).status, 401);
  await expect(401, node, 'GET', 'anna', undefined, headers);
  assert.equal(await publishStatus(node, tokenOf('bob')), 200);
  file.write([]);
  await untilStatus(node, tokenOf('anna'), 200);
});

scenario('issued_before closes a renewed stream and rejects old tokens, but accepts new ones', async (stage) => {
  const file = new DenyFile(stage);
  const node = await stage.node(denyConfig(file.path, { 'auth.expiry_warning': '1h' }));
  const expiring = bearer(tokenOf(7, { iat: 100, exp: now() + 600 }));
  const stream = await stage.subscribe(node, '/subscribe/quiet', { headers: expiring });
  const body = JSON.stringify({ stream: JSON.parse((await stream.next()).data).stream });
  const renew = (token) => call(node, 'POST', '/auth/renew', { body, headers: { ...json, ...bearer(token) } });
  assert.equal((await renew(tokenOf('7', { iat: 199 }))).status, 204);

  file.write([{ sub: 7, issued_before: 200 }]);
  await stream.end();
  assert.equal((await renew(tokenOf('7', { iat: 199 }))).status, 401);
  for (const iat of [199, undefined, '300', Date.now()]) {
    assert.equal(await publishStatus(node, tokenOf(7, { iat })), 401, `iat ${iat}`);
    assert.equal(await publishStatus(node, tokenOf(8, { iat })), 200, `iat ${iat}`);
  }
  const fresh = await stage.subscribe(node, '/subscribe/news', { headers: bearer(tokenOf(7, { iat: 200 })) });
  const other = await stage.subscribe(node, '/subscribe/news', { headers: bearer(tokenOf(8)) });
  file.write([8, { sub: 7, issued_before: 200 }]);
  await other.end();
  const made = await run(['token', 'jwt', '--name', '7', '--publish', 'news', '--config', node.file]);
  assert.equal(await publishStatus(node, made.stdout.trim()), 200, made.output);
  assert.deepEqual(await fresh.take(1), ['x'], 'an unchanged row closes nothing');
});

scenario('reads that were authorized before a ban and then waited for storage receive nothing', async (stage) => {
  const proxy = await Proxy.to(await redisServer(stage, []));
  stage.defer(() => proxy.close());
  const file = new DenyFile(stage);
  const redis = { servers: [`127.0.0.1:${proxy.port}`], timeout: '20s' };
  const more = { transport: 'redis', redis, protocol: ['mercure', 'durable'], open: { subscribe: ['topic'] } };
  const node = await stage.node(denyConfig(file.path, more));
  const headers = bearer(tokenOf('anna'));
  await expect(201, node, 'PUT', 'notes', 'private', headers);
  const witness = await stage.subscribe(node, '/subscribe/quiet', { headers });
  const ahead = witness.blocks[0].id.replace(/^\d+/, (number) => Number(number) + 1);
  const accepted = await node.metric('sse_jwt_accepted_total');

  const release = proxy.delay();
  const cookie = `mercureAuthorization=${mercureToken('anna')}`;
  const waiting = [
    ask(node, 'GET', 'notes?offset=-1', undefined, headers),
    call(node, 'GET', '/subscribe/quiet', { headers: { ...headers, 'last-event-id': ahead } }),
    call(node, 'GET', `${hub}?topic=topic`, { headers: { cookie, 'last-event-id': ahead } }),
  ];
  await until('they are authorized', async () => (await node.metric('sse_jwt_accepted_total')) >= accepted + 4);
  file.write(['anna']);
  await witness.end();
  release();
  for (const { status, body } of await Promise.all(waiting)) assert.ok([401, 503].includes(status), body);
  assert.equal((await node.status()).totals.subscribers, 0);
});

scenario('the node follows a Kubernetes volume without reloading, also with 100,000 rows', async (stage) => {
  const volume = folder(stage);
  const mount = (version, rows) => {
    mkdirSync(join(volume, version));
    writeFileSync(join(volume, version, 'deny.json'), JSON.stringify(rows));
    symlinkSync(version, join(volume, '..data_tmp'));
    renameSync(join(volume, '..data_tmp'), join(volume, '..data'));
  };
  mount('..1', ['bob']);
  const path = join(volume, 'deny.json');
  symlinkSync('..data/deny.json', path);
  const node = await stage.node(denyConfig(path));
  assert.equal(await publishStatus(node, tokenOf('bob')), 401);
  const stream = await stage.subscribe(node, '/subscribe/quiet', { headers: bearer(tokenOf('anna')) });

  mount('..2', [...manyRows(99_999), 'anna']);
  rmSync(join(volume, '..1'), { recursive: true });
  await stream.end(20000);
  assert.equal(await publishStatus(node, tokenOf('bob')), 200);
  const sha256 = createHash('sha256').update(readFileSync(path)).digest('hex');
  await node.logged(sha256);
  assert.equal(await node.metric('sse_jwt_deny_rows'), 100_000);
  assert.equal(await node.metric('sse_jwt_deny_digest'), parseInt(sha256.slice(0, 12), 16));
  assert.doesNotMatch(node.log, /"reloaded"/);
});

scenario('a half-written or missing file keeps the previous list, warns, and blocks no reload', async (stage) => {
  const file = new DenyFile(stage, ['anna']);
  const node = await stage.node(denyConfig(file.path));
  writeFileSync(file.path, '[12');
  await node.logged(/jwt-deny-unreadable.*ends before its array is closed.*previous list remains/);
  await until('/status warns', async () => (await warningsOf(node)).includes('jwt-deny-unreadable'));
  assert.equal(await node.metric('sse_jwt_deny_failing'), 1);
  assert.match((await reload(node, () => {}))(), /"reloaded"/);
  assert.deepEqual([await publishStatus(node, tokenOf('anna')), await publishStatus(node, tokenOf(12))], [401, 200]);

  appendFileSync(file.path, '34]');
  await untilStatus(node, tokenOf(1234), 401);
  await until('the warning ends', async () => !(await warningsOf(node)).includes('jwt-deny-unreadable'));
  assert.equal(await node.metric('sse_jwt_deny_failing'), 0);
  rmSync(file.path);
  await node.logged(/jwt-deny-unreadable.*No such file/);
  assert.equal(await publishStatus(node, tokenOf(1234)), 401);
});

scenario('a reload adds, replaces and removes the deny file, and rejects one that is missing', async (stage) => {
  const [first, second] = [new DenyFile(stage, ['anna']), new DenyFile(stage)];
  const node = await stage.node(denyConfig(undefined));
  const use = (path) => reload(node, (config) => (config.jwt.deny_file = path));
  const stream = await stage.subscribe(node, '/subscribe/quiet', { headers: bearer(tokenOf('anna')) });
  await use(first.path);
  await stream.end();
  assert.match((await use(`${second.path}.missing`))(), /reload-refused.*jwt\.deny_file/);
  first.write(['anna', 'bob']);
  await untilStatus(node, tokenOf('bob'), 401);
  await use(second.path);
  assert.equal(await publishStatus(node, tokenOf('anna')), 200);
  second.write(['carl']);
  await untilStatus(node, tokenOf('carl'), 401);
  await use(undefined);
  assert.equal(await publishStatus(node, tokenOf('carl')), 200);
});

scenario('start and check fail if the deny file is missing or invalid', async (stage) => {
  const invalid = new DenyFile(stage, ['anna', { user: 'bob' }]).path;
  const cases = [
    [invalid, /row 2: expected the keys sub/],
    [`${invalid}.missing`, /No such file/],
    [folder(stage), /expected a regular file/],
  ];
  for (const [path, reason] of cases) {
    for (const command of ['check', 'start']) {
      const { code, output } = await run([command, '--config', stage.prepare(denyConfig(path)).file]);
      assert.equal(code, 78, output);
      assert.ok(output.includes(`jwt.deny_file: ${path}: `), output);
      assert.match(output, reason);
    }
  }
});

scenario("the guide's deny file works, also as Windows tools save it", async (stage) => {
  const guide = readFileSync(join(root, 'docs/access.md'), 'utf8');
  const [, example] = guide.match(/## Ban a user[^]*?```json\n([^]*?)```/);
  const windows = `\ufeff# banned\n${example}`.replaceAll('\n', '\r\n');
  const file = new DenyFile(stage);
  for (const bytes of [example, windows, Buffer.from(windows, 'utf16le')]) {
    writeFileSync(file.path, bytes);
    const node = await stage.node(denyConfig(file.path));
    assert.equal(await node.metric('sse_jwt_deny_rows'), 3);
    assert.equal(await publishStatus(node, tokenOf('anna')), 401);
  }
});
