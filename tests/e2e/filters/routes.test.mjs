// No way of publishing over HTTP bypasses the filters. Each route of the router's table, and each protocol plugin, must
// be classified here: either with its ways of publishing, or as publishing nothing. Both claims are tested.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before, describe } from 'node:test';
import { closed, forkOf } from '../../harness/durable.mjs';
import { call, json, ndjson, text } from '../../harness/http.mjs';
import { form, hub, hubConfig, signed } from '../../harness/mercure.mjs';
import { described, useProbe } from '../../harness/probe_filter.mjs';
import { root } from '../../harness/process.mjs';
import { key } from '../../harness/runs.mjs';
import { Stage, scenario } from '../../harness/stage.mjs';
import { TokenFile, bearer, newToken } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const shared = useProbe(new Stage());
let node;
let token;
let channels = 0;
const newChannel = (prefix = 'c') => `${prefix}${++channels}`;

/** Sends a request as the user ann. Returns its problem or result, and for a batch that of its only line. */
async function send(method, path, body, headers = text) {
  const response = await call(node, method, path, { body, headers: { ...bearer(token), ...headers } });
  const isJson = /json/.test(response.headers['content-type']) && response.body !== '';
  const result = isJson ? response.json() : { detail: response.body.trim() };
  return { status: response.status, ...(result.results?.[0] ?? result) };
}

function assertAccepted(result) {
  assert.ok(result.status < 300, JSON.stringify(result));
}

function assertRejected(result, seen, hasCode = true) {
  assert.deepEqual([result.status, result.code], [400, hasCode ? 'event-rejected' : undefined], result.detail);
  assert.deepEqual(JSON.parse(result.detail), described({ identity: 'ann', ...seen }));
}

/**
 * Checks a way of publishing data: the filter sees the event, and can reject it, fail, or rewrite it.
 * @param {(channel: string, data: string) => Promise<object>} publish
 * @param {object} [options] `seen(channel)` returns what else the filter sees. `prepare(channel)` runs first.
 */
const filtersData =
  (publish, { seen = () => ({}), prepare = async () => {}, hasCode = true } = {}) =>
  async (stage) => {
    const channel = newChannel();
    await prepare(channel);
    const reader = await stage.subscribe(node, `/channel/${channel}/client/ann`, { headers: bearer(token) });
    const expected = { channels: [channel], data: '"forbidden"', ...seen(channel) };
    assertRejected(await publish(channel, '"forbidden"'), expected, hasCode);
    assert.equal((await publish(channel, '"explode"')).status, 503);
    const stamped = await publish(channel, '"stamp"');
    if (expected.may_rewrite === false) {
      assert.deepEqual([stamped.status, stamped.code], [400, 'event-rejected']);
      assertAccepted(await publish(channel, '"plain"'));
      assert.equal((await reader.next()).data, '"plain"');
    } else {
      assertAccepted(stamped);
      assert.match((await reader.next()).data, /^"stamp" @\d+$/);
    }
  };

const named = () => ({ id: 'i', event: 'e' });
const multipart = { 'content-type': 'multipart/form-data; boundary=b' };
const blocks = { 'content-type': 'text/event-stream' };

/** All body formats of a single event. */
function singleEvents(pathOf, recipients = {}) {
  const format = (bodyOf, headers, more = () => ({})) =>
    filtersData((channel, data) => send('POST', pathOf(channel), bodyOf(data), headers), {
      seen: () => ({ ...recipients, ...more() }),
    });
  return {
    text: format((data) => data, text),
    JSON: format((data) => `{"id":"i","event":"e","data":${data}}`, json, named),
    'JSON with retry': format(
      (data) => `{"retry":1,"data":${data}}`,
      json,
      () => ({ sets_retry: true }),
    ),
    'JSON that claims to be forwarded': format((data) => `{"data":${data},"been_to":["other"]}`, json),
    HTML: format((data) => data, { 'content-type': 'text/html' }),
    'a form': format((data) => String(new URLSearchParams({ ...named(), data })), form, named),
    'a multipart form': format(
      (data) => `--b\r\nContent-Disposition: form-data; name="data"\r\n\r\n${data}\r\n--b--\r\n`,
      multipart,
    ),
    'an SSE block': format(
      (data) => `event: e\ndata: ${data}\n\n`,
      blocks,
      () => ({ event: 'e' }),
    ),
  };
}

const openRun = async (channel) =>
  assertAccepted(await send('PUT', `/publish/${channel}?end=false&writer_timeout=1h`, ''));
const runEvent = () => ({ type: 'RunEvent' });
const runText = () => ({ type: 'RunText', may_rewrite: false });

