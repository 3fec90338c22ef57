// ?names=true and ?identities=true: the comments that give each event's channel and identity.
import assert from 'node:assert/strict';
import { gzip, gzipConfig } from '../../harness/gzip.mjs';
import { assertProblem, call, ndjson, publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const said = (block, word) => [...block.raw.matchAll(RegExp(`^: ${word} (.*)$`, 'gm'))].map(([, text]) => text);
const eventSource = { pragma: 'no-cache' };

for (const [who, headers] of Object.entries({ curl: {}, EventSource: eventSource, 'a reader of gzip': gzip })) {
  scenario(`${who}: each event names those of its channels that the stream reads`, async (stage) => {
    const node = await stage.node(gzipConfig(stage, { compression_readers: 1 }));
    await publish(node, '/publish/a', { data: 0 });
    const reader = await stage.subscribe(node, '/subscribe?channel=a&match=b/*&names=true&last=1', {
      headers,
      raw: true,
    });
    await reader.next();
    await publish(node, '/publish/b/gr%C3%BCn%20', { id: 'mine', data: ': channel a' });
    await publish(node, '/publish/a', { retry: 500 });
    const several = JSON.stringify({ channels: ['secret', 'b/2', 'a'], data: 2 });
    await call(node, 'POST', '/publish', { body: several, headers: ndjson });
    await publish(node, '/channel', { data: 3 });
    await reader.take(3);
    assert.deepEqual(
      reader.events.map((block) => said(block, 'channel')),
      [['a'], ['b/grün '], ['b/2', 'a'], []],
    );
  });
}

scenario('without the parameter a stream has no such comment, and an invalid value is rejected', async (stage) => {
  const node = await stage.node();
  const reader = await stage.subscribe(node, '/subscribe?match=*');
  await publish(node, '/publish/a', { data: 1 });
  assert.doesNotMatch((await reader.next()).raw, /^: \w/m);
  assert.match(assertProblem(await call(node, 'GET', '/subscribe/a?names=yes'), 400).detail, /^names/);
});

scenario('a slow reader gets each event with its own name', async (stage) => {
  const node = await stage.node({ history: { max_bytes: '64MiB' }, stream: { backlog_bytes: '64MiB' } });
  const reader = await stage.subscribe(node, '/subscribe?match=*&names=true', { headers: eventSource });
  reader.response.pause();
  const latest = performance.now() + 10_000;
  for (let i = 0; i < 100; i += 1) {
    await publish(node, `/publish/c${i}`, { data: `${i} ${'x'.repeat(100000)}` });
    // A node takes a reader for dead that reads nothing for 30 s.
    if (performance.now() > latest) reader.response.resume();
  }
  reader.response.resume();
  await reader.take(100);
  reader.events.forEach((block, i) =>
    assert.deepEqual([said(block, 'channel'), parseInt(block.data.slice(1))], [[`c${i}`], i]),
  );
});

scenario('events have the same identity on every node, and a stream says when it is current', async (stage) => {
  const [a, b] = await stage.pair({ publish: { wait: 'peers' } });
  const ids = [await publish(a, '/publish/c', { id: 'mine', data: 1 }), await publish(b, '/publish/c', { data: 2 })];
  for (const node of [a, b]) {
    const reader = await stage.subscribe(node, '/subscribe/c?identities=true&last=2', { headers: eventSource });
    await reader.take(2);
    assert.deepEqual(
      reader.events.flatMap((block) => said(block, 'identity')),
      ids,
    );
    await publish(node, '/channel/c/client/nobody', { data: 0 }).then((id) => (node.newest = id));
    reader.close();
  }
  const reader = await stage.subscribe(a, '/subscribe/c?identities=true', { headers: eventSource });
  await until('the position, which comes before', () => reader.blocks.length === 3);
  await publish(a, '/publish/c', { data: 3 });
  assert.deepEqual(
    said(await reader.next(), 'current')[0]
      .split(' ')
      .sort(),
    [a.newest, b.newest].sort(),
  );
});

scenario('on request, a multi-channel event states whether it is restricted', async (stage) => {
  const node = await stage.node();
  await publish(node, '/publish/a', { data: 1 });
  await call(node, 'POST', '/publish', { body: '{"channels":["a","b"],"data":2}', headers: ndjson });
  const told = async (query) => {
    const { events } = (await call(node, 'GET', `/events?channel=a&last=2&names=true${query}`)).json();
    return events.map(({ restricted }) => restricted);
  };
  assert.deepEqual(await told('&restrictions=true'), [undefined, false]);
  assert.deepEqual(await told(''), [undefined, undefined]);
});
