// Runs lose no data silently under late requests, outages, slow links, and readers that change nodes. Each scenario
// reproduces with real processes a case that the simulator generates at random.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { Put, assertRefused, has, isIn, key, put, readAll, relayNodes, shown } from '../../harness/runs.mjs';
import { runStateOf, stop } from '../../harness/runs.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { sendUntilRead } from '../../harness/metrics.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const late = async (stage, node, options) => shown(await readAll(stage, node, '/subscribe/run', options));

async function nodesOfRedis(stage, count, config = {}) {
  const server = await redisServer(stage);
  return { server, nodes: await redisNodes(stage, count, { ...config, redis: { servers: [server.address] } }) };
}

/** Two nodes of one Redis, which `a` reaches by `way`. */
async function farAndNear(stage) {
  const server = await redisServer(stage);
  const way = await Proxy.to(server);
  stage.defer(() => way.close());
  const redis = [`127.0.0.1:${way.port}`, server.address].map((address) => ({ servers: [address] }));
  const [a, b] = await redisNodes(stage, 2, { redis });
  return { a, b, way };
}

/** The response to `request`, which `node` receives before it has read through `way` what `change` has done. */
async function whileBehind(node, way, change, request) {
  const release = way.delay();
  await change();
  const { response } = await sendUntilRead(node, request);
  release();
  return response;
}

onEachTransport(
  'a stale request on an unfrozen node does not displace the active writer',
  async (stage, [a, b]) => {
    await a.program.freeze();
    const dead = new Put(stage, a, '/publish/run', key()).write('one ');
    const living = new Put(stage, b, '/publish/run', key()).write('one two ');
    await has(b, 'run', 8);
    a.program.signal('SIGCONT');
    await until('one of the two is ousted', () => living.answered ?? dead.answered);
    assertRefused(living.answered ?? dead.answered, 503, /taken over/);
    assert.equal((await put(b, '/publish/run', 'one two three', key())).status, 200);
    assert.equal((await late(stage, b)).join(''), 'one two three[done]');
  },
  { where: { clustered: true } },
);

scenario('redis: a Begin that is stored after its retry has finished wipes nothing', async (stage) => {
  const { a, b, way } = await farAndNear(stage);
  await put(a, '/publish/before', 'x');
  const release = way.delayRequests();
  const abandoned = new Put(stage, a, '/publish/run').write('first try');
  await until('the Begin is on its way', async () => (await a.metric('sse_log_waiting')) > 0);
  assert.equal((await put(b, '/publish/run', 'the answer')).status, 200);
  release();
  assertRefused(await abandoned.answer(), 409, /ended/);
  for (const node of [a, b]) assert.deepEqual(await late(stage, node), ['the answer', '[done]']);
});

scenario('redis: a last event ends its run at a node that has not read the Begin', async (stage) => {
  const { a, b, way } = await farAndNear(stage);
  const end = (channel) => publish(a, `/publish/${channel}?end=true`, { data: 2 });
  await whileBehind(
    a,
    way,
    () => put(b, '/publish/run?end=false', '1'),
    () => end('run'),
  );
  assert.equal((await runStateOf(a, 'run')).state, 'done');
  assert.deepEqual(await late(stage, b), ['1', '2', '[done]']);
  await end('news');
  assert.deepEqual(await runStateOf(a, 'news'), {});
});

scenario('redis: a stop ends the newest run at a node that has not read its Begin', async (stage) => {
  const { a, b, way } = await farAndNear(stage);
  await put(a, '/publish/run?end=false', 'old');
  const begin = () => put(b, '/publish/run?new=true&end=false', 'new');
  const answer = await whileBehind(a, way, begin, () => stop(a, 'run'));
  assert.equal(answer.status, 200);
  assert.deepEqual(await late(stage, a), ['new', '[stopped]']);
});

scenario('redis: a POST gets no 409 from a node that has not read the next Begin', async (stage) => {
  const { a, b, way } = await farAndNear(stage);
  const post = () => call(a, 'POST', '/publish/run', { body: 'more', headers: { 'content-type': 'text/plain' } });
  await put(a, '/publish/run', 'old');
  assert.equal((await post()).status, 409);
  const answer = await whileBehind(a, way, () => put(b, '/publish/run?new=true&end=false', 'new'), post);
  assert.equal((answer.status === 503 ? await post() : answer).status, 200);
  await stop(a, 'run', 'true');
  assert.deepEqual(await late(stage, a), ['new', 'more', '[done]']);
});

scenario('redis: a body is not a duplicate at a node that has not read the deletion of its channel', async (stage) => {
  const { a, b, way } = await farAndNear(stage);
  const write = () => put(a, '/publish/run', 'the answer', key());
  const first = await write();
  const second = await whileBehind(a, way, () => call(b, 'DELETE', '/channel/run'), write);
  assert.notEqual(second.id, first.id);
  assert.deepEqual(await late(stage, a), ['the answer', '[done]']);
});

