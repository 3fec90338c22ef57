// A node reports its lag and its storage latency, even if it only subscribes and its clock is wrong.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { clockOff, noClock } from '../../harness/clock.mjs';
import { onEachTransport, startCluster } from '../../harness/cluster.mjs';
import { publish } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const wrongClock = noClock ? {} : clockOff('+1h');
const delays = async (node) => (await node.status()).delays;

/** Starts a publisher, and a subscriber whose clock is an hour ahead and whose events pass through `proxy`. */
async function startPair(stage, transport) {
  const cluster = await startCluster(stage, transport, { size: 1 });
  const [publisher] = cluster.nodes;
  if (transport.persistent) {
    const subscriber = await cluster.addNode({ proxied: true, process: wrongClock });
    return { publisher, subscriber, proxy: cluster.proxies[1] };
  }
  const proxy = await Proxy.to(publisher);
  stage.defer(() => proxy.close());
  const config = { node: { name: 'b' }, hosts: { peers: [`127.0.0.1:${proxy.port}`] } };
  return { publisher, subscriber: await stage.node(config, wrongClock), proxy };
}

describe('lag', { concurrency: true }, () => {
  for (const transport of selectTransports({ clustered: true })) {
    scenario(
      `${transport.name}: only the node behind a stalled link lags, until it has caught up`,
      async (stage) => {
        const { publisher, subscriber, proxy } = await startPair(stage, transport);
        const metric = transport.persistent ? 'sse_log_lag_seconds' : 'sse_relay_receive_lag_seconds';
        const isCurrent = (node) => until('the lag is low', async () => (await delays(node)).lag_ms < 500, 20_000);
        const reader = await stage.subscribe(subscriber, '/subscribe/news');
        await publish(publisher, '/publish/news', { data: 1 });
        await reader.next();
        await isCurrent(subscriber);

        const resume = proxy.delay();
        await publish(publisher, '/publish/news', { data: 2 });
        await until('the lag shows', async () => (await delays(subscriber)).lag_ms >= 1000, 20_000);
        const seconds = await subscriber.metric(metric);
        assert.ok(seconds >= 1 && seconds < 60, `${metric} is ${seconds}`);
        await isCurrent(publisher);

        resume();
        await reader.next();
        await isCurrent(subscriber);
      },
      { seconds: 60, skip: transport.skip },
    );
  }

  onEachTransport(
    'a publish is timed',
    async (stage, [node]) => {
      assert.equal((await delays(node)).storage_write_ms, undefined);
      const began = performance.now();
      await publish(node, '/publish/news', { data: 1 });
      const seconds = await node.metric('sse_log_write_seconds_sum');
      assert.ok(seconds > 0 && seconds * 1000 < performance.now() - began, `the write took ${seconds} s`);
      assert.ok(Math.abs((await delays(node)).storage_write_ms - seconds * 1000) <= 1);
    },
    { size: 1, where: { persistent: true } },
  );
});
