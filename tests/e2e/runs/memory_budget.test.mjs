// How runs count against history.budget, and what is evicted when the budget is exhausted.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { Put, has, isIn, put, readAll, shown } from '../../harness/runs.mjs';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const config = { history: { budget: '1MiB', max_bytes: '2MiB' } };
const line = `"${'x'.repeat(148)}"\n`;
const kept = async (node, channel) => (await call(node, 'GET', `/channels/${channel}`)).json().events;
/** Takes about a tenth of the budget. */
const answer = (node, name) => put(node, `/publish/${name}`, line.repeat(280), ndjson);
const warnings = async (node) => (await node.status()).warnings.map(({ id }) => id);

onEachTransport(
  'ended runs of ten times the budget evict neither older events nor an open run',
  async (stage, nodes) => {
    await publish(nodes[0], '/publish/news', { data: 'old' });
    new Put(stage, nodes[0], '/publish/slow', ndjson).write(line);
    for (const node of nodes) await has(node, 'slow', line.length);
    for (let i = 0; i < 100; i++) {
      await answer(nodes[i % 3], `run-${i}`);
      for (const node of nodes) await has(node, `run-${i}`, 280 * line.length);
    }
    for (const node of nodes) {
      await isIn(node, 'run-99', 'done');
      const counts = await Promise.all(['news', 'slow', 'run-0', 'run-99'].map((name) => kept(node, name)));
      assert.deepEqual(counts, [1, 1, 1, 281]);
      assert.ok((await node.metric('sse_channel_bytes')) <= 1 << 20);
      assert.ok(!(await warnings(node)).includes('runs-cut'));
    }
  },
  { config },
);

scenario(
  'an ended run is evicted first even if a pattern has read it, and its readers receive a gap',
  async (stage) => {
    const node = await stage.node(config);
    await publish(node, '/publish/news', { data: 'old' });
    const live = await stage.subscribe(node, '/subscribe?match=ann/*');
    await answer(node, 'ann/1');
    await pause(3100); // the time that live readers have
    for (let i = 0; i < 12; i++) await answer(node, `bob/${i}`);
    assert.equal(await kept(node, 'news'), 1);
    assert.deepEqual(shown(await readAll(stage, node, '/subscribe/ann/1')), ['gap', '[done]']);
    const resumed = await stage.subscribe(node, '/subscribe?match=ann/*', { lastEventId: live.events[0].id });
    assert.equal((await resumed.next()).event, 'gap');
  },
);

scenario(
  'while runs use less than half, the oldest event is evicted; Durable Streams do not count as runs',
  async (stage) => {
    const node = await stage.node({ ...config, protocol: ['durable'] });
    await publish(node, '/publish/news', { data: 'old' });
    await call(node, 'PUT', '/v1/stream/notes', { headers: text });
    const append = () => call(node, 'POST', '/v1/stream/notes', { headers: text, body: 'x'.repeat(100_000) });
    for (let i = 0; i < 8; i++) await append();
    await pause(1100); // so that they have an age
    for (let i = 0; i < 4; i++) await answer(node, `run-${i}`);
    assert.deepEqual([await kept(node, 'news'), await kept(node, 'run-0')], [0, 281]);
    await until('the age is reported', async () => (await node.metric('sse_channel_budget_age_seconds')) >= 1);
    assert.equal(await node.metric('sse_channel_runs_cut_total'), 0);
  },
);

onEachTransport(
  'evicting a part of an open run causes a warning, unless a log has it',
  async (stage, [node], { transport }) => {
    await put(node, '/publish/run?end=false', line.repeat(4000), ndjson);
    await until('it is counted', async () => (await node.metric('sse_channel_evicted_total')) > 0);
    if (transport.persistent) return assert.equal(await node.metric('sse_channel_runs_cut_total'), 0);
    await until('it warns', async () => (await warnings(node)).includes('runs-cut'));
    await node.logged(/runs-cut.*history\.budget.*ttl/);
    assert.ok((await node.metric('sse_channel_runs_cut_total')) > 0);
  },
  { config, where: { hasServer: false } },
);

onEachTransport('a chunk takes as much memory as docs/sizing.md says', async (stage, nodes, { transport }) => {
  await put(nodes[0], '/publish/chat/42', line.repeat(2000), ndjson);
  for (const [i, node] of nodes.slice(0, 2).entries()) {
    await until('all is counted', async () => (await node.metric('sse_channel_events')) === 2002);
    const beside = Math.round((await node.metric('sse_channel_bytes')) / 2002) - 150;
    console.log(`note: ${transport.name}, node ${i + 1}: ${beside} bytes beside a piece's data`);
    assert.ok(beside <= (!transport.persistent && i > 0 ? 230 : 220));
  }
});

scenario('the ends of old runs do not evict new LLM responses', async (stage) => {
  const node = await stage.node(config);
  for (let i = 0; i < 1500; i++) await put(node, `/publish/${String(i).padEnd(250, 'x')}?ttl=1s`, 'x');
  await until('only the ends are left', async () => (await node.metric('sse_channel_events')) <= 1500);
  for (let i = 0; i < 4; i++) await answer(node, `run-${i}`);
  assert.equal(await kept(node, 'run-0'), 281);
});

scenario('a run that live readers may still need does not prevent the eviction of later ones', async (stage) => {
  const node = await stage.node(config);
  await publish(node, '/publish/news', { data: 'old' });
  await stage.subscribe(node, '/subscribe?match=ann/*');
  await answer(node, 'ann/1');
  for (let i = 0; i < 12; i++) await answer(node, `bob/${i}`);
  assert.equal(await kept(node, 'news'), 1);
});
