// The event stream parser, which the console also uses.
import assert from 'node:assert/strict';
import test from 'node:test';
import { EventParser } from '../src/parser.mjs';

/** Parses the chunks of a stream, and returns {events, id, retry}. */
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
  test(`wherever the text is split, ${what}`, () => {
    const events = wanted.map((event) => (typeof event === 'string' ? ['', 'message', event] : event));
    for (let i = 0; i <= text.length; i += 1) {
      for (let j = i; j <= text.length; j += 1) {
        const pieces = [text.slice(0, i), text.slice(i, j), text.slice(j)];
        assert.deepEqual(parsed(pieces).events, events, JSON.stringify(pieces));
      }
    }
  });
}

test('the parser reports id and retry, also without an event', () => {
  assert.deepEqual(parsed(['id: 5\nretry: 70\n\n']), { events: [], id: '5', retry: 70 });
  assert.equal(parsed(['retry: 7s\n\n']).retry, null);
  assert.equal(parsed(['id: 5\n']).id, '', 'a block that is not ended counts for nothing');
  assert.equal(parsed(['data: 1\n\n'], { lastId: '4' }).id, '4');
});

test('long lines and events are truncated on request, and marked as truncated', () => {
  const parser = new EventParser({ most: 10 });
  const events = [];
  for (const piece of [`data: ${'x'.repeat(50)}`, 'y'.repeat(50), '\n\ndata: 1\n\n', 'data: 1234\n'.repeat(9), '\n'])
    parser.feed(piece, ({ data, cut }) => events.push([data, cut]));
  assert.deepEqual(events, [
    ['xxxx', true],
    ['1', false],
    ['1234\n1234\n', true],
  ]);
});
