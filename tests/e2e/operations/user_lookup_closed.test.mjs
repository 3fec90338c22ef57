// The user lookup shows closed streams: their IDs, their gaps, and why they closed.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { TokenFile, bearer, newToken } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

async function lookUp(node, user, list = 'closed') {
  const { nodes } = (await call(node, 'GET', `/users/${user}`)).json();
  return nodes.flatMap((row) => row[list] ?? []);
}

const lastClosed = (node, user) => until(`a closed stream of ${user}`, async () => (await lookUp(node, user))[0]);

async function nodeWithAnn(stage, config) {
  const [ann, bob] = await Promise.all(['ann', 'bob'].map((name) => newToken({ name, subscribe: 'news' })));
  const file = new TokenFile(stage, ann, bob);
  const open = { admin: ['*'], subscribe: ['public'] };
  const node = await stage.node({ auth: ['token', 'open'], open, token: { file: file.path }, ...config });
  const revokeAnn = () => {
    file.write(bob);
    node.program.signal('SIGHUP');
  };
  return { node, asAnn: { headers: bearer(ann.token) }, revokeAnn };
}

onEachTransport(
  'every node reports the IDs and the gap of a closed stream',
  async (stage, nodes) => {
    const [node] = nodes;
    const reader = await stage.subscribe(node, '/channel/news/client/ann?last_event_id=forgotten');
    const gap = JSON.parse((await reader.next()).data);
    await publish(node, '/publish/news', { data: 1 });
    const { id } = await reader.next();
    const [open] = await lookUp(node, 'ann', 'streams');
    reader.close();
    const closed = await lastClosed(nodes.at(-1), 'ann');
    assert.equal(closed.reason, 'client');
    for (const stream of [open, closed]) {
      assert.deepEqual([stream.channels, stream.first_id, stream.last_id], [['news'], 'forgotten', id]);
      assert.deepEqual(stream.gaps, [{ ...gap, seconds_ago: stream.gaps[0].seconds_ago }]);
    }
    assert.equal(await node.metric('sse_stream_gap_reasons_total{reason="unknown-id"}'), 1);
    assert.equal(await node.metric('sse_stream_gap_reasons_total{reason="history"}'), 0);
    assert.equal(await node.metric('sse_stream_gaps_total'), 1);
  },
  { size: 2 },
);

scenario('each stream that the node closes reports its own close reason', async (stage) => {
  const node = await stage.node();
  const actions = {
    disconnected: (path) => call(node, 'DELETE', path),
    deleted: () => call(node, 'DELETE', '/channel/deleted'),
    replaced: (path) => stage.subscribe(node, path, { headers: { 'last-event-id': 'any' } }),
  };
  for (const [reason, close] of Object.entries(actions)) {
    const path = `/channel/${reason}/client/${reason}`;
    await stage.subscribe(node, path);
    await close(path);
    assert.equal((await lastClosed(node, reason)).reason, reason);
  }
  assert.equal(await node.metric('sse_stream_closed_total{by="node"}'), 3);
});

scenario('revoked credentials are not reported as expired', async (stage) => {
  const { node, asAnn, revokeAnn } = await nodeWithAnn(stage);
  await stage.subscribe(node, '/subscribe/news', asAnn);
  revokeAnn();
  assert.equal((await lastClosed(node, 'ann')).reason, 'revoked');
  assert.equal(await node.metric('sse_stream_closed_total{by="expiry"}'), 1);
});

scenario("a user's polls do not evict the one with a gap, and anonymous polls are not kept", async (stage) => {
  const { node, asAnn } = await nodeWithAnn(stage);
  assert.equal((await call(node, 'GET', '/events?channel=public')).status, 200);
  assert.equal(await node.metric('sse_stream_lookup_bytes'), 0);
  await call(node, 'GET', '/events?channel=news&last_event_id=forgotten', asAnn);
  for (let i = 0; i < 100; i++) await call(node, 'GET', '/events?channel=news', asAnn);
  const closed = await lookUp(node, 'ann');
  assert.ok(closed.length < 100);
  assert.deepEqual([closed.at(-1).reason, closed.at(-1).gaps_total], ['completed', 1]);
});

scenario('with a budget of 0, no closed stream is kept', async (stage) => {
  const { node, asAnn } = await nodeWithAnn(stage, { stream: { lookup_budget: 0 } });
  assert.equal((await call(node, 'GET', '/events?channel=news', asAnn)).status, 200);
  assert.deepEqual(await lookUp(node, 'ann'), []);
});
