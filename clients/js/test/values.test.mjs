// `values()` with real nodes.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { onEachTransport } from '../../../tests/harness/cluster.mjs';
import { freePort } from '../../../tests/harness/node.mjs';
import { Proxy } from '../../../tests/harness/proxy.mjs';
import { lastBeforeValues, released } from '../../../tests/harness/released.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { secret } from '../../../tests/harness/tenants.mjs';
import { pause, stretched, until } from '../../../tests/harness/wait.mjs';
import { urlOf } from '../../test/library.mjs';
import { values } from '../src/index.mjs';
import { Client } from '../src/server/index.mjs';
import { proxyTo } from './http_proxy.mjs';

const stream = { retry: '100ms' };
const config = { stream, channels: ['s/*', '__proto__'].map((match) => ({ match, latest: true })) };
const backendOf = (node) => new Client(urlOf(node));
const many = (count, text) => Object.fromEntries(Array.from({ length: count }, (_, n) => [`s/${n}`, text]));
const put = (node, all) =>
  backendOf(node).publishMany(Object.entries(all).map(([channel, text]) => ({ channel, text })));

async function nodeWith(stage, all, more) {
  const node = await stage.node({ ...config, ...more });
  await put(node, all);
  return node;
}

function watchValues(stage, node, options) {
  const map = values({ match: 's/*', node: urlOf(node), ...options });
  stage.defer(() => map.close());
  const seen = { map, changes: [], errors: [] };
  map.onchange = (channels) => seen.changes.push(channels.sort());
  map.onerror = ({ message }) => seen.errors.push(message);
  seen.becomes = async (wanted) => {
    const state = () => [map.current, map.error, Object.fromEntries(map)];
    await until('the values', () => isDeepStrictEqual(state(), [true, null, wanted]), 15000).catch(() => {});
    assert.deepEqual(state(), [true, null, wanted]);
  };
  return seen;
}

function switchTo(proxy, nodes, node) {
  nodes[0] = node;
  proxy.server.closeAllConnections();
}

