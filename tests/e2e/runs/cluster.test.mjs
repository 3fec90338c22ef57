// Runs in a cluster, on every transport: writers change nodes, nodes lag or crash, and released versions read along.
import assert from 'node:assert/strict';
import { onEachTransport, startCluster } from '../../harness/cluster.mjs';
import { Put, assertRefused, has, isIn, key, put, readAll, relayNodes, shown } from '../../harness/runs.mjs';
import { runStateOf } from '../../harness/runs.mjs';
import { stop } from '../../harness/runs.mjs';
import { diskNode, folder, prepareDisk } from '../../harness/disk.mjs';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { released } from '../../harness/released.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

const late = async (stage, node, options) => shown(await readAll(stage, node, '/subscribe/run', options));
const readersAt = (stage, nodes) => Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/run')));
const from = (offset) => ({ ...key(), 'upload-offset': offset });

async function assertEach(readers, expected) {
  for (const reader of readers) {
    await reader.end();
    assert.deepEqual(shown(reader), expected);
  }
}

onEachTransport('a writer changes nodes with its key, without loss or duplicates', async (stage, nodes) => {
  const [a, b, c] = nodes;
  const readers = await readersAt(stage, nodes);
  const first = new Put(stage, a, '/publish/run', key()).write('one ');
  await Promise.all(nodes.map((node) => has(node, 'run', 4)));
  assertRefused(await put(b, '/publish/run', 'uno two', key()), 422, 'key-reused');
  first.write('two ');
  await Promise.all(nodes.map((node) => has(node, 'run', 8)));
  const { headers } = await call(c, 'HEAD', '/publish/run', { headers: key() });
  assert.deepEqual([headers['upload-offset'], headers['upload-complete']], ['8', '?0']);
  assertRefused(await put(b, '/publish/run', 'x', from(9)), 409, /^Upload-Offset: .* 8/);
  assertRefused(await put(b, '/publish/run', 'TWO x', from(4)), 422, 'key-reused');
  const second = new Put(stage, b, '/publish/run', key()).write('one two three ');
  assertRefused(await first.answer(), 503, /another request/);
  await has(c, 'run', 14);
  second.break();
  const { id, ...done } = await put(c, '/publish/run', 'three four', from(8));
  assert.deepEqual(done, { status: 200, bytes: 18, events: 4, ended: true });
  await assertEach(readers, ['one ', 'two ', 'three ', 'four', '[done]']);
  assert.deepEqual(await put(a, '/publish/run', 'one two three four', key()), { ...done, id });
  assertRefused(await put(a, '/publish/run', 'one two three four!', key()), 422, 'key-reused');
  for (const node of nodes) {
    assert.equal((await call(node, 'POST', '/publish/run', { body: 'late', headers: text })).status, 409);
    assert.equal((await stage.subscribe(node, '/subscribe/run', { lastEventId: readers[0].events[4].id })).status, 204);
    assert.deepEqual(await late(stage, node), shown(readers[0]));
  }
});

onEachTransport('a stop at any node ends the writer, and one channel serves a whole chat', async (stage, nodes) => {
  const [a, b, c] = nodes;
  let readers = await readersAt(stage, nodes);
  const first = new Put(stage, a, '/publish/run?new=true', key('1')).write('one');
  await has(b, 'run', 3);
  assert.equal((await stop(b, 'run')).status, 200);
  assert.deepEqual([(await first.answer()).status, first.answered.ended], [409, 'stopped']);
  await assertEach(readers, ['one', '[stopped]']);
  assertRefused(await put(c, '/publish/run', 'x'), 409, 'new-required');
  const second = new Put(stage, b, '/publish/run?new=true', key('2')).write('second');
  await Promise.all(nodes.map((node) => has(node, 'run', 6)));
  readers = await readersAt(stage, nodes);
  assert.equal((await put(c, '/publish/run?new=true', 'third', key('3'))).status, 200);
  assert.equal((await second.answer()).ended, 'stopped');
  await assertEach(readers, ['second', '[stopped]']);
  assert.equal((await put(a, '/publish/run?new=true', 'one', key('1'))).status, 409);
  const [inside, behind] = readers[0].events.map(({ id }) => ({ lastEventId: id }));
  for (const node of nodes) {
    await isIn(node, 'run', 'done');
    for (const start of [{}, { lastEventId: 'earliest' }, behind]) {
      assert.deepEqual(await late(stage, node, start), ['third', '[done]']);
    }
    assert.deepEqual(await late(stage, node, inside), ['gap', 'third', '[done]']);
  }
  await until('the runs before go', async () => (await call(a, 'GET', '/channels/run')).json().events === 2);
});

