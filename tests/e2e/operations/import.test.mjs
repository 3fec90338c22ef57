// `sse-cluster import` and `start --import`, with files that the tests write.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { folder } from '../../harness/disk.mjs';
import { exported, recordsOf, storages } from '../../harness/exports.mjs';
import { call } from '../../harness/http.mjs';
import { exportText, importInto, prepared, saved } from '../../harness/import.mjs';
import { freePort, merge } from '../../harness/node.mjs';
import { Program } from '../../harness/process.mjs';
import { put, readAll, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { batch, latest, post, valuesOf } from '../../harness/values.mjs';
import { until, within } from '../../harness/wait.mjs';

const limit = { seconds: 180 };
const event = (channel, data, more) => ({ type: 'event', channels: [channel], data, ...more });
const many = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const runOf = (channel, chunks, end) => [
  { type: 'run-start', channels: [channel] },
  ...chunks.map((data) => ({ type: 'run-chunk', channels: [channel], data })),
  ...(end ? [{ type: 'run-end', channels: [channel], ...end }] : []),
];
const [firstStart, ...firstRest] = runOf('twice', ['old'], { reason: 'done' });
const [secondStart, ...secondRest] = runOf('twice', ['new'], { reason: 'done' });

const content = exportText(
  [
    event('news', 'before the gap', { id: 'order-7' }),
    { type: 'gap', channels: [] },
    event('news', 'after the gap'),
    event('gone', 'deleted'),
    { type: 'deletion', channels: ['gone'] },
    ...runOf('done', ['Hel', 'lo'], { reason: 'done' }),
    ...runOf('stopped', ['Hel'], { reason: 'stopped', detail: 'by the user' }),
    ...runOf('lost', ['Hel'], { reason: 'lost' }),
    ...runOf('open', ['never finished']),
    firstStart,
    ...firstRest,
    // The first run has ended in an earlier batch than the one that starts the second.
    ...many(2500, (i) => event(`filler/${i % 10}`, String(i))),
    secondStart,
    event('twice', 'posted'),
    ...secondRest,
    event('s/1', 'older'),
    event('s/removed', 'older'),
    { type: 'value', channels: ['s/1'], data: 'newer' },
    { type: 'value', channels: ['s/2'], data: 'only a value' },
  ],
  ['s/*'],
);

async function historyOf(stage, node, channel, count) {
  const reader = await stage.subscribe(node, `/subscribe/${channel}?last_event_id=earliest`);
  await reader.take(count);
  return reader;
}

async function assertHasContent(stage, node) {
  const news = await historyOf(stage, node, 'news', 3);
  assert.deepEqual(shown(news), ['before the gap', 'gap', 'after the gap']);
  assert.equal(JSON.parse(news.events[1].data).channel, 'news');
  assert.notEqual(news.events[0].id, 'order-7');
  const filler = await historyOf(stage, node, 'filler/3', 250);
  assert.deepEqual(
    filler.datas,
    many(250, (i) => String(i * 10 + 3)),
  );

  const read = (channel) => readAll(stage, node, `/subscribe/${channel}`);
  assert.deepEqual(shown(await read('done')), ['Hel', 'lo', '[done]']);
  assert.deepEqual(shown(await read('lost')), ['Hel', '[lost]']);
  assert.deepEqual(shown(await read('twice')), ['posted', 'new', '[done]']);
  const stopped = await read('stopped');
  assert.deepEqual(shown(stopped), ['Hel', '[stopped]']);
  assert.equal(JSON.parse(stopped.events[1].data).detail, 'by the user');
  assert.deepEqual(await valuesOf(node), { 's/1': 'newer', 's/2': 'only a value' });

  for (const channel of ['gone', 'open']) {
    assert.equal((await post(node, channel, 'first')).status, 200);
    assert.deepEqual(shown(await historyOf(stage, node, channel, 1)), ['first']);
  }
  assert.doesNotMatch((await call(node, 'GET', '/channels')).body, /import/);
  assert.equal((await post(node, 'done', 'too late')).status, 409);
  assert.equal((await put(node, '/publish/done?new=true', 'again')).status, 200);
  assert.deepEqual(shown(await read('done')), ['again', '[done]']);
}

const large = exportText(many(20_000, (i) => event(`c/${i % 50}`, String(i).padEnd(300))));

/** Runs an import that is killed after it has written about a megabyte. */
async function importUntilKilled(stage, node, path) {
  const { transport } = node.config;
  if (transport === 'disk') return importInto(node, path, [], { prefix: ['prlimit', '--fsize=1000000', '--core=0'] });
  const option = transport === 'postgres' ? 'url' : 'servers';
  const direct = String(node.config[transport][option]);
  const port = Number(direct.match(/:(\d+)/)[1]);
  let bytes = 0;
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    client.on('data', (chunk) => ((bytes += chunk.length) < 1e6 ? server.write(chunk) : program.signal('SIGKILL')));
    client.on('close', () => server.end());
    server.pipe(client);
    for (const socket of [client, server]) socket.on('error', () => {});
  });
  stage.defer(() => proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const address = direct.replace(`:${port}`, `:${proxy.address().port}`);
  const program = new Program(['import', path, '-c', node.file, `--${transport}.${option}`, address]);
  stage.defer(() => program.signal('SIGKILL'));
  return { ...(await program.exited), output: program.output };
}