scenario(
  'redis: a writer has its whole timeout once a full log accepts events again',
  async (stage) => {
    const {
      server,
      nodes: [node],
    } = await nodesOfRedis(stage, 1);
    const writer = new Put(stage, node, '/publish/run?writer_timeout=5s', key()).write('one ');
    await has(node, 'run', 4);
    writer.break();
    await until('the writer has gone', async () => (await runStateOf(node, 'run')).writer.connected === false);
    await server.cli('config', 'set', 'maxmemory', '1');
    await until('the End is refused', async () => (await node.metric('sse_log_failed_total')) > 0, 20_000);
    await pause(4000); // most of another timeout
    await server.cli('config', 'set', 'maxmemory', '0');
    await pause(2500); // half of the timeout
    assert.equal((await runStateOf(node, 'run')).state, 'growing');
    await until('the run is lost', async () => (await runStateOf(node, 'run')).state === 'lost', 20_000);
    assert.deepEqual(await late(stage, node), ['one ', '[lost]']);
  },
  { seconds: 60 },
);

scenario(
  'redis: an outage of the log does not count toward writer_timeout',
  async (stage) => {
    const { server, nodes } = await nodesOfRedis(stage, 2);
    const writer = new Put(stage, nodes[0], '/publish/run?writer_timeout=3s', key()).write('one ');
    await has(nodes[1], 'run', 4);
    await server.kill();
    writer.break();
    await pause(6000); // twice the writer's timeout
    await server.start();
    await Promise.all(nodes.map((node) => publish(node, '/publish/news', { data: 1 })));
    assert.equal((await put(nodes[1], '/publish/run', 'one two', key())).status, 200);
    assert.deepEqual(await late(stage, nodes[0]), ['one ', 'two', '[done]']);
  },
  { seconds: 60 },
);

scenario(
  'redis: a log that stalls now and then keeps no dead writer alive',
  async (stage) => {
    const {
      server,
      nodes: [node],
    } = await nodesOfRedis(stage, 1);
    const writer = new Put(stage, node, '/publish/run?writer_timeout=5s').write('one ');
    await has(node, 'run', 4);
    writer.break();
    await until(
      'the run is lost',
      async () => {
        await server.cli('client', 'pause', '2200');
        await server.cli('ping');
        await pause(300); // between two stalls
        return (await runStateOf(node, 'run')).state === 'lost';
      },
      30_000,
    );
  },
  { seconds: 60 },
);

scenario(
  'redis: a slow log slows a hundred writers, and rejects neither them nor a POST',
  async (stage) => {
    const {
      server,
      nodes: [node],
    } = await nodesOfRedis(stage, 1);
    const writers = Array.from({ length: 100 }, (_, i) =>
      new Put(stage, node, `/publish/run${i}`, ndjson).write('x\n'),
    );
    for (const i of writers.keys()) await has(node, `run${i}`, 2);
    await server.program.freeze();
    for (const writer of writers) writer.request.end('x\n'.repeat(300));
    await until('writers wait for room', async () => (await node.metric('sse_log_writer_waits_total')) > 0);
    const { response } = await sendUntilRead(node, () => publish(node, '/publish/news', { data: 1 }));
    server.program.signal('SIGCONT');
    await response;
    for (const writer of writers) assert.equal((await writer.answer(60_000)).events, 301);
    assert.equal(await node.metric('sse_log_refused_total'), 0);
  },
  { seconds: 120 },
);

scenario('redis: readers of several channels get a run that their node has forgotten', async (stage) => {
  const {
    nodes: [node],
  } = await nodesOfRedis(stage, 1, { grow: { max_ended: 1 } });
  for (const name of ['run', 'next']) await put(node, `/publish/${name}`, name);
  await until('the run is forgotten', async () => (await runStateOf(node, 'run')).state === undefined);
  const reader = await stage.subscribe(node, '/subscribe?channel=run&channel=news');
  await reader.take(2);
  assert.deepEqual(shown(reader), ['run', '[done]']);
});

scenario(
  'relay: a body with end=false completes when the peers have it, so the next may use any node',
  async (stage) => {
    const {
      nodes: [a, b],
      ways,
    } = await relayNodes(stage, 2);
    const release = ways[1].delay();
    const first = new Put(stage, a, '/publish/run?end=false');
    first.request.end('one ');
    await has(a, 'run', 4);
    await pause(300); // for an answer that must not come
    assert.equal(first.answered, undefined);
    release();
    assert.equal((await first.answer()).status, 200);
    const words = Array.from({ length: 20 }, (_, i) => `${i} `);
    for (const [i, word] of words.entries()) {
      assert.equal((await put(i % 2 ? a : b, '/publish/run?end=false', word)).status, 200);
    }
    await stop(b, 'run', 'true');
    for (const node of [a, b]) assert.deepEqual(await late(stage, node), ['one ', ...words, '[done]']);
  },
);

