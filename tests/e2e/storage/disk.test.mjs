// `transport: disk`: one node whose history outlives it.
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { diskNode, numbers, range } from '../../harness/disk.mjs';
import { publishAll } from '../../harness/http.mjs';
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

scenario('a configuration that names other nodes is rejected', async (stage) => {
  const node = stage.prepare({ transport: 'disk', disk: { path: tmpdir() }, hosts: { peers: ['127.0.0.1:1'] } });
  node.spawn();
  const { code } = await node.program.exited;
  assert.notEqual(code, 0);
  assert.match(node.log, /hosts\.peers .*nats or redis/);
});
