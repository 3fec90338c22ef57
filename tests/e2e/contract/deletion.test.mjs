// Deleting a channel or disconnecting a client takes effect on every node.
import assert from 'node:assert/strict';
import { assertNothingMore, guarantee, nextGap, subscribeOnEach } from '../../harness/contract.mjs';
import { numbers, range } from '../../harness/disk.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';

guarantee(
  'a deleted channel ends its streams, and a gap replaces its events',
  async (stage, nodes) => {
    const [a, b] = nodes;
    const readers = await subscribeOnEach(stage, nodes, '/subscribe/c');
    const unrelated = await subscribeOnEach(stage, nodes, '/subscribe/other');
    // This is more than the memory keeps, so the deletion must also apply to the event log.
    const ids = await publishAll(b, '/publish/c', range(1, 30));
    for (const reader of readers) assert.deepEqual(await reader.take(30), numbers(1, 30));

    assert.equal((await call(a, 'DELETE', '/channel/c')).status, 204);
    for (const reader of readers) await reader.end();
    await nextGap(await stage.subscribe(b, '/subscribe/c', { lastEventId: ids.at(-1) }));
    await publish(a, '/publish/c', { data: 31 });
    for (const resumed of await subscribeOnEach(stage, nodes, '/subscribe/c', { lastEventId: ids[0] })) {
      await nextGap(resumed);
      assert.deepEqual(await resumed.take(1), ['31']);
    }
    await assertNothingMore(unrelated, a, 'other');
  },
  { size: 2, config: { history: { max_events: 10 } } },
);

guarantee(
  'disconnecting a client ends only its stream',
  async (stage, [a, b]) => {
    const bob = await stage.subscribe(b, '/channel/c/client/bob');
    const other = await stage.subscribe(b, '/subscribe/c');

    assert.equal((await call(a, 'DELETE', '/channel/c/client/bob')).status, 204);
    await bob.end();
    await assertNothingMore([other], b);
  },
  { size: 2 },
);