async function assertNeverServes(node) {
  node.spawn();
  const readiness = () => call(node, 'GET', '/readyz').catch(() => ({ body: '' }));
  await until('the node names its port', () => node.findPort());
  await until('the node reports the import', async () => /interrupted/.test((await readiness()).body));
  assert.equal((await readiness()).status, 503);
  assert.equal((await post(node, 'c/1', 'x')).status, 503);
  assert.equal((await call(node, 'GET', '/export')).status, 503);
  assert.equal((await call(node, 'GET', '/events?channel=c/1&last_event_id=earliest')).status, 503);
}

for (const [name, create] of Object.entries(storages).filter(([name]) => name !== 'relay')) {
  scenario(
    `an import into ${name} recreates history, runs and values, and cannot be repeated`,
    async (stage) => {
      const node = await prepared(stage, { ...(await create(stage)), ...latest });
      const path = saved(stage, content);
      const first = await importInto(node, path);
      assert.equal(first.code, 0, first.output);
      assert.match(first.stderr, /left out 1 run that had not ended/);
      assert.doesNotMatch(first.stderr, /evicted/);
      const second = await importInto(node, path);
      assert.equal(second.code, 78, second.output);
      assert.match(second.stderr, /expected unused storage.*nothing was written/);
      await assertHasContent(stage, await node.start());
    },
    limit,
  );

  scenario(
    `no node serves an import into ${name} that was killed`,
    async (stage) => {
      const node = await prepared(stage, await create(stage));
      const { signal, output } = await importUntilKilled(stage, node, saved(stage, large));
      assert.ok(signal, `the import was not killed:\n${output}`);
      await assertNeverServes(node);
    },
    limit,
  );
}

/** Relay nodes that know each other, and wait only briefly for those that are not running. */
async function relayNodes(stage, count, options = {}) {
  const ports = [];
  while (ports.length < count) ports.push(await freePort());
  const peers = ports.map((port) => `127.0.0.1:${port}`);
  const shared = { ...latest, ...options, hosts: { peers }, cluster: { start_timeout: '1s' } };
  return ports.map((port, i) => stage.prepare({ ...shared, node: { name: `n${i}` }, http: { port } }));
}

/** Flags for a node whose peers are running, and which must not give up on them on a busy machine. */
const waitsForPeers = ['--cluster.start_timeout', '2m'];

scenario(
  'a relay node imports before it serves, and a peer that starts later has everything',
  async (stage) => {
    const [first, second] = await relayNodes(stage, 2);
    first.options.args = ['--import', saved(stage, content)];
    await first.start();
    second.options.args = waitsForPeers;
    await second.start();
    await until('the peer has the last value', async () => 's/2' in (await valuesOf(second)));
    await first.stop();
    await assertHasContent(stage, second);

    // The flag was left in the service's command line.
    first.options.args.push(...waitsForPeers);
    first.spawn();
    assert.equal((await first.program.exited).code, 78);
    assert.match(first.program.output, /expected an empty cluster/);
  },
  limit,
);

scenario(
  'a relay peer that is already running receives the whole import',
  async (stage) => {
    const [first, second] = await relayNodes(stage, 2);
    await second.start();
    first.options.args = ['--import', saved(stage, content), ...waitsForPeers];
    await first.start();
    await until('the peer has the last value', async () => 's/2' in (await valuesOf(second)));
    await until('the peer is ready', async () => (await second.probe('/readyz')) === 200);
    await assertHasContent(stage, second);
  },
  limit,
);

