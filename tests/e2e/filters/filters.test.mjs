// Filters in operation: retries, runs that continue, clusters, inputs, reloads and shutdown.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { assertProblem, call, json, ndjson, publish, text } from '../../harness/http.mjs';
import { mockTopic } from '../../harness/kafka.mjs';
import { connected } from '../../harness/mixed.mjs';
import { OriginalNode } from '../../harness/original_node.mjs';
import { Postgres, withReader } from '../../harness/postgres.mjs';
import { described, useProbe } from '../../harness/probe_filter.mjs';
import { reload } from '../../harness/reload.mjs';
import { Put, assertRefused, has, key, put, readAll, relayNodes, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const post = (node, body, headers = {}) => call(node, 'POST', '/publish/c', { body, headers: { ...text, ...headers } });
const withoutNumbers = (datas) => datas.map((data) => data.replaceAll(/@\d+/g, '@'));

for (const transport of selectTransports({ plugin: ['relay', 'redis'] })) {
  scenario(
    `${transport.name}: retries are recognized although a filter stamps them differently`,
    async (stage) => {
      const [a, b, c] = (await startCluster(useProbe(stage), transport, { config: { publish: { wait: 'peers' } } }))
        .nodes;
      const reader = await stage.subscribe(c, '/subscribe/c');
      const single = (node) => publish(node, '/publish/c', { data: 'stamp 1' }, key('single'));
      assert.equal(await single(a), await single(b));
      assertProblem(await post(b, 'stamp, but other content', key('single')), 422, 'key-reused');
      const batch = { body: '{"channel":"c","text":"stamp 2"}\n', headers: { ...ndjson, ...key('batch') } };
      const first = await call(a, 'POST', '/publish', batch);
      assert.deepEqual((await call(b, 'POST', '/publish', batch)).json(), first.json());
      await post(b, 'last');
      assert.deepEqual(withoutNumbers(await reader.take(3)), ['"stamp 1" @', 'stamp 2 @', 'last']);

      // Offsets count the uploaded bytes. Stored lines are neither filtered nor published again.
      const headers = { ...ndjson, ...key() };
      const path = '/publish/run?writer_timeout=1h';
      assert.equal((await put(a, `${path}&end=pause`, 'stamp 1\nstamp 2\nsta', headers)).bytes, 16);
      await has(b, 'run', 16);
      const rest = await put(b, `${path}&end=false`, 'stamp 2\nstamp 3\n', { ...headers, 'upload-offset': '8' });
      assert.deepEqual([rest.status, rest.bytes, rest.events], [200, 24, 3]);
      assert.equal((await put(a, `${path}&end=false`, 'stamp 1\nstamp 2\nstamp 3\n', headers)).status, 200);
      const end = () => publish(b, '/publish/run?end=true', { data: 'stamp 4' }, key('end'));
      assert.equal(await end(), await end());
      const run = withoutNumbers(shown(await readAll(stage, c, '/subscribe/run')));
      assert.deepEqual(run, ['stamp 1 @', 'stamp 2 @', 'stamp 3 @', '"stamp 4" @', '[done]']);
    },
    { seconds: 60 },
  );
}

for (const transport of selectTransports({ hasServer: false })) {
  scenario(
    `${transport.name}: an upload stops at a line that does not pass, and can be resumed there`,
    async (stage) => {
      const [node] = (await startCluster(useProbe(stage), transport, { config: { probe: { explosions: 1 } } })).nodes;
      const headers = { ...ndjson, ...key() };
      const path = '/publish/run?writer_timeout=1h';
      const rejected = await new Put(stage, node, path, headers).write('1\n2\nforbidden\nnever\n').answer();
      assertRefused(rejected, 400, 'event-rejected');
      assert.deepEqual([rejected.bytes, rejected.events], [4, 2]);
      assert.equal(await node.metric('sse_publish_filter_rejected_total'), 1);

      const resume = () => put(node, path, 'rename\nexplode\n5\n', { ...headers, 'upload-offset': '4' });
      assertRefused(await resume(), 503, 'unavailable');
      await until('the retry succeeds', async () => (await resume()).status === 200);
      const reader = await readAll(stage, node, '/subscribe/run');
      assert.deepEqual(shown(reader), ['1', '2', 'rename', 'explode', '5', '[done]']);
      assert.equal(reader.events[2].event, 'renamed');
    },
    { seconds: 60 },
  );
}

scenario('a line that does not pass fails alone, also in a batch of 10,000', async (stage) => {
  const node = await useProbe(stage).node({ history: { max_events: 20000, max_bytes: '64MiB' } });
  const reader = await stage.subscribe(node, '/subscribe/c');
  const words = Array.from({ length: 10000 }, (_, i) => ({ 1: 'forbidden', 2: 'explode', 3: 'stamp' })[i % 100] ?? 'a');
  const body = words.map((word) => `{"channel":"c","text":"${word}"}\n`).join('');
  const response = await call(node, 'POST', '/publish', { body, headers: ndjson });
  assert.equal(response.status, 207);
  const codes = { forbidden: 'event-rejected', explode: 'unavailable' };
  assert.deepEqual(
    response.json().results.map(({ code }) => code),
    words.map((word) => codes[word]),
  );
  await until('the accepted lines arrive', () => reader.events.length === 9800);
  assert.deepEqual(new Set(withoutNumbers(reader.datas)), new Set(['a', 'stamp @']));

  const { body: metrics } = await call(node, 'GET', '/metrics');
  for (const outcome of ['rejected', 'rewritten', 'failed'])
    assert.match(metrics, new RegExp(`^sse_publish_filter_${outcome}_total\\{filter="probe"\\} 100$`, 'm'));
  await node.logged(/"id":"filter-failed".*the probe exploded/);
  assert.doesNotMatch(response.body, /the probe exploded/);
});

scenario('only the node that receives a publish filters it, and /status lists its filters', async (stage) => {
  const { nodes } = await relayNodes(useProbe(stage), 2, {}, [{}, { args: ['--filter='] }]);
  const [filtering, other] = nodes;
  const filtersOf = async (node) => (await node.status()).plugins.filter(({ kind }) => kind === 'filter');
  assert.deepEqual(
    (await filtersOf(filtering)).map(({ name, state }) => [name, state]),
    [['probe', 'running']],
  );
  assert.deepEqual(await filtersOf(other), []);

  const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
  await post(filtering, 'stamp');
  for (const reader of readers) assert.equal((await reader.next()).data, 'stamp @1');
  await post(other, 'forbidden');
  for (const reader of readers) assert.equal((await reader.next()).data, 'forbidden');
  const history = await stage.subscribe(filtering, '/subscribe/c?last=2');
  assert.deepEqual(await history.take(2), ['stamp @1', 'forbidden']);
});

scenario('presence events are not filtered', async (stage) => {
  const node = await useProbe(stage).node({ presence: { channels: ['*'] } });
  const watcher = await stage.subscribe(node, '/subscribe/forbidden?presence=true');
  await stage.subscribe(node, '/channel/forbidden/client/bob');
  await until('the join arrives', () => watcher.datas.some((data) => data.includes('bob')));
  assert.equal(await node.metric('sse_publish_filter_rejected_total'), 0);
});

scenario('an event that a davidsbond/sse-cluster node forwards is filtered', async (stage) => {
  const original = await OriginalNode.start();
  stage.defer(() => original.close());
  const node = await useProbe(stage).node({ hosts: { peers: [original.endpoint] } });
  await connected([node], 1);
  const reader = await stage.subscribe(node, '/subscribe/c');
  const forward = (data) => post(node, JSON.stringify({ data, been_to: [original.name] }), json);
  assertProblem(await forward('forbidden'), 400, 'event-rejected');
  assert.equal((await forward('stamp')).status, 200);
  assert.equal((await reader.next()).data, '"stamp" @1');
  assert.equal(await node.metric('sse_api_been_to_ignored_total'), 0, 'the node has trusted been_to');
});

scenario(
  'PostgreSQL rows are filtered: a rejection is final, and a failure is retried in order',
  async (stage) => {
    const server = await Postgres.begin(stage);
    const { database, reader } = await withReader(useProbe(stage), await server.database(), {
      probe: { explosions: 1 },
    });
    const rows = ['stamp', 'forbidden', 'explode', 'last'];
    await database.query("SELECT sse_publish('c', data) FROM unnest($1::text[]) data", [rows]);
    assert.deepEqual(await reader.take(3), ['stamp @1', 'explode', 'last']);
    await database.emptied();
    const [refused, ...others] = await database.query('TABLE sse_refused');
    assert.deepEqual(others, []);
    assert.deepEqual(JSON.parse(refused.reason), described({ channels: ['c'], data: 'forbidden', input: 'postgres' }));
  },
  { seconds: 90 },
);

scenario(
  'Kafka records are filtered: a rejection is final, and a failure is retried in order',
  async (stage) => {
    const topic = await mockTopic(useProbe(stage));
    const node = await stage.node(
      topic.config({ channels: [{ match: 's/*', latest: true }], probe: { explosions: 1 } }),
    );
    const reader = await stage.subscribe(node, '/subscribe?match=s/*');
    const records = ['stamp', 'forbidden', 'explode'].map((value) => ({ key: 'a', value }));
    await topic.produce([...records, { key: 'forbidden' }, { key: 'a', value: 'last' }]);
    await topic.commits(5);
    assert.deepEqual(await reader.take(3), ['stamp @1', 'explode', 'last']);
    assert.equal(await node.metric('sse_publish_filter_rejected_total'), 2, 'a record and a tombstone');
  },
  { seconds: 120 },
);

scenario('a reload changes the settings of a filter, but the list of filters needs a restart', async (stage) => {
  const node = await useProbe(stage).node();
  await reload(node, (config) => (config.probe = { word: 'secret' }));
  assert.equal((await post(node, 'forbidden')).status, 200);
  assertProblem(await post(node, 'secret'), 400, 'event-rejected');
  await reload(node, (config) => (config.filter = []));
  await node.logged(/filter: changed, but takes effect only after a restart/);
  assertProblem(await post(node, 'secret'), 400, 'event-rejected');
});

scenario(
  'no event passes unfiltered while a node starts, reloads and stops',
  async (stage) => {
    const { nodes } = await relayNodes(useProbe(stage), 2);
    const [node] = nodes;
    const statuses = new Set();
    let isOver = false;
    stage.defer(() => (isOver = true));
    const publishers = Array.from({ length: 4 }, async () => {
      while (!isOver)
        statuses.add(
          await post(node, 'forbidden').then(
            ({ status }) => status,
            () => 'no response',
          ),
        );
    });
    await reload(node, () => {});
    assert.equal((await node.stop()).code, 0, 'the probe aborts if it is called after it has stopped');
    await node.start();
    assertProblem(await post(node, 'forbidden'), 400, 'event-rejected');
    isOver = true;
    await Promise.all(publishers);
    assert.deepEqual(
      [...statuses].filter((status) => ![400, 503, 'no response'].includes(status)),
      [],
    );
  },
  { seconds: 60 },
);

scenario('a node does not start without one of its filters', async (stage) => {
  const node = useProbe(stage).prepare({ filter: ['probe', 'absent'] });
  node.spawn();
  assert.notEqual((await node.program.exited).code, 0);
  assert.match(node.log, /absent/);
});
