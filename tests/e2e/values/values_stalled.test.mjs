// Readers that stop reading: what they cost, and what they receive when they continue.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ask, durable } from '../../harness/durable.mjs';
import { call, requestTo } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { merge } from '../../harness/node.mjs';
import { isSanitizedBuild } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { many, peakMemory } from '../../harness/tenants.mjs';
import { certificateFor } from '../../harness/tls_node.mjs';
import { all, current, latest, mapOf, set, setMany, valuesOf } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const snapshot = '/values?match=s/*';
const config = merge(latest, { http: { threads: 1 }, stream: { send_buffer: '16KiB' } });
const smallBudget = merge(config, { stream: { stalled_budget: '4MiB' } });
const large = (mark) => String(mark).padEnd(1_000_000, 'x');
// A sanitizer keeps freed memory for a while.
const measuresMemory = !isSanitizedBuild;

/** Resolves to a response whose body nobody reads yet. */
function stalled(stage, node, path, headers = {}) {
  return new Promise((resolve, reject) => {
    const sent = requestTo(node, { path, headers, agent: false });
    stage.defer(() => sent.destroy());
    sent.on('error', reject).on('response', (response) => resolve(response.on('error', () => {})));
    sent.end();
  });
}

async function stalledHttp2(stage, node, path) {
  const stream = (await connect(stage, node)).request({ ':path': path }).on('error', () => {});
  await new Promise((resolve) => stream.once('response', resolve));
}

async function secureNode(stage) {
  const { certificate, key } = certificateFor(stage);
  const node = stage.prepare(merge(config, { tls: { certificate: [certificate], key: [key] } }));
  node.tls = { ca: readFileSync(certificate) };
  return node.start();
}

const gzipNode = (stage) => stage.node(merge(config, { stream: { compression: 'gzip' } }));
const stalledGzip = (stage, node, path) => stalled(stage, node, path, { 'accept-encoding': 'gzip' });
const plainNode = (stage) => stage.node(config);
const named = '/subscribe?match=s/*&names=true&last_event_id=earliest';

for (const [name, start, open] of [
  ['HTTP/1.1', plainNode, stalled],
  ['gzip', gzipNode, stalledGzip],
  ['TLS', secureNode, stalled],
  ['HTTP/2', plainNode, stalledHttp2],
]) {
  scenario(`${name}: stalled readers share large values and events, and another reader is served`, async (stage) => {
    const node = await start(stage);
    const values = { 's/1': large(1), 's/2': large(2) };
    for (const [channel, data] of Object.entries(values)) await set(node, channel, data);
    const before = peakMemory(node);
    await many(150, (n) => open(stage, node, [all, snapshot, named][n % 3]), 8);
    assert.deepEqual(mapOf(await current(stage, node)), values);
    assert.deepEqual(await valuesOf(node), values);
    assert.equal(await node.metric('sse_stream_stalled_closed_total'), 0);
    const used = peakMemory(node) - before;
    assert.ok(!measuresMemory || used < 45, `150 stalled readers use ${used} MiB`);
  });
}

scenario('stalled readers that keep replaced values alive are closed, the longest stalled first', async (stage) => {
  const node = await stage.node(smallBudget);
  const healthy = await current(stage, node);
  const responses = [];
  // The client's kernel may enlarge its receive buffer to a megabyte. As JSON, this value takes six.
  const value = (mark) => String(mark).padEnd(1_000_000, '\x01');
  for (let n = 0; n < 12; n += 1) {
    await set(node, 's/1', value(n));
    await until('the healthy reader has the value', () => healthy.events.at(-1).data === value(n));
    responses.push(await stalled(stage, node, snapshot));
    // A busy node sends the headers before it takes the snapshot, which must not contain the next value.
    await until('the start of the value', () => responses[n].readableLength > 0);
    await until('the reader is stalled', async () => (await node.metric('sse_stream_stalled_bytes')) >= 1_000_000);
    assert.ok((await node.metric('sse_stream_stalled_bytes')) <= 4 << 20);
  }
  await until('readers are closed', async () => (await node.metric('sse_stream_stalled_closed_total')) >= 8);
  await assert.rejects(responses[0].toArray(), { code: 'ECONNRESET' });
  assert.deepEqual(JSON.parse(Buffer.concat(await responses[11].toArray())).values, { 's/1': value(11) });
  assert.ok(!healthy.ended);
  for (const response of responses) response.destroy();
  await until('the budget is free', async () => (await node.metric('sse_stream_stalled_bytes')) === 0);
});

