// A cluster that forms by gossip. This is one of the essential tests; gossip.test.mjs covers the protocol.
import assert from 'node:assert/strict';
import { forgets, startNode } from '../../harness/gossip.mjs';
import { publish } from '../../harness/http.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';

scenario(
  'two nodes find each other through a third, and still exchange events after it has left',
  async (stage) => {
    const seed = await startNode(stage, 'seed', '127.0.0.1');
    const a = await startNode(stage, 'a', '127.0.0.2', [seed.gossip], {}, { http: { address: '127.0.0.2' } });
    const b = await startNode(stage, 'b', '127.0.0.3', [seed.gossip], {}, { http: { address: '127.0.0.3' } });
    await linked([seed, a, b], foundByGossip);

    const first = await stage.subscribe(seed, '/subscribe/news');
    await publish(a, '/publish/news', { data: 1 });
    const { id, data } = await first.next();
    assert.equal(data, '1');

    assert.equal((await seed.stop()).code, 0);
    await Promise.all([a, b].map((node) => forgets(node, '127.0.0.1')));
    await publish(a, '/publish/news', { data: 2 });
    const resumed = await stage.subscribe(b, '/subscribe/news', { lastEventId: id });
    assert.equal((await resumed.next()).data, '2');
  },
  { seconds: 120 },
);
