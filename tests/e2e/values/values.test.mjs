// Groups with `latest`: what readers get, and what publishers may do.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { key, put, relayNodes } from '../../harness/runs.mjs';
import { call, publish, text } from '../../harness/http.mjs';
import { hubConfig, legacyToken, post as postToHub } from '../../harness/mercure.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { all, answerOf, batch, current, have, latest, mapOf } from '../../harness/values.mjs';
import { post, remove, set, setMany, shown, valuesOf } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const removal = { event: 'sse-cluster-removed', data: {} };
const lastId = (reader) => reader.events.at(-1).id;
const reaches = (node, metric, least) => until(metric, async () => (await node.metric(metric)) >= least);

onEachTransport(
  'a new reader receives all values and then the changes, and a resuming one only the changes',
  async (stage, [a, b, c], { transport }) => {
    await set(a, 's/1', 'old');
    await set(a, 's/2', 'two\nlines');
    await set(a, 's/3', 'gone');
    await publish(a, '/publish/s/1', { data: 1, event: 'price', id: 'own' });
    await remove(a, 's/3');
    await set(a, 'other', 'x');
    await have(b, { 's/1': '1', 's/2': 'two\nlines' });
    const reader = await current(stage, b);
    assert.deepEqual(shown(reader), ['reset', 's/2=two\nlines', 's/1=1', 'current']);
    assert.equal(reader.events[2].event, 'price');
    assert.equal(reader.events[3].data, '{"count":2}');

    await publish(a, '/channel', { data: 'to all' });
    await publish(a, '/channel/s%2F1/client/ann', { data: 'to one' });
    await set(a, 's/4', '4');
    assert.equal((await call(a, 'DELETE', '/channel/s%2F2')).status, 204);
    await reader.take(6);
    assert.deepEqual(shown(reader).slice(4), ['s/4=4', '-s/2']);
    for (const { id } of reader.blocks) assert.match(id, /^\d+\.\d+\.\d+-\w{8}$/);

    await have(c, { 's/1': '1', 's/4': '4' });
    assert.deepEqual(shown(await current(stage, b, reader.events[1].id)), ['s/1=1', 's/4=4', '-s/2', 'current']);
    const elsewhere = transport.persistent ? ['s/4=4', '-s/2', 'current'] : ['reset', 's/1=1', 's/4=4', 'current'];
    assert.deepEqual(shown(await current(stage, c, reader.events[3].id)), elsewhere);
    const changed = await answerOf(b, `match=s/*&last_event_id=${reader.events[3].id}`);
    assert.deepEqual([changed.reset, changed.values], [false, { 's/4': '4', 's/2': null }]);
    for (const id of ['earliest', '1-00000000', '1.0.1-00000000', lastId(reader).replace('-', '000-')]) {
      assert.equal(shown(await current(stage, b, id))[0], 'reset', id);
    }
  },
  { config: latest },
);

onEachTransport(
  'a removal ends no stream and drops no history, and a retry restores no old value',
  async (stage, [a, b]) => {
    const ordinary = await stage.subscribe(b, '/subscribe/s/1');
    const first = await set(a, 's/1', '1', key());
    await remove(a, 's/1');
    assert.deepEqual(await ordinary.take(2), ['1', '{"channel":"s/1"}']);
    assert.equal(ordinary.events[1].event, removal.event);
    assert.deepEqual(await set(b, 's/1', '1', key()), first);
    assert.deepEqual(await valuesOf(b), {});
    await set(a, 's/1', '2');
    assert.deepEqual(await ordinary.take(1), ['2']);
    const late = await stage.subscribe(b, '/subscribe/s/1', { lastEventId: 'earliest' });
    assert.deepEqual(await late.take(3), ordinary.datas);
  },
  { config: latest },
);

onEachTransport(
  'invalid values and readers outside the groups are rejected',
  async (stage, [node]) => {
    const lines = [
      { channels: ['x', 's/1'], data: 1 },
      { channels: ['s/1'], restricted: true, data: 1 },
      ...['reset', 'current', 'removed'].map((event) => ({ channel: 's/1', event, data: 1 })),
      { channel: 'x', event: 'reset', data: 1 },
    ];
    const { results } = (await batch(node, lines)).json();
    const statuses = results.map(({ status }) => status ?? 200);
    assert.deepEqual(statuses, [400, 400, 400, 400, 400, 200]);
    assert.equal((await put(node, '/publish/s/1', 'x')).status, 400);
    assert.equal((await call(node, 'PUT', '/v1/stream/s/1', { headers: text })).status, 400);
    for (const [method, path] of [
      ['DELETE', '/publish/x'],
      ['GET', '/values?match=*'],
      ['GET', '/values?match_urlpattern=s/(.*1)'],
      ['GET', `${all}&channel=x`],
      ['GET', '/channel/s%2F1/client/ann?latest=true'],
    ]) {
      const answer = await call(node, method, path);
      assert.equal(answer.status, 400, path);
      assert.match(answer.json().detail, /^latest: /);
    }
    assert.deepEqual(await valuesOf(node), {});
  },
  { config: { ...latest, protocol: ['durable'] }, where: { plugin: 'disk' } },
);

