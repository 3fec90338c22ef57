// A request that its publisher may have given up on must not undo a newer change.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Client } from '../../../clients/js/src/server/index.mjs';
import { startCluster } from '../../harness/cluster.mjs';
import { assertProblem, call, ndjson, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { assertCounter } from '../../harness/metrics.mjs';
import { scenario } from '../../harness/stage.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { batch, have, latest, post, set, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';
import { WebhookServer } from '../../harness/webhook.mjs';

const PAUSE_MS = 3300;
const deadlineIn = (ms) => ({ 'publish-deadline': `${Date.now() + ms}` });
const lines = '{"channel":"s/1","text":"old"}\n{"channel":"news","text":"old"}';
const changes = [
  ['POST', '/publish/s/1', text, 'old'],
  ['POST', '/publish/news', text, 'old'],
  ['POST', '/channel', text, 'old'],
  ['POST', '/publish', ndjson, lines],
  ['DELETE', '/publish/s/1'],
  ['DELETE', '/channel/s%2F1'],
];

/** Stops the node, calls `send`, and returns what that resolves to after the node has resumed. */
async function duringPause(node, send) {
  await node.program.freeze();
  const responses = send();
  responses.catch(() => {}); // it is awaited below
  await pause(PAUSE_MS);
  node.program.signal('SIGCONT');
  return responses;
}

function assertPaused({ status, body }) {
  assert.equal(status, 503, body);
  assert.match(body, /paused/);
}

for (const transport of selectTransports({ hasServer: false })) {
  const start = async (stage) => (await startCluster(stage, transport, { size: 1, config: latest })).nodes[0];

  scenario(`${transport.name}: a change after its Publish-Deadline gets 503 with the node's time`, async (stage) => {
    const node = await start(stage);
    const key = { 'idempotency-key': 'k' };
    const stored = await post(node, 's/1', 'new', { ...key, ...deadlineIn(60_000) });
    for (const [method, path, type, body] of changes) {
      const before = Date.now();
      const late = await call(node, method, path, { headers: { ...type, ...deadlineIn(-1) }, body });
      assertProblem(late, 503);
      assert.ok(before <= late.json().now && late.json().now <= Date.now(), late.body);
    }
    assert.deepEqual(await valuesOf(node), { 's/1': 'new' });
    await assertCounter(node, 'sse_api_expired_total{reason="deadline"}', changes.length + 1);
    const retry = await post(node, 's/1', 'new', { ...key, ...deadlineIn(-1) });
    assert.deepEqual([retry.status, retry.body], [200, stored.body]);
  });

  scenario(`${transport.name}: after a pause, only the value changes that waited get 503`, async (stage) => {
    const node = await start(stage);
    await set(node, 's/1', 'new');
    const session = await connect(stage, node);
    const [event, mixed, ...rejected] = await duringPause(node, () =>
      Promise.all([
        post(node, 'news', 'old'),
        call(node, 'POST', '/publish', { headers: ndjson, body: lines }),
        post(node, 's/1', 'old'),
        call(node, 'DELETE', '/publish/s/1'),
        call(node, 'DELETE', '/channel/s%2F1'),
        request(session, 'POST', '/publish/s/1', { headers: text, body: 'old' }),
        // This batch is appended in slices, and the many connections take several turns to accept.
        batch(node, Array(300).fill({ channel: 's/1', text: 'old' })),
        ...Array.from({ length: 300 }, () => post(node, 's/1', 'old')),
      ]),
    );
    rejected.forEach(assertPaused);
    assert.equal(event.status, 200);
    assert.deepEqual(
      mixed.json().results.map(({ status }) => status),
      [503, undefined],
    );
    assert.deepEqual(await valuesOf(node), { 's/1': 'new' });
    await assertCounter(node, 'sse_api_expired_total{reason="pause"}', rejected.length + 300);
    await until('the log line', () => node.program.output.includes('loop-paused'));
    const fresh = () => request(session, 'POST', '/publish/s/1', { headers: text, body: 'newer' });
    await until('changes are accepted again', async () => (await fresh()).status === 200);
  });
}

scenario('only the response to a request with a deadline has Node-Time, and pages can read it', async (stage) => {
  const node = await stage.node(latest);
  for (const [method, path, type, body] of changes) {
    const before = Date.now();
    const { status, headers } = await call(node, method, path, { headers: { ...type, ...deadlineIn(60_000) }, body });
    assert.ok(status < 300, `${method} ${path}: ${status}`);
    const time = Number(headers['node-time']);
    assert.ok(before <= time && time <= Date.now(), `${method} ${path}: ${time}`);
    assert.match(headers['access-control-expose-headers'], /Node-Time/);
    assert.equal((await call(node, method, path, { headers: type, body })).headers['node-time'], undefined);
  }
});

scenario('a malformed Publish-Deadline gets 400', async (stage) => {
  const node = await stage.node(latest);
  for (const [method, path, type, body] of changes) {
    for (const value of ['', 'soon', '-1', '1.5', '9'.repeat(20), ['1', '2']]) {
      const response = await call(node, method, path, { headers: { ...type, 'publish-deadline': value }, body });
      assertProblem(response, 400);
      assert.match(response.json().detail, /^Publish-Deadline: expected/);
    }
  }
});

scenario('a change that is completed after a pause gets 503, and an idle connection works on', async (stage) => {
  const server = await WebhookServer.start(stage);
  const node = await stage.node({ ...latest, auth: ['webhook'], webhook: { url: server.url, timeout: '30s' } });
  const { promise: released, resolve: release } = Promise.withResolvers();
  const allow = server.answer;
  server.answer = async (asked) => (asked.token === 'slow' && (await released), allow(asked));
  const authorizing = post(node, 's/1', 'old', { authorization: 'Bearer slow' });
  const head = 'POST /publish/s/1 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer x\r\nContent-Length: 3\r\n\r\n';
  const [uploading, idle] = [await stage.wire(node), await stage.wire(node)];
  uploading.send(`${head}o`);
  await until('the endpoint is asked', () => server.asked.length > 0);
  await duringPause(node, async () => {});
  const accepts = async () => (await post(node, 's/2', 'new', { authorization: 'Bearer x' })).status === 200;
  await until('changes are accepted again', accepts);
  release();
  assertPaused(await authorizing);
  uploading.send('ld');
  await until('the upload is rejected', () => /^HTTP\/1.1 503[^]*paused/.test(uploading.text));
  await until('the idle connection is served', () => {
    idle.send(`${head}new`);
    return /HTTP\/1.1 200/.test(idle.text);
  });
});

scenario('a value change that waited in a TLS connection during a pause gets 503', async (stage) => {
  const { node, certificate } = await tlsNode(stage, latest);
  const target = { address: '127.0.0.1', port: node.port, tls: { ca: readFileSync(certificate) } };
  const session = await connect(stage, target);
  const send = () => request(session, 'POST', '/publish/s/1', { headers: text, body: 'old' });
  assertPaused(await duringPause(node, send));
});

scenario('a node that was merely idle accepts a value change', async (stage) => {
  const node = await stage.node(latest);
  await pause(PAUSE_MS);
  await set(node, 's/1', 'new');
});

scenario('a request that a proxy delivers after the SDK has moved on does not undo its next call', async (stage) => {
  const node = await stage.node(latest);
  let delayed;
  const viaProxy = (url, call) => {
    if (delayed) return fetch(url, call);
    // Without its key it is like a request that reaches a node before the relay has brought the retry.
    delayed = () => fetch(url, { ...call, signal: null, headers: { ...call.headers, 'idempotency-key': 'other' } });
    return new Response('', { status: 504 });
  };
  const client = new Client(`http://127.0.0.1:${node.port}`, { fetch: viaProxy });
  await client.publish('s/1', 1);
  await client.publish('s/1', 2);
  assert.equal((await delayed()).status, 503);
  await have(node, { 's/1': '2' });
});
