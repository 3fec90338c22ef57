// limits.user_rate bounds what an end user can store, however the user publishes. The buckets refill while a test runs,
// so the bounds include the elapsed time.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { assertProblem, call, json, ndjson, requestTo, text } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { reload } from '../../harness/reload.mjs';
import { protocols, routes } from '../../harness/route_table.mjs';
import { scenario } from '../../harness/stage.mjs';
import { reached, tenantNode, user } from '../../harness/tenants.mjs';
import { pause } from '../../harness/wait.mjs';

const limits = { user_rate: 1, user_burst: 5 };
const limitedNode = (stage, config) =>
  tenantNode(stage, { limits, protocol: protocols, channels: [{ match: 'value', latest: true }], ...config });
const form = { 'content-type': 'application/x-www-form-urlencoded' };
const line = (fields) => `${JSON.stringify(fields)}\n`;

async function clientOf(node, name) {
  const credentials = name ? await user(name, { publish: ['*'] }) : {};
  return (method, path, body = '', type = text) =>
    call(node, method, path, { body, headers: { ...type, ...credentials } });
}

/** For each route, the ways to publish `data`. `fresh` is an unused channel, and `backend` is not limited. */
const ways = {
  'POST /publish/{channel}': [
    ({ send, data }) => send('POST', '/publish/c', data),
    async ({ send, data, fresh, backend }) => {
      await backend('PUT', `/publish/${fresh}?end=false`);
      return send('POST', `/publish/${fresh}?end=true`, data);
    },
  ],
  'POST /channel/{channel}': [({ send, data }) => send('POST', '/channel/c', data)],
  'POST /channel/{channel}/client/{client}': [({ send, data }) => send('POST', '/channel/c/client/bob', data)],
  'POST /channel': [({ send, data }) => send('POST', '/channel', data)],
  'POST /publish': [({ send, data }) => send('POST', '/publish', line({ channel: 'c', text: data }), ndjson)],
  // A CR does not end an NDJSON line, but is stored as a line break. A blank line is not an event.
  'PUT /publish/{channel}': [
    ({ send, data, fresh }) => send('PUT', `/publish/${fresh}`, data.replaceAll('\n', '\r'), ndjson),
  ],
  'DELETE /publish/{channel}': [({ send }) => send('DELETE', '/publish/value')],
  'POST /.well-known/mercure': [
    ({ send, data }) => send('POST', '/.well-known/mercure', `topic=c&data=${encodeURIComponent(data)}`, form),
  ],
  'PUT /v1/stream/{channel}': [({ send, data, fresh }) => send('PUT', `/v1/stream/${fresh}`, data)],
  'POST /v1/stream/{channel}': [
    async ({ send, data, fresh, backend }) => {
      await backend('PUT', `/v1/stream/${fresh}`);
      return send('POST', `/v1/stream/${fresh}`, data);
    },
  ],
};

/** Calls `publish` until it gets 429, and checks how often it succeeded. Each call counts as `cost` events. */
async function exhaust(publish, cost = 1, status = /^20/) {
  const began = performance.now();
  for (let accepted = 0; ; accepted++) {
    const allowed = limits.user_burst + (limits.user_rate * (performance.now() - began)) / 1000;
    assert.ok(accepted * cost <= allowed, `${accepted} requests were accepted`);
    const response = await publish();
    if (response.status === 429) {
      assert.match(assertProblem(response, 429, 'limit-reached').detail, /limits\.user_rate/);
      assert.ok(accepted >= Math.floor(limits.user_burst / cost), `only ${accepted} requests were accepted`);
      return response;
    }
    assert.match(`${response.status}`, status, response.body);
  }
}

test('each route that publishes is tested', () => {
  const publishesNothing = /^(GET|HEAD|QUERY|POST \/subscribe|POST \/auth\/renew|DELETE \/channel|DELETE \/v1)/;
  assert.deepEqual(Object.keys(ways).sort(), routes.filter((route) => !publishesNothing.test(route)).sort());
});