scenario('relay: a DELETE waits for the peers as a publish does', async (stage) => {
  const {
    nodes: [a],
    ways,
  } = await relayNodes(stage, 2, { publish: { wait: 'peers' } });
  const release = ways[1].delay();
  const answer = call(a, 'DELETE', '/channel/news');
  assert.equal(await Promise.race([answer, pause(300).then(() => 'waits')]), 'waits');
  release();
  assert.equal((await answer).status, 204);
});

scenario('relay: a reader receives a gap between two runs that began independently', async (stage) => {
  const {
    nodes: [a, b],
    ways,
  } = await relayNodes(stage, 2);
  const reader = await stage.subscribe(a, '/subscribe/run');
  const release = ways[1].delay();
  new Put(stage, a, '/publish/run').write('old');
  const { id } = await reader.next();
  assert.equal((await put(b, '/publish/run?new=true', 'new')).status, 200);
  release();
  await isIn(a, 'run', 'done');
  assert.deepEqual(await late(stage, b, { lastEventId: id }), ['gap', 'new', '[done]']);
});

scenario('relay: a reader receives a gap if it has more than its dead node had replicated', async (stage) => {
  const {
    nodes: [a, b],
    ways,
  } = await relayNodes(stage, 2);
  const reader = await stage.subscribe(a, '/subscribe/run');
  const writer = new Put(stage, a, '/publish/run', key()).write('one ');
  await Promise.all([reader.next(), has(b, 'run', 4)]);
  ways[1].hold();
  writer.write('two ');
  const { id } = await reader.next();
  await a.kill();
  assert.equal((await put(b, '/publish/run', 'one two three', key())).status, 200);
  assert.deepEqual(await late(stage, b, { lastEventId: id }), ['gap', 'two three', '[done]']);
});

scenario(
  'relay: a partitioned node does not end a run that receives POSTs elsewhere',
  async (stage) => {
    const {
      nodes: [a, b],
      ways,
    } = await relayNodes(stage, 2);
    await put(a, '/publish/run?end=false&ttl=4s', 'first');
    ways[1].cut();
    const feed = () => publish(a, '/publish/run', { data: 1 });
    await until('the node that is cut off says `lost`', async () => {
      await feed();
      return (await runStateOf(b, 'run')).state === 'lost';
    });
    ways[1].restore();
    await until(
      'it grows there again',
      async () => {
        await feed();
        return (await runStateOf(b, 'run')).state === 'growing';
      },
      20_000,
    );
    assert.equal((await runStateOf(a, 'run')).state, 'growing');
  },
  { seconds: 60 },
);

scenario('relay: a node that starts after a run was evicted sends its readers a gap', async (stage) => {
  const {
    nodes: [a, b],
  } = await relayNodes(stage, 2, { history: { budget: '1MiB' } });
  await b.stop();
  await put(a, '/publish/run', 'the answer');
  for (let i = 0; i < 40; i++) await publish(a, `/publish/filler${i}`, { data: 'x'.repeat(50_000) });
  await b.start();
  await linked([a, b]);
  assert.equal((await (await stage.subscribe(b, '/subscribe/run')).next()).event, 'gap');
});

scenario('relay: a client that is ahead of its next node gets no event twice', async (stage) => {
  const {
    nodes: [a, b, c],
    ways,
  } = await relayNodes(stage, 3);
  // While `c` still copies from `b`, the events of `a` reach it that way too.
  const warm = await stage.subscribe(c, '/subscribe/warm');
  for (const node of [b, a, b]) await Promise.all([publish(node, '/publish/warm', { data: 0 }), warm.next()]);
  const reader = await stage.subscribe(b, '/subscribe/news');
  const release = ways[2].delay();
  await publish(a, '/publish/news', { data: 1 });
  const { id } = await reader.next();
  const poll = (wait, from) => call(c, 'GET', `/events?channel=news&wait=${wait}&last_event_id=${from}`);
  const first = (await poll('0s', id)).json();
  assert.deepEqual(first.events, []);
  // That is the client's own id, unless a second has passed, after which `c` gets the event from `b`.
  const { response: polled } = await sendUntilRead(c, () => poll('25s', first.last_event_id));
  release();
  await publish(a, '/publish/news', { data: 2 });
  assert.deepEqual(
    (await polled).json().events.map(({ data }) => data),
    ['2'],
  );
});
