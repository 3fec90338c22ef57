// The plugin `durable` as a part of the node: its channels, rights, HTTP/2, limits, and what outlives what.
import assert from 'node:assert/strict';
import { diskNode, folder, prepareDisk, range } from '../../harness/disk.mjs';
import { ask, closed, contentOf, durable, everywhere, expect, forkOf, keptStreams } from '../../harness/durable.mjs';
import { offsetOf, producer } from '../../harness/durable.mjs';
import { put, readAll, shown } from '../../harness/runs.mjs';
import { call, json, publish, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { freePort } from '../../harness/node.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { parseBlock } from '../../harness/stream.mjs';
import { bearer, newToken, timeIn, TokenFile } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const modes = ['', '&live=long-poll', '&live=sse'];
const live = (stage, node, name, offset = '-1') =>
  stage.subscribe(node, `/v1/stream/${name}?offset=${offset}&live=sse`, { raw: true });
const datasOf = (blocks) => blocks.filter(({ event }) => event === 'data').map(({ data }) => data);
const lastControl = (blocks) => JSON.parse(blocks.findLast(({ event }) => event === 'control').data);

everywhere('a stream is a channel that an EventSource reads to its end', async (stage, [a, b, c]) => {
  for (const [name, last] of [
    ['apart', ''],
    ['together', 'three'],
  ]) {
    const early = await stage.subscribe(b, `/subscribe/${name}`);
    await expect(201, a, 'PUT', name, 'one');
    await expect(204, c, 'POST', name, 'two\nlines');
    // Until `b` knows the stream, it would store the event before it detects the conflict.
    await until('the stream on b', () => shown(early).includes('one'));
    assert.equal((await call(b, 'POST', `/publish/${name}`, { body: 'x', headers: text })).status, 409);
    for (const query of ['', '?new=true']) assert.equal((await put(c, `/publish/${name}${query}`, 'x')).status, 409);
    await expect(204, a, 'POST', name, last, closed);
    await early.end();
    const expected = ['one', 'two\nlines', last, '[done]'].filter(Boolean);
    assert.deepEqual(shown(early), expected);
    assert.deepEqual(shown(await readAll(stage, c, `/subscribe/${name}`)), expected);
    const lastEventId = early.events.findLast(({ id }) => id).id;
    assert.equal((await stage.subscribe(a, `/subscribe/${name}`, { lastEventId })).status, 204);
    assert.equal(await contentOf(b, name), `onetwo\nlines${last}`);
  }
  await publish(a, '/publish/plain', { data: 1 });
  await expect(409, a, 'PUT', 'plain');
});

scenario('each request needs its own permission, and a fork also needs to read its source', async (stage) => {
  const names = ['subscribe', 'publish', 'end', 'admin'];
  const keys = await Promise.all(names.map((right) => newToken({ [right]: 's*' })));
  const forker = await newToken({ publish: 'fork*', subscribe: 's1' });
  const token = { file: new TokenFile(stage, ...keys, forker).path };
  const node = await stage.node(durable({ auth: ['token'], token }));
  const as = Object.fromEntries(names.map((right, i) => [right, bearer(keys[i].token)]));
  const only = async (right, status, method, name, body, headers) => {
    await expect(401, node, method, name, body, headers);
    const others = names.filter((each) => each !== right && !(right === 'end' && each === 'publish'));
    for (const other of others) await expect(403, node, method, name, body, { ...headers, ...as[other] });
    await expect(status, node, method, name, body, { ...headers, ...as[right] });
  };
  for (const name of ['s1', 's2']) await only('publish', 201, 'PUT', name, 'a');
  await only('publish', 204, 'POST', 's1', 'b');
  await only('publish', 204, 'POST', 's2', 'b', closed);
  await only('end', 204, 'POST', 's1', '', closed);
  await expect(204, node, 'POST', 's1', '', { ...closed, ...as.publish });
  for (const mode of modes) await only('subscribe', 200, 'GET', `s1?offset=-1${mode}`);
  await only('subscribe', 200, 'HEAD', 's1');
  await expect(403, node, 'PUT', 's3', '', { ...forkOf('s1'), ...as.publish });
  await expect(403, node, 'PUT', 'fork2', '', { ...forkOf('s2'), ...bearer(forker.token) });
  await expect(201, node, 'PUT', 'fork1', '', { ...forkOf('s1'), ...bearer(forker.token) });
  await only('admin', 204, 'DELETE', 's2');
});

scenario('all methods and live reads work over HTTP/2', async (stage) => {
  const session = await connect(stage, await stage.node(durable()));
  const path = '/v1/stream/s';
  const send = (method, body, headers) => request(session, method, path, { body, headers: { ...text, ...headers } });
  assert.equal((await send('PUT', 'one')).status, 201);
  const events = request(session, 'GET', `${path}?offset=-1&live=sse`);
  const poll = request(session, 'GET', `${path}?live=long-poll&offset=${offsetOf(await send('HEAD'))}`);
  assert.equal((await send('POST', 'two', closed)).status, 204);
  assert.deepEqual([(await poll).body, (await poll).headers['stream-closed']], ['two', 'true']);
  const blocks = (await events).body.split('\n\n').map(parseBlock);
  assert.deepEqual([datasOf(blocks), lastControl(blocks).streamClosed], [['one', 'two'], true]);
  const all = await send('GET');
  assert.equal(all.body, 'onetwo');
  assert.equal((await send('GET', undefined, { 'if-none-match': all.headers.etag })).status, 304);
  assert.deepEqual([(await send('DELETE')).status, (await send('HEAD')).status], [204, 404]);
});

everywhere(
  'evicted data causes 410 or a gap, except for a reader at the end',
  async (stage, [a, b, c]) => {
    const first = await expect(201, a, 'PUT', 's', 'first');
    const second = await expect(204, a, 'POST', 's', 'second');
    const idle = offsetOf(await expect(201, a, 'PUT', 'idle', 'first'));
    const waiting = await live(stage, c, 'idle', idle);
    // Another stream fills the log and the memory. Forks change `s` meanwhile, so the log has what it is.
    const big = 'x'.repeat(100_000);
    await expect(201, a, 'PUT', 'other');
    for (const n of range(1, 40)) {
      await expect(204, a, 'POST', 'other', big);
      if (n % 4 === 0) await expect(201, a, 'PUT', `fork${n}`, '', forkOf('s'));
    }
    await until('the first appends are dropped', async () => (await ask(b, 'GET', 's')).status === 410);
    for (const mode of modes) await expect(410, b, 'GET', `s?offset=${offsetOf(first)}${mode}`);
    await expect(204, b, 'GET', `s?offset=${offsetOf(second)}&live=long-poll`);
    await expect(204, b, 'GET', `idle?offset=${idle}&live=long-poll`);
    await expect(204, a, 'POST', 'idle', 'second', closed);
    await waiting.end();
    assert.deepEqual([datasOf(waiting.blocks), await contentOf(b, 'idle', idle)], [['second'], 'second']);
    const reader = await live(stage, c, 's', offsetOf(second));
    await expect(204, a, 'POST', 's', 'third', closed);
    await reader.end();
    assert.deepEqual(datasOf(reader.blocks), ['third']);
    assert.equal(await contentOf(b, 's', offsetOf(second)), 'third');
    assert.deepEqual(shown(await readAll(stage, b, '/subscribe/s')), ['gap', 'third', '[done]']);
  },
  {
    config: { history: { budget: '1MiB' }, stream: { backlog_bytes: '1KiB' }, durable: { long_poll: '2s' } },
    retain: '2MiB',
  },
);

everywhere(
  'data that was evicted from memory is read from the log',
  async (stage, [a, b], { transport }) => {
    const assertKept = await keptStreams(a);
    const parts = range(1, 30).map((n) => `${n}`.padEnd(100_000, 'x'));
    await expect(201, a, 'PUT', 'big');
    for (const part of parts) await expect(204, a, 'POST', 'big', part);
    const pages = await b.metric('sse_log_pages_total');
    assert.ok((await contentOf(b, 'big')) === parts.join(''));
    if (!transport.clustered) assert.ok((await b.metric('sse_log_pages_total')) > pages);
    await expect(204, a, 'POST', 'big', '', closed);
    const { blocks } = await readAll(stage, b, '/v1/stream/big?offset=-1&live=sse', { raw: true });
    assert.ok(datasOf(blocks).join('') === parts.join(''));
    await assertKept(b);
  },
  { where: { persistent: true }, config: { history: { budget: '1MiB' }, grow: { max_bytes: '1KiB' } } },
);

everywhere(
  'producers, closed states, expiry times and forks survive a restart',
  async (stage, [node]) => {
    const assertKept = await keptStreams(node);
    await node.kill();
    await assertKept(await node.start());
  },
  { where: { persistent: true } },
);

everywhere(
  'the node logs the lifetime of streams at startup, and rejects a longer TTL',
  async (stage, [node], { transport }) => {
    const limit = transport.persistent ? `transport ${transport.plugin} .* after 1h` : 'only in memory';
    await node.logged(new RegExp(`protocol-keeps.*${limit}`));
    assert.match((await expect(400, node, 'PUT', 's', '', { 'stream-ttl': 3601 })).body, /at most 3600 s/);
    await expect(400, node, 'PUT', 's', '', { 'stream-expires-at': timeIn(3700) });
    await expect(201, node, 'PUT', 's', '', { 'stream-ttl': 3600 });
  },
  { config: { durable: { max_age: '1h' } }, options: { max_age: '1h' } },
);

scenario('without a log, durable.max_age and grow.max_bytes limit a stream', async (stage) => {
  const limits = { durable: { max_age: '5s' }, grow: { max_bytes: '4KiB' }, stream: { backlog_bytes: '1KiB' } };
  const node = await stage.node(durable(limits));
  await expect(201, node, 'PUT', 's');
  const answers = [];
  while (answers.length < 10) answers.push(await expect(204, node, 'POST', 's', 'x'.repeat(1000)));
  assert.equal((await contentOf(node, 's', offsetOf(answers[8]))).length, 1000);
  await until('the first appends are dropped', async () => (await ask(node, 'GET', 's')).status === 410);
  await until('the stream is gone', async () => (await ask(node, 'HEAD', 's')).status === 404);
  await expect(201, node, 'PUT', 's');
});

scenario('relay: configured peers prevent startup, and a peer that appears later blocks writes', async (stage) => {
  const http = { port: await freePort() };
  const hosts = { peers: [`127.0.0.1:${http.port}`] };
  await assert.rejects(stage.node(durable({ hosts })), /nats or redis.*hosts\.peers/);
  const node = await stage.node(durable({ http }));
  await expect(201, node, 'PUT', 's', 'one');
  await expect(201, node, 'PUT', 'source', 'one');
  await expect(201, node, 'PUT', 'fork', '', { ...forkOf('source'), 'stream-ttl': '1' });
  await expect(204, node, 'DELETE', 'source');
  const other = await stage.node({ node: { name: 'other' }, hosts });
  await node.logged(/protocol-needs-order.*nats or redis/);
  for (const method of ['POST', 'PUT', 'DELETE']) await expect(503, node, method, method === 'PUT' ? 'new' : 's', 'x');
  await until('the fork has expired', async () => (await ask(node, 'HEAD', 'fork')).status === 404);
  await expect(503, node, 'PUT', 'source', 'the old one cannot be erased now');
  assert.equal(await contentOf(node, 's'), 'one');
  await other.stop();
  await until('changes are taken again', async () => (await ask(node, 'POST', 's', 'two')).status === 204, 20000);
});

scenario('requests beyond the limits are rejected', async (stage) => {
  const node = await stage.node(durable({ limits: { body: '1KiB' } }));
  await expect(201, node, 'PUT', 'f0', 'x'.repeat(1024));
  for (const method of ['PUT', 'POST']) await expect(413, node, method, 'f0', 'x'.repeat(1025));
  for (const [length, refusal] of [
    [257, 400],
    [256, 0],
  ]) {
    const long = 'x'.repeat(length);
    await expect(refusal || 201, node, 'PUT', 'typed', '', { 'content-type': long });
    await expect(refusal || 200, node, 'POST', 'f0', 'x', producer(long, 0));
    await expect(refusal || 204, node, 'POST', 'f0', 'x', { 'stream-seq': long });
  }
  for (const n of range(1, 33)) await expect(n <= 32 ? 201 : 400, node, 'PUT', `f${n}`, 'y', forkOf(`f${n - 1}`));
  assert.equal(await contentOf(node, 'f32'), 'x'.repeat(1026) + 'y'.repeat(32));
  await expect(201, node, 'PUT', 'json', '', json);
  await expect(400, node, 'POST', 'json', '['.repeat(1000), json);
  await expect(404, node, 'PUT', '__ds/subscriptions/a');
  await expect(405, node, 'PATCH', 'f0');
});

scenario('a stream with 1 MiB of producers rejects a new producer, but accepts a fork', async (stage) => {
  const node = await stage.node(durable());
  const session = await connect(stage, node);
  await expect(201, node, 'PUT', 's');
  const name = (n) => `${n}`.padEnd(256, 'p');
  const post = (n) =>
    request(session, 'POST', '/v1/stream/s', { body: 'x', headers: { ...text, ...producer(name(n), 0) } });
  let count = 0;
  while (count < 4000 && (await Promise.all(range(count, count + 49).map(post))).at(-1).status === 200) count += 50;
  assert.ok(count >= 2800 && count < 2900, `${count} producers`);
  await expect(429, node, 'POST', 's', 'x', producer('new', 0));
  await expect(200, node, 'POST', 's', 'x', producer(name(0), 1));
  await expect(201, node, 'PUT', 'fork', '', forkOf('s'));
});

everywhere(
  'a slow reader blocks no others, and receives all data',
  async (stage, [node]) => {
    await expect(201, node, 'PUT', 's');
    let reader = await live(stage, node, 's');
    reader.response.pause();
    const parts = range(1, 80).map((n) => `${n}`.padEnd(100_000, 'x'));
    for (const part of parts) await expect(204, node, 'POST', 's', part);
    await expect(204, node, 'POST', 's', '', closed);
    reader.response.resume();
    const got = [];
    for (;;) {
      await reader.end();
      got.push(
        ...datasOf(
          reader.blocks.slice(
            0,
            reader.blocks.findLastIndex(({ event }) => event === 'control'),
          ),
        ),
      );
      const { streamClosed, streamNextOffset } = lastControl(reader.blocks);
      if (streamClosed) break;
      reader = await live(stage, node, 's', streamNextOffset);
    }
    assert.deepEqual(
      got.map((data) => parseInt(data, 10)),
      range(1, 80),
    );
  },
  { where: { hasServer: false } },
);

scenario('a draining node ends its reads with their offsets', async (stage) => {
  const node = await diskNode(stage, durable());
  const offset = offsetOf(await expect(201, node, 'PUT', 's', 'one'));
  const reader = await live(stage, node, 's');
  const poll = ask(node, 'GET', `s?offset=${offset}&live=long-poll`);
  await until('both read', async () => (await node.status()).totals.subscribers === 2);
  assert.equal((await node.stop()).code, 0);
  await reader.end();
  assert.deepEqual(
    reader.events.map(({ event }) => event),
    ['data', 'control'],
  );
  assert.deepEqual([reader.complete, lastControl(reader.blocks).streamClosed], [true, undefined]);
  assert.deepEqual([(await poll).status, offsetOf(await poll)], [204, offset]);
  await expect(204, await node.start(), 'POST', 's', 'two');
  assert.equal(await contentOf(node, 's', offset), 'two');
});

released(
  'disk: it opens a file with streams, without a gap',
  async (stage, release) => {
    const disk = { path: folder(stage) };
    const node = await diskNode(stage, durable({ disk }));
    const assertKept = await keptStreams(node);
    await node.stop();
    const old = await (await prepareDisk(stage, { disk }, release.options)).start();
    const reader = await stage.subscribe(old, '/subscribe/open', { lastEventId: 'earliest' });
    await publish(old, '/publish/other', { data: 1 });
    assert.deepEqual(await reader.take(3), ['a', 'b', 'c']);
    await old.stop();
    assert.deepEqual(shown(reader), ['a', 'b', 'c']);
    await assertKept(await node.start());
  },
  { only: (release) => release.has('transport-disk') },
);

scenario('a small append of JSON is rejected if strict parsers would reject it', async (stage) => {
  const node = await stage.node({ protocol: ['durable'] });
  await expect(201, node, 'PUT', 'j', '', json);
  for (const body of ['1e999', '[1E+400]', '9'.repeat(400), '"\\ud800"', '"\\uDC00x"'])
    await expect(400, node, 'POST', 'j', body, json);
  for (const body of ['1e-999', '"e1234"', '"\\ud83d\\ude00"', `${'['.repeat(99)}${']'.repeat(99)}`])
    await expect(204, node, 'POST', 'j', body, json);
});
