// The sources, errors and large events of `respond`, also with released pages, backends and nodes.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { PassThrough } from 'node:stream';
import { mock } from 'node:test';
import { createParser } from 'eventsource-parser';
import OpenAI from 'openai';
import { resumableFetch } from '../js/src/fetch/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { onEachTransport } from '../../tests/harness/cluster.mjs';
import { released } from '../../tests/harness/released.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { serve, urlOf } from './library.mjs';
import { llmClients } from './llm_clients.mjs';

const slow = { seconds: 120 };
const streamType = { 'content-type': 'text/event-stream' };
const imageEvent = (bytes) => `event: image\ndata: ${randomBytes(bytes).toString('base64')}\n\n`;

/** Returns the `fetch` of a page whose backend responds with `source`. */
function pageOf(node, source, { page = resumableFetch, Backend = Client, writeTo = node, ...options } = {}) {
  const fetch = () => new Backend(urlOf(writeTo)).respond('runs/', source, { onError() {}, ...options });
  return page({ node: urlOf(node), fetch });
}

const read = async (...args) => (await pageOf(...args)('/chat')).text();

function parse(text) {
  const events = [];
  createParser({ onEvent: ({ event, data }) => events.push([event, data]) }).feed(`${text}\n`);
  return events;
}

scenario('a plain object with only SSE fields is an event in respond, but not in write', async (stage) => {
  const node = await stage.node();
  const events = [
    { event: 'token', data: 'a\r\rb', id: '1' },
    { event: 'values', data: { n: 1 } },
  ];
  const others = [{ data: 1 }, { event: 'a' }, { event: 1, data: 1 }, { event: 'a', data: 1, name: 'b' }];
  const asData = (objects) => objects.map((object) => [undefined, JSON.stringify(object)]);
  const expected = [['token', 'a\n\nb'], ['values', '{"n":1}'], ...asData(others)];
  assert.deepEqual(parse(await read(node, [...events, ...others])), expected);
  await new Client(urlOf(node)).write('run', events, { format: 'events' });
  assert.deepEqual(parse(await (await pageOf(node).resume('run')).text()), asData(events));
});

scenario(
  'a source without usable events ends as lost, and both sides learn the cause',
  async (stage) => {
    const node = await stage.node();
    const event = { event: 'a', data: 'b' };
    function* endless() {
      for (yield 'data: '; ;) yield 'x'.repeat(1 << 20);
    }
    for (const [source, message] of [
      [[], /without an event.*disconnects.*caught an error/],
      [[': ping\n\n'], /without an event/],
      [['secret'], /got other text$/],
      [['secret', event], /got other text$/],
      [['secret', '\n\n'], /got other text$/],
      [['secret', '\n\n', event], /got other text$/],
      [[event, 'secret', '\n\n'], /got other text$/],
      [[event, '[DONE]'], /got other text$/],
      [[{ event: 'a\ndata: b', data: 'c' }], /without line breaks/],
      [[imageEvent(1 << 20).trim()], /in the middle of an event/],
      [endless, /at most 32 MiB/],
    ]) {
      let logged;
      await assert.rejects(read(node, source, { onError: (error) => (logged = error) }), { name: 'Lost', message });
      assert.match((await until('the error is logged', () => logged)).message, message);
    }
    await new Client(urlOf(node)).write('empty', [], { format: 'events' });
    assert.equal(await (await pageOf(node).resume('empty')).text(), '');
  },
  slow,
);

scenario("a model's error keeps its status and class, but not its body or other headers", async (stage) => {
  const node = await stage.node();
  const headers = { 'retry-after': '7', organization: 'secret' };
  const baseURL = urlOf(await serve(stage, (_, response) => response.writeHead(429, headers).end('secret')));
  const route = async (_, sendTo) =>
    new Client(urlOf(node)).respond('runs/', await fetch(baseURL), { sendTo, onError() {} });
  const reply = await fetch(urlOf(await serve(stage, route)));
  assert.deepEqual([reply.status, reply.headers.get('retry-after')], [429, '7']);
  assert.doesNotMatch(`${[...reply.headers]} ${await reply.text()}`, /secret/);

  const model = () =>
    new OpenAI({ baseURL, apiKey: 'unused', maxRetries: 0 }).chat.completions.create({ stream: true });
  const lost = { name: 'Lost', status: 429, message: /\(status 429\)$/ };
  await assert.rejects(read(node, model), { ...lost, errorType: 'RateLimitError' });
  const pending = Promise.withResolvers();
  const response = await pageOf(node, pending.promise)('/chat');
  pending.resolve(fetch(baseURL));
  await assert.rejects(response.text(), { ...lost, errorType: 'ResponseError' });
});

scenario("the page receives the headers of a route's own response, but not those of a fetched one", async (stage) => {
  const node = await stage.node();
  const headers = { ...streamType, 'chat-id': '7' };
  const model = urlOf(await serve(stage, (_, response) => response.writeHead(200, headers).end('data: a\n\n')));
  for (const [source, id] of [
    [new Response('data: a\n\n', { headers }), '7'],
    [await fetch(model), null],
  ]) {
    const response = await pageOf(node, source)('/chat');
    assert.deepEqual([response.headers.get('chat-id'), await response.text()], [id, 'data: a\n\n']);
  }
});