onEachTransport(
  'a writer continues after kill -9 of its node, or its run ends as lost',
  async (stage, [a, b, c], { transport }) => {
    new Put(stage, a, '/publish/run', key()).write('one ');
    new Put(stage, a, '/publish/left?writer_timeout=1s').write('x');
    await Promise.all([has(b, 'run', 4), has(c, 'left', 1)]);
    await a.kill();
    if (!transport.clustered) await a.start();
    assert.equal((await put(b, '/publish/run', 'one two', key())).status, 200);
    assert.deepEqual(await late(stage, c), ['one ', 'two', '[done]']);
    for (const node of [b, c]) assert.deepEqual(shown(await readAll(stage, node, '/subscribe/left')), ['x', '[lost]']);
    if (transport.clustered) await a.start();
    assert.deepEqual(await late(stage, a), ['one ', 'two', '[done]']);
    assert.equal((await put(a, '/publish/left', 'y')).status, 409);
  },
);

onEachTransport('a POST from before the end may be retried after it', async (stage, [node]) => {
  await put(node, '/publish/run?end=false', 'a');
  const id = await publish(node, '/publish/run', { data: 1 }, key());
  await stop(node, 'run');
  assert.equal(await publish(node, '/publish/run', { data: 1 }, key()), id);
});

onEachTransport('all nodes choose the same one of several concurrent writers', async (stage, nodes, { transport }) => {
  const writers = nodes.map((node, i) => new Put(stage, node, '/publish/run').write(`w${i}`));
  await until('two are refused', () => writers.filter(({ answered }) => answered?.status === 409).length === 2);
  const winner = writers.findIndex(({ answered }) => !answered);
  assert.equal((await writers[winner].end()).status, 200);
  for (const node of nodes) {
    // A node of the relay that has shown another writer first tells a gap.
    const events = (await late(stage, node)).filter((event, i) => transport.persistent || i > 0 || event !== 'gap');
    assert.deepEqual(events, [`w${winner}`, '[done]']);
  }
});

onEachTransport(
  'a run that was evicted from memory is read from the log',
  async (stage, [a, b]) => {
    const body = Array.from({ length: 3000 }, (_, i) => `${i}\n`).join('');
    await put(a, '/publish/run', 'the run before');
    assert.equal((await put(a, '/publish/run?new=true', body, ndjson)).events, 3000);
    await has(b, 'run', body.length);
    assert.equal((await late(stage, b)).join('\n'), `${body}[done]`);
  },
  { config: { grow: { max_bytes: '10KiB' } }, where: { persistent: true } },
);

