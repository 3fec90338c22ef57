// `PUT ?end=pause` appends to a run at an offset and leaves the run open, so only an explicit request completes it.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson, stream } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { released } from '../../harness/released.mjs';
import { Put, has, isIn, key, put, readAll, relayNodes, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const blocks = { 'content-type': stream.accept };

/** The requests of one writer. Its timeout is long unless `query` sets one, so that a slow machine cannot end it. */
function writerOf(channel, { name = 'k', headers = {}, query = 'writer_timeout=1h' } = {}) {
  const headersAt = (offset) => ({ ...key(name), ...headers, 'upload-offset': String(offset) });
  const path = (end) => `/publish/${channel}?end=${end}&${query}`;
  return {
    pause: (node, offset, body = '') => put(node, path('pause'), body, headersAt(offset)),
    complete: (node, offset, body = '') => put(node, path('true'), body, headersAt(offset)),
    open: (stage, node, offset) => new Put(stage, node, path('pause'), headersAt(offset)),
  };
}

/** Asserts that `response` has the fields of `expected`. */
function assertFields(response, expected) {
  const actual = Object.fromEntries(Object.keys(expected).map((name) => [name, response[name]]));
  assert.deepEqual(actual, expected, JSON.stringify(response));
}

const paused = (bytes) => ({ status: 200, bytes, ended: false });
const eventsOf = async (stage, node, channel) => shown(await readAll(stage, node, `/subscribe/${channel}`));
const listed = async (node, channel) => (await call(node, 'GET', `/channels/${channel}`)).json();

async function writesAcrossNodes(stage, [a, b, c]) {
  const writer = writerOf('across', { headers: ndjson });
  assertFields(await writer.pause(a, 0), paused(0));
  await isIn(b, 'across', 'growing');
  assertFields(await writer.pause(b, 0, '1\n2\n3'), { ...paused(4), events: 2 });
  await has(c, 'across', 4);
  assertFields(await writer.pause(c, 0), paused(4));
  assertFields(await writer.pause(c, 0, '1\n'), paused(4));
  assertFields(await writer.pause(c, 9, '5\n'), { status: 409, code: 'offset-mismatch', bytes: 4 });
  assertFields(await writer.pause(c, 0, '1\n9\n'), { status: 422, code: 'key-reused' });
  assertFields(await writer.pause(c, 2, '2\n33\n'), paused(7));
  await has(a, 'across', 7);
  assertFields(await writer.complete(a, 4), { status: 422 });
  assertFields(await writer.complete(a, 8), { status: 409, code: 'offset-mismatch', bytes: 7 });
  assertFields(await writer.complete(a, 7, '4'), { status: 200, bytes: 8, ended: true });
  await isIn(b, 'across', 'done');
  assertFields(await writer.complete(b, 7, '4'), { status: 200, bytes: 8, ended: true });
  assertFields(await writer.pause(b, 0, '1\n'), { status: 200, bytes: 8, ended: true });
  assert.deepEqual(await eventsOf(stage, b, 'across'), ['1', '2', '33', '4', '[done]']);
}

async function takesOverOnlyWithNewBytes(stage, [a, b]) {
  const writer = writerOf('overlap');
  const abandoned = writer.open(stage, a, 0).write('one');
  await has(b, 'overlap', 3);
  assertFields(await writer.pause(b, 3, ' two'), paused(7));
  assertFields(await abandoned.answer(), { status: 503, code: 'unavailable' });
  assertFields(await writer.complete(b, 7), { status: 200, ended: true });
  assert.deepEqual(await eventsOf(stage, a, 'overlap'), ['one', ' two', '[done]']);
}

async function reportsStopAndReplacement(stage, [a, b]) {
  const ended = { status: 409, code: 'run-ended', ended: 'stopped' };
  const first = writerOf('ended');
  assertFields(await first.pause(a, 0, 'one'), paused(3));
  await has(b, 'ended', 3);
  assertFields(await writerOf('ended', { name: 'other' }).pause(b, 0), { status: 409, code: 'new-required' });
  assert.equal((await stop(b, 'ended')).status, 200);
  await isIn(a, 'ended', 'stopped');
  assertFields(await first.pause(a, 3), ended);

  const [second, third] = ['2', '3'].map((name) => writerOf('ended', { name, query: 'writer_timeout=1h&new=true' }));
  assertFields(await second.pause(a, 0), paused(0));
  assertFields(await third.pause(a, 0, 'three'), paused(5));
  assertFields(await second.pause(a, 0, 'two'), ended);
  assertFields(await second.complete(a, 0), ended);
  assertFields(await third.complete(a, 5), { status: 200, ended: true });
  assert.deepEqual(await eventsOf(stage, a, 'ended'), ['three', '[done]']);
}

async function losesSilentWriter(stage, [a, b]) {
  const writer = writerOf('silent', { query: 'writer_timeout=1s' });
  await writer.pause(a, 0);
  await isIn(b, 'silent', 'lost');
  assertFields(await writer.complete(b, 0), { status: 409, code: 'run-ended', ended: 'lost' });
}

onEachTransport('pauses continue a run on any node, survive retries, and report how it ended', async (stage, nodes) => {
  const cases = [writesAcrossNodes, takesOverOnlyWithNewBytes, reportsStopAndReplacement, losesSilentWriter];
  await Promise.all(cases.map((each) => each(stage, nodes)));
});

scenario('a pause leaves an unfinished line, block or character to the next request', async (stage) => {
  const node = await stage.node();
  const long = 'x'.repeat(300_000);
  for (const [channel, headers, text, cuts, events] of [
    [
      'character',
      {},
      'a€b',
      [
        [2, 1],
        [3, 1],
      ],
      ['a', '€b'],
    ],
    ['crlf', {}, 'a\r\nb', [[2, 1]], ['a', '\nb']],
    [
      'line',
      ndjson,
      `1\n${long}\n`,
      [
        [100_000, 2],
        [300_002, 2],
      ],
      ['1', long],
    ],
    [
      'block',
      blocks,
      ': hi\n\ndata: {"a":1}\n\n',
      [
        [6, 0],
        [14, 0],
        [20, 0],
      ],
      ['{"a":1}'],
    ],
  ]) {
    const writer = writerOf(channel, { headers });
    const body = Buffer.from(text);
    let offset = 0;
    for (const [end, stored] of cuts) {
      assertFields(await writer.pause(node, offset, body.subarray(offset, end)), paused(stored));
      offset = stored;
    }
    assertFields(await writer.complete(node, offset, body.subarray(offset)), { status: 200, bytes: body.length });
    assert.deepEqual(await eventsOf(stage, node, channel), [...events, '[done]']);
  }
});

scenario('a pause rejects a missing key, invalid content and an oversized line', async (stage) => {
  const node = await stage.node({ limits: { body: 1024 } });
  const writer = writerOf('c', { headers: ndjson });
  assert.match((await put(node, '/publish/c?end=pause', '')).detail, /^Idempotency-Key: .*end=pause/);
  assertFields(await put(node, '/publish/c?end=later', '', key()), { status: 400, code: 'invalid-parameter' });
  assertFields(await writer.pause(node, 0, Buffer.from('1\n\xff\n', 'latin1')), { code: 'invalid-body', bytes: 2 });
  assertFields(await writer.pause(node, 2, 'x'.repeat(2000)), { status: 413, code: 'too-large', bytes: 2 });
});

scenario('a pause stores every complete line while a rate limit delays it', async (stage) => {
  const node = await stage.node({ limits: { publish_rate: 20 } });
  const lines = '1\n'.repeat(30);
  assertFields(await writerOf('c', { headers: ndjson }).pause(node, 0, `${lines}2`), { ...paused(60), events: 30 });
});

scenario('empty pauses and late duplicates store nothing, displace no request and report no failure', async (stage) => {
  const node = await stage.node();
  const writer = writerOf('c');
  await writer.pause(node, 0, 'one');
  const before = await listed(node, 'c');
  assert.equal(before.growth.writer.connected, true);
  const session = await connect(stage, node);
  const headers = { ...key(), 'upload-offset': '3' };
  for (let count = 0; count < 600; count++) {
    const response = await request(session, 'PUT', '/publish/c?end=pause&writer_timeout=1h', { headers });
    assert.equal(response.status, 200);
  }
  assert.equal((await listed(node, 'c')).bytes, before.bytes);

  const live = writer.open(stage, node, 3).write(' two');
  await has(node, 'c', 7);
  assertFields(await writer.pause(node, 0, 'one'), paused(7));
  assertFields(await live.end(' three'), paused(13));
  const metrics = (await call(node, 'GET', '/metrics')).body;
  assert.doesNotMatch(metrics, /^sse_\w*(refused|lost)\S* [1-9]|"lost"\} [1-9]/m);
});

