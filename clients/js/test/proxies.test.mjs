// The browser client behind proxies that fail, go silent or buffer streams, with real nodes.
import assert from 'node:assert/strict';
import { describe, mock } from 'node:test';
import { publish, publishAll } from '../../../tests/harness/http.mjs';
import { Proxy } from '../../../tests/harness/proxy.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { until } from '../../../tests/harness/wait.mjs';
import { Writer } from '../../../tests/harness/writer.mjs';
import { proxyTo } from './http_proxy.mjs';
import { watch } from './watch.mjs';

const quick = { stream: { retry: '100ms' } };

describe('behind a proxy', { concurrency: 4 }, () => {
  for (const status of [200, 403, 404, 408, 500, 521]) {
    scenario(`a ${status} from the proxy is retried, and no event is missed`, async (stage) => {
      const node = await stage.node(quick);
      const proxy = await proxyTo(stage, [node]);
      const news = await watch(stage, proxy, 'news').opened();
      proxy.status = status;
      proxy.server.closeAllConnections();
      await publish(node, '/publish/news', { data: 1 });
      await until('it has tried several times', () => news.errors.length > 2);
      proxy.status = undefined;
      await news.gets([1]);
    });
  }

  scenario('a stream stays open while heartbeats arrive, and is replaced when they stop', async (stage) => {
    const node = await stage.node({ stream: { ...quick.stream, heartbeat: '2s' } });
    const proxy = await Proxy.to(node);
    stage.defer(() => proxy.close());
    const news = await watch(stage, proxy, 'news').opened();
    const begin = Date.now();
    await until('three intervals have passed', () => Date.now() > begin + 6000, 10000);
    assert.deepEqual(news.errors, []);
    proxy.hold();
    await publish(node, '/publish/news', { data: 1 });
    await news.gets([1]);
    assert.equal(news.errors[0], 'no heartbeat for 5 s');
  });

  for (const holds of [undefined, 'all']) {
    scenario(`a pattern that loads from earliest has one gap, with ${holds ? 'polls' : 'a stream'}`, async (stage) => {
      const node = await stage.node({ ...quick, history: { max_events: 2 } });
      for (const data of [1, 2, 3, 4]) await publish(node, `/publish/p/${data}`, { data });
      const load = mock.fn(() => ({ lastEventId: 'earliest' }));
      const all = watch(stage, await proxyTo(stage, [node], holds), { match: 'p/*' }, { load });
      await until('it has loaded again', () => load.mock.callCount() === 2, 15000);
      await publish(node, '/publish/p/5', { data: 5 });
      await all.gets(['gap', 5]);
      assert.equal(load.mock.callCount(), 2);
    });
  }

  for (const holds of ['body', 'all']) {
    scenario(
      `that buffers ${holds === 'all' ? 'all' : 'the body'} of a stream, polls deliver every event`,
      async (stage) => {
        const nodes = await stage.pair({ ...quick, publish: { wait: 'peers' } });
        const proxy = await proxyTo(stage, nodes, holds);
        const writer = await Writer.begun(stage, nodes[0], 'run', ['--format', 'lines']);
        await writer.write('1\n');
        const [a, b, run] = ['a', { match: 'b/*' }, 'run'].map((each) => watch(stage, proxy, each));
        await until('it tries a poll', () => proxy.requests > 1);
        if (holds === 'all') await a.opened();
        await publishAll(nodes[0], '/publish/a', [1, 2, 3]);
        await publishAll(nodes[1], '/publish/b/1', [4, 5]);
        await Promise.all([a.gets([1, 2, 3]), b.gets([4, 5]), run.gets([1])]);
        const late = await watch(stage, proxy, ['a', 'c']).opened();
        await writer.finish('2\n');
        await publish(nodes[1], '/publish/a', { data: 6 });
        await Promise.all([a.gets([1, 2, 3, 6]), late.gets([6]), run.gets([1, 2])]);
        assert.deepEqual([await run.finished, b.channels, a.errors], ['done', ['b/1', 'b/1'], []]);
      },
    );
  }
});
