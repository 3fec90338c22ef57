// `sse-cluster export` writes what readers would receive, or fails without leaving a file that looks complete.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder, numbers } from '../../harness/disk.mjs';
import { balancer, durable, expect } from '../../harness/durable.mjs';
import { exported, onEachStorage, pausedExport, recordsOf, urlOf } from '../../harness/exports.mjs';
import { missing as noProxy } from '../../harness/fronts.mjs';
import { assertProblem, call, ndjson } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, run } from '../../harness/process.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { Put, has, put, relayNodes, stop } from '../../harness/runs.mjs';
import { warns, withLogs } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { TokenFile, bearer, newToken } from '../../harness/tokens.mjs';
import { latest, post, remove, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

/** @import { Node } from '../../harness/node.mjs' */
/** @import { ExportRecord } from '../../harness/exports.mjs' */

const roomy = { history: { max_events: 1000, max_bytes: '16MiB' } };
const padding = ' '.repeat(10_000);

/** @param {ExportRecord} record */
const summaryOf = ({ type, channels, client, restricted, data, reason }) =>
  [type, channels.join('+'), client, restricted && 'restricted', data?.trim(), reason].filter(Boolean).join(' ');

/** @type {(records: ExportRecord[], channel: string) => (string | undefined)[]} */
const eventsIn = (records, channel) =>
  records.filter(({ type, channels }) => type === 'event' && channels[0] === channel).map(({ data }) => data?.trim());

/** @type {(node: Node, channel: string) => Promise<void>} */
async function deleteChannel(node, channel) {
  assert.equal((await call(node, 'DELETE', `/channel/${encodeURIComponent(channel)}`)).status, 204);
}

/**
 * Publishes events of 10 kB, numbered from 1, to each of `channels`. A hundred of them fill a page.
 * @type {(node: Node, channels: string[], count: number) => Promise<void>}
 */
async function publishLarge(node, channels, count) {
  const lines = numbers(1, count).flatMap((number) => channels.map((channel) => ({ channel, text: number + padding })));
  while (lines.length > 0) await publishLines(node, lines.splice(0, 20));
}

/** @param {Node} node */
async function publishEveryKind(node) {
  await publishLines(node, [
    { channel: 'news', text: 'two\nlines é', event: 'update', id: 'n-1' },
    { channels: ['a', 'b'], text: 'shared' },
    { channels: ['a'], text: 'secret', restricted: true },
    { channel: 'gone', text: 'gone 1' },
    { channels: ['gone', 'b'], text: 'only b', restricted: true },
  ]);
  await call(node, 'POST', '/channel/news/client/ann', { body: 'for ann', headers: { 'content-type': 'text/plain' } });
  await call(node, 'POST', '/channel', { body: 'to all', headers: { 'content-type': 'text/plain' } });
  assert.equal((await put(node, '/publish/chat', '"one"\n"two"\n', ndjson)).status, 200);
  assert.equal((await put(node, '/publish/gone-run', '"gone 2"\n', ndjson)).status, 200);
  for (const [channel, data] of [
    ['s/1', 'old'],
    ['s/1', 'new'],
    ['s/2', 'x'],
    ['s/gone', 'gone 3'],
  ]) {
    await set(node, channel, data);
  }
  await remove(node, 's/2');
  await expect(201, node, 'PUT', 'gone-stream', 'gone 4');
  await expect(204, node, 'DELETE', 'gone-stream');
  for (const channel of ['gone', 'gone-run', 's/gone']) await deleteChannel(node, channel);
}

onEachStorage(
  'an export has every kind of event and the values, and nothing of deleted channels',
  async (stage, node) => {
    await publishEveryKind(node);
    if (node.config.transport !== 'relay') await node.restart();
    const { records, text, stderr } = await exported(node);
    assert.deepEqual(records.map(summaryOf), [
      'event news two\nlines é',
      'event a+b shared',
      'event a restricted secret',
      'event b restricted only b',
      'event news ann for ann',
      'event to all',
      'run-start chat',
      'run-chunk chat "one"',
      'run-chunk chat "two"',
      'run-end chat done',
      'event s/1 old',
      'event s/1 new',
      'event s/2 x',
      'event s/2 {"channel":"s/2"}',
      'value s/1 new',
    ]);
    assert.deepEqual([records[0].event, records[0].id], ['update', 'n-1']);
    assert.doesNotMatch(text, /gone/);
    assert.match(stderr, /^export: wrote 12 events, 1 finished run, 1 value, \d+ bytes$/m);

    new Put(stage, node, '/publish/open?writer_timeout=5m').write('unfinished');
    await has(node, 'open', 10);
    await expect(201, node, 'PUT', 'stream', 'appended');
    const failed = await run(['export', '-', urlOf(node)]);
    assert.equal(failed.code, 1);
    assert.match(failed.stderr, /found 1 open run \(open\) and 1 Durable Stream, .* --skip-open-runs --skip-durable/);
    assert.doesNotMatch(failed.stdout, /"trailer"/);
    const skipping = await exported(node, '--skip-open-runs', '--skip-durable-streams');
    assert.match(skipping.stderr, /skipped 1 open run\n.*skipped 1 Durable Stream\n/);
    assert.doesNotMatch(skipping.text, /appended/);
    await stop(node, 'open');
    const ended = await exported(node, '--skip-durable-streams');
    assert.equal(ended.records.map(summaryOf).at(-2), 'run-end open stopped');
  },
  { config: durable(latest) },
);

onEachStorage(
  'under writes and deletions, the history is the prefix at the start and the values are at least as recent',
  async (stage, node) => {
    await publishLarge(node, ['kept', 'deleted'], 150);
    await set(node, 's/1', 'before');
    await publishLines(
      node,
      numbers(1, 5).map((text) => ({ channel: 'busy', text })),
    );
    const download = await pausedExport(stage, node);
    await deleteChannel(node, 'deleted');
    // On the relay, this evicts the events of `busy` that the export has yet to reach.
    await publishLines(
      node,
      numbers(6, 30).map((text) => ({ channel: 'busy', text })),
    );
    await set(node, 's/1', 'during');
    let writing = true;
    const writer = (async () => {
      while (writing) await set(node, 'kept', 'late');
    })();
    const { code, stdout, stderr } = await download.finish().finally(() => (writing = false));
    await writer;
    assert.equal(code, 0, stderr);
    const records = recordsOf(stdout);
    assert.deepEqual(eventsIn(records, 'kept'), numbers(1, 150));
    assert.deepEqual(eventsIn(records, 'busy'), numbers(1, 5));
    assert.deepEqual(eventsIn(records, 's/1'), ['before']);
    assert.equal(records.map(summaryOf).at(-1), 'value s/1 during');
    // The channel is either whole, as it was at the start, or cancelled.
    if (node.config.transport === 'relay') assert.deepEqual(eventsIn(records, 'deleted'), numbers(1, 150));
    else assert.equal(records.map(summaryOf).at(-2), 'deletion deleted');
  },
  { config: { ...roomy, channels: [...latest.channels, { match: 'busy', history: { max_events: 5 } }] } },
);

withLogs(
  'a full log can be exported, with a gap where retention overtakes the export',
  async (stage, start, storage, transport) => {
    const node = await start({}, transport.retain('5MiB'));
    await publishLarge(node, ['first'], 600);
    await storage.evictedTo?.('5MiB');
    const kept = eventsIn((await exported(node)).records, 'first');
    assert.ok(kept.length > 200 && kept.length < 600, `${kept.length} events`);
    assert.deepEqual(kept, numbers(601 - kept.length, 600));

    const download = await pausedExport(stage, node);
    await publishLarge(node, ['second'], 700);
    await storage.evictedTo?.('5MiB');
    const { code, stdout, stderr } = await download.finish();
    assert.equal(code, 0, stderr);
    assert.match(stderr, /retention evicted about \d+% of the history/);
    const records = recordsOf(stdout);
    assert.deepEqual(records.pop(), { type: 'gap', channels: [] });
    const read = eventsIn(records, 'first');
    assert.ok(records.length < kept.length, `${records.length} records`);
    assert.deepEqual(read, numbers(Number(read[0]), Number(read[0]) + records.length - 1));
    assert.equal(await node.metric('sse_api_exports'), 0);
  },
  {},
  { allFormats: true },
);

withLogs(
  'an export fails if the values are incomplete, unless that is accepted',
  async (stage, start, engine) => {
    const first = await start();
    await set(first, 's/1', 'saved');
    await first.stop();
    engine.dropLog();
    const node = await start();
    await warns(node, 'values-incomplete');
    const { code, stderr } = await run(['export', '-', urlOf(node)]);
    assert.equal(code, 1);
    assert.match(stderr, /current values may be stale or missing.*--accept-incomplete-values/);
    const { records } = await exported(node, '--accept-incomplete-values');
    assert.deepEqual(records.map(summaryOf), ['value s/1 saved']);
  },
  { plugin: 'disk' },
);

scenario(
  'an export fails when its node dies or restarts',
  async (stage) => {
    const node = await stage.node({ ...roomy, http: { port: await freePort() } });
    await publishLarge(node, ['news'], 250);
    const [whileDown, afterRestart] = [await pausedExport(stage, node), await pausedExport(stage, node)];
    await node.kill();
    const down = await whileDown.finish();
    assert.match(down.stderr, /^export: the request to http:.* failed: /m);
    await node.start();
    const restarted = await afterRestart.finish();
    assert.match(restarted.stderr, /belongs to another node, or this node has restarted/);
    for (const { code, stdout } of [down, restarted])
      assert.deepEqual([code, stdout.includes('"trailer"')], [1, false]);
  },
  { seconds: 60 },
);

scenario('the file is private, and replaces an earlier one only when it is complete', async (stage) => {
  const node = await stage.node({ http: { port: await freePort() } });
  const directory = folder(stage);
  const file = join(directory, 'backup.ndjson');
  writeFileSync(file, 'earlier', { mode: 0o644 });
  new Put(stage, node, '/publish/open?writer_timeout=5m').write('text');
  await has(node, 'open', 4);
  assert.equal((await run(['export', file, '-c', node.file])).code, 1);
  assert.deepEqual([readdirSync(directory), readFileSync(file, 'utf8')], [['backup.ndjson'], 'earlier']);

  await node.program.freeze();
  const waiting = new Program(['export', file, '-c', node.file]);
  stage.defer(() => waiting.signal('SIGKILL'));
  await until('the temporary file exists', () => readdirSync(directory).length === 2);
  waiting.signal('SIGINT');
  assert.equal((await waiting.exited).signal, 'SIGINT');
  node.program.signal('SIGCONT');
  assert.deepEqual(readdirSync(directory), ['backup.ndjson']);

  await stop(node, 'open');
  assert.equal((await run(['export', file, '-c', node.file])).code, 0);
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.equal(recordsOf(readFileSync(file, 'utf8')).length, 3);

  symlinkSync(file, join(directory, 'link'));
  assert.match((await run(['export', join(directory, 'link'), '-c', node.file])).stderr, /new or regular file/);
  assert.match((await run(['export', join(directory, 'no/file'), '-c', node.file])).stderr, /cannot create .*No such/);
  assert.equal((await run(['export', urlOf(node)])).code, 78);
});

scenario(
  'an export needs admin and subscribe on *, works over TLS, and is not on admin.port',
  async (stage) => {
    const [both, admin, reader] = await Promise.all([
      newToken({ name: 'backup', admin: '*', subscribe: '*' }),
      newToken({ admin: '*', subscribe: 'news/*' }),
      newToken({ admin: 'news/*', subscribe: '*' }),
    ]);
    const auth = { auth: ['token'], token: { file: new TokenFile(stage, both, admin, reader).path } };
    const { node, certificate } = await tlsNode(stage, { ...auth, http: { port: await freePort() } });
    /** @param {string} token */
    const exportWith = (token) => run(['export', '-', '-c', node.file], { env: { SSE_CLUSTER_TOKEN: token } });
    assert.match((await exportWith('')).stderr, /^export: 401 /);
    assert.match((await exportWith(admin.token)).stderr, /^export: 403 .*"subscribe" does not contain "\*"/);
    assert.match((await exportWith(reader.token)).stderr, /^export: 403 .*"admin" does not contain "\*"/);
    assert.equal((await exportWith(both.token)).code, 0);
    const audit = JSON.parse((await node.logged(/^.*"audit-export".*\n/m))[0]).fields;
    assert.deepEqual([audit.identity, audit.address, audit.scope], ['backup', '127.0.0.1', 'all']);

    const remote = ['export', '-', `https://localhost:${node.port}/`, '--token', both.token];
    assert.match((await run(remote)).stderr, /certificate/);
    assert.deepEqual(recordsOf((await run([...remote, '--ca-file', certificate])).stdout), []);
    const adminPort = { address: '127.0.0.1', port: node.config.admin.port };
    for (const path of ['/export', '/export/channels?match=*']) {
      assertProblem(await call(adminPort, 'GET', path, { headers: bearer(both.token) }), 404);
    }
  },
  { seconds: 60 },
);

scenario(
  'an export works through a load balancer that sends each request to the next relay node',
  async (stage) => {
    const { nodes } = await relayNodes(stage, 3, { ...roomy, publish: { wait: 'peers' } });
    await publishLarge(nodes[0], ['news'], 300);
    const { records } = await exported(await balancer(stage, nodes));
    assert.deepEqual(eventsIn(records, 'news'), numbers(1, 300));
  },
  { seconds: 60, skip: noProxy },
);

scenario(
  'a node runs four exports at a time, and each cursor works once and only for its own scan',
  async (stage) => {
    const node = await stage.node(roomy);
    await publishLarge(node, ['news'], 250);
    const responses = await Promise.all(Array.from({ length: 40 }, () => call(node, 'GET', '/export')));
    const started = responses.filter(({ status }) => status === 200);
    assert.deepEqual([started.length, responses.filter(({ status }) => status === 429).length], [4, 36]);
    assert.equal(await node.metric('sse_api_exports'), 4);
    assert.equal(await node.metric('sse_api_exports_rejected_total'), 36);
    assert.equal((await post(node, 'news', 'still served')).status, 200);

    const cursor = started[0].headers['export-cursor'];
    assertProblem(await call(node, 'GET', `/export/channels?match=*&cursor=${cursor}`), 409);
    assert.equal((await call(node, 'HEAD', `/export?cursor=${cursor}`)).status, 200);
    const second = await call(node, 'GET', `/export?cursor=${cursor}`);
    assert.ok(Number(second.headers['export-progress']) > Number(started[0].headers['export-progress']));
    assertProblem(await call(node, 'GET', `/export?cursor=${cursor}`), 409);
    assertProblem(await call(node, 'GET', '/export?cursor=nonsense'), 404);
  },
  { seconds: 60 },
);
