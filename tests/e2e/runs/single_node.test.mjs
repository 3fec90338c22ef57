// Writing, reading and ending runs on a single node.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Put, assertRefused, runStateOf, has, isIn, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import * as http2 from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { TokenFile, bearer, newToken, timeIn } from '../../harness/tokens.mjs';
import { pause, until } from '../../harness/wait.mjs';

const blocks = { 'content-type': 'text/event-stream' };
const lines = (count) => Array.from({ length: count }, (_, i) => `${i}\n`).join('');
const statusOf = async (stage, ...asked) => (await stage.subscribe(...asked)).status;

scenario('each chunk is delivered when it arrives, and the end of the run completes the response', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/run');
  const writer = new Put(stage, node, '/publish/run');
  for (const piece of ['one', 'two\nlines', 'ü']) {
    writer.write(piece);
    assert.equal((await reader.next()).data, piece);
  }
  const { id, ...answer } = await writer.end();
  assert.deepEqual(answer, { status: 200, bytes: 14, events: 3, ended: true });
  await reader.end();
  assert.equal(reader.complete, true);
  assert.equal(reader.blocks.length, 5, 'the first block, three pieces and the end: no mark is shown');
  assert.equal(reader.blocks.at(-1).raw, `id: ${id}\nevent: end\ndata: [DONE]\n: ended done`);
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['one', 'two\nlines', 'ü', '[done]']);
  assert.equal(await statusOf(stage, node, '/subscribe/run', { lastEventId: id }), 204);
  const back = await readAll(stage, node, '/subscribe/run', { lastEventId: reader.events[1].id });
  assert.deepEqual(shown(back), ['ü', '[done]']);
});

scenario('writer and reader may use HTTP/2', async (stage) => {
  const session = await http2.connect(stage, await stage.node());
  const reader = await http2.subscribe(session, '/subscribe/run');
  const writer = session.request({ ':method': 'PUT', ':path': '/publish/run', ...ndjson });
  const status = new Promise((resolve) => writer.on('response', (head) => resolve(head[':status'])).resume());
  writer.write('first\n');
  await until('the first piece', () => reader.data().length === 1);
  writer.end(lines(3000));
  assert.equal(await status, 200);
  await until('the stream ends', () => reader.closed);
  assert.deepEqual([reader.data().length, reader.data().at(-1), reader.stream.rstCode], [3002, '[DONE]', 0]);
});

scenario('curl writes from a pipe, and stops without a length', async (stage) => {
  const node = await stage.node();
  const sh = async (command) => JSON.parse((await promisify(execFile)('sh', ['-c', command])).stdout);
  const url = `http://127.0.0.1:${node.port}/publish/run`;
  assert.equal((await sh(`printf 'a b' | curl -sT - '${url}?end=false'`)).ended, false);
  await sh(`curl -s -X POST '${url}?end=stopped'`);
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['a b', '[stopped]']);
});

scenario("a model's blocks keep name and data, and its own `end` ends nothing", async (stage) => {
  const node = await stage.node();
  const body = ': ping\r\n\r\nid: 7\r\nevent: end\r\ndata: a\r\ndata: : ended done\r\n: ended done\r\n\r\ndata: b\n\n';
  assert.equal((await put(node, '/publish/run', body, blocks)).bytes, body.length);
  const reader = await readAll(stage, node, '/subscribe/run');
  assert.deepEqual(shown(reader), ['a\n: ended done', 'b', '[done]']);
  assert.equal(reader.events[0].event, 'end');
});

scenario('the error for a partly accepted body reports what was published', async (stage) => {
  const node = await stage.node({ limits: { body: '1KiB' } });
  const long = await put(node, '/publish/a?writer_timeout=1s', `${lines(500)}${'x'.repeat(2000)}\n`, ndjson);
  assertRefused(long, 413, /limits\.body/);
  assert.deepEqual([long.events, long.bytes], [500, lines(500).length]);
  assertRefused(await put(node, '/publish/b', Buffer.from([0x61, 0xff])), 400, /UTF-8/);
  assertRefused(await put(node, '/publish/c', 'event: gap\ndata: x\n\n', blocks), 400, /reserved/);
  assertRefused(await put(node, '/publish/e', '{"error":"no key"}', blocks), 400, 'invalid-body');
  assertRefused(await put(node, '/publish/d', '{}', { 'content-type': 'application/json' }), 415, /POST/);
  for (const query of ['ttl=10', 'writer_timeout=2h', 'end=maybe', 'new=1']) {
    assertRefused(await put(node, `/publish/d?${query}`, 'x'), 400, new RegExp(`^${query.split('=')[0]}: expected`));
  }
  assert.deepEqual(await runStateOf(node, 'd'), {});
  assert.equal(shown(await readAll(stage, node, '/subscribe/a')).at(-1), '[lost]');
});