scenario(
  'a node that waits for an interrupted import becomes ready when the storage is emptied',
  async (stage) => {
    const config = await storages.redis(stage);
    const node = await prepared(stage, config);
    const port = config.redis.servers[0].split(':')[1];
    const redis = async (...command) => {
      const client = new Program(['-p', port, ...command], { program: 'redis-cli' });
      await client.exited;
      return client.stdout;
    };
    // Redis rejects writes once it is full, which is part of the way through the file.
    await redis('config', 'set', 'maxmemory', '3mb');
    const failed = await importInto(node, saved(stage, large));
    assert.equal(failed.code, 1, failed.output);
    assert.match(failed.stderr, /empty the target and try again/);
    await assertNeverServes(node);
    await redis('flushall');
    await until('the node is ready', async () => (await node.probe('/readyz')) === 200, 60_000);
  },
  limit,
);

scenario(
  'a file that is truncated, damaged or missing is rejected before the storage is touched',
  async (stage) => {
    const config = { ...(await storages.disk(stage)), ...latest };
    const node = await prepared(stage, config);
    const cases = [
      [saved(stage, content.slice(0, content.lastIndexOf('{'))), /truncated/],
      [saved(stage, content.slice(0, 5000)), /truncated/],
      [saved(stage, content.replace('before', 'Before')), /checksum does not match/],
      [node.file, /expected a file written by sse-cluster export/],
      [folder(stage), /directory/],
      ['/no/such/file', /No such file/],
    ];
    for (const [path, expected] of cases) {
      const { code, stderr } = await importInto(node, path);
      assert.equal(code, 78, stderr);
      assert.match(stderr, expected);
    }
    assert.deepEqual(readdirSync(config.disk.path), []);
  },
  limit,
);

scenario(
  'a target that cannot hold the file is rejected, and stays usable',
  async (stage) => {
    const node = await prepared(stage, { ...(await storages.disk(stage)), ...latest });
    const padding = 'x'.repeat(10_000);
    const records = [
      ...many(1500, (i) => event('big', `${i} ${padding}`)),
      ...many(200, (i) => ({ type: 'value', channels: [`s/${i}`], data: padding })),
    ];
    const path = saved(stage, exportText(records, ['s/*']));
    const cases = [
      [saved(stage, exportText([], ['other/*'])), [], /same groups.*"other\/\*", got "s\/\*"/],
      [path, ['--disk.max_size', '8MiB'], /15 MiB of history.*at most 8 MiB.*--allow-eviction/],
      [path, ['--latest.budget', '1MiB'], /latest\.budget/],
      [path, ['--transport', 'relay'], /--import FILE/],
    ];
    for (const [file, flags, expected] of cases) {
      const { code, stderr } = await importInto(node, file, flags);
      assert.equal(code, 78, stderr);
      assert.match(stderr, expected);
    }

    const { code, stderr } = await importInto(node, path, ['--disk.max_size', '8MiB', '--allow-eviction']);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /warning: .*evicted the oldest/);
    await node.start();
    assert.equal(Object.keys(await valuesOf(node)).length, 200);
    const reader = await stage.subscribe(node, '/subscribe/big?last=1');
    assert.match((await reader.next()).data, /^1499 /);
  },
  limit,
);

scenario(
  'a file can come through a pipe, and keep its event IDs',
  async (stage) => {
    const config = merge(await storages.disk(stage), latest);
    const node = await prepared(stage, config);
    const temporary = folder(stage);
    const { code, output } = await importInto(node, '-', ['--keep-ids'], {
      input: content,
      env: { TMPDIR: temporary },
    });
    assert.equal(code, 0, output);
    assert.deepEqual(readdirSync(temporary), []);
    const news = await historyOf(stage, await node.start(), 'news', 1);
    assert.equal(news.events[0].id, 'order-7');
  },
  limit,
);

scenario(
  'a node that was already running does not serve an import that was killed',
  async (stage) => {
    const node = await prepared(stage, { ...(await storages.redis(stage)), ...latest });
    await node.start();
    await importUntilKilled(stage, node, saved(stage, exportText(recordsOf(large), ['s/*'])));
    await until('the node reports the import', async () => (await node.probe('/readyz')) === 503);
    for (const path of ['/values?match=s/*', '/events?channel=c/1&last_event_id=earliest']) {
      const { status, body } = await call(node, 'GET', path);
      assert.equal(status, 503, path);
      assert.match(body, /import is running or was interrupted/);
    }
    assert.equal((await call(node, 'GET', '/export')).status, 409);
    assert.equal((await post(node, 'c/1', 'would be erased with the import')).status, 503);
  },
  limit,
);