function runs(end) {
  const pathOf = (channel) => `/publish/${channel}?end=${end}&writer_timeout=1h`;
  const upload = (bodyOf, headers, seen) =>
    filtersData((channel, data) => send('PUT', pathOf(channel), bodyOf(data), { ...headers, ...key() }), { seen });
  return {
    [`NDJSON, end=${end}`]: upload((data) => `${data}\n`, ndjson, runEvent),
    [`SSE, end=${end}`]: upload(
      (data) => `event: e\ndata: ${data}\n\n`,
      blocks,
      () => ({ ...runEvent(), event: 'e' }),
    ),
    [`text, end=${end}`]: upload((data) => data, text, runText),
  };
}

/** The run ends in any case, but readers see only a detail that has passed the filter. */
const filtersDetail = (isEarly) => async (stage) => {
  for (const [detail, shown] of [['forbidden'], ['explode'], ['stamp', /stamp @\d+/]]) {
    const channel = newChannel();
    const reader = await stage.subscribe(node, `/subscribe/${channel}`);
    const begin = () => send('PUT', `/publish/${channel}?end=false&run=r&writer_timeout=1h`, '');
    if (!isEarly) await begin();
    assertAccepted(await send('POST', `/publish/${channel}?end=lost&run=r&detail=${detail}`, '', json));
    if (isEarly) await begin();
    await reader.end();
    const received = reader.blocks.map(({ raw }) => raw).join('\n');
    assert.match(received, /ended lost/);
    if (shown) assert.match(received, shown);
    else assert.doesNotMatch(received, /forbidden|explode/);
  }
};

const filtersRemoval = (remove) => async (stage) => {
  const channel = newChannel('value/');
  const reader = await stage.subscribe(node, `/subscribe/${channel}`);
  const seen = { type: 'Removal', event: 'sse-cluster-removed', may_rewrite: false };
  assertRejected(await remove(`${channel}-forbidden`), { ...seen, channels: [`${channel}-forbidden`] });
  assert.equal((await remove(`${channel}-explode`)).status, 503);
  assert.equal((await remove(`${channel}-rename`)).code, 'event-rejected');
  assertAccepted(await remove(channel));
  assert.equal((await reader.next()).event, 'sse-cluster-removed');
};

/** A run or stream without content changes its channel too. */
const filtersStart = (pathOf) => async () => {
  const channel = newChannel('forbidden');
  const seen = { type: 'RunStart', channels: [channel], may_rewrite: false };
  assertRejected(await send('PUT', pathOf(channel), ''), seen);
  assert.equal((await send('PUT', pathOf(newChannel('explode')), '')).status, 503);
  assertAccepted(await send('PUT', pathOf(newChannel()), ''));
};

const removal = (data) => ({ event: 'sse-cluster-removed', data });
const postJson = (path, body) => send('POST', path, JSON.stringify(body), json);

async function filtersDataOfRemoval() {
  const channel = newChannel('value/');
  const result = await postJson(`/publish/${channel}`, removal('forbidden'));
  assertRejected(result, { channels: [channel], ...removal('"forbidden"') });
}

const stream = (method, channel, body, headers) => send(method, `/v1/stream/${channel}`, body, { ...text, ...headers });
const streamBytes = () => ({ type: 'StreamBytes', may_rewrite: false });
const createStream = async (channel, body = '') => assertAccepted(await stream('PUT', channel, body));

async function filtersFork() {
  const source = newChannel();
  await createStream(source, 'for');
  const fork = newChannel('forbidden');
  const seen = { type: 'StreamFork', channels: [fork], data: source, may_rewrite: false };
  assertRejected(await stream('PUT', fork, '', forkOf(source)), seen);
  assert.equal((await stream('HEAD', fork)).status, 404);

  // The first append of a fork joins the bytes that it copies from its source with its own body.
  const joined = newChannel();
  const copying = { ...forkOf(source), 'stream-fork-offset': '-1', 'stream-fork-sub-offset': '3' };
  const result = await stream('PUT', joined, 'bidden', copying);
  assertRejected(result, { ...streamBytes(), channels: [joined], data: 'forbidden' });
  assertAccepted(await stream('PUT', joined, 'ward', copying));
}

function updateHub(channel, data) {
  const publisher = bearer(signed({ sub: 'ann', mercure: { publish: ['*'] } }));
  return send('POST', hub, String(new URLSearchParams({ topic: channel, data })), { ...form, ...publisher });
}

const publishesNothing = {};

