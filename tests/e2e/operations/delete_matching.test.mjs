// `sse-cluster delete --match` finds a user's channels wherever they are stored, and erases only those.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { numbers } from '../../harness/disk.mjs';
import { contentOf, durable, expect, forkOf } from '../../harness/durable.mjs';
import { exported, onEachStorage, urlOf } from '../../harness/exports.mjs';
import { Front, missing as noProxy, nginxWith } from '../../harness/fronts.mjs';
import { assertProblem, call, text } from '../../harness/http.mjs';
import { run } from '../../harness/process.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { Put, has, put } from '../../harness/runs.mjs';
import { overflow, withLogs } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { TokenFile, newToken } from '../../harness/tokens.mjs';
import { set, valuesOf } from '../../harness/values.mjs';

const unusual = ['u/7/../../u/8/a', 'u/7/a b+c%20&d=e?f#g', 'u/7/x/client/ann', 'u/7//', 'u/7/*', 'u/7/"é😀"\\'];

/** @type {(node: { port: number }, pattern: string, ...flags: string[]) => ReturnType<typeof run>} */
const runDelete = (node, pattern, ...flags) =>
  run(['delete', '--match', pattern, urlOf(node), ...flags], { deadline: 100_000 });

/**
 * Runs the command, which must succeed, and returns the names that it printed.
 * @type {(node: { port: number }, pattern: string, ...flags: string[]) => Promise<string[]>}
 */
async function listed(node, pattern, ...flags) {
  const { code, stdout, stderr } = await runDelete(node, pattern, ...flags);
  assert.equal(code, 0, stderr);
  return stdout.split('\n').slice(0, -1).sort();
}

onEachStorage(
  'it lists the matching channels, deletes them only with --yes, and can be repeated',
  async (stage, node) => {
    await publishLines(node, [
      ...unusual.map((channel) => ({ channel, text: 'gone' })),
      { channels: ['u/8/a', 'u/7/shared'], text: 'shared' },
      { channels: ['u/7/restricted'], text: 'gone', restricted: true },
      { channel: 'u/70/a', text: 'other' },
    ]);
    await call(node, 'POST', '/channel/u%2F7%2Fdirect/client/ann', { body: 'gone', headers: text });
    await set(node, 'u/7/value', 'gone');
    await put(node, '/publish/u/7/run', 'gone');
    await expect(201, node, 'PUT', 'u/7/stream', 'gone');
    if (node.config.transport !== 'relay') await node.restart();
    new Put(stage, node, '/publish/u/7/open?writer_timeout=5m').write('gone');
    await has(node, 'u/7/open', 4);
    const usual = ['shared', 'restricted', 'direct', 'value', 'run', 'stream', 'open'].map((name) => `u/7/${name}`);
    const names = [...unusual, ...usual].sort();

    const { stderr } = await runDelete(node, 'u/7/*');
    assert.match(stderr, /would delete 13 channels, including 1 Durable Stream; this was a dry run.*--yes/);
    assert.match(stderr, /events in other channels remain, including those addressed to one client/);
    assert.deepEqual(await listed(node, 'u/7/*'), names);
    assert.deepEqual(await listed(node, 'u/7/*', '--yes'), names);
    assert.deepEqual(await listed(node, 'u/7/*', '--yes'), []);
    const { records } = await exported(node);
    assert.deepEqual(
      records.map(({ channels, data }) => `${channels} ${data}`),
      ['u/8/a shared', 'u/70/a other'],
    );
  },
  { config: durable({ channels: [{ match: 'u/7/value', latest: true }] }) },
);

onEachStorage(
  'it deletes 1,000 channels, of which the node has 50 in memory',
  async (stage, node) => {
    const names = numbers(1, 1000).map((number) => `u/7/${number}`);
    for (let i = 0; i < names.length; i += 25) {
      await publishLines(
        node,
        names.slice(i, i + 25).map((channel) => ({ channel, text: 'gone' })),
      );
    }
    await set(node, 'u/8/a', 'other');
    assert.ok((await call(node, 'GET', '/channels')).json().channels.length <= 50);
    assert.deepEqual(await listed(node, 'u/7/*', '--yes'), names.sort());
    assert.deepEqual(await listed(node, '*'), ['u/8/a']);
  },
  { config: { limits: { channels: 50 } }, only: ({ persistent, canPack }) => persistent && !canPack },
);

withLogs(
  'it finds a value whose event the log has evicted, and an event that only the memory still has',
  async (stage, start) => {
    const first = await start();
    await set(first, 's/7', 'gone');
    await set(first, 'memory/7', 'gone');
    await overflow(first);
    assert.deepEqual(await listed(first, '*/7'), ['memory/7', 's/7']);
    await first.stop();
    const node = await start();
    assert.deepEqual(await listed(node, '*/7', '--yes'), ['s/7']);
    assert.deepEqual(await valuesOf(node), {});
  },
  { plugin: 'redis' },
);

