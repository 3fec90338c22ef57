// Patterns that take long to match get a share of the time. Beyond it their readers are told, and nobody else notices.
import assert from 'node:assert/strict';
import { call, ndjson, publish } from './support/http.mjs';
import { engines, sharing } from './support/presence.mjs';
import { scenario } from './support/stage.mjs';
import { longNames, slowPatterns } from './support/tenants.mjs';
import { pause, until } from './support/wait.mjs';

const fitting = `/s/${'1'.repeat(201)}x39`;
const clusters = {
  relay: (stage) => stage.pair(),
  redis: async (stage) => (await sharing(stage, 'redis', await engines.redis.begin(stage), 2)).nodes,
};

for (const [name, start] of Object.entries(clusters)) {
  scenario(`a reader by slow patterns gets an event or a gap, and others get the event: ${name}`, async (stage) => {
    const nodes = await start(stage);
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
  });
}

scenario('a slow pattern that stays within its share loses nothing', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe?match_urlpattern=/s/(.*[0-7].{200}.*)');
  for (const channel of JSON.parse(longNames('/s', 1)).channels.slice(0, 10)) {
    const began = performance.now();
    await publish(node, `/publish/${encodeURIComponent(channel)}`, { data: 1 });
    await pause(4 * (performance.now() - began));
  }
  assert.deepEqual(await reader.take(10), Array(10).fill('1'));
});
