// The reader of streams that /events.js and the console share, in node.
import assert from 'node:assert/strict';
import test from 'node:test';
import { EventParser, follow } from '../../core/api/events/reader.mjs';

/** What a parser makes of `pieces`: {events, id, retry}. */
function parsed(pieces, options) {
  const parser = new EventParser(options);
  const events = [];
  for (const piece of pieces) parser.feed(piece, ({ id, type, data }) => events.push([id, type, data]));
  return { events, id: parser.lastId, retry: parser.retry };
}

// An event is expected as [id, type, data], or as its data alone.
const rows = [
  ['an event is read', 'data: a\n\n', ['a']],
  ['lines may end with CR, LF or both', 'data: a\r\rdata: b\n\ndata: c\r\n\r\n', ['a', 'b', 'c']],
  ['lines of data are joined', 'data: a\ndata:b\ndata\ndata:  c\n\n', ['a\nb\n\n c']],
  ['a name is for one event alone', 'event: tick\ndata: 1\n\ndata: 2\n\n', [['', 'tick', '1'], '2']],
  [
    'an id stays until the next one, which may be empty',
    'id: 7\ndata: 1\n\ndata: 2\n\nid\ndata: 3\n\n',
    [['7', 'message', '1'], ['7', 'message', '2'], '3'],
  ],
  ['an id with a zero byte is passed over', 'id: a\0b\ndata: 1\n\n', ['1']],
  ['data may be empty', 'data:\n\n', ['']],
  ['a name without data is no event', 'event: tick\n\ndata: 1\n\n', ['1']],
  ['comments and unknown fields are passed over', ': hi\nfoo: bar\ndata: 1\n data: 2\n\n', ['1']],
  ['an event that is not ended is none', 'data: 1\n\ndata: 2\n', ['1']],
  ["the node's word for its position is no event", 'id: 9\nevent: sse-cluster-position\ndata: {}\n\n', []],
];

for (const [what, text, wanted] of rows) {
  test(`wherever the text is cut, ${what}`, () => {
    const events = wanted.map((event) => (typeof event === 'string' ? ['', 'message', event] : event));
    for (let i = 0; i <= text.length; i += 1) {
      for (let j = i; j <= text.length; j += 1) {
        const pieces = [text.slice(0, i), text.slice(i, j), text.slice(j)];
        assert.deepEqual(parsed(pieces).events, events, JSON.stringify(pieces));
      }
    }
  });
}

test('the parser knows id and retry, also without an event', () => {
  assert.deepEqual(parsed(['id: 5\nretry: 70\n\n']), { events: [], id: '5', retry: 70 });
  assert.equal(parsed(['retry: 7s\n\n']).retry, null);
  assert.equal(parsed(['id: 5\n']).id, '', 'a block that is not ended counts for nothing');
  assert.equal(parsed(['data: 1\n\n'], { lastId: '4' }).id, '4');
});

test('long lines and events are cut where that is wanted, and told to be', () => {
  const parser = new EventParser({ most: 10 });
  const events = [];
  for (const piece of [`data: ${'x'.repeat(50)}`, 'y'.repeat(50), '\n\ndata: 1\n\n', 'data: 1234\n'.repeat(9), '\n'])
    parser.feed(piece, ({ data, cut }) => events.push([data, cut]));
  assert.deepEqual(events, [['xxxx', true], ['1', false], ['1234\n1234\n', true]]);
});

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

test('a byte order mark is left out, and characters may be cut anywhere', async () => {
  const bytes = Buffer.from('\uFEFFdata: grün 😀\n\n');
  for (let i = 0; i <= bytes.length; i += 1) {
    const { datas } = await followed([() => answer([bytes.subarray(0, i), bytes.subarray(i)])]);
    assert.deepEqual(datas, ['grün 😀'], `cut at ${i}`);
  }
});

test('a stream is opened again from the last id, also after a refusal for now', async () => {
  const seen = await followed([
    () => answer([Buffer.from('retry: 1\nid: 1\ndata: a\n\nid: 2\ndata: lost')]),
    () => new Response('', { status: 503 }),
    () => Promise.reject(new TypeError('no network')),
    () => answer([Buffer.from('id: 2\ndata: b\n\n')]),
  ]);
  assert.deepEqual(seen.datas, ['a', 'b']);
  assert.deepEqual(seen.asked, ['', '1', '1', '1']);
  const states = ['open', 'ended', 'no answer', 'no answer', 'open', 'ended'];
  assert.deepEqual(seen.told.filter((state) => state !== 'connecting'), states);
});

test('a stream that breaks before its first line is read goes on from where its head said', async () => {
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

test('a refusal for good ends it, with what the node says', async () => {
  const problem = JSON.stringify({ detail: 'token: unknown' });
  const refused = { status: 401, message: 'token: unknown' };
  await assert.rejects(followed([() => new Response(problem, { status: 401 })]), refused);
  await assert.rejects(followed([() => new Response('<p>no</p>', { status: 404 })]), /the node answered 404/);
  await assert.rejects(followed([() => new Response('<p>hi</p>')]), /no event stream/);
});
