// Events that were evicted from memory are replayed from the event log. Events that are gone are reported as a gap.
import assert from 'node:assert/strict';
import { assertNothingMore, guarantee, nextGap, publishBatch, subscribeOnEach } from '../../harness/contract.mjs';
import { numbers, range } from '../../harness/disk.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { until } from '../../harness/wait.mjs';

const padding = 'x'.repeat(100_000);

guarantee(
  'every node replays from the event log what its memory has evicted',
  async (stage, nodes) => {
    const channelOf = (number) => (number % 4 ? 'c' : 'other');
    const ids = [];
    for (const batch of range(0, 9)) {
      const lines = range(batch * 100 + 1, batch * 100 + 100).map((data) => ({ channel: channelOf(data), data }));
      ids.push(...(await publishLines(nodes[batch % nodes.length], lines)));
    }
    await publishBatch(nodes[1], 'other', range(1, 20));

    const resumed = await subscribeOnEach(stage, nodes, '/subscribe/c', { lastEventId: ids[99] });
    await publish(nodes[0], '/publish/c', { data: 1001 });
    const fromStart = await subscribeOnEach(stage, nodes, '/subscribe/c?last_event_id=earliest');
    for (const [readers, first] of [
      [resumed, 101],
      [fromStart, 1],
    ]) {
      const expected = numbers(first, 1001).filter((number) => channelOf(number) === 'c');
      for (const reader of readers) assert.deepEqual(await reader.take(expected.length), expected);
    }
    await assertNothingMore([...resumed, ...fromStart], nodes[0]);
  },
  { where: { persistent: true }, config: { history: { max_events: 10 } } },
);

guarantee(
  'last=N reads from the event log what the memory has evicted',
  async (stage, [node]) => {
    const assertLast = async () => {
      for (const last of [1, 2, 5, 300, 600, 5000]) {
        const expected = numbers(1, 600).slice(-last);
        const reader = await stage.subscribe(node, `/subscribe/c?last=${last}`);
        assert.deepEqual(await reader.take(expected.length), expected, `last=${last}`);
        reader.close();
      }
    };
    await publishBatch(node, 'c', range(1, 590));
    await publishAll(node, '/publish/c', range(591, 600));
    await publishBatch(node, 'other', range(1, 9));
    await assertLast();

    // Other channels use up the memory budget.
    for (const i of range(1, 30)) await publish(node, `/publish/other${i}`, { data: padding });
    await assertLast();

    // Events for another client do not count toward N.
    await publishAll(node, '/channel/c/client/bob', range(1, 9));
    await assertLast();
  },
  { where: { persistent: true }, size: 1, config: { history: { max_events: 2, budget: '1MiB' } } },
);

guarantee(
  'a subscriber that needs events beyond the retention limit receives a gap',
  async (stage, [a, b]) => {
    const count = 30;
    const ids = [];
    // A node that falls behind the eviction would send a gap on all channels, so each publish waits for `b`.
    const follower = await stage.subscribe(b, '/subscribe/c');
    for (const number of range(1, count)) {
      ids.push(await publish(a, '/publish/c', { data: { number, padding } }));
      await follower.next();
    }
    follower.close();
    await until(
      'the oldest events are evicted',
      async () => {
        const { body } = await call(b, 'GET', '/events?channel=c&last_event_id=earliest');
        return Number(body.match(/number\W+(\d+)/)?.[1]) > 2;
      },
      30_000,
    );

    const resumed = await stage.subscribe(b, '/subscribe/c', { lastEventId: ids[0] });
    await nextGap(resumed);
    // Eviction may still be in progress, so more gaps can follow. No event is skipped without one.
    let previous = 1;
    let afterGap = true;
    while (previous < count) {
      const { event, data } = await resumed.next();
      if (event !== 'gap') {
        const { number } = JSON.parse(data);
        assert.ok(afterGap ? number > previous : number === previous + 1, `event ${number} follows event ${previous}`);
        previous = number;
      }
      afterGap = event === 'gap';
    }

    const recent = await stage.subscribe(b, '/subscribe/c', { lastEventId: resumed.events.at(-2).id });
    assert.equal(JSON.parse((await recent.next()).data).number, count, 'a subscriber within the limit receives no gap');
    await assertNothingMore([resumed, recent], a);
  },
  { size: 2, retain: '1MiB' },
);