scenario(
  'disk: a node queries the log for channels that are older than the events it loaded at startup',
  async (stage) => {
    const node = await diskNode(stage);
    const { id } = await put(node, '/publish/run', 'old');
    await put(node, '/publish/ended', 'old');
    for (const name of ['paused', 'open', 'fed']) await put(node, `/publish/${name}?end=false`, 'a');
    await publish(node, '/publish/news', { data: 1 });
    const filler = new Put(stage, node, '/publish/filler', ndjson);
    filler.request.end('x\n'.repeat(200_100));
    assert.equal((await filler.answer(150_000)).status, 200);
    await publish(node, '/publish/fed', { data: 1 });
    await node.stop();
    node.spawn();
    await until('the node is ready', async () => (await node.probe('/readyz')) === 200, 60_000);
    assert.deepEqual(await runStateOf(node, 'run'), {});
    assert.equal((await stage.subscribe(node, '/subscribe/run', { lastEventId: id })).status, 204);
    assert.deepEqual(await late(stage, node), ['old', '[done]']);
    assertRefused(await put(node, '/publish/ended', 'x'), 409, /ended/);
    assertRefused(await put(node, '/publish/news', 'x'), 409, /ordinary/);
    assert.equal((await (await stage.subscribe(node, '/subscribe/paused?growing=true')).next()).data, 'a');
    assert.deepEqual(await (await stage.subscribe(node, '/subscribe/fed?growing=true')).take(2), ['a', '1']);
    assert.equal((await stop(node, 'open')).status, 200);
    const reader = await stage.subscribe(node, '/subscribe/filler');
    assert.notEqual((await reader.next()).event, 'gap');
  },
  { seconds: 240 },
);

scenario(
  'redis: a reader is rejected temporarily if its channel cannot be read from the log',
  async (stage) => {
    const server = await redisServer(stage);
    const [node] = await redisNodes(stage, 1, { redis: { servers: [server.address] }, grow: { max_ended: 1 } });
    for (const name of ['run', 'next']) await put(node, `/publish/${name}`, 'x');
    await server.kill();
    assert.equal((await call(node, 'GET', '/subscribe/run', { timeout: 30_000 })).status, 503);
    await server.start();
    await publish(node, '/publish/news', { data: 1 });
    await server.cli('client', 'pause', '1500');
    assert.deepEqual(await late(stage, node), ['x', '[done]']);
  },
  { seconds: 60 },
);

scenario('redis: a stalled log applies backpressure to the writer', async (stage) => {
  const server = await redisServer(stage);
  const [node] = await redisNodes(stage, 1, { redis: { servers: [server.address] } });
  const writer = new Put(stage, node, '/publish/run', ndjson).write('first\n');
  await has(node, 'run', 6);
  await server.program.freeze();
  writer.write('x\n'.repeat(5000));
  await until('the node has stopped reading', async () => (await node.metric('sse_log_waiting')) === 256);
  server.program.signal('SIGCONT');
  assert.equal((await writer.end()).events, 5001);
});

scenario('a draining node returns 503 to its writer, which resumes on another node', async (stage) => {
  const [a, b] = await stage.pair();
  const writer = new Put(stage, a, '/publish/run', key()).write('one ');
  await has(a, 'run', 4);
  await a.stop();
  assert.deepEqual([(await writer.answer()).status, writer.answered.bytes], [503, 4]);
  await put(b, '/publish/run', 'two', from(4));
  assert.deepEqual(await late(stage, b), ['one ', 'two', '[done]']);
});

// The relay has no common order.

/** A writer at a. `lagging` gets nothing of a after `one `, and the others get `two ` as well. */
async function lagging(stage, index) {
  const { nodes, ways } = await relayNodes(stage, 3);
  const readers = await readersAt(stage, nodes.slice(1));
  const writer = new Put(stage, nodes[0], '/publish/run', key()).write('one ');
  await Promise.all(nodes.map((node) => has(node, 'run', 4)));
  ways[index].hold();
  writer.write('two ');
  await has(nodes[3 - index], 'run', 8);
  return { nodes, readers };
}

scenario('relay: a writer moves while a third node lags, which keeps the order', async (stage) => {
  const {
    nodes: [a, b, c],
    readers,
  } = await lagging(stage, 2);
  await a.kill();
  assert.equal((await put(b, '/publish/run', 'one two three', key())).status, 200);
  await assertEach(readers, ['one ', 'two ', 'three', '[done]']);
  assert.deepEqual(await late(stage, c), shown(readers[0]));
});