scenario(
  'a relay node does not pass on an interrupted import, even after its markers have expired',
  async (stage) => {
    const values = many(2000, (i) => event(`s/${i}`, 'x'.repeat(2000)));
    const path = saved(stage, exportText(values, ['s/*']));
    const [first, second, third] = await relayNodes(stage, 3, { latest: { budget: '2MiB' } });
    second.options.args = ['--history.max_age', '1s'];
    await second.start();
    first.options.args = ['--import', path, ...waitsForPeers];
    first.spawn();
    // The import begins only when the third node has started, so the second one reads it from the beginning.
    const isLinked = async () => (await second.status()).cluster.nodes.some(({ link }) => link === 'connected');
    await until('the peer reads the importing node', isLinked, 30_000);
    third.spawn();
    assert.equal((await first.program.exited).code, 1, first.program.output);
    await third.kill();
    await until('the peer reports the import', async () => (await second.probe('/readyz')) === 503);
    await until('its events have expired', async () => (await second.metric('sse_channel_events')) === 0);
    first.options.args = [];
    await first.start();
    assert.deepEqual(await valuesOf(first), {});
  },
  limit,
);

scenario(
  'an import that waits for its pipe can be interrupted',
  async (stage) => {
    const node = await prepared(stage, await storages.disk(stage));
    const program = new Program(['import', '-', '-c', node.file]);
    stage.defer(() => program.signal('SIGKILL'));
    // This is more than a pipe holds, so the command is reading when the write completes.
    await new Promise((resolve) => program.child.stdin.write(large.slice(0, 2_000_000), resolve));
    program.signal('SIGINT');
    assert.equal((await within('the import ends', program.exited, 30_000)).code, 1);
    assert.match(program.stderr, /interrupted; nothing was written/);
  },
  limit,
);

scenario(
  'an import can write more runs than a node remembers',
  async (stage) => {
    const node = await prepared(stage, { ...(await storages.disk(stage)), grow: { max_ended: 5 } });
    const runs = many(100, (i) => runOf(`r${i}`, [String(i)], { reason: 'done' }));
    const { code, output } = await importInto(node, saved(stage, exportText(runs.flat())));
    assert.equal(code, 0, output);
    await node.start();
    assert.deepEqual(shown(await readAll(stage, node, '/subscribe/r0')), ['0', '[done]']);
  },
  limit,
);

scenario(
  'the age of a backup counts against a run only if the run has a ttl',
  async (stage) => {
    const hour = 3_600_000;
    const created = Date.now() - 20 * hour;
    const end = { reason: 'done', ended_ms: created - 10 * hour };
    const [start, ...rest] = runOf('with-ttl', ['1'], { reason: 'done', ended_ms: created });
    const records = [...runOf('plain', ['1'], end), { ...start, ttl_ms: 24 * hour }, ...rest];
    const node = await prepared(stage, await storages.disk(stage));
    const { code, output } = await importInto(node, saved(stage, exportText(records, [], { created_ms: created })));
    assert.equal(code, 0, output);
    const ends = (await exported(await node.start())).records.filter(({ type }) => type === 'run-end');
    assert.deepEqual(
      ends.map(({ ended_ms }) => Math.round((Date.now() - ended_ms) / hour)),
      [10, 20],
    );
    assert.deepEqual(shown(await readAll(stage, node, '/subscribe/plain')), ['1', '[done]']);
  },
  limit,
);

scenario(
  'a client that resumes from a kept ID receives a gap for what the relay had evicted',
  async (stage) => {
    const source = await stage.node({ history: { max_events: 2 } });
    const busy = many(5, (i) => ({ channel: 'busy', data: i }));
    assert.equal((await batch(source, [{ channel: 'quiet', id: 'order-7', data: 0 }, ...busy])).status, 200);
    const target = await prepared(stage, await storages.disk(stage));
    const { code, output } = await importInto(target, saved(stage, (await exported(source)).text), ['--keep-ids']);
    assert.equal(code, 0, output);
    const path = '/subscribe?channel=quiet&channel=busy&last_event_id=order-7';
    for (const node of [source, await target.start()]) {
      const reader = await stage.subscribe(node, path, { raw: true });
      await until('the last event', () => reader.datas.includes('4'));
      assert.deepEqual(shown(reader), ['gap', '3', '4']);
    }
  },
  limit,
);
