// One client id and several connections: which has it, which waits for it, and how soon it is free when its subscriber
// is gone.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { EventSource } from 'eventsource';
import { Agent, fetch } from 'undici';
import { libraries } from '../../harness/clients.mjs';
import { assertProblem, call, publish, stream } from '../../harness/http.mjs';
import { connect, subscribe } from '../../harness/http2.mjs';
import { certificates, folder } from '../../harness/jwks.mjs';
import { addressBefore, hostsWithNodes, missing } from '../../harness/net.mjs';
import { as, config as withPresence, moves, watching } from '../../harness/presence.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';
import { pause, until } from '../../harness/wait.mjs';

const pathOf = (client) => `/channel/c/client/${client}`;
const streams = async (node) => (await node.status()).totals.subscribers;

/** Asserts that `open`, a new page, has the stream of `client` soon. With SSE_WHOLE, when nothing else runs, that is
 *  within `ms`: 3 s are as long as a person waits. */
async function assertBackSoon(node, client, open, ms = 3000) {
  const opened = await node.metric('sse_stream_opened_total');
  const scheme = node.tls ? 'https' : 'http';
  const page = await open(`${scheme}://${node.address}:${node.port}${pathOf(client)}`, ['message']);
  try {
    const begun = Date.now();
    await until(`the stream of ${client}`, async () => (await node.metric('sse_stream_opened_total')) > opened);
    const took = Date.now() - begun;
    assert.ok(!process.env.SSE_WHOLE || took < ms, `${client}: ${took} ms`);
    await publish(node, pathOf(client), { data: client });
    const has = (event) => event.data === `"${client}"`;
    await until('its event', async () => (await page.state()).events.some(has));
  } finally {
    await page.close();
  }
}

/** A node on a host of its own, by TLS where there is `tls`. */
async function farNode(stage, tls, more = {}) {
  const config = tls ? { ...more, tls: { certificate: [tls.certificate], key: [tls.key] } } : more;
  const [node] = hostsWithNodes(stage, 1, () => config);
  if (tls) node.tls = { ca: readFileSync(tls.ca), servername: 'localhost' };
  return node.start();
}

/** Streams of `clients` on `node` whose network is gone without a word, over HTTP/1.1 and HTTP/2 in turns. */
async function lostStreams(stage, node, clients) {
  const before = addressBefore();
  const phone = Object.assign(Object.create(node), { from: before });
  for (const [i, client] of clients.entries()) {
    if (i % 2 === 0) await stage.subscribe(phone, pathOf(client));
    else await subscribe(await connect(stage, phone, { localAddress: before }), pathOf(client));
  }
  node.on.loseTo({ address: before });
  assert.equal(await streams(node), clients.length);
}

scenario(
  'a page that reloads after a network change soon regains its client ID',
  async (stage) => {
    const node = await farNode(stage);
    const clients = Object.keys(libraries).flatMap((name) => [`${name}-1`, `${name}-2`]);
    await lostStreams(stage, node, clients);
    for (const client of clients) {
      const name = client.slice(0, -2);
      // undici heeds a retry only with an empty line behind it, and waits for 3 s of its own.
      await assertBackSoon(node, client, libraries[name].open, name === 'undici' ? 4000 : 3000);
    }
  },
  { skip: missing(), seconds: 90 },
);

scenario(
  'a page that reloads after a network change soon regains its client ID, with TLS',
  async (stage) => {
    const node = await farNode(stage, certificates(folder(stage), 'DNS:localhost'));
    await lostStreams(stage, node, ['one', 'two']);
    const dispatcher = new Agent({ connect: node.tls });
    const open = async (url) => {
      const events = [];
      const source = new EventSource(url, { fetch: (where, init) => fetch(where, { ...init, dispatcher }) });
      source.addEventListener('message', ({ data }) => events.push({ data }));
      return { state: async () => ({ events }), close: async () => source.close() };
    };
    for (const client of ['one', 'two']) await assertBackSoon(node, client, open);
  },
  { skip: missing(), seconds: 60 },
);

scenario(
  'a client other than EventSource receives 409 for an ID in use, until its holder is found dead',
  async (stage) => {
    // Without heartbeats, only the conflicting request can make the node notice the dead stream.
    const node = await farNode(stage, undefined, { stream: { heartbeat: '10m' } });
    await lostStreams(stage, node, ['one']);
    const { detail } = assertProblem(await call(node, 'GET', pathOf('one')), 409);
    assert.match(detail, /^client: .*several devices/);
    await until('the dead stream is closed', async () => (await streams(node)) === 0);
    const again = await stage.subscribe(node, pathOf('one'), { headers: { accept: '*/*' }, raw: true });
    assert.equal(again.status, 200);
  },
  { skip: missing() },
);

