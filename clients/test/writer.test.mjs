// The behavior of `write` that is specific to the JavaScript SDK. scenes.mjs has what all SDKs share.
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { Proxy } from '../../tests/harness/proxy.mjs';
import { has, isIn, put, readAll, shown, stop } from '../../tests/harness/runs.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { Client, Refused, Stopped, Unavailable } from '../js/src/server/index.mjs';
import { urlOf } from './library.mjs';

const options = { writerTimeout: 600 };
const textAt = async (stage, node) => shown(await readAll(stage, node, '/subscribe/c')).join('');

/** A source that the test feeds through `chunks`, a stream controller. */
function manualSource() {
  const source = { isCancelled: false };
  source.stream = new ReadableStream({
    start: (controller) => void (source.chunks = controller),
    cancel: () => void (source.isCancelled = true),
  });
  return source;
}

/** A client whose requests pass through `intercept(url, call)`, which may return a response instead of the node's. */
function clientOf(node, intercept) {
  return new Client(urlOf(node), { fetch: async (url, call) => (await intercept(url, call)) ?? fetch(url, call) });
}

scenario('a rejected run does not call a function, and cancels a stream that has begun', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/c', 'earlier');
  const client = new Client(urlOf(node));
  await assert.rejects(
    client.write('c', () => assert.fail('the model was called')),
    Refused,
  );
  await assert.rejects(client.write('c', Promise.reject(new Error('the model has failed'))), Refused);
  const source = manualSource();
  await assert.rejects(client.write('c', source.stream), Refused);
  await until('the stream is cancelled', () => source.isCancelled);
});

scenario('a source that is already running loses nothing while the run is being opened', async (stage) => {
  const node = await stage.node();
  const input = new PassThrough();
  // An interface emits its lines whether or not anybody listens. The output of a child process can be lost too.
  const lines = createInterface({ input });
  const client = clientOf(node, async () => {
    await setImmediate();
    if (!input.writableEnded) input.end('a\nb\n');
  });
  async function* upperCase() {
    if (input.readableEnded) return; // the loop would wait forever
    for await (const line of lines) yield line.toUpperCase();
  }
  await client.write('c', upperCase(), options);
  assert.equal(await textAt(stage, node), 'AB[done]');
});

scenario('a stream that fails while the run is being opened does not crash the process', async (stage) => {
  const node = await stage.node();
  const source = new PassThrough();
  const client = clientOf(node, async () => {
    await setImmediate();
    source.destroy(new RangeError('no such file'));
  });
  await assert.rejects(client.write('c', source, options), RangeError);
  assert.equal(await textAt(stage, node), '[lost]');
});

scenario('an open run is retried often enough to find an upgraded node behind a load balancer', async () => {
  const delays = [];
  const fetch = async (_, { body }) => {
    if (body.length === 0 || delays.length === 5) return Response.json({ bytes: delays.length === 5 ? 1 : 0 });
    return Response.json({ detail: 'end: expected true or false' }, { status: 400 });
  };
  const client = new Client('http://127.0.0.1:8080', { fetch, onRetry: ({ delay }) => delays.push(delay) });
  await client.write('c', ['a'], { window: 0, retryTimeout: 600 });
  assert.equal(delays.length, 5);
  assert.ok(Math.max(...delays) <= 0.5, `${delays}`);
});

scenario('the chunks of one window share a request, and arrive before it ends', async (stage) => {
  const node = await stage.node();
  const urlsWithChunks = [];
  const client = clientOf(node, (url, { body }) => void (body.length !== 0 && urlsWithChunks.push(url)));
  const source = manualSource();
  const written = client.write('c', source.stream, { ...options, window: 200 });
  for (const count of [1, 2, 3]) {
    source.chunks.enqueue('x');
    await has(node, 'c', count);
  }
  assert.equal(urlsWithChunks.length, 1);
  source.chunks.close();
  assert.equal((await written).bytes, 3);
  assert.ok(urlsWithChunks.every((url) => url.includes('end=pause')));
});

scenario('with a window of 0, no request is streamed', async (stage) => {
  const node = await stage.node();
  const client = clientOf(node, (_, { body }) => (body.getReader ? new Response('', { status: 411 }) : undefined));
  const source = manualSource();
  const written = client.write('c', source.stream, { ...options, window: 0 });
  source.chunks.enqueue('x');
  await has(node, 'c', 1);
  source.chunks.close();
  await written;
});

scenario('a run whose source is silent notices a stop', async (stage) => {
  const node = await stage.node();
  const source = manualSource();
  const stopped = assert.rejects(new Client(urlOf(node)).write('c', source.stream, options), Stopped);
  await isIn(node, 'c', 'growing');
  await stop(node, 'c');
  await stopped;
  await until('the stream is cancelled', () => source.isCancelled);
});

scenario('a last line without a line break is stored when the run is completed', async (stage) => {
  const node = await stage.node();
  await new Client(urlOf(node)).write('c', [Buffer.from('1\n2')], { ...options, format: 'json' });
  assert.equal(await textAt(stage, node), '12[done]');
});

scenario('a token that expires during a request is replaced', async (stage) => {
  const node = await stage.node();
  const rejections = [new Response('{}', { status: 401 })];
  const client = clientOf(node, (_, { body }) => (body.length === 0 ? undefined : rejections.pop()));
  await client.write('c', ['a'], options);
  assert.equal(await textAt(stage, node), 'a[done]');
});

scenario('a run fails after its retry timeout if it can be opened but not written', async (stage) => {
  const node = await stage.node();
  const dropChunks = (_, { body }) => (body.length === 0 ? undefined : Promise.reject(new Error('reset')));
  await assert.rejects(clientOf(node, dropChunks).write('c', ['a'], { retryTimeout: 0.5 }), Unavailable);
});

scenario(
  'a run over a slow link is sent in smaller requests',
  async (stage) => {
    const node = await stage.node();
    const proxy = await Proxy.to(node);
    stage.defer(() => proxy.close());
    // 40 kB per second: a request of the full size takes longer than its timeout.
    proxy.throttle((bytes) => bytes / 40);
    const text = 'x'.repeat(300_000);
    await new Client(urlOf(proxy)).write('c', [text], options);
    assert.equal(await textAt(stage, node), `${text}[done]`);
  },
  { seconds: 60 },
);
