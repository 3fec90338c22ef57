// The official clients of Durable Streams with all their defaults, and readers by offset after a loss.
import assert from 'node:assert/strict';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { range } from '../../harness/disk.mjs';
import { ask, closed, contentOf, durable, everywhere, expect, forkOf, offsetOf } from '../../harness/durable.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { NatsServer, missing as noNats, natsNodes } from '../../harness/nats.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer, safe } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const urlOf = (node, name = 's') => `http://127.0.0.1:${node.port}/v1/stream/${name}`;
const create = (node, contentType = 'application/json') => DurableStream.create({ url: urlOf(node), contentType });
const idsAt = async (node) => (await (await stream({ url: urlOf(node), live: false })).json()).map(({ id }) => id);

async function storesFullBatches(_stage, [a, b]) {
  const producer = new IdempotentProducer(await create(a), 'shop-1');
  for (const id of range(1, 3000)) producer.append(JSON.stringify({ id, text: 'x'.repeat(1000) }));
  await producer.close();
  assert.deepEqual(await idsAt(b), range(1, 3000));
}

everywhere("a producer's full batches are stored, and `live: false` reads all of them", storesFullBatches, {
  where: { plugin: ['relay', 'disk', 'redis'] },
});

scenario(
  "nats: a producer's full batches are stored with the max_payload that the manual recommends",
  async (stage) => {
    const server = await NatsServer.start(stage, 'max_payload: 8MB\n');
    await storesFullBatches(stage, await natsNodes(stage, server, 2, durable()));
  },
  { skip: noNats },
);

everywhere('a read of many large appends is complete, as JSON and as bytes', async (_stage, [a, b]) => {
  const chat = await create(a);
  await expect(201, a, 'PUT', 'bytes');
  for (const id of range(1, 30)) {
    await chat.append(JSON.stringify({ id, text: 'x'.repeat(100_000) }));
    await expect(204, a, 'POST', 'bytes', `${id}`.padEnd(100_000, '.'));
  }
  assert.deepEqual(await idsAt(b), range(1, 30));
  const answer = await expect(200, b, 'GET', 'bytes');
  assert.deepEqual(answer.body.match(/\d+/g).map(Number), range(1, 30));
  assert.equal(await contentOf(b, 'bytes', offsetOf(answer)), '');
});

scenario('configured limits also apply to appends', async (stage) => {
  const [plain, strict] = await Promise.all([
    stage.node(durable()),
    stage.node(durable({ limits: { body: '1MiB', body_time: '500ms' } })),
  ]);
  await expect(201, plain, 'PUT', 's', 'x'.repeat(4 << 20));
  const wire = await stage.wire(plain);
  wire.send(`POST /v1/stream/s HTTP/1.1\r\nHost: h\r\nContent-Length: ${(4 << 20) + 1}\r\n\r\n`);
  await wire.expect(/^HTTP\/1.1 413 /);
  const other = await stage.wire(strict);
  other.send(`PUT /v1/stream/s HTTP/1.1\r\nHost: h\r\nContent-Length: ${(1 << 20) + 1}\r\n\r\n`);
  await other.expect(/^HTTP\/1.1 413 /);
  const slow = await stage.wire(strict);
  slow.send('PUT /v1/stream/s HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n');
  await slow.expect(/^HTTP\/1.1 408 /);
});

scenario(
  'appendStream accepts an LLM response that lasts longer than limits.body_time',
  async (stage) => {
    const node = await stage.node(durable());
    async function* answer() {
      for (const n of range(1, 33)) {
        yield `${n} `;
        await pause(1000);
      }
    }
    await (await create(node, 'text/plain')).appendStream(answer());
    assert.equal(await contentOf(node, 's'), `${range(1, 33).join(' ')} `);
  },
  { seconds: 60 },
);

scenario('a read continues from the offset that the Yjs server derives from a snapshot', async (stage) => {
  const node = await stage.node(durable());
  const [number, log] = offsetOf(await expect(201, node, 'PUT', 's', 'snapshot')).split('_');
  await expect(204, node, 'POST', 's', 'later');
  const behind = (step) => `${number}_${String(BigInt(log) + step).padStart(16, '0')}`;
  assert.equal(await contentOf(node, 's', behind(1n)), 'later');
  await expect(410, node, 'GET', `s?offset=${behind(2n)}`);
});

