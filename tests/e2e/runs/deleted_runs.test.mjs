// A channel is deleted during a run, and the writer's next request reaches a node that has restarted since.
import assert from 'node:assert/strict';
import { Client } from '../../../clients/js/src/server/index.mjs';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call } from '../../harness/http.mjs';
import { assertRefused, has, isIn, key, put, readAll, shown } from '../../harness/runs.mjs';

const send = (node, end, offset, body) =>
  put(node, `/publish/run?end=${end}&writer_timeout=5m`, body, { ...key(), 'upload-offset': String(offset) });

async function restart(node, cluster) {
  await node.restart();
  await cluster.connected();
}

onEachTransport(
  'a deleted run stays deleted after a restart, and a new run can use its channel',
  async (stage, [node, other], cluster) => {
    assert.equal((await send(node, 'pause', 0, 'secret')).status, 200);
    await has(other, 'run', 6);
    assert.ok((await call(other, 'DELETE', '/channel/run')).status < 300);
    await restart(node, cluster);
    // With `offset-mismatch`, the writer would upload the deleted text again.
    assertRefused(await send(node, 'pause', 6, ' text'), 409, /it was deleted/);

    assert.equal((await send(node, 'pause', 0, 'new')).status, 200);
    await has(other, 'run', 3);
    await restart(node, cluster);
    assert.equal((await send(node, 'true', 3, ' text')).status, 200);
    for (const each of [node, other]) {
      await isIn(each, 'run', 'done');
      assert.deepEqual(shown(await readAll(stage, each, '/subscribe/run')), ['new', ' text', '[done]']);
    }
  },
  { size: 2, allFormats: true },
);

onEachTransport(
  'a run that is deleted before its first chunk is not started again',
  async (_stage, [node, other], cluster) => {
    async function* slowModel() {
      await isIn(other, 'run', 'growing');
      assert.ok((await call(node, 'DELETE', '/channel/run')).status < 300);
      yield 'secret';
    }
    const client = new Client(`http://127.0.0.1:${node.port}`);
    await assert.rejects(client.write('run', slowModel(), { writerTimeout: 300 }), /it was deleted/);
    await restart(node, cluster);
    assertRefused(await send(node, 'pause&resume=true', 0, 'secret'), 409, /it was deleted/);
    assert.equal((await client.write('run', ['new'])).bytes, 3);
  },
  { size: 2 },
);
