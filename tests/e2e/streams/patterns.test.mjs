// Streams that read all channels that fit a pattern.
import assert from 'node:assert/strict';
import { diskNode, numbers, range } from '../../harness/disk.mjs';
import { assertProblem, call, json, publish, publishAll } from '../../harness/http.mjs';
import { linked, scenario } from '../../harness/stage.mjs';

const news = '/subscribe?match=news/*';

scenario('a stream receives the events of all matching channels, including new ones', async (stage) => {
  const [a, b] = await stage.pair();
  const reader = await stage.subscribe(a, news);
  const template = await stage.subscribe(b, `/subscribe?match_template=${encodeURIComponent('news/{country}')}`);
  for (const [i, channel] of ['news/eu', 'sport/eu', 'news/us', 'news/eu/1'].entries()) {
    await publish(i % 2 ? a : b, `/publish/${encodeURIComponent(channel)}`, { data: i });
  }
  // Events that were published on different nodes have no order among them.
  assert.deepEqual((await reader.take(3)).sort(), ['0', '2', '3']);
  assert.deepEqual(await template.take(2), ['0', '2']);
});

scenario('a URL pattern selects channels, and requires permission on its prefix', async (stage) => {
  const node = await stage.node({ auth: 'open', open: { subscribe: ['https://a.example/books/*'], publish: ['*'] } });
  const path = (pattern) => `/subscribe?match_urlpattern=${encodeURIComponent(pattern)}`;
  const reader = await stage.subscribe(node, path('https://a.example/books/:id(\\d+)'));
  for (const [i, name] of ['books/x', 'books/7', 'books/7/pages', 'books/8?new'].entries()) {
    await publish(node, `/publish/${encodeURIComponent(`https://a.example/${name}`)}`, { data: i });
  }
  assert.deepEqual(await reader.take(2), ['1', '3']);
  assert.equal((await call(node, 'HEAD', path('https://a.example/:any'))).status, 401);
});

scenario('a pattern subscription resumes on another node, and receives a multi-channel event once', async (stage) => {
  const nodes = await stage.pair();
  const reader = await stage.subscribe(nodes[0], news);
  const both = { channels: ['news/eu', 'news/us'], data: 1 };
  await call(nodes[0], 'POST', '/publish', { body: JSON.stringify(both), headers: json });
  const { id } = await reader.next();
  reader.close();
  await publishAll(nodes[0], '/publish/news%2Feu', [2, 3]);
  await publish(nodes[1], '/publish/sport', { data: 4 });
  await linked(nodes);
  const again = await stage.subscribe(nodes[1], news, { lastEventId: id });
  await publish(nodes[1], '/publish/news%2Fus', { data: 5 });
  assert.deepEqual(await again.take(3), ['2', '3', '5']);
  const last = await stage.subscribe(nodes[1], `${news}&last=2`);
  assert.deepEqual(await last.take(2), ['3', '5']);
});

scenario('a pattern subscription reads evicted events from disk', async (stage) => {
  const node = await diskNode(stage, { history: { max_events: 10 } });
  const ids = await publishAll(node, '/publish/news%2Feu', range(1, 300));
  await publishAll(node, '/publish/other', range(1, 300));
  await publish(node, '/publish/news%2Fus', { data: 301 });
  const reader = await stage.subscribe(node, news, { lastEventId: ids[99] });
  assert.deepEqual(await reader.take(201), numbers(101, 301));
});

scenario('a pattern requires permission on all channels with its prefix', async (stage) => {
  const node = await stage.node({ auth: 'open', open: { subscribe: ['news/*'], publish: ['*'] } });
  const status = async (query) => (await call(node, 'HEAD', `/subscribe?${query}`)).status;
  assert.equal(await status('match=news/*'), 200);
  assert.equal(await status('match=news/*/eu'), 200);
  assert.equal(await status('match=new*'), 401);
  assert.equal(await status('match=*'), 401);
  assert.equal(await status('match=news/*&channel=sport'), 401);
});

scenario('an invalid pattern is rejected with an example', async (stage) => {
  const node = await stage.node();
  for (const [query, example] of [
    ['match=news', /news\/\*/],
    ['match_template=news', /\{id\}/],
    ['match_urlpattern=/:id/:id', /:id twice/],
    ['', /match=news/],
  ]) {
    const answer = await call(node, 'GET', `/subscribe?${query}`);
    assertProblem(answer, 400);
    assert.match(answer.json().detail, example);
  }
});
