// The chat transport with large messages, slow links, several nodes, other environments and mistakes.
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../tests/harness/cluster.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { transports } from '../../tests/harness/transports.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { ChatChannel } from '../js/src/ai/channel.mjs';
import { ClusterTransport, writeAnswer } from '../js/src/ai/index.mjs';
import { ResponseReader } from '../js/src/ai/reader.mjs';
import { ChatSession } from '../js/src/ai/session.mjs';
import { kSilenceMs } from '../js/src/server/exchange.mjs';
import { Client } from '../js/src/server/index.mjs';
import { Site, message, sdks, start, toolCall, words } from './chat_site.mjs';
import { testNode, urlOf } from './library.mjs';

const siteOf = async (stage, config) => new Site(stage, await (config ? stage.node(config) : testNode(stage)));
const sourceOf = (chunks) => () => ReadableStream.from(chunks);
const request = { messages: [message('user', 'q')] };

function replace(stage, object, name, value) {
  const original = Object.getOwnPropertyDescriptor(object, name);
  Object.defineProperty(object, name, { value, configurable: true });
  stage.defer(() => (original ? Object.defineProperty(object, name, original) : delete object[name]));
}

function warningsOf(stage) {
  const warn = mock.fn();
  replace(stage, console, 'warn', warn);
  return () => warn.mock.calls.map((call) => call.arguments[0]).join('\n');
}

scenario('an image and a tool result of 5 MB arrive unchanged with the default limits', async (stage) => {
  const site = await siteOf(stage);
  const chunks = [
    { type: 'file', mediaType: 'image/png', url: `data:image/png;base64,${'A'.repeat(5e6)}` },
    { type: 'tool-output-available', toolCallId: 'X', output: '"\\\n€😀'.repeat(400_000) },
  ];
  const stream = await site.transport().sendMessages({ chatId: 'c', ...request });
  site.responses[0].say(chunks);
  site.responses[0].stream.close();
  assert.ok(JSON.stringify(await Array.fromAsync(stream)) === JSON.stringify(chunks));
});

scenario('maxEventBytes adapts chunks and prompts to a lower limits.body', async (stage) => {
  const site = await siteOf(stage, { limits: { body: '2KiB' } });
  site.writeOptions = { maxEventBytes: 2048 };
  site.saved = [message('user', '€'.repeat(1500), 'q')];
  await site.transport().sendMessages({ chatId: 'c', messages: site.saved });
  site.responses[0].say(start('a'), words('€😀'.repeat(3000)));
  await site.open([], site.transport({ load: site.load })).shows('<1500>|<9000>|streaming');
});

scenario('a page stops buffering a chunk whose fragments never end', async () => {
  const fragment = 'x'.repeat(1 << 20);
  let number = 0;
  async function* events() {
    while (number < 640) yield { data: `["r",${number++},{},{"fragment":"${fragment}","more":true}]` };
  }
  const reader = new ResponseReader({ events }, 'r');
  await assert.rejects(Array.fromAsync(reader.chunks()), /load the saved messages/);
  assert.equal(number, 66);
});

scenario('a reload in a response above grow.max_bytes shows it once it is saved', async (stage) => {
  const site = await siteOf(stage, { grow: { max_bytes: '64KiB' } });
  const { tab, response } = await site.streaming();
  tab.leave();
  for (let n = 0; n < 64; n += 1) response.say({ type: 'data-screen', id: 's', data: 'x'.repeat(10_000) });
  response.say(words('two'));
  const lastEvent = async () => (await fetch(`${site.node}/events?channel=c&last=1`)).text();
  await until('the beginning is evicted', async () => (await lastEvent()).includes('two'));
  site.saved = [message('user', 'q')];
  const [reloaded, withoutLoad] = [site.open([], site.transport({ load: site.load })), site.open(await site.load())];
  for (const each of [reloaded, withoutLoad]) await each.shows('q|submitted');
  site.saved.push(message('assistant', 'onetwo', 'a'));
  response.stream.close();
  await reloaded.shows('q|onetwo|ready');
  await withoutLoad.shows('q|error');
  assert.match(withoutLoad.chat.error.message, /no longer has the whole response/);
});

scenario('a page downloads a response in progress once, and a saved or previous one not at all', async (stage) => {
  const site = await siteOf(stage);
  const { tab, response } = await site.streaming();
  tab.leave();
  response.say(words(''), Array(300).fill(words('word ')[1]));
  const original = fetch;
  const seen = { streams: 0, largestPoll: 0 };
  replace(stage, globalThis, 'fetch', async (url, init) => {
    const result = await original(url, init);
    if (`${url}`.endsWith('/subscribe?channel=c')) seen.streams += 1;
    const poll = `${url}`.includes('/events?') ? await result.clone().text() : '';
    seen.largestPoll = Math.max(seen.largestPoll, poll.length);
    return result;
  });
  const during = site.open([message('user', 'q')]);
  await during.shows('q|one<1500>|streaming');
  response.stream.close();
  await during.shows('q|one<1500>|ready');
  during.leave();
  // A page is ready at the response's last line, which precedes the end of the run.
  assert.equal(await response.outcome, 'done');
  const later = site.open(during.chat.messages);
  await later.settled();
  const release = site.hold();
  later.send('r');
  (await site.response(1)).say(start('b'), words('two'));
  release();
  await later.shows('q|one<1500>|r|two|streaming');
  assert.equal(seen.streams, 2, 'one for each response that was displayed');
  assert.ok(seen.largestPoll < 1000, `a poll of ${seen.largestPoll} bytes`);
});