scenario('it fails while a fork outside the pattern needs the events of a Durable Stream', async (stage) => {
  const node = await stage.node(durable());
  await expect(201, node, 'PUT', 'u/7/source', 'text');
  await expect(201, node, 'PUT', 'u/7/with-own-fork', 'text');
  await expect(201, node, 'PUT', 'u/7/z', undefined, forkOf('u/7/with-own-fork'));
  await expect(201, node, 'PUT', 'u/8/fork', undefined, forkOf('u/7/source'));
  const { code, stderr } = await runDelete(node, 'u/7/*', '--yes');
  assert.equal(code, 1);
  assert.match(stderr, /u\/7\/source: this Durable Stream is deleted, but its forks still read its events/);
  assert.match(stderr, /the events of 1 Durable Stream remain/);
  assert.equal(await contentOf(node, 'u/8/fork'), 'text');
  await expect(204, node, 'DELETE', 'u/8/fork');
  await listed(node, 'u/7/*', '--yes');
  assert.deepEqual(await listed(node, '*'), []);
});

scenario('if a deletion fails, it reports how many channels it deleted, and can be repeated', async (stage) => {
  const node = await stage.node();
  await publishLines(
    node,
    numbers(1, 4).map((number) => ({ channel: `u/${number}`, text: 'gone' })),
  );
  const proxy = http.createServer((request, response) => {
    const { method, url = '' } = request;
    if (decodeURIComponent(url) === '/channel?channel=u/3') return void response.writeHead(403).end();
    const forwarded = http.request(urlOf(node) + url, { method, headers: request.headers }, (reply) =>
      reply.pipe(response.writeHead(Number(reply.statusCode), reply.headers)),
    );
    request.pipe(forwarded);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => void proxy.close());
  const { port } = /** @type {import('node:net').AddressInfo} */ (proxy.address());

  const { code, stdout, stderr } = await runDelete({ port }, 'u/*', '--yes');
  assert.deepEqual([code, stdout], [1, 'u/1\nu/2\n']);
  assert.match(stderr, /^delete: u\/3: 403.*; deleted 2 of 4 channels, so repeat this command for the rest$/m);
  assert.deepEqual(await listed(node, 'u/*', '--yes'), ['u/3', 'u/4']);
  assert.deepEqual(await listed(node, '*'), []);
});

scenario('it needs admin only on the channels that can match', async (stage) => {
  const key = await newToken({ admin: 'u/7/*' });
  const auth = { auth: ['token', 'open'], open: { publish: ['*'] }, token: { file: new TokenFile(stage, key).path } };
  const node = await stage.node(auth);
  await set(node, 'u/7/a', 'gone');
  assert.match((await runDelete(node, 'u/7/*')).stderr, /^delete: 401 /);
  for (const pattern of ['u/*', '*/7/a']) {
    assert.match((await runDelete(node, pattern, '--token', key.token)).stderr, /^delete: 403 /);
  }
  assert.deepEqual(await listed(node, 'u/7/*', '--yes', '--token', key.token), ['u/7/a']);
  await node.logged(/"audit-export".*"names of u\/7\/\*"[^]*"audit-delete-channel".*"u\/7\/a"/);
});

scenario('a missing pattern or name deletes nothing', async (stage) => {
  const node = await stage.node();
  await set(node, 'news', 'kept');
  for (const flags of [[], ['--match', ''], ['--match', 'news']]) {
    assert.equal((await run(['delete', urlOf(node), '--yes', ...flags])).code, 78);
  }
  for (const query of ['', '?channel=', '?channel=news&channel=b', '?channel=%01']) {
    assertProblem(await call(node, 'DELETE', `/channel${query}`), 400, 'invalid-parameter');
  }
  assertProblem(await call(node, 'GET', '/export/channels'), 400, 'invalid-parameter');
  assert.deepEqual(await listed(node, '*'), ['news']);
});

scenario(
  'a proxy that normalizes paths cannot make it delete another channel',
  async (stage) => {
    const node = await stage.node();
    await publishLines(
      node,
      [...unusual, 'u/8/a', '..'].map((channel) => ({ channel, text: 'x' })),
    );
    /** @param {number} port */
    const server = (port) => `server { listen 127.0.0.1:${port}; location /sse/ { proxy_pass ${urlOf(node)}/; } }`;
    const proxy = await Front.start(stage, 'nginx', (path, port) => nginxWith(path, 'events {}', server(port)));
    for (const pattern of ['u/7/*', '.*']) {
      const { code, stderr } = await run(['delete', '--match', pattern, `${urlOf(proxy)}/sse`, '--yes']);
      assert.equal(code, 0, stderr);
    }
    assert.deepEqual(await listed(node, '*'), ['u/8/a']);
  },
  { skip: noProxy },
);