scenario('a typo closes no ordinary channel', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/news');
  await publish(node, '/publish/news', { data: 1 });
  for (const query of ['', '?new=true']) assertRefused(await put(node, `/publish/news${query}`, 'x'), 409, /ordinary/);
  await publish(node, '/channel/inbox/client/ann', { data: 1 });
  assertRefused(await put(node, '/publish/inbox', 'x'), 409, /ordinary/);
  assert.equal((await stop(node, 'news')).status, 409);
  assert.equal((await stop(node, 'nothing')).status, 409);
  await publish(node, '/publish/news?end=true', { data: 2 });
  await publish(node, '/publish/news', { data: 3 });
  assert.deepEqual(await reader.take(3), ['1', '2', '3']);
  assert.equal((await call(node, 'DELETE', '/channel/news')).status, 204);
  assert.equal((await put(node, '/publish/news', 'x')).status, 200);
});

scenario('several bodies and POSTs make one run, which a POST ends with a last event', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/run?end=false', 'a', key('1'));
  await publish(node, '/publish/run', { data: 1 });
  await put(node, '/publish/run?end=false', 'b', key('2'));
  assert.equal((await put(node, '/publish/run?end=false', 'a', key('1'))).status, 200);
  const bye = () => call(node, 'POST', '/publish/run?end=true', { body: 'bye', headers: { ...text, ...key('3') } });
  assert.equal((await bye()).body, (await bye()).body);
  assert.equal((await stop(node, 'run')).json().ended, 'done');
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['a', '1', 'b', 'bye', '[done]']);
  const batch = await call(node, 'POST', '/publish', { body: '{"channels":["x","run"],"data":1}', headers: ndjson });
  assert.equal(batch.json().results[0].status, 409);
});

scenario('a run without a writer stays open while it receives POSTs, and is lost after its ttl', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/run?end=false&ttl=3s', '');
  let data = 0;
  // The POSTs go on for longer than the ttl.
  for (const begun = Date.now(); Date.now() - begun < 4000;) {
    await pause(100);
    await publish(node, '/publish/run', { data: (data += 1) });
  }
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')).slice(-2), [`${data}`, '[lost]']);
});

scenario('?growing=true is a stream while the run is open, or for a client that has a part of it', async (stage) => {
  const node = await stage.node();
  const path = '/subscribe/run?growing=true';
  assert.equal(await statusOf(stage, node, path), 204);
  const writer = new Put(stage, node, '/publish/run');
  await isIn(node, 'run', 'growing');
  const reader = await stage.subscribe(node, path);
  writer.write('a');
  const { id } = await reader.next();
  await writer.end('b');
  assert.equal(await statusOf(stage, node, path), 204);
  assert.deepEqual(shown(await readAll(stage, node, path, { lastEventId: id })), ['b', '[done]']);
});

scenario('a stream of several channels has a run from its start, and the others from now on', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/run-1?end=false', 'a');
  await publish(node, '/publish/news', { data: 1 });
  await publish(node, '/channel', { data: 2 });
  await put(node, '/publish/run-2', 'b');
  const mixed = await stage.subscribe(node, '/subscribe?channel=news&channel=run-1');
  const runs = await stage.subscribe(node, '/subscribe?channel=run-1&channel=run-2');
  const pattern = await stage.subscribe(node, '/subscribe?match=run-*');
  await stop(node, 'run-1');
  await runs.end();
  assert.deepEqual(shown(runs), ['a', 'b', '[done]', '[stopped]']);
  await publish(node, '/publish/news', { data: 3 });
  await put(node, '/publish/run-3', 'c');
  await Promise.all([mixed.take(3), pattern.take(3)]);
  assert.deepEqual(shown(mixed), ['a', '[stopped]', '3']);
  assert.deepEqual(shown(pattern), ['[stopped]', 'c', '[done]']);
});

scenario('deleting a channel rejects its writer and frees the name', async (stage) => {
  const node = await stage.node();
  const writer = new Put(stage, node, '/publish/run').write('a');
  await has(node, 'run', 1);
  assertRefused(await put(node, '/publish/run', 'x'), 409, /another writer/);
  await call(node, 'DELETE', '/channel/run');
  assertRefused(await writer.answer(), 409, /deleted/);
  await publish(node, '/publish/run', { data: 1 });
});

