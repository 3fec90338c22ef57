// The console's stream reader, run in Node.js.
import assert from 'node:assert/strict';
import test from 'node:test';
import { EventParser } from '../../../clients/js/src/parser.mjs';
import { follow } from '../../../core/web/console/follow.mjs';

const type = { 'content-type': 'text/event-stream; charset=utf-8' };

/** An answer whose body comes in `pieces` of bytes. */
function answer(pieces) {
  const body = new ReadableStream({
    start(controller) {
      for (const piece of pieces) controller.enqueue(piece);
      controller.close();
    },
  });
  return new Response(body, { headers: type });
}

/** Follows `answers`, functions that make one each, until there are no more: {datas, told, asked}. */
async function followed(answers, single) {
  const stop = new AbortController();
  const seen = { datas: [], told: [], asked: [] };
  seen.over = await follow({
    single,
    parser: new EventParser(),
    signal: stop.signal,
    ask: async (id) => {
      seen.asked.push(id);
      return answers.shift()();
    },
    tell: (state, wait) => {
      seen.told.push(state);
      if (wait !== undefined && answers.length === 0) stop.abort();
    },
    each: ({ data }) => seen.datas.push(data),
  });
  return seen;
}

test('a byte order mark is removed, and characters may be split anywhere', async () => {
  const bytes = Buffer.from('\uFEFFdata: grün 😀\n\n');
  for (let i = 0; i <= bytes.length; i += 1) {
    const { datas } = await followed([() => answer([bytes.subarray(0, i), bytes.subarray(i)])]);
    assert.deepEqual(datas, ['grün 😀'], `cut at ${i}`);
  }
});

test('a stream resumes from the last ID, also after a temporary rejection', async () => {
  const seen = await followed([
    () => answer([Buffer.from('retry: 1\nid: 1\ndata: a\n\nid: 2\ndata: lost')]),
    () => new Response('', { status: 503 }),
    () => Promise.reject(new TypeError('no network')),
    () => answer([Buffer.from('id: 2\ndata: b\n\n')]),
  ]);
  assert.deepEqual(seen.datas, ['a', 'b']);
  assert.deepEqual(seen.asked, ['', '1', '1', '1']);
  const states = ['open', 'ended', 'no response', 'no response', 'open', 'ended'];
  assert.deepEqual(
    seen.told.filter((state) => state !== 'connecting'),
    states,
  );
});

test('a stream that breaks before its first line resumes from the position in its headers', async () => {
  const body = new ReadableStream({ start: (controller) => controller.error(new TypeError('network')) });
  const broken = () => new Response(body, { headers: { ...type, 'last-event-id': '7' } });
  const seen = await followed([broken, () => answer([Buffer.from('id: 8\ndata: a\n\n')])]);
  assert.deepEqual(seen.asked, ['', '7']);
});

test("only the node's comment ends a stream, and one of several channels ends with 204", async () => {
  const own = () => answer([Buffer.from('retry: 1\nid: 1\nevent: end\ndata: mine\n\n')]);
  const real = () => answer([Buffer.from('id: 2\nevent: end\ndata: [DONE]\n: ended done\n\n')]);
  const none = () => new Response(null, { status: 204 });
  const one = await followed([own, real, none], true);
  assert.deepEqual([one.over, one.asked], [true, ['', '1']]);
  const several = await followed([own, real, none], false);
  assert.deepEqual([several.over, several.asked], [true, ['', '1', '2']]);
});

test("a permanent rejection ends the stream with the node's error", async () => {
  const problem = JSON.stringify({ detail: 'token: unknown' });
  const refused = { status: 401, message: 'token: unknown' };
  await assert.rejects(followed([() => new Response(problem, { status: 401 })]), refused);
  await assert.rejects(followed([() => new Response('<p>no</p>', { status: 404 })]), /status 404/);
  await assert.rejects(followed([() => new Response('<p>hi</p>')]), /not an event stream/);
});
