// Mistakes of writers without an SDK are reported, so that a run never loses text silently.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { assertRefused, isIn, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

async function post(node, path, body, headers) {
  const response = await call(node, 'POST', path, { body, headers });
  return { ...response.json(), status: response.status };
}

const chunk = (node, text, name, query = '') => post(node, `/publish/run${query}`, text, key(name));
const begin = (node) => put(node, '/publish/run?end=false&new=true&writer_timeout=1h', '');

onEachTransport(
  'a key from an earlier run gets 422 on every node and after a restart, and other retries succeed',
  async (stage, [a, b], cluster) => {
    const batch = (node) => post(node, '/publish', '{"channel":"run","data":1}\n', { ...ndjson, ...key('batch') });
    const body = (node) => put(node, '/publish/run?end=false&writer_timeout=1h', 'body', key('body'));
    await begin(a);
    const first = await chunk(a, 'Do', '1');
    await batch(a);
    await body(a);
    await stop(a, 'run', 'true');
    await isIn(b, 'run', 'done');
    assert.deepEqual(await chunk(a, 'Do', '1'), first);
    await begin(b);
    const second = await chunk(b, 'Do', '2');
    await isIn(a, 'run', 'growing');
    const reader = await stage.subscribe(a, '/subscribe/run');
    await until('both nodes have the chunk', () => reader.events.length > 0);
    reader.close();

    const check = async (node) => {
      assertRefused(await chunk(node, 'Do', '1'), 422, /unique across runs/);
      assertRefused((await batch(node)).results[0], 422, 'key-reused');
      assertRefused(await body(node), 422, 'key-reused');
      assertRefused(await chunk(node, 'Do', '1', '?end=true'), 422, 'key-reused');
      assertRefused(await chunk(node, 'other', '1', '?end=true'), 422, 'key-reused');
      assert.deepEqual(await chunk(node, 'Do', '2'), second);
    };
    await check(a);
    await check(b);
    await a.stop();
    await cluster.start();
    await check(a);
    assert.equal((await chunk(a, ' not', '3', '?end=true')).status, 200);
    assert.deepEqual(shown(await readAll(stage, a, '/subscribe/run')), ['Do', ' not', '[done]']);
  },
  { size: 2, allFormats: true },
);

onEachTransport(
  'a node that has not read the start of the new run yet rejects a key from the earlier run',
  async (stage, [a, b], cluster) => {
    await begin(a);
    await chunk(b, 'Do', '1');
    const release = cluster.proxies[1].delay();
    await begin(a);
    const reused = chunk(b, 'Do', '1');
    await pause(100);
    release();
    assertRefused(await reused, 422, 'key-reused');
  },
  { size: 2, proxied: true, where: { hasServer: true } },
);

scenario('a POST reports an end parameter that has no effect', async (stage) => {
  const node = await stage.node();
  for (const end of ['pause', 'banana', 'true']) {
    const { status, ignored, hint } = await post(node, `/publish/plain?end=${end}`, 'x');
    assert.deepEqual([status, ignored], [200, ['end']]);
    assert.match(hint, /use PUT/);
  }
  assert.equal((await post(node, '/publish/plain?end=false', 'x')).ignored, undefined);
  assertRefused(await put(node, '/publish/plain?end=pause', 'x', key()), 409, /delete the channel/);
  await begin(node);
  assertRefused(await chunk(node, 'x', '1', '?end=pause'), 400, /use PUT/);
});

scenario('a pause reports a missing or wrong offset, a new key and an unfinished line', async (stage) => {
  const node = await stage.node();
  const send = (text, headers) => put(node, '/publish/run?end=pause&writer_timeout=1h', text, { ...key(), ...headers });
  const at = (offset) => ({ 'upload-offset': String(offset) });
  assert.equal((await send('Grüße')).hint, undefined);
  assert.match((await send(' an')).hint, /skipped.*Upload-Offset/);
  assertRefused(await send(' an alle'), 422, /Upload-Offset/);
  assertRefused(await send(' an alle', at('Grüße'.length)), 422, /Upload-Offset/);
  assertRefused(await send(' an', { ...at(7), ...key('other') }), 409, /the same key in each request/);
  assert.equal((await send(' an', at(7))).hint, undefined);
  assertRefused(await send(' alle', at('Grüße an'.length)), 422, /Upload-Offset/);
  assert.equal((await send('an alle', at(8))).bytes, 15);
  await stop(node, 'run', 'true');
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['Grüße', ' an', ' alle', '[done]']);

  const unfinished = await put(node, '/publish/lines?end=pause', '{}', { ...key(), ...ndjson });
  assert.deepEqual([unfinished.status, unfinished.bytes], [200, 0]);
  assert.match(unfinished.hint, /newline/);
});
