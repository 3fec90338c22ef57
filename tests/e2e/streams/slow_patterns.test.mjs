// Patterns that take long to match get a share of the time. Beyond it their readers are told, and nobody else notices.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { longNames, many, slowPatterns } from '../../harness/tenants.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const fitting = `/s/${'1'.repeat(201)}x39`;

for (const transport of selectTransports({ plugin: ['relay', 'redis'] })) {
  scenario(
    `a reader with slow patterns gets an event or a gap, and others get the event: ${transport.name}`,
    async (stage) => {
      const { nodes } = await startCluster(stage, transport, { size: 2 });
      const path = `/subscribe?${slowPatterns('/s')}`;
      const [slow] = await Promise.all(nodes.map((node) => stage.subscribe(node, path)));
      const usual = await stage.subscribe(nodes[0], '/subscribe?match_urlpattern=/s/*x39');
      const lastEventId = (await slow.firstBlock()).id;
      const channels = JSON.parse(longNames('/s', 1)).channels.with(-1, fitting);
      await call(nodes[0], 'POST', '/publish', { body: JSON.stringify({ channels, data: 1 }), headers: ndjson });
      assert.equal((await usual.next()).data, '1');
      await until('the reader is told or sent away', () => slow.ended || slow.events.length > 0);
      for (const node of nodes) {
        await until('it is counted', async () => (await node.metric('sse_channel_patterns_untried_total')) > 1000);
        const first = await (await stage.subscribe(node, path, { lastEventId })).next(20_000);
        assert.ok(first.event === 'gap' || first.data === '1');
      }
    },
  );
}

scenario('300 readers whose expressions are slow at first lose nothing of a batch for new channels', async (stage) => {
  const node = await stage.node();
  const pathOf = (n) => `/subscribe?match_urlpattern=${encodeURIComponent(`/o/:slug-:id([0-9a-f\\-]{36})/u${n}`)}`;
  const readers = await many(300, (n) => stage.subscribe(node, pathOf(n)));
  const idOf = (n) => createHash('sha1').update(`${n}`).digest('hex').slice(4).replace(/[01]/g, '-');
  const lines = await many(600, (n) => JSON.stringify({ channel: `/o/ab-cd-${idOf(n)}/u${n % 300}`, data: n }));
  await call(node, 'POST', '/publish', { body: lines.join('\n'), headers: ndjson });
  for (const [n, reader] of readers.entries()) assert.deepEqual(await reader.take(2), [`${n}`, `${n + 300}`]);
});
