// `transport: disk`: one node whose history outlives it.
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { diskNode, numbers, range } from '../../harness/disk.mjs';
import { assertProblem, call, identity, publish, publishAll } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario('events are delivered live, and their ids are the numbers of the file', async (stage) => {
  const node = await diskNode(stage);
  const reader = await stage.subscribe(node, '/subscribe/c');
  const ids = await publishAll(node, '/publish/c', range(1, 3));
  assert.deepEqual(await reader.take(3), numbers(1, 3));
  assert.deepEqual(
    ids.map((id) => id.split('-')[0]),
    numbers(1, 3),
  );
  assert.equal(reader.events[2].id, ids[2]);
  assert.deepEqual((await node.status()).log, { newest: 3, tag: ids[2].split('-')[1] });
});

for (const [how, end] of [
  ['a stop', (node) => node.stop()],
  ['kill -9', (node) => node.kill()],
]) {
  scenario(`after ${how} and a new start a client goes on where it was, without a gap`, async (stage) => {
    const node = await diskNode(stage);
    const ids = await publishAll(node, '/publish/c', range(1, 5));
    await end(node);
    await node.start();
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[1] });
    const next = await publish(node, '/publish/c', { data: 6 });
    assert.deepEqual(await reader.take(4), numbers(3, 6));
    assert.match(next, identity);
    assert.equal(next.split('-')[1], ids[0].split('-')[1]);
  });
}

scenario('a client gets from the file what has left the memory', async (stage) => {
  const node = await diskNode(stage, { history: { max_events: 10 } });
  const ids = await publishAll(node, '/publish/c', range(1, 700));
  await publishAll(node, '/publish/other', range(1, 20));
  const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[99] });
  await publish(node, '/publish/c', { data: 701 });
  assert.deepEqual(await reader.take(601), numbers(101, 701));
  const all = await stage.subscribe(node, '/subscribe/c?last_event_id=earliest');
  assert.deepEqual(await all.take(701), numbers(1, 701));
});

scenario('an Idempotency-Key counts across a restart', async (stage) => {
  const node = await diskNode(stage);
  const headers = { 'idempotency-key': 'order-17' };
  const first = await publish(node, '/publish/c', { data: 1 }, headers);
  await node.restart();
  assert.equal(await publish(node, '/publish/c', { data: 1 }, headers), first);
  const other = await call(node, 'POST', '/publish/c', {
    body: '{"data":2}',
    headers: { ...headers, 'content-type': 'application/json' },
  });
  assertProblem(other, 422);
});

scenario('a deleted channel and a closed client end their streams', async (stage) => {
  const node = await diskNode(stage);
  const [doomed, bob, other] = await Promise.all(
    ['/subscribe/c', '/channel/d/client/bob', '/subscribe/d'].map((path) => stage.subscribe(node, path)),
  );
  const ids = await publishAll(node, '/publish/c', range(1, 3));
  assert.deepEqual(await doomed.take(3), numbers(1, 3));
  assert.equal((await call(node, 'DELETE', '/channel/c')).status, 204);
  await doomed.end();
  assert.equal((await call(node, 'DELETE', '/channel/d/client/bob')).status, 204);
  await bob.end();
  await publish(node, '/publish/d', { data: 1 });
  assert.deepEqual(await other.take(1), ['1']);
  await publish(node, '/publish/c', { data: 4 });
  const back = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[0] });
  assert.equal((await back.next()).event, 'gap');
  assert.deepEqual(await back.take(1), ['4']);
});

scenario('a configuration that names other nodes is refused', async (stage) => {
  const node = stage.prepare({ transport: 'disk', disk: { path: tmpdir() }, hosts: { peers: ['127.0.0.1:1'] } });
  node.spawn();
  const { code } = await node.program.exited;
  assert.notEqual(code, 0);
  assert.match(node.log, /hosts\.peers .*nats or redis/);
});

scenario('last=N gets from the file what the memory has no more', async (stage) => {
  const node = await diskNode(stage, { history: { max_events: 2 } });
  await publishAll(node, '/publish/c', range(1, 9));
  await publishAll(node, '/publish/other', range(1, 9));
  for (const [last, first] of [[1, 9], [2, 8], [5, 5], [100, 1]]) {
    const reader = await stage.subscribe(node, `/subscribe/c?last=${last}`);
    assert.deepEqual(await reader.take(10 - first), numbers(first, 9), `last=${last}`);
  }
});
