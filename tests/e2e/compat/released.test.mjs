// Nodes of a released build and of today's in one cluster.
import assert from 'node:assert/strict';
import { call, publish } from '../../harness/http.mjs';
import { everyDirection, readersOn } from '../../harness/mixed.mjs';
import { released } from '../../harness/released.mjs';
import { Balancer, Source, Subscriber, account, roll } from '../../harness/rolling.mjs';
import { until } from '../../harness/wait.mjs';

/** `nodes` as [from, to], both ways. */
const bothWays = ([a, b]) => [
  [a, b],
  [b, a],
];

released('an event published on either version reaches every subscriber once', async (stage, release) => {
  const all = { nodes: await stage.pair({}, release.options), originals: [] };
  await everyDirection(all, await readersOn(stage, all));
});

released('event names, direct messages, broadcasts and disconnects work across versions', async (stage, release) => {
  for (const [from, to] of bothWays(await stage.pair({}, release.options))) {
    const me = await stage.subscribe(to, '/channel/c/client/me');
    const other = await stage.subscribe(to, '/subscribe/c');
    await publish(from, '/channel/c/client/me', { data: 'mine' });
    await publish(from, '/channel', { data: 'all' });
    assert.deepEqual(await me.take(2), ['"mine"', '"all"']);
    assert.deepEqual(await other.take(1), ['"all"']);
    await publish(from, '/publish/c', { data: 'named', event: 'tick', id: 'mine', retry: 500 });
    const { data, event, id, retry } = await other.next();
    assert.deepEqual([data, event, id, retry], ['"named"', 'tick', 'mine', '500']);
    assert.equal((await call(from, 'DELETE', '/channel/c/client/me')).status, 204);
    await me.end();
    assert.equal(other.ended, false);
    assert.equal((await call(from, 'DELETE', '/channel/c')).status, 204);
    await other.end();
  }
});

released('a client resumes on the other version and misses nothing', async (stage, release) => {
  const nodes = await stage.pair({}, release.options);
  let number = 0;
  const publishOnBoth = async (rounds) => {
    const first = number;
    while (number < first + 2 * rounds) for (const node of nodes) await publish(node, '/publish/c', { data: ++number });
    return Array.from({ length: 2 * rounds }, (_, i) => String(first + i + 1));
  };
  for (const [from, to] of bothWays(nodes)) {
    const reader = await stage.subscribe(from, '/subscribe/c');
    await publishOnBoth(1);
    await reader.take(2);
    reader.close();
    const missed = await publishOnBoth(10);
    const moved = await stage.subscribe(to, '/subscribe/c', { lastEventId: reader.blocks.at(-1).id });
    await until('what was missed', () => missed.every((data) => moved.datas.includes(data)));
    // Another node may repeat what came shortly before the id.
    const news = moved.events.filter(({ event, data }) => event || missed.includes(data));
    assert.deepEqual(news.map(({ data }) => data).sort(), missed.sort());
  }
});

released(
  'an upgrade and a downgrade, node by node, lose no event',
  async (stage, release) => {
    const nodes = await stage.pair({ drain: { window: '300ms' } }, release.options);
    const balancer = new Balancer(nodes, 100);
    stage.defer(() => balancer.stop());
    const channels = ['c0', 'c1', 'c2'];
    const subscribers = Array.from({ length: 30 }, (_, i) => new Subscriber(balancer, channels[i % channels.length]));
    stage.defer(() => Promise.all(subscribers.map((one) => one.close())));
    await until('everybody is connected', () => subscribers.every((one) => one.connected));
    const source = new Source(balancer, channels, 100);
    stage.defer(() => source.stop());
    for (let turn = 0; turn < 2; turn++) {
      const [a, b] = nodes;
      [a.options, b.options] = [b.options, a.options];
      await roll(nodes, { graceMs: 15000, minReadyMs: 500 });
    }
    await source.stop();
    const { missing, repeated, reconnects } = await account(subscribers, source);
    assert.deepEqual({ missing, repeated }, { missing: 0, repeated: 0 });
    assert.deepEqual(
      subscribers.flatMap((one) => one.gaps),
      [],
      'gaps were told',
    );
    assert.ok(reconnects >= subscribers.length, `${reconnects} reconnects of ${subscribers.length} subscribers`);
  },
  { seconds: 60 },
);