scenario("a route's own error keeps the headers that a page on another origin needs to read it", async (stage) => {
  const events = new Client(urlOf(await stage.node()));
  const cors = { 'access-control-allow-origin': '*', 'access-control-expose-headers': 'retry-after', vary: 'origin' };
  const headers = { ...cors, organization: 'secret' };
  const model = urlOf(await serve(stage, (_, response) => response.writeHead(429, headers).end()));
  for (const [source, kept] of [
    [new Response('', { status: 429, headers }), cors],
    [await fetch(model), {}],
  ]) {
    const reply = await events.respond('runs/', source, { onError() {} });
    assert.deepEqual(Object.fromEntries([...reply.headers].filter(([name]) => name in headers)), kept);
  }
});

scenario('a stop closes a Node.js stream while its model is silent', async (stage) => {
  const events = new Client(urlOf(await stage.node()));
  const [stream, onError, finished] = [new PassThrough(), mock.fn(), Promise.withResolvers()];
  const { channel } = await events.respond('runs/', stream, { onError, waitUntil: finished.resolve });
  await events.stop(channel);
  await finished.promise;
  assert.deepEqual([stream.destroyed, onError.mock.callCount()], [true, 0]);
});

scenario('unknown fields of an encoded stream are ignored, as an SSE parser ignores them', async (stage) => {
  const source = ['keepalive\n\n', 'trace: 1\ndata: a\n\n', 'keepalive\n\n'];
  assert.equal(await read(await stage.node(), source), 'data: a\n\n');
});

scenario('mistakes with a Node.js response and with the URL are named', async (stage) => {
  const warn = mock.method(console, 'warn', () => {});
  stage.defer(() => warn.mock.restore());
  const node = await stage.node();
  const events = new Client(urlOf(node));
  let begun;
  await fetch(urlOf(await serve(stage, (_, response) => (begun = response.end()))));
  await assert.rejects(events.respond('runs/', begun), /pass that as the option sendTo/);
  await assert.rejects(events.respond('runs/', [], { sendTo: begun }), /has already begun/);
  const reply = await events.respond('runs/', ['data: a\n\n']);
  assert.match(JSON.stringify(reply), /sendTo: res/);
  assert.equal(await (await pageOf(node).resume(reply.channel)).text(), 'data: a\n\n');

  const mistaken = new Client(`${urlOf(node)}/publish/`);
  assert.match(warn.mock.calls.at(-1).arguments[0], /remove \/publish/);
  for (const call of [() => mistaken.publish('a', 1), () => mistaken.subscribe('a').next()]) {
    await assert.rejects(call, { name: 'Refused', message: /remove \/publish/ });
  }
});

scenario(
  'split events are exact with any line ending, character and chunk size',
  async (stage) => {
    const node = await stage.node({ limits: { body: '4KiB' } });
    const contents = ['a', `x${'🙂'.repeat(1500)}`, '\n'.repeat(1500), ' '.repeat(5000), 'é \n'.repeat(999), ''];
    const text = contents.map((data, n) => `event: e${n}\ndata: ${data.replaceAll('\n', '\ndata: ')}\n\n`).join('');
    for (const [ending, size] of [
      ['\n', 1],
      ['\r\n', 1],
      ['\r\n', 1e6],
      ['\r', 7],
    ]) {
      const bytes = Buffer.from(text.replaceAll('\n', ending));
      const chunks = Array.from({ length: bytes.length / size + 1 }, (_, n) =>
        bytes.subarray(n * size, (n + 1) * size),
      );
      assert.equal(await read(node, chunks, { maxEventBytes: 4096 }), text);
    }
  },
  slow,
);

onEachTransport(
  'an image of 10 MiB arrives with the default settings',
  async (stage, nodes) => {
    const source = ['data: a\n\n', imageEvent(10 << 20), 'data: b\n\n'];
    assert.ok((await read(nodes.at(-1), source, { writeTo: nodes[0] })) === source.join(''));
  },
  { ...slow, where: process.env.SSE_WHOLE ? {} : { plugin: ['relay'] } },
);

const hasRespond = (release) => release.sourceHash('clients/js/src/server/respond.mjs');
const importFrom = (release, name) => import(`${release.sources('clients/js/src')}/${name}/index.mjs`);

released(
  "a released page, backend or node works with today's other two",
  async (stage, release) => {
    const [node, oldNode] = await Promise.all([stage.node(), stage.node({}, release.options)]);
    const { resumableFetch: page } = await importFrom(release, 'fetch');
    const { Client: Backend } = await importFrom(release, 'server');
    const failing = () => Promise.reject(new RangeError());
    for (const [target, options, bytes] of [
      [node, { page }, 780_000],
      [node, { Backend }, 780_000],
      [oldNode, {}, 2e6],
    ]) {
      const source = ['data: a\n\n', imageEvent(bytes)];
      assert.ok((await read(target, source, options)) === source.join(''));
      await assert.rejects(read(target, failing, options), { name: 'Lost', message: /RangeError$/ });
    }
    assert.equal((await pageOf(node, new Response('', { status: 429 }), { page })('/chat')).status, 429);
  },
  { ...slow, only: hasRespond },
);

released(
  'each LLM client in a page that cannot join a split event reports an error',
  async (stage, release) => {
    const log = mock.method(console, 'error', () => {});
    stage.defer(() => log.mock.restore());
    const node = await stage.node();
    const { resumableFetch: page } = await importFrom(release, 'fetch');
    for (const [name, client] of Object.entries(llmClients)) {
      const source = () => client.blocks(['x'.repeat(2e6)], ['{}']);
      const readWith = (options) => client.read(urlOf(node), pageOf(node, source, options), () => {});
      assert.equal((await readWith({})).text.length, 2e6);
      await assert.rejects(readWith({ page }), /a large event was split|JSON/, name);
    }
  },
  { ...slow, only: (release) => hasRespond(release) && !release.sourceHash('clients/js/src/fetch/split_events.mjs') },
);