describe('values', { concurrency: 3 }, () => {
  for (const holds of [undefined, 'body', 'all']) {
    const way = holds ? `a proxy holds back ${holds === 'all' ? 'all' : 'the body'}` : 'by a stream';

    scenario(`${way}: the map follows values and removals, and reports only differences`, async (stage) => {
      const kept = { ['__proto__']: 'text', 's/ü &': 'a\nb', 's/empty': '', 's/null': 'null' };
      const node = await nodeWith(stage, { ...kept, 's/1': '1' });
      const seen = watchValues(stage, await proxyTo(stage, [node], holds), { channel: '__proto__' });
      await seen.map.ready;
      assert.deepEqual([seen.map.size, seen.changes.splice(0).length], [5, 1]);
      await put(node, kept);
      await backendOf(node).remove('s/never');
      await backendOf(node).publish('s/1', 2, { event: 'tick', id: 'mine' });
      await seen.becomes({ ...kept, 's/1': '2' });
      await backendOf(node).remove('s/1');
      await seen.becomes(kept);
      assert.deepEqual([seen.changes, seen.errors], [[['s/1'], ['s/1']], []]);
    });

    scenario(`${way}: another node's values replace the map in one step`, async (stage) => {
      const nodes = [await nodeWith(stage, { ...many(2000, 'same'), 's/gone': '1' })];
      const wanted = { ...many(2000, 'same'), 's/7': 'other', 's/new': '1' };
      const proxy = await proxyTo(stage, nodes, holds);
      const seen = watchValues(stage, proxy);
      await seen.map.ready;
      switchTo(proxy, nodes, await nodeWith(stage, wanted));
      await seen.becomes(wanted);
      assert.deepEqual(seen.changes.slice(1), [['s/7', 's/gone', 's/new']]);
    });

    released(
      `${way}: nothing of an older node is applied, and the id stays`,
      async (stage, release) => {
        const [node, old] = [await nodeWith(stage, { 's/1': '1' }), await stage.node({ stream }, release.options)];
        await backendOf(old).publish('s/1', 'old');
        const nodes = [node];
        const proxy = await proxyTo(stage, nodes, holds);
        const seen = watchValues(stage, proxy);
        await seen.map.ready;
        switchTo(proxy, nodes, old);
        for (const hides of [undefined, 'last-event-id']) {
          proxy.hides = hides;
          seen.errors.length = 0;
          await until('it has noticed', () => seen.errors.filter((text) => /too old/.test(text)).length > 2);
        }
        assert.deepEqual([seen.map.current, [...seen.map]], [false, [['s/1', '1']]]);
        assert.match(proxy.path, /last_event_id=\d+\.\d+\.\d+-/);
        await put(node, { 's/3': '3' });
        switchTo(proxy, nodes, node);
        await seen.becomes({ 's/1': '1', 's/3': '3' });
        assert.deepEqual(seen.changes, [['s/1'], ['s/3']]);
      },
      { only: lastBeforeValues },
    );
  }

  scenario('a repeatedly interrupted snapshot resumes from its ID without exposing partial state', async (stage) => {
    const nodes = [await nodeWith(stage, many(300, 'a'))];
    const proxy = Object.assign(await proxyTo(stage, nodes), { cutsAt: 3001 });
    const seen = watchValues(stage, proxy);
    await seen.becomes(many(300, 'a'));
    switchTo(proxy, nodes, await nodeWith(stage, many(250, 'b')));
    await seen.becomes(many(250, 'b'));
    assert.deepEqual(
      seen.changes.map(({ length }) => length),
      [300, 300],
    );
    assert.ok(seen.errors.length > 6);
  });

  scenario('a stream that breaks within its reset has no id to resume from', async (stage) => {
    const proxy = Object.assign(await proxyTo(stage, [await nodeWith(stage, { 's/1': '1' })]), { cutsAt: 45 });
    const seen = watchValues(stage, proxy);
    await until('it has tried again', () => seen.errors.length > 1);
    assert.doesNotMatch(proxy.path, /last_event_id/);
  });

  scenario('polls complete a snapshot whose end a proxy buffers, and are sent once a second', async (stage) => {
    const node = await nodeWith(stage, many(300, 'a'));
    const proxy = Object.assign(await proxyTo(stage, [node]), { stallsAt: 4096 });
    const seen = watchValues(stage, proxy);
    await seen.becomes(many(300, 'a'));
    const [begin, requests] = [Date.now(), proxy.requests];
    await until('three more polls', () => proxy.requests >= requests + 3);
    assert.ok(Date.now() - begin > 1900);
    assert.match(proxy.path, /^\/values\?.*last_event_id=/);
    proxy.cutsAt = 100;
    await put(node, many(300, 'b'));
    await until('answers break off', () => seen.errors.length > 1);
    proxy.cutsAt = undefined;
    await seen.becomes(many(300, 'b'));
  });

  scenario('heartbeats keep a stream, and silence ends it', async (stage) => {
    const node = await nodeWith(stage, { 's/1': '1' }, { stream: { ...stream, heartbeat: '2s' } });
    const proxy = await Proxy.to(node);
    stage.defer(() => proxy.close());
    const seen = watchValues(stage, proxy);
    await seen.map.ready;
    const states = [];
    seen.map.onstatus = () => states.push(seen.map.current);
    await pause(6000);
    proxy.hold();
    await put(node, { 's/1': '2' });
    await seen.becomes({ 's/1': '2' });
    assert.deepEqual([seen.errors, states], [['no heartbeat for 5 s'], [false, true]]);
  });

  scenario(
    "a token is renewed on the open stream, and the node's rejections are final",
    async (stage) => {
      const [lifetime, warning] = [5, 3].map((seconds) => Math.round(stretched(seconds)));
      const node = await stage.node(
        { ...config, auth: ['jwt'], jwt: { secret, leeway: '0s' } },
        { env: { AUTH_EXPIRY_WARNING: `${warning}s` } },
      );
      const backend = new Client(urlOf(node), { secret });
      const token = () => backend.token('ann', { subscribe: ['s/*', 'news/*'], expires: lifetime });
      let issued = 0;
      const seen = watchValues(stage, node, { token: () => ((issued += 1), token()) });
      for (const [status, options] of [
        [401],
        [403, { token, channel: '__proto__' }],
        [400, { token, match: 'news/*' }],
      ]) {
        const { map } = watchValues(stage, node, options);
        await assert.rejects(map.ready, { status });
        assert.ok(map.closed && map.error);
      }
      await seen.map.ready;
      // The stream's first token has expired by the third renewal.
      const before = issued;
      await until('three renewals', () => issued >= before + 3, 4000 * lifetime);
      await backend.publish('s/1', 1);
      await seen.becomes({ 's/1': '1' });
      assert.deepEqual(seen.errors, []);
    },
    { seconds: 120 },
  );

  scenario('close ends the stream and rejects pending promises', async (stage) => {
    const node = await nodeWith(stage, { 's/1': '1', 's/2': '2' });
    const [early, late] = ['s/1', ['s/1', { match: 's/3*' }]].map((each) => values(each, { node: urlOf(node) }));
    stage.defer(() => late.close());
    early.close();
    await assert.rejects(early.ready, /closed/);
    await late.ready;
    late.close();
    await until('no stream', async () => (await node.status()).totals.subscribers === 0);
    assert.deepEqual([[...late], late.current, late.closed], [[['s/1', '1']], false, true]);
    assert.throws(() => values('s/1'), /values: expected the option node/);
    assert.throws(() => values({ node: urlOf(node) }), /values: expected a channel/);
  });

  scenario(
    'the map is kept while its only node is down, and cleared if that node has lost its values',
    async (stage) => {
      const node = await nodeWith(stage, { 's/1': '1' }, { http: { port: await freePort() } });
      const seen = watchValues(stage, node);
      await seen.map.ready;
      await node.kill();
      await until('it has noticed', () => seen.map.error);
      assert.deepEqual([seen.map.current, seen.map.size], [false, 1]);
      await node.start();
      await seen.becomes({});
    },
  );

  onEachTransport(
    'after a node is killed, the map receives the changes from the next node',
    async (stage, [first, second]) => {
      await put(second, many(500, 'a'));
      const nodes = [first];
      const proxy = await proxyTo(stage, nodes);
      const seen = watchValues(stage, proxy);
      await seen.becomes(many(500, 'a'));
      seen.changes.length = 0;
      await first.kill();
      if (first === second) await first.start();
      await put(second, { 's/1': 'b' });
      await backendOf(second).remove('s/499');
      switchTo(proxy, nodes, second);
      await seen.becomes({ ...many(499, 'a'), 's/1': 'b' });
      assert.deepEqual(seen.changes.flat(), ['s/1', 's/499']);
    },
    { config },
  );
});
