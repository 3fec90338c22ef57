// How the server SDK treats mistakes in its arguments, and how its objects and errors behave in an application.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import test from 'node:test';
import { inspect } from 'node:util';
import { Client, Denied, Unavailable } from '../src/server/index.mjs';

const secret = 's'.repeat(40);
const claimsOf = (token) => JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
const published = () => Response.json({ results: [{ id: '1' }], values: {} });
const clientWith = (options) => new Client('http://127.0.0.1:8080', { fetch: async () => published(), ...options });

/** Returns a function that lists the warnings printed so far. */
function warningsOf(t) {
  const { mock } = t.mock.method(console, 'warn', () => {});
  return () => mock.calls.map((call) => call.arguments[0]);
}

test('token rejects a user without an ID, and accepts every ID with a string form', async () => {
  const client = clientWith({ secret });
  const objects = [{ id: 1 }, Object.create(null), ['a'], Promise.resolve(1), () => 1];
  for (const user of [undefined, null, '', NaN, true, ...objects]) {
    await assert.rejects(client.token(user), /expected the user's ID/, inspect(user));
  }
  for (const [user, sub] of [
    ['ann', 'ann'],
    [0, '0'],
    [7n, '7'],
    [{ toString: () => 'a1' }, 'a1'],
  ]) {
    assert.equal(claimsOf(await client.token(user)).sub, sub);
  }
});

test('token has the time of signing as iat, unless the caller sets it', async () => {
  const before = Math.floor(Date.now() / 1000);
  const { iat } = claimsOf(await clientWith({ secret }).token('ann', { claims: { iat: undefined } }));
  assert.ok(Number.isInteger(iat) && before <= iat && iat <= Date.now() / 1000);
  const client = clientWith({ secret, claims: { iat: 5 } });
  assert.equal(claimsOf(await client.token('ann')).iat, 5);
  assert.equal(claimsOf(await client.token('ann', { claims: { iat: 0 } })).iat, 0);
});

test('token has the requested lifetime, or is rejected', async () => {
  const client = clientWith({ secret });
  const century = 100 * 365 * 86_400;
  for (const [options, seconds] of [
    [{}, 3600],
    [{ expiresIn: 60 }, 60],
    [{ expires: century }, century],
  ]) {
    const before = Date.now() / 1000;
    const { exp, sse } = claimsOf(await client.token('ann', options));
    assert.ok(before + seconds <= exp && exp <= Date.now() / 1000 + seconds + 1);
    assert.deepEqual(sse, {});
  }
  for (const value of ['1m', '60', null, NaN, Infinity, new Date(), Date.now(), Date.now() / 1000 + 60]) {
    await assert.rejects(client.token('ann', { expires: value }), /^TypeError: expires: /);
    await assert.rejects(client.token('ann', { expiresIn: value }), /^TypeError: expiresIn: /);
  }
  await assert.rejects(client.token('ann', { expires: 1, expiresIn: 2 }), /both/);
});

test('correct calls print no warning', async (t) => {
  const warnings = warningsOf(t);
  const client = clientWith({ secret, patience: 1, retryTimeout: 1, onRetry() {} });
  await client.publish('a', 1, { event: 'e', id: '1', text: false, key: 'k', retryTimeout: 1 });
  await client.values('a/*', { match: true });
  assert.deepEqual(warnings(), []);
});

test('each kind of mistake prints one warning, and the call still works', async (t) => {
  const warnings = warningsOf(t);
  for (const round of [1, 2]) {
    const client = clientWith({ secret, timeout: 1 });
    assert.equal(await client.publish('a', 1, 'name'), '1');
    await client.publish('a', 1, { event: 'name' }, {});
    await client.publish('a', 1, { type: 'name' });
    await client.values(`products/${round}/*`);
    client.subscribe(['a', '*']);
    await client.token('ann', ['a']);
    await client.publishMany({ channel: 'a', data: 1 });
  }
  const expected = [
    /Client: the option "timeout" is unknown; .*retryTimeout/,
    /publish: expected an object of options, got a string.*publish\(channel, data, \{ event,/,
    /publish: the arguments after the options are ignored/,
    /publish: the option "type" is unknown/,
    /values: "products\/1\/\*".*match: true/,
    /subscribe: "\*".*match: true/,
    /token: expected an object of options, got an array/,
    /publishMany: expected a list of events, got an object.*nothing is published/,
  ];
  assert.equal(warnings().length, expected.length, warnings().join('\n'));
  expected.forEach((pattern, i) => assert.match(warnings()[i], pattern));
});

test('onRetry reports each retry, and cannot fail the call', async (t) => {
  const warnings = warningsOf(t);
  const retries = [];
  const busy = () => Response.json({ detail: 'busy', code: 'draining' }, { status: 503 });
  const fetch = async () => (retries.length < 2 ? busy() : published());
  const onRetry = async ({ error, node, attempt, delay }) => {
    retries.push([error.code, node, attempt, delay > 0]);
    throw new Error('a bug in the hook');
  };
  await new Client(['http://127.0.0.1:1', 'http://127.0.0.1:2'], { fetch, onRetry }).publish('a', 1);
  assert.deepEqual(retries, [
    ['draining', 'http://127.0.0.1:1', 1, false],
    ['draining', 'http://127.0.0.1:2', 2, true],
  ]);
  assert.match(warnings().join(), /a bug in the hook/);
});

test('the number of warnings is limited', (t) => {
  const warnings = warningsOf(t);
  for (let i = 0; i < 1000; i += 1) clientWith({ [`option${i}`]: 1 });
  assert.ok(warnings().length > 0 && warnings().length <= 100);
});

test('the password of a URL is sent as Basic credentials, and appears in no error', async () => {
  const seen = [];
  const fetch = async (url, { headers }) => {
    seen.push(headers.authorization);
    throw new TypeError(`cannot reach ${url}`);
  };
  const client = new Client('http://ann:hunter%C3%BC@127.0.0.1:8080', { fetch, retryTimeout: 0 });
  const calls = [client.publish('a', 1), client.values('a'), client.write('a', []), client.subscribe('a').next()];
  for (const { reason } of await Promise.allSettled(calls)) {
    assert.ok(reason instanceof Unavailable);
    assert.doesNotMatch(inspect(reason), /hunter/);
  }
  assert.deepEqual(seen, Array(4).fill(`Basic ${Buffer.from('ann:hunterü').toString('base64')}`));
  const invalid = ['ann:hunter@node', 'ftp://ann:hunter@node', 'http://ann:hunter/2@node', 'http://node?token=hunter'];
  for (const url of invalid) {
    assert.throws(
      () => new Client(url),
      (error) => error instanceof TypeError && !/hunter/.test(inspect(error)),
    );
  }
});

test("a proxy's error says what to check", async () => {
  for (const [status, advice] of [
    [413, /body limit/],
    [502, /reach the nodes/],
    [404, /check the URL/],
  ]) {
    const client = clientWith({ fetch: async () => new Response('<html>', { status }), retryTimeout: 0 });
    await assert.rejects(client.publish('a', 1), { status, message: advice });
  }
});

test('a permanent local error is not retried', async () => {
  let retries = 0;
  const onRetry = () => (retries += 1);
  await assert.rejects(clientWith({ token: () => ({ key: 1 }), onRetry }).publish('a', 1), Denied);
  const untrusted = new TypeError('fetch failed', { cause: { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' } });
  await assert.rejects(clientWith({ fetch: () => Promise.reject(untrusted), onRetry }).publish('a', 1), Unavailable);
  assert.equal(retries, 0);
  assert.throws(() => new Client('http://127.0.0.1:80800'), TypeError);
  assert.throws(() => clientWith({ retryTimeout: '30s' }), /retryTimeout: expected a number of seconds/);
});

test("a client and its subscriptions work inside Vue's ref", async () => {
  const { ref } = createRequire(new URL('../../../tests/', import.meta.url))('@vue/reactivity');
  const state = ref({ client: clientWith() });
  assert.equal(await state.value.client.publish('a', 1), '1');
  state.value.events = state.value.client.subscribe('a');
  assert.equal((await state.value.events.return()).done, true);
});

test('a failed batch is short when it is printed, and has the code of each line', async () => {
  const results = Array(500).fill({ status: 413, detail: 'too large', code: 'too-large' });
  const client = clientWith({ fetch: async () => Response.json({ results }) });
  const error = await client.publishMany(Array(500).fill({ channel: 'a', data: 1 })).catch((failure) => failure);
  assert.ok(inspect(error).split('\n').length < 25);
  assert.match(error.message, /500 of 500 events failed/);
  assert.deepEqual([error.code, error.results.length, error.results[499].code], ['too-large', 500, 'too-large']);
});