scenario('if two pages have one client ID, the first keeps its stream and the second waits', async (stage) => {
  const node = await stage.node();
  const url = `http://127.0.0.1:${node.port}${pathOf('me')}`;
  const first = await stage.subscribe(node, pathOf('me'));
  const second = await libraries.eventsource.open(url, ['message']);
  stage.defer(() => second.close());
  const waits = () => node.metric('sse_api_client_id_waits_total');
  await until('the second was sent away three times', async () => (await waits()) >= 3, 15000);
  assert.ok(!first.ended);
  assert.equal(await node.metric('sse_stream_opened_total'), 1);
  assert.equal(await node.metric('sse_api_streams_deferred_total'), 0, 'no alert for a second page');
  first.close();
  await until('the second has its stream', async () => (await node.metric('sse_stream_opened_total')) === 2);
  await publish(node, pathOf('me'), { data: 1 });
  await until('its event', async () => (await second.state()).events.length === 1);
});

scenario('a page whose client id was taken by a resuming one waits for it, and misses nothing', async (stage) => {
  const node = await stage.node({ stream: { retry: '100ms' } });
  const first = await libraries.eventsource.open(`http://127.0.0.1:${node.port}${pathOf('me')}`, ['message']);
  stage.defer(() => first.close());
  await until('the first is there', async () => (await first.state()).opens === 1);
  const id = await publish(node, '/publish/c', { data: 1 });
  await until('the first has the event', async () => (await first.state()).events.length === 1);
  const second = await stage.subscribe(node, pathOf('me'), { lastEventId: id });
  await until('the first waits', async () => (await node.metric('sse_api_client_id_waits_total')) >= 2);
  await publish(node, '/publish/c', { data: 2 });
  assert.equal((await second.next()).data, '2');
  assert.ok(!second.ended, 'it is not taken back');
  second.close();
  await until('the first has all', async () => (await first.state()).events.length === 2);
  assert.deepEqual(
    (await first.state()).events.map((event) => event.data),
    ['1', '2'],
  );
});

scenario('an EventSource must retry for an ID in use, but a resuming client takes it over', async (stage) => {
  const node = await stage.node();
  const first = await stage.subscribe(node, pathOf('me'));
  const answer = await call(node, 'GET', pathOf('me'), { headers: stream });
  assert.equal(answer.status, 200);
  assert.match(answer.body, /^: .*\nretry: \d{4}\n$/);
  assertProblem(await call(node, 'GET', pathOf('me')), 409);
  const { id } = first.blocks[0];
  const again = await stage.subscribe(node, `${pathOf('me')}?last_event_id=${id}`);
  await first.end();
  const second = await stage.subscribe(node, pathOf('me'), { lastEventId: id });
  await again.end();
  await publish(node, pathOf('me'), { data: 1 });
  assert.equal((await second.next()).data, '1');
});

/** The state of each thread, as the system names it. */
const threadsOf = (node) => {
  const tasks = `/proc/${node.program.child.pid}/task`;
  return readdirSync(tasks).map((id) => /\) (\w)/.exec(readFileSync(join(tasks, id, 'stat'), 'utf8'))[1]);
};

scenario('a client that half-closes its connection and then disappears releases its ID', async (stage) => {
  const node = await stage.node();
  const wire = await stage.wire(node);
  // The node is to find the request and the end together.
  node.program.signal('SIGSTOP');
  await until('the node stands still', () => threadsOf(node).every((state) => state === 'T'));
  wire.socket.end(`GET ${pathOf('half')} HTTP/1.1\r\nHost: h\r\nAccept: text/event-stream\r\n\r\n`);
  await once(wire.socket, 'finish');
  node.program.signal('SIGCONT');
  await wire.expect(/\nid: /);
  await publish(node, pathOf('half'), { data: 'still there' });
  await wire.expect(/still there/);
  wire.close();
  await assertBackSoon(node, 'half', libraries.eventsource.open);
});