/** Starts a continuation of the same run through `node`, as the request of the tab `index` would. */
function continueAt(node, index, calls) {
  const run = `${String(index).repeat(20)}:continues:previous`;
  const source = () => (calls.push(index), ReadableStream.from([start('a')]));
  return writeAnswer(new Client(urlOf(node)), 'c', { ...request, run }, source);
}

scenario('with the relay, another node rejects a second continuation', async (stage) => {
  const nodes = await stage.pair({ publish: { wait: 'peers' } });
  const calls = [];
  assert.equal(await continueAt(nodes[0], 0, calls), 'done');
  assert.equal(await continueAt(nodes[1], 1, calls), 'stopped');
  assert.deepEqual(calls, [0]);
});

scenario('with Redis, one of the simultaneous continuations at two nodes calls the model', async (stage) => {
  const { nodes } = await startCluster(stage, transports.redisBatches, { size: 2 });
  const calls = [];
  const outcomes = await Promise.all([0, 1, 2, 3].map((index) => continueAt(nodes[index % 2], index, calls)));
  assert.deepEqual(outcomes.sort(), ['done', 'stopped', 'stopped', 'stopped']);
  assert.equal(calls.length, 1);
});

scenario('a tab that only watches sends no continuation if another one has begun', async () => {
  const session = new ChatSession({ status: async () => ({ run: 'continuation' }) }, Infinity);
  session.switchTo(new ResponseReader(session.channel, 'watched'));
  const sending = { messages: [message('assistant', 'a')], trigger: 'submit-message' };
  await assert.rejects(session.send(sending, assert.fail), { name: 'AbortError' });
});

scenario('a stop is repeated when a queued response is announced, because nodes forget it', async () => {
  const stops = [];
  const session = new ChatSession({ stop: async (run) => stops.push(run) }, Infinity);
  await session.send(request, async () => {});
  await session.stop();
  session.onAnnounced(session.run);
  assert.deepEqual(stops, [session.run, session.run]);
});

function mockLocks() {
  const held = new Set();
  const locks = {
    async request(name, _, hold) {
      if (held.has(name)) return hold(null);
      held.add(name);
      return hold({}).finally(() => held.delete(name));
    },
  };
  return { locks, held };
}

scenario('the tabs of one browser send one continuation, even if it waits in a queue', async (stage) => {
  const { locks, held } = mockLocks();
  replace(stage, globalThis, 'navigator', { locks });
  const sessions = [0, 1, 2].map(() => new ChatSession({ status: async () => ({ run: 'watched' }) }, Infinity));
  for (const session of sessions) session.switchTo(new ResponseReader(session.channel, 'watched'));
  const sending = { messages: [message('assistant', 'a')], trigger: 'submit-message' };
  const post = mock.fn(async () => {});
  await Promise.allSettled(sessions.map((session) => session.send(sending, post)));
  assert.equal(post.mock.callCount(), 1);
  for (const session of sessions) session.close();
  await until('the lock is released', () => held.size === 0);
});

scenario('a slow tab leaves a response at once when its continuation has replaced it', async () => {
  const run = `${'0'.repeat(20)}:continues:watched`;
  const status = mock.fn(async () => ({ run }));
  const reader = new ResponseReader({ status, events: () => [{ data: `["${run}",0,{}]` }] }, 'watched');
  await assert.rejects(reader.open(), /another response has replaced this one/);
  assert.equal(status.mock.callCount(), 1);
});

scenario("follow and stop accept Vue's useChat, whose id and messages are refs", async (stage) => {
  const site = await siteOf(stage);
  const { tab } = await site.streaming();
  const { computed } = sdks[6]('@vue/reactivity');
  const transport = site.transport();
  const chat = new (site.sdk('@ai-sdk/react').Chat)({ id: 'c', transport });
  const messages = computed({ get: () => chat.messages, set: (list) => (chat.messages = list) });
  const { resumeStream, sendMessage, stop } = chat;
  const composable = { id: computed(() => 'c'), messages, resumeStream, sendMessage, stop };
  stage.defer(transport.follow(composable));
  await until('the prompt and the response appear', () => chat.messages.map(({ id }) => id).join() === 'q,a');
  await transport.stop(composable.id);
  await tab.shows('q|one|ready');
});

