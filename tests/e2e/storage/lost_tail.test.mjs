// Redis and the only node lose power together, and Redis loses its newest events. The epoch stays the same, so only the
// range of numbers that Redis skips at its restart shows which positions name lost events.
import assert from 'node:assert/strict';
import { readdirSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { contentOf, durable, expect, forkOf, offsetOf } from '../../harness/durable.mjs';
import { call } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { answerOf, current, latest, mapOf, remove, set, shown } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

async function startOnRedis(stage, config = {}) {
  const server = await redisServer(stage);
  const node = await stage.node({ ...config, transport: 'redis', redis: { servers: [server.address], batch: false } });
  /** Runs `work`, and then loses everything that Redis has stored since. Returns the result of `work`. */
  const losing = async (work) => {
    const folder = join(server.store, 'appendonlydir');
    const file = join(
      folder,
      readdirSync(folder).find((name) => name.endsWith('.incr.aof')),
    );
    const { size } = statSync(file);
    const result = await work();
    await Promise.all([node.kill(), server.kill()]);
    truncateSync(file, size);
    await server.start();
    await node.start();
    return result;
  };
  return { node, server, losing };
}

scenario('a stream or poll that returns with the ID of a lost event gets a gap', async (stage) => {
  const { node, losing } = await startOnRedis(stage);
  await set(node, 'news', 'kept');
  const { id: lost } = await losing(() => set(node, 'news', 'lost'));
  await set(node, 'news', 'new');
  for (const path of ['/subscribe/news?names=true', '/subscribe?match=n*']) {
    const reader = await stage.subscribe(node, path, { lastEventId: lost, raw: true });
    await until('the new event', () => reader.events.at(-1)?.data === 'new');
    assert.equal(reader.events[0].event, 'gap');
    assert.equal(JSON.parse(reader.events[0].data).reason, 'unknown-id');
  }
  const { events } = (await call(node, 'GET', `/events?channel=news&last_event_id=${lost}`)).json();
  assert.deepEqual([events[0].event, events.at(-1).data], ['gap', 'new']);
});

scenario('a stream that resumed from a lost event during the outage gets a gap when Redis is back', async (stage) => {
  const { node, server, losing } = await startOnRedis(stage);
  await set(node, 'news', 'kept');
  const proxy = await Proxy.to(server);
  stage.defer(() => proxy.close());
  const other = await stage.node({ transport: 'redis', redis: { servers: [`127.0.0.1:${proxy.port}`] } });
  proxy.cut();
  await until('the other node has lost Redis', async () => (await other.metric('sse_log_up')) === 0);
  const { id: lost } = await losing(() => set(node, 'news', 'lost'));
  const reader = await stage.subscribe(other, '/subscribe?channel=news', { lastEventId: lost });
  proxy.restore();
  await set(node, 'news', 'new');
  await until('the new event', () => reader.events.at(-1)?.data === 'new');
  assert.equal(reader.events[0].event, 'gap');
});

scenario('a restart of Redis that loses nothing causes neither a gap nor a reset', async (stage) => {
  const { node, losing } = await startOnRedis(stage, latest);
  const { id } = await set(node, 's/1', 'old');
  const { last_event_id: valuesId } = await answerOf(node);
  await losing(() => {});
  await set(node, 's/2', 'new');
  const reader = await stage.subscribe(node, '/subscribe?match=s/*', { lastEventId: id });
  assert.deepEqual(await reader.take(1), ['new']);
  assert.deepEqual(shown(await current(stage, node, valuesId)), ['s/2=new', 'current']);
});

scenario('a reader of values that has applied lost changes gets a reset', async (stage) => {
  const { node, losing } = await startOnRedis(stage, latest);
  await Promise.all([set(node, 's/a', 'old'), set(node, 's/b', 'old')]);
  const { last_event_id: id } = await losing(async () => {
    await Promise.all([set(node, 's/a', 'lost'), remove(node, 's/b'), set(node, 's/c', 'lost')]);
    return answerOf(node);
  });
  await set(node, 's/d', 'new');
  const reader = await current(stage, node, id);
  assert.equal(shown(reader)[0], 'reset');
  assert.deepEqual(mapOf(reader), { 's/a': 'old', 's/b': 'old', 's/d': 'new' });
  assert.equal((await answerOf(node, `match=s/*&last_event_id=${id}`)).reset, true);
});

scenario('the Durable Streams offset of a lost append gets 410', async (stage) => {
  const { node, losing } = await startOnRedis(stage, durable());
  const kept = offsetOf(await expect(201, node, 'PUT', 's', 'kept '));
  const lost = offsetOf(await losing(() => expect(204, node, 'POST', 's', 'lost ')));
  await expect(410, node, 'GET', `s?offset=${lost}`);
  await expect(204, node, 'POST', 's', 'new');
  await expect(410, node, 'GET', `s?offset=${lost}`);
  await expect(410, node, 'PUT', 'fork', '', { ...forkOf('s'), 'stream-fork-offset': lost });
  assert.equal(await contentOf(node, 's', kept), 'new');
});