onEachTransport(
  'at latest.budget, only writes that enlarge the table return 507, and a removal frees space',
  async (stage, [node]) => {
    await set(node, 's/1', 'aa');
    await set(node, 's/2', 'aa');
    const refused = await post(node, 's/3', 'aa');
    assert.equal(refused.status, 507);
    assert.match(refused.json().detail, /latest\.budget/);
    assert.equal((await batch(node, [{ channel: 's/1', data: 'a'.repeat(500) }])).json().results[0].status, 507);
    await set(node, 's/1', 'bb');
    const lines = [{ channel: 's/2', ...removal }, ...['s/3', 's/4'].map((channel) => ({ channel, data: 3 }))];
    const statuses = (await batch(node, lines)).json().results.map(({ status }) => status ?? 200);
    assert.deepEqual(statuses, [200, 200, 507]);
    await have(node, { 's/1': 'bb', 's/3': '3' });
    await reaches(node, 'sse_channel_latest_refused_total', 2);
  },
  { config: { ...latest, latest: { budget: '1KiB' } }, where: { hasServer: false } },
);

onEachTransport(
  'a burst of removals causes no permanent rejection of a value',
  async (stage, nodes) => {
    const removals = (round) => Array.from({ length: 500 }, (_, i) => ({ channel: `s/${round}-${i}`, ...removal }));
    for (let round = 0; round < 5; round += 1) {
      await batch(nodes[0], removals(round));
      await until('the value is taken', async () => {
        const { status } = await post(nodes[0], `s/${round}`, '1');
        assert.notEqual(status, 507);
        return status === 200;
      });
    }
    await have(nodes, { 's/0': '1', 's/1': '1', 's/2': '1', 's/3': '1', 's/4': '1' });
  },
  { config: { ...latest, latest: { budget: '64KiB' } }, where: { hasServer: false } },
);

scenario('a Mercure update that cannot be a value gets 400, because a retry would not help', async (stage) => {
  const node = await stage.node({ ...hubConfig(), ...latest });
  const update = (...more) => postToHub(node, legacyToken(['*'], []), [['topic', 's/1'], ['data', '1'], ...more]);
  assert.equal((await update(['private', 'on'])).status, 400);
  assert.equal((await update(['topic', 's/2'])).status, 400);
  assert.equal((await update()).status, 200);
});

scenario(
  'an expired removal record resets clients that resume from before it, but no unrelated stream',
  async (stage) => {
    const node = await stage.node({ ...latest, latest: { budget: '64KiB' }, stream: { heartbeat: '1s' } });
    await setMany(node, 100);
    const { last_event_id: before } = await answerOf(node);
    const quiet = await current(stage, node, undefined, '/subscribe/s/quiet?latest=true');
    await setMany(node, 100, removal);
    await reaches(node, 'sse_channel_latest_removals_forgotten_total', 50);
    assert.deepEqual(shown(await current(stage, node, before)), ['reset', 'current']);
    await until('a heartbeat with a new id', () => quiet.blocks.at(-1).id?.startsWith('200.0.200-'));
    await set(node, 's/quiet', '1');
    await quiet.take(3);
    await node.stop();
    await quiet.end();
    assert.deepEqual(shown(quiet), ['reset', 'current', 's/quiet=1']);
    assert.equal(quiet.blocks.at(-1).id, lastId(quiet));
  },
);

scenario('readers of values count as subscribers', async (stage) => {
  const node = await stage.node(latest);
  await current(stage, node);
  await current(stage, node, undefined, '/subscribe/s/1?latest=true');
  assert.equal((await set(node, 's/1?subscribers=true', '1')).subscribers, 2);
  assert.equal((await call(node, 'GET', '/channels/s/1')).json().subscribers, 1);
});