const routes = {
  'POST /publish/{channel}*': {
    ...singleEvents((channel) => `/publish/${channel}`),
    'an event in a run': filtersData((channel, data) => send('POST', `/publish/${channel}`, data), {
      prepare: openRun,
    }),
    'the final event of a run': filtersData((channel, data) => send('POST', `/publish/${channel}?end=true`, data), {
      prepare: openRun,
      seen: runEvent,
    }),
    'a final event without a run': filtersData((channel, data) => send('POST', `/publish/${channel}?end=true`, data)),
    'the detail of an ending': filtersDetail(false),
    'the detail of an ending that precedes its run': filtersDetail(true),
    'a removal': filtersRemoval((channel) => postJson(`/publish/${channel}`, removal(null))),
    'the data of a removal': filtersDataOfRemoval,
  },
  'POST /channel/{channel}': singleEvents((channel) => `/channel/${channel}`),
  'POST /channel/{channel}/client/{client}': singleEvents((channel) => `/channel/${channel}/client/ann`, {
    client: 'ann',
  }),
  'POST /channel': singleEvents(() => '/channel', { channels: [] }),
  'POST /publish': {
    'a line': filtersData(
      (channel, data) =>
        send('POST', '/publish', `{"channel":"${channel}","id":"i","event":"e","data":${data}}\n`, ndjson),
      { seen: named },
    ),
    'a line with text': filtersData((channel, data) => postJson('/publish', { channel, text: data })),
    'a line for several channels': filtersData(
      (channel, data) => postJson('/publish', { channels: [channel, 'other'], text: data }),
      { seen: (channel) => ({ channels: [channel, 'other'] }) },
    ),
    'a removal': filtersRemoval((channel) => postJson('/publish', { channel, ...removal({ channel }) })),
  },
  'PUT /publish/{channel}*': {
    ...runs('true'),
    ...runs('false'),
    ...runs('pause'),
    'an empty run': filtersStart((channel) => `/publish/${channel}`),
  },
  'DELETE /publish/{channel}*': { 'a removal': filtersRemoval((channel) => send('DELETE', `/publish/${channel}`)) },
  'HEAD /publish/{channel}*': publishesNothing,
  'POST /subscribe/{channel}*': publishesNothing,
  'POST /subscribe': publishesNothing,
  'POST /auth/renew': publishesNothing,
  'DELETE /channel/{channel}/client/{client}': publishesNothing,
  'DELETE /channel/{channel}': publishesNothing,
  'DELETE /channel': publishesNothing,
};

const protocols = {
  mercure: { 'an update': filtersData(updateHub, { hasCode: false }) },
  durable: {
    'a new stream with content': filtersData((channel, data) => stream('PUT', channel, data), { seen: streamBytes }),
    'an append': filtersData((channel, data) => stream('POST', channel, data), {
      prepare: createStream,
      seen: streamBytes,
    }),
    'an append that closes the stream': filtersData((channel, data) => stream('POST', channel, data, closed), {
      prepare: createStream,
      seen: streamBytes,
    }),
    'an empty stream': filtersStart((channel) => `/v1/stream/${channel}`),
    'a fork': filtersFork,
  },
};

const table = readFileSync(join(root, 'core/api/routes.cc'), 'utf8');
const rows = [...table.matchAll(/Method::(\w+),\s+"([^"]+)"/g)];
const routed = rows.map(([, verb, path]) => `${verb.toUpperCase()} ${path}`);
const isGet = (route) => route.startsWith('GET ');

test('each route other than a GET, and each protocol plugin, is classified', () => {
  assert.equal(routed.length, table.match(/Verb::/g).length, 'each row of the table is read');
  assert.deepEqual(Object.keys(routes).sort(), routed.filter((route) => !isGet(route)).sort());
  assert.deepEqual(Object.keys(protocols).sort(), readdirSync(join(root, 'plugins/protocol')).sort());
});

describe('a node with a filter', () => {
  before(async () => {
    const ann = await newToken({ name: 'ann', publish: '*', subscribe: '*', admin: '*' });
    token = ann.token;
    // auth/open comes first, so that ann reads the source of a fork anonymously.
    const access = { auth: ['open', 'token', 'jwt'], open: { subscribe: ['*'], admin: ['*'] } };
    const features = { protocol: Object.keys(protocols), channels: [{ match: 'value/*', latest: true }] };
    node = await shared.node(hubConfig({ ...access, ...features, token: { file: new TokenFile(shared, ann).path } }));
  });
  after(() => shared.close());

  for (const [entrance, ways] of Object.entries({ ...routes, ...protocols })) {
    for (const [way, check] of Object.entries(ways)) scenario(`${entrance} filters ${way}`, check);
  }

  scenario('all other routes publish nothing', async (stage) => {
    const published = await node.metric('sse_api_published_total');
    const body = '{"channel":"c","data":"plain"}';
    for (const route of routed.filter((each) => isGet(each) || routes[each] === publishesNothing)) {
      const [method, pattern] = route.split(' ');
      const wire = await stage.wire(node);
      const headers = `Host: h\r\nAuthorization: Bearer ${token}\r\nContent-Type: application/json`;
      const target = `${pattern.replaceAll(/\{\w+\}\*?/g, 'c')}?channel=c&data=plain`;
      wire.send(`${method} ${target} HTTP/1.1\r\n${headers}\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
      await until(`the response to ${route}`, () => wire.text.includes('\r\n\r\n'));
      wire.close();
      assert.equal(await node.metric('sse_api_published_total'), published, route);
    }
  });
});
