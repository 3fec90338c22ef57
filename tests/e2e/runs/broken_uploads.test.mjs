// An interrupted upload never ends as `done`, and a stop request that arrives before its run still applies.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { Put, assertRefused, has, isIn, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { call } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Desk } from '../../harness/streams_page.mjs';
import { ann, bob, reached, tenantNode } from '../../harness/tenants.mjs';
import { until, within } from '../../harness/wait.mjs';

const writerState = async (node) =>
  (await call(node, 'HEAD', '/publish/c', { headers: key() })).headers['writer-state'];

onEachTransport(
  'a writer can end its run as lost immediately and permanently, with a detail',
  async (stage, [a, b, c], { transport }) => {
    const writer = new Put(stage, a, '/publish/c?writer_timeout=1h', key()).write('one');
    await has(b, 'c', 3);
    assert.equal(await writerState(b), 'connected');
    const detail = 'it "broke"\n\n: ended done';
    assert.equal((await stop(b, 'c', `lost&detail=${encodeURIComponent(detail)}`)).status, 200);
    assert.equal((await writer.answer()).ended, 'lost');
    await isIn(c, 'c', 'lost');
    if (!transport.clustered) await c.restart();
    assert.equal((await put(c, '/publish/c', 'one two', key())).ended, 'lost');
    assert.equal((await stop(c, 'c', 'lost')).status, 200);
    assert.equal(await writerState(c), 'lost');
    const reader = await readAll(stage, c, '/subscribe/c');
    assert.deepEqual(shown(reader), ['one', '[lost]']);
    assert.deepEqual(JSON.parse(reader.datas[1]), { channel: 'c', reason: 'lost', detail });
  },
);

onEachTransport(
  'a stop that names its run stops that one alone, also if it begins later at another node',
  async (stage, [a, b]) => {
    assert.equal((await stop(a, 'c')).status, 409);
    assert.equal((await stop(a, 'c', 'true&run=second')).status, 409);
    assert.equal((await stop(a, 'c', 'stopped&run=a%22b')).status, 400);
    const first = new Put(stage, b, '/publish/c?run=first').write('one');
    await has(a, 'c', 3);
    assert.equal((await stop(a, 'c', 'stopped&run=second')).status, 202);
    assert.equal((await first.end()).status, 200);
    assert.equal((await new Put(stage, b, '/publish/c?run=second&new=true').answer()).ended, 'stopped');
    await isIn(a, 'c', 'stopped');
    assert.equal((await stop(a, 'c', 'stopped&run=second')).status, 200);
  },
);

scenario("pending stops count toward their user's writer limit", async (stage) => {
  const node = await tenantNode(stage, { limits: { writers_per_identity: 2 } });
  const statusOf = async (channel, headers) =>
    (await call(node, 'POST', `/publish/${channel}?end=stopped&run=r`, { headers })).status;
  for (const [n, status] of [202, 202, 429].entries()) assert.equal(await statusOf(`bob/${n}`, bob), status);
  assert.equal(await reached(node, 'limits.writers_per_identity'), 1);
  assert.equal(await statusOf('ann/0', ann), 202);
  await new Put(stage, node, '/publish/ann/0?run=r', ann).answer();
  for (const n of [1, 2]) assert.equal(await statusOf(`ann/${n}`, ann), 202, 'the place is free again');
});

scenario("an event stream with a model's error, or with truncated JSON, is rejected", async (stage) => {
  const node = await stage.node();
  const write = (tail) =>
    put(node, '/publish/c?new=true', `data: 1\n\n${tail}`, { 'content-type': 'text/event-stream' });
  for (const tail of [
    '{\n "error": "full"\n}\n',
    '[{"error":"full"}]',
    'error: full\n\ndata: [DONE]\n\n',
    'data: {"full":"lo',
    'data: {"full":tr',
    'data: ["full",\n',
  ]) {
    const answer = await write(tail);
    assertRefused(answer, 400, /full/);
    assert.equal(answer.events, 1);
  }
  for (const tail of [
    'data: [DONE]',
    'data: {"a":1}',
    'data: [INFO] x',
    'data: {"a":\n\n',
    'data: [1e999]',
    ': bye',
    'other: 1',
  ]) {
    assert.equal((await write(tail)).status, 200, tail);
  }
});

scenario(
  'a stream with growing=true that ends before its run sends `interrupted`, except to an EventSource',
  async (stage) => {
    const node = await stage.node({ limits: { clients_per_channel: 3 } });
    new Put(stage, node, '/publish/c').write('one');
    await has(node, 'c', 3);
    const open = (query, headers) =>
      stage.subscribe(node, `/subscribe/c?${query}`, { raw: true, headers: { 'user-agent': 'app', ...headers } });
    const readers = [
      await open('growing=true'),
      await open('growing=true', { pragma: 'no-cache' }),
      await open(''),
      await open('growing=true'),
    ];
    await node.stop();
    for (const reader of readers) await reader.end();
    const names = readers.map(({ events }) => events.map(({ event, data }) => event ?? data).join());
    assert.deepEqual(names, ['one,interrupted', 'one', 'one', 'interrupted']);
  },
);

const commands = [
  ["-- sh -c 'printf one'", 0, 'one[done]'],
  ["-- sh -c 'printf one; exit 3'", 3, 'one[lost]'],
  ["-- sh -c 'printf one; exec >&-; sleep 0.3; kill -9 $$'", 137, 'one[lost]'],
  ['--format lines -- sh -c \'printf "1\\n[2,"; exit 3\'', 3, '1[lost]'],
  ['-- false', 1, '[lost]'],
  ["--format events -- printf 'data: 1\\n\\nerror: full\\n\\n'", 1, '1[lost]'],
  ['-- -', 0, 'input[done]'],
  ['-- cat', 0, 'input[done]'],
];

for (const [words, status, text] of commands) {
  scenario(`publish --stream ${words}`, async (stage) => {
    const node = await stage.node();
    const shell = new Desk(stage, node).type(
      `printf input | sse-cluster publish c --stream --writer-timeout 1h ${words}`,
    );
    assert.equal((await within('it ends', shell.exited)).code, status, shell.output);
    assert.equal(shown(await readAll(stage, node, '/subscribe/c')).join(''), text);
  });
}

scenario('a command that cannot be run begins no run, and a stop ends one that runs', async (stage) => {
  const node = await stage.node();
  const desk = new Desk(stage, node, {
    model: '#!/bin/sh\ntrap "echo told >&2; exit" TERM\necho 1\nwhile sleep 0.05; do :; done',
  });
  assert.equal((await desk.type('sse-cluster publish c --stream -- no-such-model').exited).code, 127);
  const shell = desk.type('sse-cluster publish c --stream -- model');
  await has(node, 'c', 1);
  await stop(node, 'c');
  await until('it has got SIGTERM', () => shell.stderr.includes('told'));
});
