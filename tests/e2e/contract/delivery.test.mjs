// Every subscriber receives each event once and in order, whichever node it was published on.
import assert from 'node:assert/strict';
import { assertNothingMore, guarantee, publishBatch, subscribeOnEach } from '../../harness/contract.mjs';
import { range } from '../../harness/disk.mjs';
import { identity, publish, publishAll } from '../../harness/http.mjs';

const withoutId = ({ raw }) => raw.replace(/^id: .*\n/, '');

guarantee('an event published on any node reaches the subscribers of all nodes once', async (stage, nodes, cluster) => {
  const readers = await subscribeOnEach(stage, nodes, '/subscribe/c');
  const unrelated = await subscribeOnEach(stage, nodes, '/subscribe/other');
  for (const [source, node] of nodes.entries()) {
    const id = await publish(node, '/publish/c', { data: source, event: 'tick', retry: 900 });
    assert.match(id, identity);
    const events = await Promise.all(readers.map((reader) => reader.next()));
    for (const [i, event] of events.entries()) {
      assert.deepEqual([event.data, event.event, event.retry], [`${source}`, 'tick', '900']);
      assert.equal(withoutId(event), withoutId(events[source]));
      // A relay node appends its own position to the ID of a peer's event.
      if (cluster.transport.persistent || i === source) assert.equal(event.id, id);
      else assert.ok(event.id.startsWith(`${id}~`), `${event.id} does not extend ${id}`);
    }
  }
  for (const node of nodes) await assertNothingMore(readers, node);
  await assertNothingMore(unrelated, nodes[0], 'other');
});

const perNode = 300;

/** Publishes `[source, 1]`, `[source, 2]` and so on, on all nodes at once, singly and in batches. Returns the IDs. */
async function publishConcurrently(nodes) {
  const publishOn = async (node, source) => {
    const values = range(1, perNode).map((number) => [source, number]);
    const ids = [];
    while (values.length > 0) {
      ids.push(...(await publishAll(node, '/publish/c', values.splice(0, 5))));
      ids.push(...(await publishBatch(node, 'c', values.splice(0, 25))));
    }
    return ids;
  };
  return (await Promise.all(nodes.map(publishOn))).flat();
}

guarantee("each publisher's events stay in order, and an event log has one order", async (stage, nodes, cluster) => {
  const readers = await subscribeOnEach(stage, nodes, '/subscribe/c');
  const neighbor = await stage.subscribe(nodes[0], '/subscribe/c');
  const ids = await publishConcurrently(nodes);
  for (const reader of [...readers, neighbor]) {
    const received = (await reader.take(ids.length)).map((data) => JSON.parse(data));
    for (const source of nodes.keys()) {
      const fromSource = received.filter((value) => value[0] === source).map((value) => value[1]);
      assert.deepEqual(fromSource, range(1, perNode));
    }
  }

  const orderOf = (reader) => reader.events.map(({ id, data }) => `${id} ${data}`);
  assert.deepEqual(orderOf(neighbor), orderOf(readers[0]), 'subscribers of one node have the same order');
  if (cluster.transport.persistent) {
    for (const reader of readers.slice(1)) assert.deepEqual(orderOf(reader), orderOf(readers[0]));
    assert.deepEqual(readers[0].events.map(({ id }) => id).sort(), ids.sort());
  }
  await assertNothingMore(readers, nodes[0]);
});