/** A configuration that knows ann by her token, and lets others in without one; and the headers that she sends. */
async function knowsAnn(stage, more = {}) {
  const ann = await newToken({ name: 'ann', subscribe: '*' });
  const config = { auth: ['token', 'open'], token: { file: new TokenFile(stage, ann).path }, ...more };
  return { config, headers: bearer(ann.token), token: ann.token };
}

scenario('a user with several devices gets each event on all of them, and counts as one', async (stage) => {
  const { config, headers } = await knowsAnn(stage, withPresence);
  const nodes = await stage.pair(config);
  const others = await stage.subscribe(nodes[1], watching);
  const devices = [];
  for (const node of [nodes[0], nodes[0], nodes[1]]) {
    devices.push(await stage.subscribe(node, as('ann'), { headers }));
  }
  await publish(nodes[0], as('ann'), { data: 'for ann' });
  for (const device of devices) assert.equal((await device.next()).data, '"for ann"');
  devices.shift().close();
  assert.equal((await call(nodes[0], 'DELETE', as('ann'))).status, 204);
  for (const device of devices) await device.end();
  // Behind its own join.
  assert.deepEqual((await moves(others, 3, 15000)).slice(1), ['+ann', '-ann']);
});

scenario(
  "a user's stream is closed if its device has disappeared, but not if it is only asleep",
  async (stage) => {
    const { config, headers } = await knowsAnn(stage);
    const [node] = hostsWithNodes(stage, 1, () => config);
    await node.start();
    const open = (from) => stage.subscribe(Object.assign(Object.create(node), { from }), pathOf('ann'), { headers });
    const [gone, asleep] = [addressBefore(), addressBefore(252)];
    const phone = await open(asleep);
    node.on.loseTo({ address: asleep });
    await open(gone);
    node.on.loseTo({ address: gone });
    const laptop = await open();
    await pause(3000); // as long as a phone may take to wake up
    node.on.findAgain({ address: asleep });
    assert.equal(await streams(node), 3);
    await until('the dead stream is closed', async () => (await streams(node)) === 2, 20000);
    await publish(node, pathOf('ann'), { data: 1 });
    for (const device of [phone, laptop]) assert.equal((await device.next()).data, '1');
    assert.equal(await node.metric('sse_api_client_id_replaced_total'), 0);
  },
  { skip: missing(), seconds: 60 },
);

for (const most of [1, 3]) {
  scenario(`with limits.streams_per_client ${most}, a further stream of a user replaces the oldest`, async (stage) => {
    const { config, headers } = await knowsAnn(stage, { limits: { streams_per_client: most } });
    const node = await stage.node(config);
    const devices = [];
    while (devices.length <= most) devices.push(await stage.subscribe(node, pathOf('ann'), { headers }));
    await devices.shift().end();
    await publish(node, pathOf('ann'), { data: 1 });
    for (const device of devices) assert.equal((await device.next()).data, '1');
    assert.equal(await node.metric('sse_api_client_id_replaced_total'), 1);
  });
}

scenario('pages that displace each other at the stream limit see no loss or duplicate', async (stage) => {
  const { config, token } = await knowsAnn(stage, { limits: { streams_per_client: 2 }, stream: { retry: '50ms' } });
  const node = await stage.node(config);
  const url = `http://127.0.0.1:${node.port}${pathOf('ann')}?access_token=${token}`;
  const pages = [];
  while (pages.length < 3) pages.push(await libraries.eventsource.open(url, ['message', 'gap']));
  for (const page of pages) stage.defer(() => page.close());
  await until('all had a stream', async () => (await node.metric('sse_stream_opened_total')) >= 3);
  const sent = [];
  const turns = () => node.metric('sse_api_client_id_replaced_total');
  for (const begun = await turns(); (await turns()) < begun + 12; sent.push(String(sent.length))) {
    await publish(node, sent.length % 2 ? pathOf('ann') : '/publish/c', { data: sent.length });
  }
  const got = async (page) => (await page.state()).events.map(({ data }) => data);
  for (const page of pages) {
    await until('the last event', async () => (await got(page)).at(-1) === sent.at(-1));
    assert.deepEqual(await got(page), sent);
  }
});

scenario("at a user's stream limit, a new one replaces the oldest with its client id", async (stage) => {
  const { config, headers } = await knowsAnn(stage, { limits: { streams_per_identity: 2 } });
  const node = await stage.node(config);
  const devices = [];
  while (devices.length < 3) devices.push(await stage.subscribe(node, pathOf('ann'), { headers }));
  await devices[0].end();
  assert.equal(await streams(node), 2);
});