for (const [route, publishers] of Object.entries(ways)) {
  scenario(`${route} limits the events and stored bytes of each user, but not of the backend`, async (stage) => {
    const node = await limitedNode(stage);
    const backend = await clientOf(node, 'sse-cluster:backend');
    const padded = `x${'\n'.repeat(900)}x`;
    let count = 0;
    for (const way of publishers) {
      const publish = (send, data) => way({ send, data, backend, fresh: `fresh${++count}` });
      const [ann, bob] = [await clientOf(node, `ann${count}`), await clientOf(node, `bob${count}`)];
      await exhaust(() => publish(ann, ' '));
      for (let n = 0; n < 8; n++) assert.ok((await publish(backend, padded)).status < 300);
      if (!route.startsWith('DELETE')) {
        assert.match(assertProblem(await publish(bob, padded), 413, 'too-large').detail, /limits\.user_burst/);
      }
      assert.ok((await publish(bob, 'x')).status < 300);
    }
    assert.equal(await reached(node, 'limits.user_rate'), publishers.length);
  });
}

scenario('padding, batches and lists of channels give a user no more room', async (stage) => {
  const node = await limitedNode(stage);
  const requests = [
    ['/publish/c', 'x'.repeat(1500)],
    ['/publish/c', `{"data":[${'\n'.repeat(200)}]}`, json],
    ['/publish', line({ channel: 'c', data: 1 }).repeat(2), ndjson],
    ['/publish', line({ channels: ['c', 'd'], data: 1 }), ndjson],
    ['/.well-known/mercure', 'topic=c&topic=d&data=1', form],
  ];
  for (const [n, request] of requests.entries()) {
    const send = await clientOf(node, `user${n}`);
    await exhaust(() => send('POST', ...request), 2);
  }
});

scenario('a batch larger than the burst publishes nothing and leaves no debt', async (stage) => {
  const node = await limitedNode(stage);
  const reader = await stage.subscribe(node, '/subscribe/c', { headers: await user('bob', { subscribe: ['c'] }) });
  const send = await clientOf(node, 'ann');
  const batch = (count) => send('POST', '/publish', line({ channel: 'c', data: count }).repeat(count), ndjson);
  for (const count of [6, 23_000]) assertProblem(await batch(count), 413, 'too-large');
  assert.equal((await batch(5)).status, 200);
  assert.equal((await reader.next()).data, '5');
  assert.equal(await reached(node, 'limits.user_burst'), 2);
});

scenario('invalid events count, anonymous clients are limited, and Retry-After is long enough', async (stage) => {
  const send = await clientOf(await stage.node({ limits }));
  const { headers } = await exhaust(() => send('POST', '/publish/c', '{', json), 1, /400/);
  await pause(1000 * headers['retry-after'] + 50);
  assert.equal((await send('POST', '/publish/c', 'x')).status, 200);
});

scenario('a run of text that is ten times the burst is slowed down, and arrives intact', async (stage) => {
  const node = await stage.node({ limits: { user_rate: 50, user_burst: 5 } });
  const reader = await stage.subscribe(node, '/subscribe/run');
  const body = 'é\n'.repeat(6000);
  const began = performance.now();
  assert.equal((await call(node, 'PUT', '/publish/run', { body, headers: text, timeout: 25_000 })).status, 200);
  assert.ok(performance.now() - began > 900);
  let received = '';
  while (received.length < body.length) received += (await reader.next()).data;
  assert.equal(received, body);
});

scenario('a user cannot keep more writers open than the burst', async (stage) => {
  const node = await stage.node({ limits: { user_rate: 1_000_000, user_burst: 1 } });
  const reader = await stage.subscribe(node, '/subscribe/first');
  const wire = await stage.wire(node);
  wire.send('PUT /publish/first HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\nx');
  await reader.next();
  assert.match(assertProblem(await call(node, 'PUT', '/publish/second'), 429).detail, /^writers: limits\.user_burst/);
});