scenario('empty pauses restart the writer timeout', async (stage) => {
  const node = await stage.node();
  const writer = writerOf('c', { query: 'writer_timeout=6s' });
  const first = await writer.pause(node, 0);
  await until('a pause appends a mark', async () => {
    const response = await writer.pause(node, 0);
    return response.status !== 200 || response.id !== first.id;
  });
  // A changed timeout applies at once.
  await writerOf('d').pause(node, 0);
  await writerOf('d', { query: 'writer_timeout=1s' }).pause(node, 0);
  await isIn(node, 'd', 'lost');
});

scenario('a request that is aborted over HTTP/2 leaves its run open', async (stage) => {
  const node = await stage.node();
  const session = await connect(stage, node);
  const upload = session.request({ ':method': 'PUT', ':path': '/publish/c?end=pause&writer_timeout=1h', ...key() });
  upload.on('error', () => {}).write('one');
  await has(node, 'c', 3);
  // Some HTTP stacks end the stream normally when the application aborts a request.
  await new Promise((resolve) => upload.on('close', resolve).resume().end());
  assert.equal((await listed(node, 'c')).growth.state, 'growing');
  assertFields(await writerOf('c').complete(node, 3, ' two'), { status: 200, ended: true });
  assert.deepEqual(await eventsOf(stage, node, 'c'), ['one', ' two', '[done]']);
});

released(
  'a released peer delivers a run that is written with pauses',
  async (stage, release) => {
    const [node, old] = (await relayNodes(stage, 2, {}, [undefined, release.options])).nodes;
    const writer = writerOf('c');
    await writer.pause(node, 0);
    await writer.pause(node, 0, 'one');
    await writer.pause(node, 3, ' two');
    await has(old, 'c', 7);
    assertFields(await writer.complete(old, 7), { status: 200, ended: true });
    assert.deepEqual(await eventsOf(stage, old, 'c'), ['one', ' two', '[done]']);
  },
  { only: (release) => release.supports('runs') },
);