scenario('a stream does not expire during a long poll', async (stage) => {
  const node = await stage.node(durable());
  await expect(201, node, 'PUT', 's', '', { 'stream-ttl': 2 });
  for (const over = Date.now() + 4000; Date.now() < over;) {
    await expect(204, node, 'GET', 's?offset=now&live=long-poll');
  }
});

scenario('a character that is split across appends arrives intact, and a closed stream is marked', async (stage) => {
  const node = await stage.node(durable());
  const bytes = Buffer.from('a世b');
  await expect(201, node, 'PUT', 's', bytes.subarray(0, 2));
  await expect(204, node, 'POST', 's', bytes.subarray(2), closed);
  assert.equal(await (await stream({ url: urlOf(node), live: 'sse' })).text(), 'a世b');
  assert.match((await expect(200, node, 'GET', 's?offset=-1&live=sse')).body, /^data:a世b$/m);
  assert.equal((await expect(200, node, 'GET', 's?offset=now&live=sse')).headers['stream-closed'], 'true');
});

scenario('an offset of an earlier stream of the same name gets 410', async (stage) => {
  const node = await stage.node(durable());
  const old = offsetOf(await expect(201, node, 'PUT', 's', 'old'));
  await expect(204, node, 'DELETE', 's');
  await expect(201, node, 'PUT', 's', 'new');
  await expect(410, node, 'GET', `s?offset=${old}`);
  await expect(410, node, 'PUT', 'fork', '', { ...forkOf('s'), 'stream-fork-offset': old });
});

scenario(
  'after a failover that has lost an append, only its offset gets 410 at each node',
  async (stage) => {
    const master = await redisServer(stage, [...safe, '--repl-diskless-sync-delay', '0']);
    const link = await Proxy.to(master);
    stage.defer(() => link.close());
    const replica = await redisServer(stage, [...safe, '--replicaof', '127.0.0.1', String(link.port)]);
    const [a, b] = await redisNodes(stage, 2, durable({ redis: { servers: [master.address, replica.address] } }));
    const kept = offsetOf(await expect(201, a, 'PUT', 's', 'kept '));
    await until('the replica has it', async () => (await replica.cli('xlen', '{sse}:log').catch(() => '')) === '1');
    link.cut();
    const lost = offsetOf(await expect(204, a, 'POST', 's', 'lost '));
    await Promise.all([master, a, b].map((each) => each.kill()));
    await replica.cli('replicaof', 'no', 'one');
    await a.start();
    const after = offsetOf(await expect(204, a, 'POST', 's', 'after '));
    await expect(204, a, 'POST', 's', 'last');
    await b.start();
    for (const node of [a, b]) {
      await expect(410, node, 'GET', `s?offset=${lost}`);
      assert.equal(await contentOf(node, 's', kept), 'after last');
      assert.equal(await contentOf(node, 's', after), 'last');
      assert.equal(await contentOf(node, 's'), 'kept after last');
    }
  },
  { seconds: 60 },
);

everywhere(
  'a starting node recovers a stream whose beginning the log has evicted',
  async (_stage, [a, b], { storage }) => {
    const end = offsetOf(await expect(201, a, 'PUT', 's', 'old'));
    const body = `{"channel":"flood","data":"${'x'.repeat(1000)}"}\n`.repeat(200);
    const resumeEviction = await storage.delayEviction?.();
    for (let i = 0; i < 60; i += 1) await call(a, 'POST', '/publish', { body, headers: ndjson });
    if (resumeEviction) {
      await pause(700); // the nodes first check the log, and find that nothing has been evicted
      await resumeEviction();
      await storage.evictedTo('4MiB');
    }
    await pause(3000);
    await b.restart();
    const statuses = await Promise.all([a, b].map(async (node) => (await ask(node, 'HEAD', 's')).status));
    assert.deepEqual(statuses, [200, 200]);
    await expect(204, b, 'POST', 's', 'new');
    assert.equal(await contentOf(b, 's', end), 'new');
  },
  { where: { hasServer: true }, retain: '4MiB' },
);

scenario('each kind of line break starts a data line, and a following space is preserved', async (stage) => {
  const node = await stage.node(durable());
  await expect(201, node, 'PUT', 's', ' a\r\nb\r c\n\nd\r', closed);
  const { body } = await expect(200, node, 'GET', 's?offset=-1&live=sse');
  assert.equal(body.split('\n\n')[0], 'event: data\ndata:  a\ndata:b\ndata:  c\ndata:\ndata:d\ndata:');
});
