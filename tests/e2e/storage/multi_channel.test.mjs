// Publishing one event to several channels behaves the same on every persistent transport.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { numbers, range } from '../../harness/disk.mjs';
import { call, json, publish, publishAll } from '../../harness/http.mjs';
import { missing as noNats, natsNodes, NatsServer, prepareNode } from '../../harness/nats.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';

/** Publishes one event for several channels, and gives its line of the answer. */
async function publishTo(node, channels, data, { headers = {}, ...more } = {}) {
  const body = JSON.stringify({ channels, data, ...more });
  const answer = await call(node, 'POST', '/publish', { body, headers: { ...json, ...headers } });
  return answer.json().results[0];
}

const path = (...channels) => `/subscribe?${channels.map((name) => `channel=${encodeURIComponent(name)}`).join('&')}`;

const withEngine = (name, body, config) =>
  onEachTransport(name, body, { where: { persistent: true }, allFormats: true, size: 2, config });

withEngine(
  'a multi-channel event is delivered once, live and from the log',
  async (stage, nodes) => {
    const [first, last] = [nodes[0], nodes.at(-1)];
    const live = await stage.subscribe(last, path('a b', 'c'));
    const start = await publish(first, '/publish/c', { data: 0 });
    for (const data of range(1, 40)) {
      const { id } = await publishTo(first, data % 2 ? ['a b', 'c', 'd'] : ['d', 'c'], data);
      assert.ok(id);
    }
    await publishAll(first, '/publish/other', range(1, 20));
    await publish(first, '/publish/c', { data: 41 });
    assert.deepEqual(await live.take(42), numbers(0, 41));
    const odd = numbers(1, 40).filter((_, i) => i % 2 === 0);
    for (const [channels, expected] of [
      [['c'], numbers(1, 41)],
      [['c', 'a b', 'd'], numbers(1, 41)],
      [['a b'], odd],
    ]) {
      const reader = await stage.subscribe(last, path(...channels), { lastEventId: start });
      assert.deepEqual(await reader.take(expected.length), expected);
    }
    const pattern = await stage.subscribe(last, '/subscribe?match=a*', { lastEventId: start });
    assert.deepEqual(await pattern.take(20), odd);
    const newest = await stage.subscribe(last, `${path('a b')}&last=8`);
    assert.deepEqual(await newest.take(8), odd.slice(-8));
  },
  { history: { max_events: 5 } },
);

withEngine(
  'deleting one channel keeps a multi-channel event in the others',
  async (stage, nodes) => {
    const [first, last] = [nodes[0], nodes.at(-1)];
    const start = await publish(first, '/publish/a', { data: 0 });
    await publish(first, '/publish/b', { data: 0 });
    for (const data of range(1, 20)) await publishTo(first, ['a', 'b'], data);
    assert.equal((await call(first, 'DELETE', '/channel/a')).status, 204);
    for (const data of range(21, 40)) await publishTo(first, ['b', 'a'], data);
    const b = await stage.subscribe(last, path('b'), { lastEventId: start });
    assert.deepEqual(await b.take(41), numbers(0, 40));
    const a = await stage.subscribe(last, path('a'), { lastEventId: start });
    assert.equal((await a.next()).event, 'gap');
    assert.deepEqual(await a.take(20), numbers(21, 40));
  },
  { history: { max_events: 5 } },
);

withEngine('an Idempotency-Key also applies to a multi-channel event', async (stage, nodes) => {
  const headers = { 'idempotency-key': 'order-17' };
  const { id } = await publishTo(nodes[0], ['a', 'b'], 1, { headers });
  assert.equal((await publishTo(nodes.at(-1), ['a', 'b'], 1, { headers })).id, id);
  assert.equal((await publishTo(nodes.at(-1), ['a', 'b'], 2, { headers })).status, 422);
});

scenario(
  'nats: names that exceed a header are rejected with 413, but the longest ordinary ones are accepted',
  async (stage) => {
    const [node] = await natsNodes(stage, await NatsServer.start(stage), 1);
    const names = (letter) => range(100, 199).map((i) => i + letter.repeat(253));
    const reader = await stage.subscribe(node, path(names('x')[99]));
    const refused = await publishTo(node, names('='), 1);
    assert.equal(refused.status, 413);
    assert.match(refused.detail, /header/);
    assert.ok((await publishTo(node, names('x'), 2)).id);
    assert.deepEqual(await reader.take(1), ['2']);
  },
  { skip: noNats },
);

/** What a reader without rights gets of the events 2 and 3. NATS plugins older than runs do not know their kinds. */
const shownBy = (release) => (release.supports('runs') ? ['2'] : ['gap', 'gap']);

released(
  'a released node on the same NATS delivers multi-channel events, or sends a gap instead',
  async (stage, old) => {
    const server = await NatsServer.start(stage);
    const config = { history: { max_events: 5 } };
    const [now] = await natsNodes(stage, server, 1, config);
    const before = await prepareNode(stage, server, 'b', config, old.options);
    await before.start();
    const live = await stage.subscribe(before, path('a'));
    const start = await publish(now, '/publish/a', { data: 1 });
    await publishTo(now, ['a', 'b'], 2);
    await publishTo(now, ['a', 'b'], 3, { restricted: true });
    await publishAll(now, '/publish/a', range(4, 20));
    for (const reader of [live, await stage.subscribe(before, path('a'), { lastEventId: start })]) {
      if (reader === live) assert.deepEqual(await reader.take(1), ['1']);
      for (const expected of shownBy(old)) {
        const { event, data } = await reader.next();
        assert.equal(event ?? data, expected);
      }
      assert.deepEqual(await reader.take(17), numbers(4, 20));
    }
  },
  { only: (release) => release.has('transport-nats'), skip: noNats },
);
