// A stop that was accepted with 202 before its run began is retried until the run has ended.
import assert from 'node:assert/strict';
import { NatsServer, missing as noNats, prepareNode } from '../../harness/nats.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { Put, isIn, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** By transport: the storage server, and how to start a node that reaches it at `address`. */
const transports = {
  redis: {
    server: redisServer,
    node: async (stage, address) => (await redisNodes(stage, 1, { redis: { servers: [address] } }))[0],
  },
  nats: {
    skip: noNats,
    server: (stage) => NatsServer.start(stage),
    node: async (stage, address, name) => (await prepareNode(stage, { address }, name)).start(),
  },
};

for (const [name, transport] of Object.entries(transports)) {
  scenario(`${name}: an early stop is retried if storage fails as the run begins`, async (stage) => {
    const server = await transport.server(stage);
    const proxy = await Proxy.to(server);
    stage.defer(() => proxy.close());
    const a = await transport.node(stage, `127.0.0.1:${proxy.port}`, 'a');
    const b = await transport.node(stage, server.address, 'b');
    assert.equal((await stop(a, 'c', 'stopped&run=r')).status, 202);

    proxy.delayRequests();
    const writer = new Put(stage, b, '/publish/c?run=r&writer_timeout=1h');
    await until('the End is on its way', async () => (await a.metric('sse_log_waiting')) > 0);
    proxy.cut();
    await until('the End has failed', () => a.metric('sse_log_failed_total'), 30_000);
    proxy.restore();

    assert.equal((await writer.answer(20_000)).ended, 'stopped');
    await isIn(a, 'c', 'stopped');
  }, { seconds: 60, skip: transport.skip });
}
