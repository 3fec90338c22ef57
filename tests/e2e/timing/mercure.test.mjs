// The behavior of a Mercure hub that depends on short timeouts.
import assert from 'node:assert/strict';
import { call } from '../../harness/http.mjs';
import { accessToken, hub, hubConfig, hubNodes, legacyToken, listen, post, withToken } from '../../harness/mercure.mjs';
import { scenario } from '../../harness/stage.mjs';

const admin = legacyToken(['*'], ['*']);

// A node waits at most 100 ms for its peers before it opens the stream.
scenario('other nodes list a subscription as soon as its stream is open', async (stage) => {
  const nodes = await hubNodes(stage, 3, hubConfig({ mercure: { subscriptions: true } }));
  for (let i = 0; i < 60; i += 1) {
    const topic = `https://example.com/rooms/${i}`;
    await listen(stage, nodes[i % 3], [topic]);
    const path = `${hub}/subscriptions/exact/${encodeURIComponent(topic)}`;
    const response = await call(nodes[(i + 1) % 3], 'GET', path, { headers: withToken(admin) });
    assert.equal(response.json().subscriptions.length, 1, topic);
  }
});

scenario('a stream ends without a control event when its token expires', async (stage) => {
  const node = await stage.node(hubConfig({ stream: { heartbeat: '1s' } }));
  const token = accessToken(node, { subscribe: ['a'], exp: Math.floor(Date.now() / 1000) + 3 });
  const reader = await listen(stage, node, ['a'], { token });
  assert.equal((await post(node, admin, { topic: 'a', data: '1' })).status, 200);
  await reader.end();
  assert.deepEqual(reader.datas, ['1']);
  assert.deepEqual(
    reader.blocks.filter(({ id, data }) => id && !data),
    [],
  );
});