scenario('what a filter adds counts too, and an event that waits for it is filtered once', async (stage) => {
  const file = join(folder(stage), 'rules.json');
  writeFileSync(file, JSON.stringify({ rules: [{ channels: ['*'], stamp: 'user', allow_runs: true }] }));
  const node = await limitedNode(stage, { filter: ['schema'], schema: { file } });
  const data = { text: 'x'.repeat(950) };
  const name = 'n'.repeat(100);
  const send = await clientOf(node, name);
  await exhaust(() => send('POST', '/publish/c', line({ data }), json), 2);

  await reload(node, (config) => (config.limits = { user_rate: 50, user_burst: 3 }));
  const headers = await user('reader', { subscribe: ['*'], admin: ['*'] });
  const rewritten = async () =>
    Number((await call(node, 'GET', '/metrics', { headers })).body.match(/filter_rewritten_total\S+ (\d+)/)[1]);
  const before = await rewritten();
  const reader = await stage.subscribe(node, '/subscribe/run', { headers });
  const write = await clientOf(node, `${name}2`);
  assert.equal((await write('PUT', '/publish/run', line(data).repeat(6), ndjson)).status, 200);
  for (let n = 0; n < 6; n++) assert.deepEqual(JSON.parse((await reader.next()).data), { ...data, user: `${name}2` });
  assert.equal(await rewritten(), before + 6);
});

/** Opens a stream as `name` and closes it again. Returns the response, with its body if it is a rejection. */
async function visit(node, name, path) {
  const headers = await user(name, { subscribe: ['*'] });
  const [response] = await once(requestTo(node, { path, headers, agent: false }).end(), 'response');
  const chunks = response.statusCode === 200 ? [] : await response.toArray();
  response.destroy();
  const body = chunks.join('');
  return { status: response.statusCode, headers: response.headers, body, json: () => JSON.parse(body) };
}

scenario('a user cannot flood the history with joins by reconnecting', async (stage) => {
  const node = await limitedNode(stage, { presence: { channels: ['room/*'] }, mercure: { subscriptions: true } });
  const rooms = (count) => `/subscribe?${Array.from({ length: count }, (_, n) => `channel=room/${n}`).join('&')}`;
  const send = await clientOf(node, 'ann');
  await exhaust(() => send('POST', '/publish/room/0', 'x'));
  await exhaust(() => visit(node, 'ann', rooms(1)));
  await exhaust(() => visit(node, 'bob', rooms(2)), 2);
  await exhaust(() => visit(node, 'cat', rooms(20)), limits.user_burst);
  await exhaust(() => visit(node, 'dan', '/.well-known/mercure?topic=c'));
  for (let n = 0; n < 8; n++) {
    assert.equal((await visit(node, 'ann', '/subscribe/without-presence')).status, 200);
    assert.equal((await visit(node, 'ann', '/events?channel=room/0')).status, 200);
    assert.equal((await visit(node, 'sse-cluster:backend', rooms(1))).status, 200);
  }
  assert.equal(await reached(node, 'limits.user_rate'), 5);
});

scenario('the limit is off by default, and a reload changes it and its exemptions', async (stage) => {
  const node = await tenantNode(stage);
  const statusOf = async (name, count) => {
    const send = await clientOf(node, name);
    return (await send('POST', '/publish', line({ channel: 'c', data: 1 }).repeat(count), ndjson)).status;
  };
  assert.equal(await statusOf('ann', 500), 200);
  await reload(node, (config) => (config.limits = { user_rate: 3, user_exempt: ['billing'] }));
  assert.deepEqual([await statusOf('ann', 7), await statusOf('ann', 6)], [413, 200]);
  assert.deepEqual([await statusOf('billing', 5000), await statusOf('sse-cluster:backend', 7)], [200, 413]);
  await reload(node, (config) => (config.limits = { publish_rate: 1 }));
  assert.deepEqual([await statusOf('sse-cluster:backend', 500), await statusOf('sse-cluster:backend', 1)], [200, 429]);
});
