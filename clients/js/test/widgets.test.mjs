// Many `values()` calls of one page, with real nodes.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { released } from '../../../tests/harness/released.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { secret } from '../../../tests/harness/tenants.mjs';
import { stretched, until } from '../../../tests/harness/wait.mjs';
import { urlOf } from '../../test/library.mjs';
import { values } from '../src/index.mjs';
import { Client } from '../src/server/index.mjs';
import { proxyTo } from './http_proxy.mjs';

const config = { stream: { retry: '100ms' }, channels: [{ match: 's/*', latest: true }] };
const withJwt = { ...config, auth: ['jwt'], jwt: { secret, leeway: '0s' } };
const test = (what, body) => scenario(what, body, { seconds: 90 });
const backendOf = (node) => new Client(urlOf(node), node.config.jwt && { secret });
const put = (node, channels, text) => backendOf(node).publishMany(channels.map((channel) => ({ channel, text })));
const names = (count, prefix = 's/') => Array.from({ length: count }, (_, n) => `${prefix}${n}`);
const hasStreams = (node, count) =>
  until(`${count} streams`, async () => (await node.status()).totals.subscribers === count);

function widget(stage, node, query, options) {
  const map = Object.assign(values(query, { node: urlOf(node), ...options }), { errors: [], statuses: [] });
  stage.defer(() => map.close());
  map.onerror = ({ message }) => map.errors.push(message);
  map.onstatus = () => map.statuses.push(map.current);
  return map;
}

const shows = (map, wanted) =>
  until(JSON.stringify(wanted), () => map.current && isDeepStrictEqual(Object.fromEntries(map), wanted), 30000);

/** Opens one widget for each channel, and checks that all follow a change without an error. */
async function expectAllWork(stage, node, channels, optionsOf = () => ({})) {
  await put(node, channels, 'old');
  const maps = channels.map((channel) => widget(stage, node, channel, optionsOf(channel)));
  for (const [n, map] of maps.entries()) await shows(map, { [channels[n]]: 'old' });
  await put(node, channels, 'new');
  for (const [n, map] of maps.entries()) await shows(map, { [channels[n]]: 'new' });
  assert.deepEqual(
    maps.flatMap(({ errors }) => errors),
    [],
  );
}

async function comeAndGo(stage, node) {
  await put(node, ['s/a1', 's/a2', 's/b'], '1');
  const first = widget(stage, node, { match: 's/a*' });
  await first.ready;
  const [overlapping, other, rejected] = [['s/a1', { match: 's/*2' }], 's/b', 'news'].map((query) =>
    widget(stage, node, query),
  );
  await assert.rejects(rejected.ready, { status: 400, message: /latest/ });
  await Promise.all([shows(overlapping, { 's/a1': '1', 's/a2': '1' }), shows(other, { 's/b': '1' })]);
  await hasStreams(node, 1);
  other.close();
  await backendOf(node).remove('s/b');
  await backendOf(node).remove('s/a1');
  await Promise.all([first, overlapping].map((map) => shows(map, { 's/a2': '1' })));
  await shows(widget(stage, node, 's/b'), {});
  assert.deepEqual([first.errors, first.statuses], [[], [true]]);
}

describe('widgets', { concurrency: 3 }, () => {
  test('come and go, overlap and are rejected without disturbing each other', async (stage) =>
    comeAndGo(stage, await stage.node(config)));

  released(
    'share a stream of an earlier release',
    async (stage, release) => comeAndGo(stage, await stage.node(config, release.options)),
    { only: (release) => release.supports('values') },
  );

  test('200 of them use one stream', async (stage) => {
    const node = await stage.node(config);
    await expectAllWork(stage, node, names(200));
    await hasStreams(node, 1);
  });

  test('200 with long names, which no URL can hold, use three streams and poll for the rest', async (stage) => {
    const node = await stage.node(config);
    await expectAllWork(stage, node, names(200, `s/${'long'.repeat(40)}`));
    await hasStreams(node, 3);
  });

  test("work beyond the node's limit of channels for one stream", async (stage) => {
    await expectAllWork(stage, await stage.node({ ...config, stream: { max_channels: 4 } }), names(20));
  });

  test('work if each has a token for only its own channel', async (stage) => {
    const node = await stage.node(withJwt);
    const optionsOf = (channel) => ({ token: () => backendOf(node).token('ann', { subscribe: [channel] }) });
    await expectAllWork(stage, node, names(20), optionsOf);
  });

  test("receive nothing through another widget's token", async (stage) => {
    const node = await stage.node(withJwt);
    await put(node, ['s/1'], 'secret');
    const tokenFor = (channel) => backendOf(node).token('ann', { subscribe: [channel] });
    const allowed = widget(stage, node, 's/1', { token: await tokenFor('s/1') });
    const others = [undefined, await tokenFor('s/2')].map((token) => widget(stage, node, 's/1', { token }));
    await assert.rejects(others[0].ready, { status: 401 });
    await assert.rejects(others[1].ready, { status: 403 });
    await shows(allowed, { 's/1': 'secret' });
    assert.deepEqual([allowed.errors, others[0].size, others[1].size], [[], 0, 0]);
  });

  test('that poll replace an expired token without an error', async (stage) => {
    const node = await stage.node(withJwt);
    // Different users share no connection, and only three connections stream.
    const token = await backendOf(node).token('ann', { subscribe: ['s/*'] });
    for (const user of 'abc') widget(stage, node, 's/1', { token, user });
    let issued = 0;
    const expires = Math.ceil(stretched(4));
    const shortToken = () => ((issued += 1), backendOf(node).token('ann', { subscribe: ['s/*'], expires }));
    const polling = widget(stage, node, 's/1', { token: shortToken });
    await until('a second token', () => issued > 1, 2000 * expires);
    await put(node, ['s/1'], '1');
    await shows(polling, { 's/1': '1' });
    assert.deepEqual([polling.errors, polling.statuses], [[], [true]]);
  });

  test('do not download a large table again when another one appears', async (stage) => {
    const node = await stage.node(config);
    await put(node, names(300, 's/table/'), 'x'.repeat(1000));
    const proxy = await proxyTo(stage, [node]);
    await widget(stage, proxy, { match: 's/table/*' }).ready;
    await widget(stage, proxy, 's/small').ready;
    assert.doesNotMatch(proxy.path, /table/);
  });
});
