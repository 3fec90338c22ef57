// Clients that resume together share round trips to Redis, as long as their pages of history are small.
import assert from 'node:assert/strict';
import { numbers } from '../../harness/disk.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

// Every third channel has too many events for a small page.
const channels = Array.from({ length: 12 }, (_, i) => ({ name: `c${i}`, texts: numbers(1, i % 3 === 0 ? 100 : 3) }));

/** Counts the pages for one channel that Redis has read, by a command that only their script calls. */
async function pagesRead(server, batch) {
  const stats = await server.cli('info', 'commandstats');
  const calls = (command) => Number(stats.match(`cmdstat_${command}:calls=(\\d+)`)?.[1] ?? 0);
  // Without batches, each page searches two lists: that of the channel and that of the broadcasts.
  return batch ? calls('zcount') : calls('llen') / 2;
}

for (const batch of [false, true]) {
  scenario(`small pages are read concurrently, and large ones are complete (batch: ${batch})`, async (stage) => {
    const server = await redisServer(stage, []);
    const proxy = await Proxy.to(server);
    stage.defer(() => proxy.close());
    const redis = { servers: [`127.0.0.1:${proxy.port}`], batch };
    const [node] = await redisNodes(stage, 1, { history: { max_events: 1 }, redis });
    const events = channels.flatMap(({ name, texts }) => texts.map((text) => ({ channel: name, text })));
    const [lastEventId] = await publishLines(node, [{ channel: 'other', text: 'start' }, ...events]);
    const resume = async ({ name, texts }) => {
      const reader = await stage.subscribe(node, `/subscribe/${name}`, { lastEventId });
      assert.deepEqual(await reader.take(texts.length), texts);
    };
    // The node allows more concurrent reads after a small page, such as that of the last channel.
    for (const channel of channels) await resume(channel);

    await server.cli('config', 'resetstat');
    const releaseReplies = proxy.delay();
    await Promise.all([
      ...channels.map(resume),
      until('six pages are in flight', async () => (await pagesRead(server, batch)) >= 6).finally(releaseReplies),
    ]);
  });
}
