// What the browser client reports about wrong arguments and rejected requests.
import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect } from 'node:util';
import { call } from '../../../tests/harness/http.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { until } from '../../../tests/harness/wait.mjs';
import { urlOf } from '../../test/library.mjs';
import * as served from '../src/events.mjs';
import { subscribe, values } from '../src/index.mjs';
import { nodeWithUsers } from './users.mjs';

// Every call that uses it is closed before it connects.
const node = 'http://127.0.0.1';

test('misplaced arguments, unknown options and a * without match get a warning', (t) => {
  const warn = t.mock.method(console, 'warn', () => {});
  const mistakes = [
    [() => subscribe('a', { node }, () => {}), /ignores other arguments.*onmessage/],
    [() => subscribe({ match: 'a/*', token: 'hunter2' }, { node }), /\{ token \} is ignored/],
    [() => subscribe({ channel: 'a' }, { node }), /\{ channel \} is ignored/],
    [() => subscribe({ match: ['a/*', 'b/*'] }, { node }), /expected one pattern/],
    [() => subscribe(undefined, { node }), /a channel is undefined/],
    [() => values({ channel: 'a', node }, 'b'), /several channels as an array/],
    [() => served.values({ channel: 'a', node }, () => {}), /ignores other arguments.*onchange/],
    [() => values('a/*', { node }), /write \{ match: "a\/\*" \}/],
    [() => values({ match: 'a/*', node, password: 'hunter2' }), /"password" is unknown/],
  ];
  for (const [mistake, expected] of mistakes) {
    warn.mock.resetCalls();
    mistake().close();
    const warnings = warn.mock.calls.map((each) => each.arguments[0]);
    assert.equal(warnings.length, 1, `${mistake}: ${warnings}`);
    assert.match(warnings[0], expected);
    assert.doesNotMatch(warnings[0], /hunter2/);
  }
});

test('a URL with a password is rejected at once, and the error does not contain it', () => {
  const urls = ['http://ann:hunter2@127.0.0.1', 'ann:hunter2@127.0.0.1', 'http://ann:hunter2/x@127.0.0.1'];
  const isDiscreet = (error) => /the option node/.test(error.message) && !inspect(error).includes('hunter2');
  for (const open of [subscribe, values]) {
    for (const url of urls) assert.throws(() => open('a', { node: url }).close(), isDiscreet);
  }
});

scenario('a token that is not a valid header value does not appear in the error', async (stage) => {
  const map = values('a', { node: urlOf(await stage.node()), token: 'hunter2\nhunter2' });
  stage.defer(() => map.close());
  assert.doesNotMatch(await until('an error', () => map.error), /hunter2/);
});

scenario("errors have the node's code", async (stage) => {
  const { node } = await nodeWithUsers(stage);
  const { code } = (await call(node, 'GET', '/subscribe/user-ann')).json();
  assert.ok(code);
  const codes = [];
  const subscription = subscribe('user-ann', { node: urlOf(node) });
  subscription.onerror = (event) => codes.push(event.code);
  await assert.rejects(subscription.finished, { status: 401, code });
  const map = values('user-ann', { node: urlOf(node) });
  map.onerror = (error) => codes.push(error.code);
  await assert.rejects(map.ready, { status: 401, code });
  assert.deepEqual(codes, [code, code]);
});

test('the path of the node option is a prefix, with or without a trailing slash', async (t) => {
  const fetch = t.mock.method(globalThis, 'fetch', () => new Promise(() => {}));
  const prefixes = { '/a': '/a/', '/b/': '/b/', '/c/events.js': '/c/', '/v1.2': '/v1.2/' };
  for (const open of [subscribe, values, served.subscribe, served.values]) {
    for (const [path, expected] of Object.entries(prefixes)) {
      fetch.mock.resetCalls();
      const subscription = open('news', { node: node + path });
      const request = await until('a request', () => fetch.mock.calls[0]).finally(() => subscription.close());
      assert.equal(new URL('.', request.arguments[0]).pathname, expected);
    }
  }
});
