// What a node gives up at each level of memory pressure, and that it recovers. cluster/overload.test.mjs has real load.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:http';
import net from 'node:net';
import { startCluster } from '../../harness/cluster.mjs';
import { assertProblem, call, publish, stream, text } from '../../harness/http.mjs';
import { connect, subscribe } from '../../harness/http2.mjs';
import { MiB, limitedCount, setMemoryLimit, setUsage, usageAt } from '../../harness/memory_pressure.mjs';
import { send } from '../../harness/overload/requests.mjs';
import { run } from '../../harness/process.mjs';
import { isSanitized, sanitizerMemory } from '../../harness/request_costs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { many, peakMemory } from '../../harness/tenants.mjs';
import { transports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const withTable = { channels: [{ match: 'table/*', latest: true }], latest: { budget: '512MiB' } };
const post = (node, channel, bytes) =>
  call(node, 'POST', `/publish/${channel}`, { headers: text, body: 'x'.repeat(bytes) });

/** Stores 100 MB of values. The levels are then megabytes apart, so that a test's own requests do not change them. */
const addBallast = (node) =>
  many(200, async (n) => assert.equal((await post(node, `table/ballast/${n}`, 500_000)).status, 200), 2);

/** By default, AddressSanitizer keeps up to 256 MiB of freed memory, so the usage would grow with every request. */
const smallQuarantine = { ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:quarantine_size_mb=4` };

/** A scenario with a node that has ballast. */
function withBallast(name, body) {
  const withNode = async (stage) => {
    const node = await stage.node(withTable, { env: smallQuarantine });
    await addBallast(node);
    await body(stage, node);
  };
  scenario(name, withNode, { seconds: 90 });
}

withBallast('a full node rejects new streams, serves the others, and recovers', async (stage, node) => {
  const reader = await stage.subscribe(node, '/subscribe/news');
  await setUsage(node, usageAt.rejectStreams);

  const rejected = await call(node, 'GET', '/subscribe/news', { headers: stream });
  assert.equal(rejected.status, 200);
  assert.doesNotMatch(rejected.body, /^id:/m);
  assert.ok(Number(rejected.body.match(/^retry: (\d+)$/m)[1]) >= 2500, rejected.body);
  const poll = await call(node, 'GET', '/events?channel=news');
  assertProblem(poll, 503);
  assert.match(poll.headers['retry-after'], /^\d+$/);
  assert.equal(await limitedCount(node, 'stream rejected'), 2);
  assert.equal(await node.metric('sse_memory_pressure'), 1);
  await node.logged(/"id":"memory-full"/);

  assert.equal(await node.probe('/readyz'), 200);
  await publish(node, '/publish/news', { data: 1 });
  assert.equal((await reader.next()).data, '1');

  await setMemoryLimit(node, undefined);
  await stage.subscribe(node, '/subscribe/news');
});

scenario('connections that wait for the reserve of a full node are counted, and logged once', async (stage) => {
  const node = await stage.node({ limits: { memory: '16MiB' } });
  await until('the node is full', async () => (await node.metric('sse_memory_pressure')) > 0);
  for (let n = 0; n < 150; n++) (await stage.wire(node)).send('GET /subscribe/news HTTP/1.1\r\n');
  assert.ok((await node.metric('sse_server_accept_paused_total')) > 0);
  await node.stop();
  const lines = node.log.match(/"id":"accept-paused"/g);
  assert.ok(lines.length <= node.config.http.threads, `${lines.length} lines`);
});

withBallast('a stalled subscriber is closed, and one that keeps up is not', async (stage, node) => {
  const reader = await stage.subscribe(node, '/subscribe/news');
  const stalled = net.connect(node.port, node.address).on('error', () => {});
  stage.defer(() => stalled.destroy());
  stalled.once('readable', () => {}).write('GET /subscribe?match=table/*&latest=true HTTP/1.1\r\nHost: h\r\n\r\n');
  await until('both are subscribed', async () => (await node.metric('sse_stream_subscribers')) === 2);
  await setUsage(node, usageAt.closeStalled);
  await until('the stalled one is closed', async () => (await node.metric('sse_stream_subscribers')) === 1);
  await publish(node, '/publish/news', { data: 1 });
  assert.equal((await reader.next()).data, '1');
  assert.equal(await limitedCount(node, 'stalled connection closed'), 1);
});

withBallast(
  'history is evicted to stay below the limit, and a client that needs it gets a gap',
  async (stage, node) => {
    const first = await publish(node, '/publish/chat/0', { data: 'first' });
    await many(120, (n) => post(node, `chat/${n % 60}`, 450_000), 2);
    const limit = Math.round((await node.status()).memory.used_bytes * 0.95);
    await setMemoryLimit(node, limit);
    await until('events are evicted', async () => (await limitedCount(node, 'event evicted')) > 0);
    // A sanitizer does not return freed memory to the system.
    if (!isSanitized(node)) {
      await until('the usage has fallen', async () => (await node.status()).memory.used_bytes < 0.83 * limit);
    }

    await setMemoryLimit(node, undefined);
    const reader = await stage.subscribe(node, '/subscribe/chat/0', { lastEventId: first });
    assert.equal((await reader.next()).event, 'gap');
    const { body } = await call(node, 'GET', '/values?channel=table/ballast/0');
    assert.ok(body.length > 500_000, `expected the value to stay, got ${body}`);
  },
);

withBallast('at the last levels, new state is rejected, but small events and updates are not', async (stage, node) => {
  const reader = await stage.subscribe(node, '/subscribe/news');
  assert.equal((await post(node, 'table/known', 100)).status, 200);
  await setUsage(node, usageAt.rejectState);

  const rejected = [
    await post(node, 'table/new', 100),
    await post(node, 'news', 200_000),
    await call(node, 'PUT', '/publish/run', { headers: text, body: 'token\n' }),
  ];
  for (const response of rejected) {
    assertProblem(response, 503);
    assert.match(response.headers['retry-after'], /^\d+$/);
  }
  assert.equal((await post(node, 'table/known', 100)).status, 200);
  assert.equal((await post(node, 'news', 1)).status, 200);
  assert.equal((await reader.next()).data, 'x');

  await setUsage(node, usageAt.last);
  await until('the stream is closed, so that its client moves', () => reader.ended);
  assert.equal(await limitedCount(node, 'stream moved'), 1);

  await setMemoryLimit(node, undefined);
  await until('new values are accepted', async () => (await post(node, 'table/new', 100)).status === 200);
});

scenario(
  'with default budgets, history neither exceeds a small limit nor keeps subscribers out',
  async (stage) => {
    const node = await stage.node({ limits: { memory: '96MiB' } });
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    const statuses = await many(6000, async (n) => (await post(node, `chat/${n % 1000}`, 50_000)).status, 8);
    assert.deepEqual(new Set(statuses), new Set([200]));
    assert.ok(peakMemory(node) < 96, `${peakMemory(node)} MiB`);
    await many(500, () => stage.admitted(node, '/subscribe/news'), 4);
  },
  { seconds: 90 },
);

scenario(
  'a node whose free memory is full of history admits a whole crowd at once',
  async (stage) => {
    const node = await stage.node({ limits: { memory: '96MiB' } });
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    await many(1500, (n) => post(node, `chat/${n % 500}`, 50_000), 8);
    await until('the history is full', async () => (await limitedCount(node, 'event evicted')) > 0);
    // Their sockets need an eighth of the limit, and the history has left a quarter of that.
    const subscribeOnce = async () => (await stage.wire(node)).send('GET /subscribe/news HTTP/1.1\r\nHost: h\r\n\r\n');
    const crowd = await many(3000, subscribeOnce, 100);
    await until('each has a response', () => crowd.every((wire) => wire.text !== ''), 20_000);
    assert.equal(crowd.filter((wire) => !wire.text.startsWith('HTTP/1.1 200')).length, 0);
    assert.equal(await node.metric('sse_server_accept_paused_total'), 0);
    assert.doesNotMatch(node.log, /memory-full/);
  },
  { seconds: 90 },
);

/** Requests that leave something behind, and how many of them exceed a limit of 64 MiB. */
const accumulating = {
  'ended runs': [40_000, (n) => ['PUT', `/publish/run/${n}`, 'token\n']],
  'Durable Streams': [30_000, (n) => ['PUT', `/v1/stream/chat/${n}`, 'hello'], { protocol: ['durable'] }],
  'values on disk': [12_000, (n) => ['POST', `/publish/table/${n}`, 'x'.repeat(4000)], { transport: 'disk' }],
};

for (const [what, [count, requestOf, config]] of Object.entries(accumulating)) {
  const body = async (stage) => {
    const node = stage.prepare({ ...config, limits: { memory: '64MiB' }, channels: withTable.channels });
    if (config?.transport) node.options.args = ['--disk.path', node.folder];
    if (isSanitized(await node.start())) return stage.skip(sanitizerMemory);
    const agent = new Agent({ keepAlive: true });
    stage.defer(() => agent.destroy());
    const statuses = await many(count, async (n) => {
      const [method, path, body] = requestOf(n);
      return (await send(node, method, path, { headers: text, body, agent })).status;
    });
    assert.deepEqual(new Set([...statuses, 200, 201, 503]), new Set([200, 201, 503]));
    await many(100, () => stage.admitted(node, '/subscribe/news'), 4);
    assert.ok(peakMemory(node) < 64, `${peakMemory(node)} MiB`);
    if (!config?.transport) return;
    await node.restart();
    await stage.admitted(node, '/subscribe/news');
    assert.ok(peakMemory(node) < 64, `${peakMemory(node)} MiB after a restart`);
  };
  scenario(`${what} neither exceed a small limit nor keep subscribers out`, body, { seconds: 120 });
}

scenario(
  'a node that is full of HTTP/2 streams admits new ones when every second one has left',
  async (stage) => {
    // The node stops refilling when its usage has risen by 2% of the limit. The last batch of streams, and the sockets of
    // the new connections, which cannot reuse freed memory, together take about 1.2% of this one.
    const node = await stage.node({ limits: { memory: '96MiB' } });
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    const readers = [];
    while (readers.every((reader) => reader.blocks[0]?.id !== undefined)) {
      const session = await connect(stage, node);
      const pathOf = (n) => `/subscribe?channel=a/${n}&channel=b/${n}&channel=c/${n}`;
      readers.push(...(await many(250, (n) => subscribe(session, pathOf(readers.length + n)), 250)));
    }
    for (const reader of readers.filter((_, n) => n % 2 === 0)) reader.stream.close();
    await many(100, () => stage.admitted(node, '/subscribe/news'), 4);
  },
  { seconds: 90 },
);

scenario(
  'the free memory of 32 event loops is returned when the node needs it',
  async (stage) => {
    // glibc allows eight heaps per core, so this is what a large machine has.
    const env = { MALLOC_ARENA_MAX: '256' };
    const node = await stage.node({ limits: { memory: '256MiB' }, http: { threads: 32 } }, { env });
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    const usedMiB = async () => (await node.status()).memory.used_bytes / MiB;
    const before = await usedMiB();
    const start = encodeURIComponent((await call(node, 'GET', '/events?channel=news')).json().last_event_id);
    await many(45, () => post(node, 'news', 20_000), 1);
    // Every loop serves some of these polls. Eight concurrent polls cannot fill the buffer budget, which would make the
    // node drop the responses that a busy client has not read for two seconds.
    await many(300, () => call(node, 'GET', `/events?channel=news&last_event_id=${start}`), 8);
    await setMemoryLimit(node, Math.round((before + 8) * MiB));
    await until('the usage is back', async () => (await usedMiB()) < before + 20);
  },
  { seconds: 60 },
);

scenario('budgets that cannot fit are reported by check, at startup and on reload', async (stage) => {
  const args = ['--limits.memory', '256MiB', '--history.budget', '1GiB'];
  const checked = await run(['check', ...args]);
  assert.equal(checked.code, 0);
  assert.match(checked.stderr, /memory-budgets/);
  assert.match(checked.stderr, /history\.budget/);
  assert.doesNotMatch((await run(['check', ...args.slice(0, 2)])).stderr, /memory-budgets/, 'defaults adapt');

  const small = await stage.node({ limits: { memory: '256MiB' }, history: { budget: '1GiB' } });
  await small.logged(/"id":"memory-budgets"/);
  assert.equal((await small.status()).memory.limit_bytes, 256 * MiB);

  const large = await stage.node({ limits: { memory: '2GiB' }, history: { budget: '1GiB' } });
  assert.doesNotMatch(large.log, /memory-budgets/);
  await setMemoryLimit(large, 256 * MiB);
  await large.logged(/"id":"memory-budgets"/);
});

scenario(
  "with disk, a small node's page cache does not grow into the memory that streams may have taken",
  async (stage) => {
    const { nodes } = await startCluster(stage, transports.disk, { config: { history: { budget: '1MiB' } } });
    const [node] = nodes;
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    await setMemoryLimit(node, 64 * MiB);
    const heap = () =>
      1024 * readFileSync(`/proc/${node.program.child.pid}/status`, 'utf8').match(/RssAnon:\s+(\d+)/)[1];
    const before = heap();
    await many(1000, async () => assert.equal((await post(node, 'news', 30_000)).status, 200), 4);
    const growth = heap() - before;
    assert.ok(growth < 10 * MiB, `the node has grown by ${growth} bytes`);
  },
  { seconds: 90 },
);
