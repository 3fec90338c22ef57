// An early stop waits 30 seconds for its run to begin. An outage of storage must not use up that time.
import assert from 'node:assert/strict';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, put, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

scenario(
  'an early stop outlasts an outage that hides its run, and expires if no run began',
  async (stage) => {
    const server = await redisServer(stage);
    const proxy = await Proxy.to(server);
    stage.defer(() => proxy.close());
    const redis = [`127.0.0.1:${proxy.port}`, server.address].map((address) => ({ servers: [address] }));
    const [a, b] = await redisNodes(stage, 2, { redis, limits: { writers_per_identity: 2 } });
    for (const channel of ['begins', 'never']) assert.equal((await stop(a, channel, 'stopped&run=r')).status, 202);

    proxy.cut();
    const writer = new Put(stage, b, '/publish/begins?run=r&writer_timeout=1h');
    await pause(31_000);
    proxy.restore();
    assert.equal((await writer.answer(20_000)).ended, 'stopped');

    for (const channel of ['one', 'two']) {
      await until('a slot of the quota is free', async () => (await stop(a, channel, 'stopped&run=r')).status === 202);
    }
    assert.equal((await put(b, '/publish/never?run=r', 'all')).status, 200);
  },
  { seconds: 90 },
);