scenario('a slow reader skips replaced values, and is not disconnected', async (stage) => {
  const node = await stage.node(latest);
  const reader = await current(stage, node);
  reader.response.pause();
  for (let i = 0; i < 300; i += 1) await set(node, `s/${i % 3}`, `${i} ${'x'.repeat(100_000)}`);
  await publish(node, '/channel', { data: 'to all' });
  reader.response.resume();
  await until('the last value', () => reader.events.at(-1).data.startsWith('299 '));
  assert.deepEqual(mapOf(reader), await valuesOf(node));
  assert.ok(reader.events.length < 200 && !reader.ended, `${reader.events.length} events`);
});

scenario(
  'values outlive the limits of the history, and patterns find them with and without an index',
  async (stage) => {
    const node = await stage.node({ ...latest, history: { budget: '1MiB' }, limits: { channels: 10 } });
    const early = await current(stage, node);
    await setMany(node, 30_000);
    await until('all values', () => early.events.length === 30_002);
    for (const [query, count] of [
      ['match=s/*', 30_000],
      ['match=s/*77', 300],
      ['match=s/77*&match=s/777*&channel=s/77&channel=s/5', 112],
      ['match_template=s/77{n}', 111],
    ]) {
      const reader = await current(stage, node, undefined, `/subscribe?${query}&latest=true`);
      assert.equal(reader.events.length, count + 2, query);
      assert.deepEqual(mapOf(reader), await valuesOf(node, query));
    }
    await reaches(node, 'sse_channel_latest_patterns_unindexed_total', 2);
  },
);

scenario('relay: a node is ready only with all values, so they survive a rolling restart', async (stage) => {
  const { nodes } = await relayNodes(stage, 3, { ...latest, history: { max_events: 0 }, limits: { channels: 10 } });
  await setMany(nodes[0], 10_000);
  const values = await valuesOf(nodes[0]);
  await have(nodes, values);
  for (const node of nodes) {
    await node.restart();
    assert.deepEqual(await valuesOf(node), values);
    await linked(nodes);
  }
});

scenario('relay: a node warns if it was partitioned for longer than removal records are kept', async (stage) => {
  const config = { ...latest, latest: { budget: '64KiB' }, limits: { channels: 5 }, stream: { backlog_events: 1 } };
  const { nodes, ways } = await relayNodes(stage, 2, config);
  await setMany(nodes[0], 100);
  await have(nodes[1], await valuesOf(nodes[0]));
  ways[1].cut();
  await setMany(nodes[0], 100, removal);
  await reaches(nodes[0], 'sse_channel_latest_removals_forgotten_total', 50);
  ways[1].restore();
  await nodes[1].logged(/values-differ/);
  await nodes[1].restart();
  await have(nodes, {});
  assert.doesNotMatch(nodes[0].log + nodes[1].program.output, /values-differ/);
});

/** The events that a poll gets at once. */
async function polled(node, query) {
  const { events } = (await call(node, 'GET', `/events?${query}`)).json();
  return events.map(({ event }) => event);
}

scenario('without latest, a pattern from earliest receives a gap if its channels have kept more', async (stage) => {
  const node = await stage.node({ channels: [{ match: 's/*', history: { max_events: 1 }, slow: 'latest' }] });
  await stage.subscribe(node, '/subscribe?match=s/1*');
  await stage.subscribe(node, '/subscribe?match=s/one*');
  await setMany(node, 1000);
  for (const data of ['1', '2', '3']) await set(node, 's/one', data);
  assert.deepEqual(await polled(node, 'match=s/*&last_event_id=earliest'), ['gap', 'message']);
  assert.deepEqual(await polled(node, 'match=s/*&last=1000'), ['message']);
  assert.deepEqual(await polled(node, 'match=s/on*&last_event_id=earliest'), ['message']);
  const hasOne = async (match) => (await polled(node, `match=${match}&last=1000`)).length === 1;
  await until('the burst is over', async () => (await hasOne('s/1*')) && (await hasOne('s/one*')));
  assert.deepEqual(await polled(node, 'match=s/1*&last_event_id=earliest'), ['gap', 'message']);
  assert.deepEqual(await polled(node, 'match=s/one*&last_event_id=earliest'), ['message']);
});

onEachTransport(
  'with a log, a pattern from earliest receives all events, or a gap if the log has evicted some',
  async (stage, [node]) => {
    await setMany(node, 100);
    assert.deepEqual(await polled(node, 'match=s/1*&last_event_id=earliest'), Array(11).fill('message'));
    for (let i = 0; i < 20; i += 1) await set(node, 'large', 'x'.repeat(100_000));
    assert.deepEqual(await polled(node, 'match=s/*&last_event_id=earliest'), ['gap', 'message']);
  },
  { config: { history: { max_events: 1 }, disk: { max_size: '1MiB' } }, where: { plugin: 'disk' } },
);
