// HTML, ready blocks and text in batches are published as they are, and stay data.
import assert from 'node:assert/strict';
import { assertProblem, call, json, ndjson } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

const post = (node, type, body, query = '') =>
  call(node, 'POST', `/publish/c${query}`, { body, headers: { 'content-type': type } });
const html = '<a href="/?a=1&data=2">grün</a>\n\nid: 1-0a1b2c3d\nevent: gap\n: ended done';

scenario("an HTML body becomes the event's data", async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/c');
  const bodies = {
    'text/html': html,
    'text/vnd.turbo-stream.html; charset=utf-8': html,
    'Text/HTML; charset=iso-8859-1': Buffer.from(html, 'latin1'),
  };
  for (const [type, body] of Object.entries(bodies)) {
    const answer = (await post(node, type, body, '?event=order')).json();
    const { id, event, data } = await reader.next();
    assert.deepEqual([answer, event, data], [{ id, ignored: ['event'] }, undefined, html]);
  }
});

scenario('only the name and data of a preformatted event are delivered', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/c');
  const lines = [': had', '', ': channel x', 'id: 1-0a1b2c3d', 'event: e', 'data: a', 'data:', 'data:b', 'retry: 1'];
  for (const end of ['\n', '\r\n', '\r']) {
    for (const body of [lines.join(end), `\uFEFF${lines.join(end)}${end}${end}`]) {
      const { id, ignored } = (await post(node, 'text/event-stream', body)).json();
      assert.deepEqual(ignored, ['id', 'retry']);
      assert.equal((await reader.next()).raw, `id: ${id}\nevent: e\ndata: a\ndata: \ndata: b`);
    }
  }
});

scenario('a body that is not exactly one valid event is rejected', async (stage) => {
  const node = await stage.node();
  const cases = [
    ['', /starts with data:/],
    ['<p>a</p>', /starts with data:/],
    ['data: 1\n\ndata: 2\n\n', /one event/],
    ['event: gap\ndata: 1', /reserved/],
    ['data: 1\revent: token-expiring', /reserved/],
    [Buffer.from('data: grün', 'latin1'), /UTF-8/],
  ];
  for (const [body, why] of cases) {
    assert.match(assertProblem(await post(node, 'text/event-stream', body), 400).detail, why);
  }
  assert.deepEqual((await call(node, 'GET', '/events?channel=c&last=9')).json().events, []);
});

scenario('a line of a batch may have text in place of data', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe/c');
  const lines = [{ text: html }, { text: '' }, { text: 7, data: 'a' }, { text: 7 }, { text: null }, { text: '\ud800' }];
  const body = lines.map((line) => JSON.stringify({ channel: 'c', ...line })).join('\n');
  const { results, ignored } = (await call(node, 'POST', '/publish?event=e', { body, headers: ndjson })).json();
  assert.deepEqual(
    results.map((line) => line.status ?? line.ignored),
    [undefined, undefined, ['text'], 400, 400, 400],
  );
  assert.deepEqual(ignored, ['event']);
  assert.deepEqual(await reader.take(3), [html, '', '"a"']);
  assertProblem(await call(node, 'POST', '/publish/c', { body: '{"text":"a"}', headers: json }), 400);
});

scenario('the responses to a PUT and to an end request list ignored parameters', async (stage) => {
  const node = await stage.node();
  const put = await call(node, 'PUT', '/publish/c?end=false&ttl=1m&timeout=5s', { body: 'a' });
  const end = await call(node, 'POST', '/publish/c?end=true&reason=full');
  assert.deepEqual([put.json().ignored, end.json().ignored], [['timeout'], ['reason']]);
});