scenario('claimTools lets one tab run all tools of a response', async (stage) => {
  const { locks, held } = mockLocks();
  const site = await siteOf(stage);
  const claims = [[], []];
  const tabs = claims.map((own, index) => {
    const onToolCall = async () => own.push(await tabs[index].transport.claimTools('c'));
    return site.open([], undefined, { onToolCall });
  });
  const { response } = await site.streaming(tabs[0]);
  await tabs[1].shows('q|one|streaming');
  replace(stage, globalThis, 'navigator', { locks });
  response.say(toolCall('X'), toolCall('Y'));
  await until('both tabs have seen both calls', () => claims.flat().length === 4);
  assert.deepEqual(claims.map(String).sort(), ['false,false', 'true,true']);
  for (const tab of tabs) tab.leave();
  await until('the lock is released', () => ![...held].some((name) => name.includes('tools')));
});

scenario("the transport works in a proxy, as in Vue's ref, and without what Safari 15.4 lacks", async (stage) => {
  const site = await siteOf(stage);
  for (const name of ['any', 'timeout']) replace(stage, AbortSignal, name, undefined);
  const { tab } = await site.streaming(site.open([], new Proxy(site.transport(), {})));
  await site.open().shows('q|one|streaming');
  await tab.transport.stop('c');
  await tab.shows('q|one|ready');
});

scenario('a token function that is slower than the timeout of a request does not break the chat', async (stage) => {
  const site = await siteOf(stage);
  const token = mock.fn(() => sleep(kSilenceMs + 500, ''));
  const channel = new ChatChannel('c', { node: site.node, token });
  assert.equal((await channel.status()).run, undefined);
  assert.equal(token.mock.callCount(), 1);
});

scenario('a token is reused until the node rejects it, and a new one is tried once', async (stage) => {
  const sent = [];
  const accepted = new Set(['Bearer 1']);
  replace(stage, globalThis, 'fetch', async (_, { headers: { authorization } }) => {
    sent.push(authorization.at(-1));
    return Response.json({}, { status: accepted.has(authorization) ? 200 : 401 });
  });
  let tokens = 0;
  const channel = new ChatChannel('c', { node: 'http://127.0.0.1', token: () => `${(tokens += 1)}` });
  await Promise.all([channel.status(), channel.status()]);
  accepted.clear();
  accepted.add('Bearer 2');
  await channel.status();
  accepted.clear();
  await assert.rejects(channel.status(), { status: 401 });
  assert.equal(sent.join(''), '111223');
});

scenario('a new chat whose load fails shows no error', async (stage) => {
  const site = await siteOf(stage);
  const warnings = warningsOf(stage);
  const tab = site.open([], site.transport({ load: () => Promise.reject(new Error('404')) }));
  await until('the failure is logged', () => /load has failed.*404/.test(warnings()));
  await tab.shows('ready');
});

scenario('a stop that CORS forbids names the remedy', async (stage) => {
  const site = await siteOf(stage, { http: { cors: { enabled: true } } });
  const origin = 'http://localhost:3000';
  const original = fetch;
  replace(stage, globalThis, 'location', new URL(origin));
  replace(stage, globalThis, 'fetch', (url, init) => original(url, { ...init, headers: { origin } }));
  await assert.rejects(site.transport().stop('c'), /sse-cluster dev --http.cors.origins http:\/\/localhost:3000$/);
});

scenario('mistakes get a message that says what to do', async (stage) => {
  const site = await siteOf(stage);
  const { client, node } = site;
  const source = sourceOf([]);
  const raw = new Request(node, { method: 'POST', body: '{}' });
  const wrongArguments = [
    [[client, 'c', raw, source], /request: .* got Request; pass `await request.json\(\)`/],
    [[client, 'c', raw.json(), source], /got Promise; await it/],
    [[client, 'c', { body: request }, source], /pass `request.body`/],
    [[client, 'c', request.messages, source], /got Array; pass the whole body/],
    [['c', request, source], /client: expected a Client/],
    [[client, request, source], /channel: expected a string/],
    [[client, 'c', request, source()], /source: expected a function, got ReadableStream/],
    [[client, 'c', request, () => new Response('')], /got Response; .*toUIMessageStream/],
    [[client, 'c', request, sourceOf(['text'])], /chunks with a `type`, got String/],
    [[client, 'c', request, source, { maxEventBytes: '1MiB' }], /maxEventBytes: expected a number/],
  ];
  for (const [args, text] of wrongArguments) await assert.rejects(writeAnswer(...args), text);
  assert.throws(() => new ClusterTransport({ node, channel: 'chat/1' }), /channel: expected a function/);
  assert.throws(() => site.transport({ startTimeout: '5m' }), /the unit is seconds/);
  assert.throws(() => site.transport().follow('c'), /object that useChat returns/);
  await assert.rejects(site.transport().stop({ id: 'c' }), /pass chat.id/);

  const warnings = warningsOf(stage);
  const streaming = async () => new Response('', { headers: { 'content-type': 'text/event-stream' } });
  const stream = await site.transport({ headers: {}, fetch: streaming }).sendMessages({ chatId: 'c', ...request });
  await stream.cancel();
  await writeAnswer(client, 'c', { ...request, trigger: 'submit-message' }, source, { onFinish() {} });
  for (const text of [/"headers" is unknown/, /returned a stream/, /has no `run`/, /"onFinish" is unknown/]) {
    assert.match(warnings(), text);
  }
});
