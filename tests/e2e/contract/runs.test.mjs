// A run is a sequence of events with an end, such as an LLM response. Subscribers receive its bytes once and in order.
import assert from 'node:assert/strict';
import { guarantee, subscribeOnEach } from '../../harness/contract.mjs';
import { Put, key, put, readAll, shown, stop } from '../../harness/runs.mjs';

const upload = '/publish/run?writer_timeout=1h';

guarantee(
  'live, resuming and late subscribers receive a whole run and its end',
  async (stage, nodes) => {
    const readers = await subscribeOnEach(stage, nodes, '/subscribe/run');
    const writer = new Put(stage, nodes[0], upload).write('one ');
    for (const reader of readers) assert.deepEqual(await reader.take(1), ['one ']);
    assert.equal((await writer.end('two')).status, 200);
    for (const reader of readers) {
      await reader.end();
      assert.deepEqual(shown(reader), ['one ', 'two', '[done]']);
    }

    const [first, , end] = readers[0].events;
    for (const node of nodes) {
      assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['one ', 'two', '[done]']);
      assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run', { lastEventId: first.id })), [
        'two',
        '[done]',
      ]);
      assert.equal((await stage.subscribe(node, '/subscribe/run', { lastEventId: end.id })).status, 204);
    }
  },
  { size: 2 },
);

guarantee(
  'a writer continues its run after its node crashes',
  async (stage, [a, b], { transport }) => {
    const reader = await stage.subscribe(b, '/subscribe/run');
    new Put(stage, a, upload, key()).write('one ');
    await reader.next();
    await a.kill();
    if (!transport.clustered) await a.start();

    assert.equal((await put(b, upload, 'one two', key())).status, 200);
    assert.deepEqual(shown(await readAll(stage, b, '/subscribe/run')), ['one ', 'two', '[done]']);
  },
  { size: 2 },
);

guarantee(
  'a stop on another node reaches the writer and the subscribers',
  async (stage, [a, b]) => {
    const readers = await subscribeOnEach(stage, [a, b], '/subscribe/run');
    const writer = new Put(stage, a, upload).write('one');
    for (const reader of readers) await reader.next();

    assert.equal((await stop(b, 'run')).status, 200);
    const { status, ended } = await writer.answer();
    assert.deepEqual([status, ended], [409, 'stopped']);
    for (const reader of readers) {
      await reader.end();
      assert.deepEqual(shown(reader), ['one', '[stopped]']);
    }
  },
  { size: 2 },
);
