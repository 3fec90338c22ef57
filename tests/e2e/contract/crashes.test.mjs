// Acknowledged events survive the crash of a node. With an event log, they survive the crash of all nodes.
import assert from 'node:assert/strict';
import { assertNothingMore, guarantee, nextGap, publishBatch, subscribeOnEach } from '../../harness/contract.mjs';
import { numbers, range } from '../../harness/disk.mjs';
import { identity, publish, publishAll } from '../../harness/http.mjs';
import { until } from '../../harness/wait.mjs';

const epochOf = (id) => id.split('-')[1];

guarantee(
  'after a node crashes, its subscriber resumes on another node without loss',
  async (stage, [a, b], cluster) => {
    const reader = await stage.subscribe(a, '/subscribe/c');
    await publishAll(a, '/publish/c', range(1, 3));
    await reader.take(3);
    await publishAll(a, '/publish/c', range(4, 6));
    await a.kill();

    const resumed = await stage.subscribe(b, '/subscribe/c', { lastEventId: reader.events[2].id });
    await until('the last acknowledged event', () => resumed.datas.includes('6'));
    // After a crash, the relay may repeat events that the subscriber already has.
    const first = cluster.transport.persistent ? 4 : Math.min(4, Number(resumed.datas[0]));
    assert.deepEqual(resumed.datas, numbers(first, 6));

    await cluster.start();
    const restarted = await stage.subscribe(a, '/subscribe/c', { lastEventId: 'earliest' });
    assert.deepEqual(await restarted.take(6), numbers(1, 6));
  },
  { where: { clustered: true }, size: 2, config: { publish: { wait: 'peers' } } },
);

guarantee(
  'after a node shuts down, its subscriber resumes on another node exactly',
  async (stage, [a, b]) => {
    const reader = await stage.subscribe(a, '/subscribe/c');
    await publishAll(a, '/publish/c', range(1, 5));
    await reader.take(3);
    assert.equal((await a.stop()).code, 0);
    await publishAll(b, '/publish/c', range(6, 7));

    const resumed = await stage.subscribe(b, '/subscribe/c', { lastEventId: reader.events[2].id });
    assert.deepEqual(await resumed.take(4), numbers(4, 7));
  },
  { where: { clustered: true }, size: 2 },
);

const endings = { crash: (node) => node.kill(), shutdown: (node) => node.stop() };

for (const [ending, end] of Object.entries(endings)) {
  guarantee(
    `the event log survives a ${ending} of all nodes`,
    async (stage, [a, b], cluster) => {
      const ids = await publishBatch(a, 'c', range(1, 300));
      await Promise.all(cluster.nodes.map(end));

      // One node is enough. The first reader needs the event log, and the second only what fits into memory.
      await b.start();
      const behind = await stage.subscribe(b, '/subscribe/c', { lastEventId: ids[199] });
      const recent = await stage.subscribe(b, '/subscribe/c', { lastEventId: ids[296] });
      const next = await publish(b, '/publish/c', { data: 301 });
      assert.deepEqual(await behind.take(101), numbers(201, 301));
      assert.deepEqual(await recent.take(4), numbers(298, 301));
      assert.match(next, identity);
      assert.equal(epochOf(next), epochOf(ids[0]));

      await cluster.start();
      const readers = await subscribeOnEach(stage, cluster.nodes, '/subscribe/c', { lastEventId: ids[4] });
      for (const reader of readers) assert.deepEqual(await reader.take(296), numbers(6, 301));
    },
    { where: { persistent: true }, size: 2, config: { history: { max_events: 10 } } },
  );
}

guarantee(
  'without an event log, a crash of all nodes results in a gap',
  async (stage, [a, b], cluster) => {
    const ids = await publishBatch(a, 'c', range(1, 3));
    await Promise.all([a.kill(), b.kill()]);
    await cluster.start();

    const resumed = await stage.subscribe(b, '/subscribe/c', { lastEventId: ids[0] });
    await nextGap(resumed);
    await assertNothingMore([resumed], a);
  },
  { where: { persistent: false }, size: 2 },
);
