// Scaling out from a single node that has no events yet. Its subscribers miss nothing, however late it discovers the
// other nodes.
import assert from 'node:assert/strict';
import { hosts } from '../../harness/syncs.mjs';
import { publishAll } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const numbers = Array.from({ length: 30 }, (_, i) => i);

/** A quiet node with a subscriber, and two nodes that join it in turn. It reaches them by `meet` alone. */
async function grown(stage, { secondJoins }) {
  const ports = [await freePort(), await freePort(), await freePort()];
  const late = await Promise.all(ports.slice(1).map((port) => Proxy.to({ port })));
  for (const proxy of late) {
    stage.defer(() => proxy.close());
    proxy.cut();
  }
  const first = await stage.node({
    node: { name: 'first' },
    http: { port: ports[0] },
    hosts: hosts(...late.map(({ port }) => port)),
    cluster: { start_timeout: '100ms' },
  });
  const reader = await stage.subscribe(first, '/subscribe/c');
  const joined = [];
  for (const [name, port, known] of [
    ['second', ports[1], [ports[0]]],
    ['third', ports[2], secondJoins ? [ports[1]] : ports.slice(0, 2)],
  ])
    joined.push(await stage.node({ node: { name }, http: { port }, hosts: hosts(...known) }));
  const meet = (i) => late[i].restore();
  return { first, joined, reader, meet };
}

for (const [how, order, options] of [
  ['the one that they were published on first', [0, 1], {}],
  ['the one that has them from there first', [1, 0], {}],
  ['one that joined by another first', [1, 0], { secondJoins: true }],
]) {
  scenario(`a quiet node receives the events of new nodes, and meets ${how}`, async (stage) => {
    const { first, joined, reader, meet } = await grown(stage, options);
    await publishAll(joined[0], '/publish/c', numbers);
    for (const i of order) {
      meet(i);
      await until(
        'the node is read',
        async () => {
          const { cluster } = await first.status();
          return cluster.nodes.some((peer) => peer.address && peer.name === joined[i].config.node.name);
        },
        15000,
      );
    }
    await linked([first]);
    await until('the last event', () => reader.datas.includes(String(numbers.at(-1))));
    assert.deepEqual(reader.datas, numbers.map(String), JSON.stringify(reader.events.slice(0, 3)));
  });
}

scenario('a client of a quiet node can resume on the nodes that joined it after it has stopped', async (stage) => {
  const { first, joined, reader, meet } = await grown(stage, {});
  meet(0);
  meet(1);
  await linked([first]);
  const { id } = reader.blocks[0];
  await publishAll(joined[0], '/publish/c', numbers);
  await until('the last event', () => reader.datas.includes(String(numbers.at(-1))));
  await first.stop();
  for (const node of joined) {
    const moved = await stage.subscribe(node, '/subscribe/c', { lastEventId: id });
    assert.deepEqual(await moved.take(numbers.length), numbers.map(String));
  }
});
