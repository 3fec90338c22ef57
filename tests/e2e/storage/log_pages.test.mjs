// Events as streams get them from a log: its pages, and its numbers.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson } from '../../harness/http.mjs';

onEachTransport(
  "a second reader of a pattern reuses the first one's results, even if they need several writes",
  async (stage, [node]) => {
    const numbers = Array.from({ length: 3000 }, (_, i) => String(i));
    const body = numbers.map((number) => `{"channel": "a/1", "data": ${number}}\n`).join('');
    assert.equal((await call(node, 'POST', '/publish', { headers: ndjson, body })).status, 200);
    for (const path of ['/subscribe?match=a/*', '/subscribe?match=a/*', '/subscribe?match=a/*&names=true']) {
      const reader = await stage.subscribe(node, path, { lastEventId: 'earliest' });
      assert.equal((await reader.take(numbers.length)).length, numbers.length);
      assert.deepEqual(
        reader.events.map(({ data }) => data.match(/\d+$/)[0]),
        numbers,
      );
    }
  },
  { config: { history: { max_events: 10 } }, where: { plugin: 'disk' } },
);

onEachTransport(
  'IDs still match the log after events were dropped at the channel limit',
  async (stage, [node]) => {
    const pattern = await stage.subscribe(node, '/subscribe?match=new/*');
    for (let i = 0; i < 15; i++) await stage.subscribe(node, `/subscribe/c${i}`);
    for (const name of ['new/1', 'new/2', 'unread']) await call(node, 'POST', `/publish/${name}`, { body: 'x' });
    assert.equal((await pattern.next()).event, 'gap');
    const live = await stage.subscribe(node, '/subscribe/c0');
    for (const body of ['a', 'b']) await call(node, 'POST', '/publish/c0', { body });
    const { id } = await live.next();
    assert.ok(parseInt(live.blocks[0].id) < parseInt(id), `${live.blocks[0].id} is before ${id}`);
    const resumed = await stage.subscribe(node, '/subscribe/c0', { lastEventId: id });
    assert.equal((await resumed.next()).data, 'b');
  },
  { config: { limits: { channels: 16 } }, where: { persistent: true }, allFormats: true },
);
