// Redis goes back to a snapshot while runs are open. The event log gets a new epoch, and nodes forget their runs.
import assert from 'node:assert/strict';
import { hasGap, transports } from '../../harness/cut_off.mjs';
import { call } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { has, key, Put, put, readAll, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** More than the node reads from the event log at once. */
const runCount = 200;

scenario('redis: readers that stay connected see the runs of a crashed node end', async (stage) => {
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

scenario('redis: all nodes reject a chunk that arrives in the new epoch and follows a lost one', async (stage) => {
  const { nodes, server, proxy } = await transports.redis(stage, {}, []);
  const [early, late] = nodes;
  const stayed = await stage.subscribe(early, '/subscribe/run');
  const writer = new Put(stage, late, '/publish/run', key()).write('one,');
  await stayed.take(1);
  await server.cli('save');
  writer.write('two,');
  await Promise.all(nodes.map((node) => has(node, 'run', 8)));

  proxy.cut();
  await server.kill();
  writer.write('three,');
  await server.start();
  await until('the new epoch has begun', () => hasGap(stayed));
  await has(early, 'run', 4);
  proxy.restore();

  assert.equal((await writer.answer(30_000)).status, 503);
  const resend = () => put(late, '/publish/run', 'one,two,three,four', key());
  await until('the resent body is stored', async () => (await resend()).status === 200);
  for (const node of nodes) {
    assert.equal(shown(await readAll(stage, node, '/subscribe/run')).join(''), 'one,two,three,four[done]');
  }
}, { seconds: 90 });

scenario('redis: a request that waits for the new epoch cannot continue after lost bytes', async (stage) => {
  const { nodes: [early, late], server, proxy } = await transports.redis(stage, {}, []);
  const channels = Array.from({ length: 20 }, (_, i) => `run/${i}`);
  const sendAll = (body, offset, end = 'pause') => {
    const headers = { ...key(), 'upload-offset': String(offset) };
    return Promise.all(channels.map((channel) => put(late, `/publish/${channel}?end=${end}`, body, headers)));
  };
  const stayed = await stage.subscribe(early, '/subscribe/other');
  for (const channel of channels) await stage.subscribe(late, `/subscribe/${channel}`);
  await sendAll('one,', 0);
  await server.cli('save');
  await sendAll('two,', 4);

  proxy.cut();
  await server.kill();
  const waiting = sendAll('three,', 8);
  await server.start();
  await until('the new epoch has begun', () => hasGap(stayed));
  proxy.restore();

  for (const { status, code, bytes } of await waiting) {
    if (status !== 503) assert.deepEqual({ status, code, bytes }, { status: 409, code: 'offset-mismatch', bytes: 4 });
  }
  const resend = () => sendAll('two,three,', 4, 'true');
  await until('the rest is stored', async () => (await resend()).every(({ status }) => status === 200));
  for (const channel of channels) {
    assert.equal(shown(await readAll(stage, early, `/subscribe/${channel}`)).join(''), 'one,two,three,[done]');
  }
}, { seconds: 90 });