scenario('relay: a writer moves to the node that lags, and each node shows the text once', async (stage) => {
  const {
    nodes: [a, b],
    readers,
  } = await lagging(stage, 1);
  await a.kill();
  assert.equal((await put(b, '/publish/run', 'one two three', key())).status, 200);
  for (const reader of readers) {
    await reader.end();
    assert.equal(shown(reader).join(''), 'one two three[done]');
  }
});

scenario('relay: a node that was paused does not consider a writer lost', async (stage) => {
  const [a, b] = await stage.pair();
  const reader = await stage.subscribe(b, '/subscribe/run');
  const writer = new Put(stage, a, '/publish/run?writer_timeout=3s').write('one ');
  await reader.next();
  await b.program.freeze();
  await pause(4500); // beyond the writer's timeout
  b.program.signal('SIGCONT');
  await b.status();
  assert.equal((await writer.end('two')).status, 200);
  await assertEach([reader], ['one ', 'two', '[done]']);
});

scenario('relay: a partitioned node ends a run as `lost` only for its own readers', async (stage) => {
  const {
    nodes: [a, b],
    ways,
  } = await relayNodes(stage, 2);
  const readers = await readersAt(stage, [a, b]);
  const writer = new Put(stage, a, '/publish/run?writer_timeout=1s').write('one ');
  await readers[1].next();
  ways[1].cut();
  await assertEach([readers[1]], ['one ', '[lost]']);
  ways[1].restore();
  await linked([a, b]);
  assert.equal((await writer.end('two')).status, 200);
  await assertEach([readers[0]], ['one ', 'two', '[done]']);
  await isIn(b, 'run', 'done');
  assert.deepEqual(await late(stage, b), shown(readers[0]));
});

// Beside released nodes, of which those before abd4bb8 know no marks.

/** Writes at `node`, and compares what a reader at `old` gets. */
async function assertPlain(stage, node, old) {
  const reader = await stage.subscribe(old, '/subscribe/run');
  const writer = new Put(stage, node, '/publish/run?writer_timeout=3s', ndjson).write('one\n');
  await reader.next();
  const arrived = () => old.metric('sse_cluster_events_total');
  const before = await arrived();
  await until('two signs of life', async () => (await arrived()) >= before + 2);
  await writer.end('two\n');
  await reader.take(2);
  assert.deepEqual(
    reader.events.map(({ event, data }) => [event, data]),
    plain,
  );
}
const plain = [
  [undefined, 'one'],
  [undefined, 'two'],
  ['end', '[DONE]'],
];
const hasLogs = (release) => release.has('transport-disk');

released('relay: it shows every chunk and a plain end', async (stage, release) => {
  await assertPlain(stage, ...(await stage.pair({}, release.options)));
});

for (const transport of selectTransports({ hasServer: true, defaultFormat: true })) {
  released(
    `${transport.name}: it shows every chunk and a plain end`,
    async (stage, release) => {
      const cluster = await startCluster(stage, transport, { size: 1 });
      await assertPlain(stage, cluster.nodes[0], await cluster.addNode({ process: release.options }));
    },
    { only: (release) => release.has(`transport-${transport.plugin}`), skip: transport.skip },
  );
}

released(
  'disk: it opens a file with a run',
  async (stage, release) => {
    const disk = { path: folder(stage) };
    const node = await diskNode(stage, { disk });
    await put(node, '/publish/run', 'one\ntwo\n', ndjson);
    await node.stop();
    const old = await (await prepareDisk(stage, { disk }, release.options)).start();
    const reader = await stage.subscribe(old, '/subscribe/run', { lastEventId: 'earliest' });
    await reader.take(3);
    assert.deepEqual(
      reader.events.map(({ event, data }) => [event, data]),
      plain,
    );
  },
  { only: hasLogs },
);
