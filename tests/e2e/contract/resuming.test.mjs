// A subscriber can resume on any node from the last ID that it received, or start with the last N events.
import assert from 'node:assert/strict';
import {
  assertNothingMore,
  guarantee,
  nextGap,
  publishBatch,
  replicated,
  subscribeOnEach,
} from '../../harness/contract.mjs';
import { numbers, range } from '../../harness/disk.mjs';
import { publishAll } from '../../harness/http.mjs';

guarantee('a subscriber that resumes on any node receives exactly what it missed', async (stage, nodes) => {
  const [a, b] = nodes;
  const reader = await stage.subscribe(a, '/subscribe/c');
  await publishAll(a, '/publish/c', range(1, 5));
  await reader.take(5);
  reader.close();
  await publishAll(a, '/publish/c', range(6, 8));
  await publishAll(b, '/publish/c', range(9, 10));

  const resumed = await subscribeOnEach(stage, nodes, '/subscribe/c', { lastEventId: reader.events[4].id });
  for (const each of resumed) {
    // The relay does not order the events of different nodes.
    assert.deepEqual(
      (await each.take(5)).sort((x, y) => x - y),
      numbers(6, 10),
    );
  }
  await assertNothingMore(resumed, a);
});

guarantee(
  'a subscriber can resume on another node before it has received an event',
  async (stage, [a, b]) => {
    await publishAll(a, '/publish/c', ['before the subscription']);
    const reader = await stage.subscribe(a, '/subscribe/c');
    reader.close();
    await publishAll(a, '/publish/c', range(1, 3));

    const resumed = await stage.subscribe(b, '/subscribe/c', { lastEventId: reader.blocks[0].id });
    assert.deepEqual(await resumed.take(3), numbers(1, 3));
    await assertNothingMore([resumed], a);
  },
  { size: 2 },
);

guarantee(
  'last=N starts with the newest N events of the channel',
  async (stage, [a, b]) => {
    await publishBatch(a, 'c', range(1, 9));
    await publishBatch(a, 'other', range(1, 9));
    await replicated(stage, a, [b]);

    const readers = [];
    for (const [last, first] of [
      [1, 9],
      [5, 5],
      [100, 1],
    ]) {
      const reader = await stage.subscribe(b, `/subscribe/c?last=${last}`);
      assert.deepEqual(await reader.take(10 - first), numbers(first, 9), `last=${last}`);
      readers.push(reader);
    }
    await assertNothingMore(readers, a);
  },
  { size: 2 },
);

// The node first waits for history.peer_timeout, in case the event with that ID is still in transit.
guarantee(
  'an unknown ID results in a gap, followed by all retained events',
  async (stage, [a, b]) => {
    await publishBatch(a, 'c', range(1, 3));
    await replicated(stage, a, [b]);

    for (const lastEventId of ['never-published', '7-00000000']) {
      const reader = await stage.subscribe(b, '/subscribe/c', { lastEventId });
      assert.match((await nextGap(reader)).reason, /^unknown-(id|position)$/);
      assert.deepEqual(await reader.take(3), numbers(1, 3));
    }
  },
  { size: 2, config: { history: { peer_timeout: '100ms' } } },
);
