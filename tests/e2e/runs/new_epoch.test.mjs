// The event log gets a new epoch, which makes nodes forget their runs, and the writers of open runs never return.
import assert from 'node:assert/strict';
import { call } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';

/** More than the node reads from the event log at once. */
const runCount = 200;

scenario('redis: runs end for readers that stay connected while Redis goes back to a snapshot', async (stage) => {
  const server = await redisServer(stage, []);
  const [node, crashing] = await redisNodes(stage, 2, { redis: { servers: [server.address] } });
  const readers = [];
  for (let i = 0; i < runCount; i += 1) {
    readers.push(await stage.subscribe(node, `/subscribe/run/${i}`));
    new Put(stage, crashing, `/publish/run/${i}?writer_timeout=6s`).write('first');
  }
  for (const reader of readers) await reader.take(1);
  await server.cli('save');
  const other = await stage.subscribe(node, '/subscribe/other');
  assert.equal((await call(node, 'POST', '/publish/other', { body: 'not in the snapshot' })).status, 200);
  await other.take(1);

  await Promise.all([server.kill(), crashing.kill()]);
  await server.start();

  for (const reader of readers) {
    await reader.end(30_000);
    assert.deepEqual(shown(reader), ['first', 'gap', '[lost]']);
  }
}, { seconds: 90 });