scenario('a response that stalls among small values continues with the same snapshot', async (stage) => {
  const node = await stage.node(smallBudget);
  await setMany(node, 2000, { text: '"'.repeat(100) });
  const { body } = await call(node, 'GET', snapshot);
  const responses = await many(40, () => stalled(stage, node, snapshot));
  // A busy node sends the headers before it takes the snapshot.
  await until('the first values', () => responses.every((response) => response.readableLength > 0));
  await setMany(node, 2000, { text: 'newer' });
  for (const response of responses) assert.ok(Buffer.concat(await response.toArray()).toString() === body);
});

scenario('a stream that stalls inside its last value receives what has changed meanwhile', async (stage) => {
  const node = await stage.node(merge(config, { stream: { heartbeat: '10m' } }));
  const reader = await current(stage, node);
  reader.response.pause();
  await set(node, 's/1', large(1));
  await until('the reader is stalled', async () => (await node.metric('sse_stream_stalled_bytes')) > 0);
  await set(node, 's/2', 'meanwhile');
  reader.response.resume();
  await until('the change', () => reader.events.at(-1).data === 'meanwhile');
  assert.deepEqual(mapOf(reader), { 's/1': large(1), 's/2': 'meanwhile' });
});

scenario('a value is escaped in the same way wherever a chunk of the response ends', async (stage) => {
  const node = await stage.node(config);
  const values = { 's/empty': '\n\n', 's/lines': 'data: a\n\n"b"\\\n'.repeat(20_000) };
  for (let n = 0; n < 4; n += 1) values[`s/${n}`] = 'x'.repeat(n) + '😀€é\x01"'.repeat(40_000);
  for (const [channel, data] of Object.entries(values)) await set(node, channel, data);
  assert.deepEqual(await valuesOf(node), values);
  assert.deepEqual(JSON.parse((await request(await connect(stage, node), 'GET', snapshot)).body).values, values);
  assert.deepEqual(mapOf(await current(stage, node)), values);
});

scenario('a large event follows its comments on a stream that stalls, also with gzip', async (stage) => {
  const node = await gzipNode(stage);
  const datas = Array.from({ length: 40 }, (_, n) => String(n).padEnd(n % 2 ? 50_000 : 10, 'x'));
  const optionsOf = (encoding) => ({ raw: true, headers: { 'accept-encoding': encoding } });
  const readers = await many(2, (n) => stage.subscribe(node, named, optionsOf(n ? 'gzip' : '')));
  for (const reader of readers) reader.response.pause();
  for (const [n, data] of datas.entries()) await set(node, `s/${n}`, data);
  for (const reader of readers) {
    reader.response.resume();
    assert.deepEqual(await reader.take(40), datas);
    assert.deepEqual(mapOf(reader), Object.fromEntries(datas.map((data, n) => [`s/${n}`, data])));
  }
});

scenario('stalled readers of a Durable Stream count toward the same budget', async (stage) => {
  const node = await stage.node(durable(smallBudget));
  assert.equal((await ask(node, 'PUT', 'd', large(1))).status, 201);
  await many(12, () => stalled(stage, node, '/v1/stream/d?offset=-1&live=sse'));
  await until('readers are closed', async () => (await node.metric('sse_stream_stalled_closed_total')) > 0);
  assert.ok((await node.metric('sse_stream_stalled_bytes')) <= 4 << 20);
});