scenario('a silent writer stays, until limits.piece_time', async (stage) => {
  const node = await stage.node({ limits: { piece_time: '5s', body_time: '1s', idle_time: '1s' } });
  const writer = new Put(stage, node, '/publish/run?writer_timeout=1s').write('a');
  await has(node, 'run', 1);
  await pause(2300); // beyond its timeout and all other limits
  const run = await runStateOf(node, 'run');
  assert.deepEqual(run.writer, { connected: true, node: 'n1', address: '127.0.0.1', identity: '' });
  assert.equal(await node.metric('sse_api_writers'), 1);
  assertRefused(await writer.answer(), 408, /piece_time/);
  const reader = await readAll(stage, node, '/subscribe/run');
  assert.deepEqual(reader.datas, ['a', '{"channel":"run","reason":"lost"}']);
});

scenario('a rate limit throttles a writer instead of rejecting it', async (stage) => {
  const node = await stage.node({ limits: { publish_rate: 100 } });
  const began = Date.now();
  assert.equal((await put(node, '/publish/run', lines(200), ndjson)).events, 200);
  assert.ok(Date.now() - began >= 900);
});

scenario('a reader that does not read slows no writer, and gets the rest later', async (stage) => {
  const node = await stage.node();
  const slow = await stage.subscribe(node, '/subscribe/run');
  slow.response.pause();
  assert.equal((await put(node, '/publish/run', `${'x'.repeat(4000)}\n`.repeat(3000), ndjson)).events, 3000);
  slow.response.resume();
  await slow.end();
  const rest = await stage.subscribe(node, '/subscribe/run', { lastEventId: slow.events.at(-1).id });
  await rest.end();
  assert.deepEqual([slow.events.length + rest.events.length, rest.datas.includes('gap')], [3001, false]);
});

scenario('a run is kept beyond the history, up to grow.max_bytes', async (stage) => {
  const node = await stage.node({ history: { max_events: 0, max_age: '0' }, grow: { max_bytes: '1MiB' } });
  await put(node, '/publish/short', lines(2000), ndjson);
  await put(node, '/publish/long', lines(9000), ndjson);
  await until('the metric', async () => /by="growth"} [1-9]/.test((await call(node, 'GET', '/metrics')).body));
  assert.equal((await readAll(stage, node, '/subscribe/short')).datas.join('\n'), `${lines(2000)}[DONE]`);
  for (const lastEventId of [undefined, 'earliest']) {
    const long = shown(await readAll(stage, node, '/subscribe/long', { lastEventId }));
    assert.deepEqual([long[0], ...long.slice(-2)], ['gap', '8999', '[done]']);
  }
  await node.logged(/runs-cut.*grow\.max_bytes/);
  assert.ok((await node.metric('sse_channel_runs_cut_total')) > 0);
});

scenario("by default, a run keeps 100,000 chunks of the size of OpenAI's", async (stage) => {
  const node = await stage.node();
  const channel = `runs/${'n'.repeat(60)}`;
  const written = await put(node, `/publish/${channel}`, `data: ${'x'.repeat(320)}\n\n`.repeat(100_000), blocks);
  assert.equal(written.events, 100_000);
  assert.ok((await call(node, 'GET', `/channels/${channel}`)).json().events > 100_000);
});

scenario("a run's ended state outlives its events, up to grow.remember and grow.max_ended", async (stage) => {
  const node = await stage.node({ grow: { remember: '6s', max_ended: 2 } });
  for (const name of 'ab') await put(node, `/publish/${name}`, 'x');
  const { id } = await put(node, '/publish/c?ttl=1s', 'x');
  await publish(node, '/publish/a', { data: 'free again' });
  await until('the events go', async () => (await call(node, 'GET', '/channels/c')).json().events === 1);
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/c')), ['gap', '[done]']);
  assert.equal(await statusOf(stage, node, '/subscribe/c', { lastEventId: id }), 204);
  assert.equal(await node.metric('sse_channel_ended_forgotten_total'), 1);
  await isIn(node, 'c', undefined);
  await publish(node, '/publish/c', { data: 'free again' });
});

scenario('a writer needs permission to publish for as long as it writes', async (stage) => {
  const lasting = await newToken({ publish: 'run', name: 'ann' });
  const short = await newToken({ publish: 'run', name: 'ann' });
  const admin = await newToken({ subscribe: '*' });
  short.row.expires = timeIn(6);
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, lasting, short, admin).path } });
  assert.equal((await put(node, '/publish/run', 'x')).status, 401);
  assert.equal((await put(node, '/publish/other', 'x', bearer(lasting.token))).status, 403);
  const writer = new Put(stage, node, '/publish/run', { ...bearer(short.token), ...key() }).write('ab');
  assertRefused(await writer.answer(), 401, /expired/);
  assert.equal((await put(node, '/publish/run', 'abc', { ...bearer(lasting.token), ...key() })).status, 200);
  const reader = await readAll(stage, node, '/subscribe/run', { headers: bearer(admin.token) });
  assert.deepEqual(shown(reader), ['ab', 'c', '[done]']);
});
