// A node misses a chunk of a run, and sends a gap for all channels. A reader arrives before the run's next chunk.
import assert from 'node:assert/strict';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { call } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, put, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

async function append(node, body, channel = 'run') {
  assert.equal((await call(node, 'POST', `/publish/${channel}`, { body })).status, 200);
}

/** Opens a reader, completes the run, and expects a gap for the missing chunk. */
async function expectGapAt(stage, node, end = () => stop(node, 'run', 'true')) {
  const reader = await stage.subscribe(node, '/subscribe/run');
  await append(node, 'third');
  await end();
  await reader.end();
  assert.deepEqual(shown(reader).slice(-3), ['gap', 'third', '[done]']);
}

for (const transport of selectTransports({ hasServer: true }, { allFormats: true })) {
  const play = async (stage) => {
    const {
      nodes: [current, behind],
      proxy,
      storage,
    } = await startWithCutOff(stage, transport, { retain: '16MiB' });
    const stayed = await stage.subscribe(behind, '/subscribe/run');
    // Without a connected writer, the eviction would end the run.
    const writer = new Put(stage, current, '/publish/run?writer_timeout=10m').write('first');
    await stayed.take(1);
    proxy.cut();
    await append(current, 'second');
    for (let i = 0; i < 130; i += 1) await append(current, 'x'.repeat(200_000), 'busy');
    await storage.evictedTo?.('16MiB');
    proxy.restore();
    await until('the gap for all channels', () => hasGap(stayed), 30_000);
    await expectGapAt(stage, behind, () => writer.end());
  };
  const { skip } = transport;
  scenario(`${transport.name}: the reader receives a gap if the log evicted the chunk`, play, { seconds: 90, skip });
}

scenario(
  'redis: the reader receives a gap at a node that started after a failover lost the chunk',
  async (stage) => {
    const master = await redisServer(stage, ['--repl-diskless-sync-delay', '0']);
    const replica = await redisServer(stage, ['--replicaof', '127.0.0.1', String(master.port)]);
    const [before] = await redisNodes(stage, 1, { redis: { servers: [master.address] } });
    await put(before, '/publish/run?end=false&writer_timeout=5m', 'first');
    const infoOf = (server) => server.cli('info', 'replication');
    const offsetOf = async (server) => Number((await infoOf(server)).match(/master_repl_offset:(\d+)/)[1]);
    await until('the replica is linked', async () => /link_status:up/.test(await infoOf(replica)), 30_000);
    const written = await offsetOf(master);
    await until('the replica has the chunk', async () => (await offsetOf(replica)) >= written);
    await replica.cli('replicaof', 'no', 'one');
    await append(before, 'second');
    await before.kill();
    const [after] = await redisNodes(stage, 1, { redis: { servers: [replica.address] } });
    await expectGapAt(stage, after);
  },
  { seconds: 90 },
);
