// The copy of the current values that each log has beside it.
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { folder } from '../../harness/disk.mjs';
import { call } from '../../harness/http.mjs';
import { NatsServer, missing as noNats } from '../../harness/nats.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { overflow, warningsOf, warns, withLogs } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { answerOf, batch, current, have, latest, mapOf, post } from '../../harness/values.mjs';
import { remove, set, setMany, shown, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const short = { max_age: '4s' };
const beyondAge = () => pause(5200);

withLogs("values survive the log's retention limits and a restart, and a reader resumes", async (stage, start) => {
  const node = await start(short);
  await setMany(node, 5000);
  await set(node, encodeURIComponent('s/ä b.*>="\\..'), '');
  await overflow(node);
  await remove(node, 's/7');
  await set(node, 's/8', 'last');
  const { values, last_event_id: id } = await answerOf(node);
  assert.equal(Object.keys(values).length, 5000);
  await node.stop();
  await beyondAge();
  const next = await start(short);
  assert.deepEqual(await valuesOf(next), values);
  assert.deepEqual(shown(await current(stage, next, id)), ['current']);
  assert.deepEqual(await warningsOf(next), []);
});

withLogs(
  'unsaved values are read before they expire from the log',
  async (stage, start) => {
    const node = await start(short);
    await setMany(node, 3);
    await node.kill();
    await beyondAge();
    const next = await start(short, { ...latest, history: { max_events: 0 } });
    assert.deepEqual(await valuesOf(next), { 's/0': '1', 's/1': '1', 's/2': '1' });
    const kept = async () => (await call(next, 'GET', '/events?channel=s/0&last_event_id=earliest')).json().events;
    await until('the log drops it then', async () => (await kept()).length === 0);
  },
  { plugin: ['disk', 'redis'] },
  { allFormats: true },
);

withLogs(
  'a node that stops reports unsaved values, also if a publish has used up drain.flush',
  async (stage, start, { server }) => {
    const node = await start({}, { ...latest, drain: { flush: '200ms' } });
    await set(node, 's/1', '1');
    await have(node, { 's/1': '1' });
    await server.cli('set', '{sse}:values', 'of a type that cannot be saved to');
    await set(node, 'news', '1');
    await server.cli('client', 'pause', '60000');
    post(node, 'news', '2').catch(() => {});
    await until('the publish waits', () => node.metric('sse_log_waiting'));
    await node.stop();
    assert.match(node.log, /values-unsaved.*stopping before/);
  },
  { plugin: 'redis' },
);

withLogs(
  'a node that stops keeps saving beyond drain.flush while that makes progress',
  async (stage, start, { server }) => {
    await setMany(await start({ max_bytes: '64MiB' }, {}), 25_000);
    const way = await Proxy.to(server);
    stage.defer(() => way.close());
    const options = { servers: [`127.0.0.1:${way.port}`], max_bytes: '64MiB' };
    const node = await start(options, { ...latest, drain: { flush: '3s' } });
    await node.logged(/values-loaded/);
    node.program.signal('SIGTERM');
    while (!node.program.ended) {
      await pause(150).then(way.delay());
      await new Promise(setImmediate);
    }
    assert.equal(Number(await server.cli('hlen', '{sse}:values')), 25_001);
    assert.doesNotMatch(node.log, /values-unsaved/);
  },
  { plugin: 'redis' },
);

withLogs(
  'a new group loads its values from the log, and unsaved changes are reported as lost',
  async (stage, start) => {
    const without = await start({}, {});
    await overflow(without);
    await set(without, 's/1', 'saved');
    await without.stop();
    const node = await start();
    const { values, last_event_id: id } = await answerOf(node);
    assert.deepEqual([values, await warningsOf(node)], [{ 's/1': 'saved' }, []]);
    await node.stop();
    await without.start();
    await set(without, 's/1', 'lost');
    await overflow(without);
    await set(without, 's/2', 'in the log');
    await without.stop();
    await node.start();
    assert.deepEqual(shown(await current(stage, node, id)), ['reset', 's/1=saved', 's/2=in the log', 'current']);
    await warns(node, 'values-incomplete');
  },
);

withLogs('values outlive their log, and then their saved copy', async (stage, start, { dropLog, dropCopy }) => {
  const node = await start();
  await setMany(node, 3);
  await node.restart();
  const reader = await current(stage, node);
  await dropLog();
  await until('a reset', () => shown(reader).lastIndexOf('reset') > 0, 20_000);
  await warns(node, 'values-incomplete');
  await set(node, 's/2', 'new');
  await remove(node, 's/1');
  await until('the removal', () => shown(reader).at(-1) === '-s/1');
  await node.restart();
  assert.deepEqual(mapOf(reader), { 's/0': '1', 's/2': 'new' });
  assert.deepEqual(await valuesOf(node), mapOf(reader));
  await dropCopy();
  await node.logged(/values-rewritten/);
  await have(node, { 's/0': '1', 's/2': 'new' });
  await node.restart();
  assert.deepEqual(await valuesOf(node), { 's/0': '1', 's/2': 'new' });
});

withLogs(
  'if the log and the saved copy are lost together, nodes warn, reset their readers and agree again',
  async (stage, start, { dropLog, dropCopy }) => {
    const nodes = [await start(), await start()];
    await setMany(nodes[0], 2);
    await have(nodes, { 's/0': '1', 's/1': '1' });
    const readers = await Promise.all(nodes.map((node) => current(stage, node)));
    // A running node could rewrite the copy between the two deletions.
    await Promise.all(nodes.map((node) => node.program.freeze()));
    await dropLog();
    await dropCopy();
    for (const node of nodes) node.program.signal('SIGCONT');
    // With NATS, a node that notices the missing copy before the new log rewrites it, and s/0 survives.
    const maySurvive = nodes[0].config.transport === 'nats';
    const warned = () => nodes.filter((node) => node.log.includes('values-incomplete'));
    await until('the warnings', () => warned().length >= (maySurvive ? 1 : nodes.length), 20_000);
    for (const node of warned()) await warns(node, 'values-incomplete');
    await until('the resets', () => readers.every((reader) => shown(reader).lastIndexOf('reset') > 0), 20_000);
    await until('the repair is accepted', async () => (await post(nodes[1], 's/1', 'repaired')).status === 200);
    const outcomes = [{ 's/1': 'repaired' }];
    if (maySurvive) outcomes.push({ 's/0': '1', 's/1': 'repaired' });
    await until('nodes and readers agree', async () => {
      const ofNodes = await Promise.all(nodes.map((node) => valuesOf(node).catch(() => null)));
      const all = [...ofNodes, ...readers.map((reader) => mapOf(reader))];
      return outcomes.some((outcome) => all.every((values) => isDeepStrictEqual(values, outcome)));
    });
  },
  { hasServer: true },
);

withLogs(
  'a log from an older backup accepts new values, and a damaged copy is left alone',
  async (stage, start, { options: { path }, dropLog, dropCopy }) => {
    const node = await start();
    await node.stop();
    const backup = folder(stage);
    cpSync(path, backup, { recursive: true, filter: (name) => !name.includes('values.db') });
    await setMany(await node.start(), 3);
    await node.stop();
    dropLog();
    cpSync(backup, path, { recursive: true });
    await set(await node.start(), 's/2', 'new');
    await node.restart();
    assert.deepEqual(await valuesOf(node), { 's/0': '1', 's/1': '1', 's/2': 'new' });
    await node.stop();
    dropCopy();
    writeFileSync(join(path, 'values.db'), 'no database'.repeat(1000));
    assert.match((await warns(await node.start(), 'values-unsaved')).text, /restore it/);
    assert.equal((await call(node, 'GET', '/values?match=s/*')).status, 503);
  },
  { plugin: 'disk' },
);

withLogs(
  'a copy of format 1 opens, and one of a later format is left alone',
  async (stage, start, { server }) => {
    const state = '0a1b2c3d 4e5f6g7h 8i9j0k1l\n12 s/*\n';
    await server.cli('hset', '{sse}:values', '', `2 ${state}`, 's/1', '12-4e5f6g7h\nevent: price\ndata: 7\n');
    const node = await start();
    assert.match((await warns(node, 'values-unsaved')).text, /format 1/);
    assert.match(await server.cli('hget', '{sse}:values', ''), /^2 /);
    await server.cli('hset', '{sse}:values', '', `1 ${state}`);
    await have(node, { 's/1': '7' });
  },
  { plugin: 'redis' },
);

withLogs(
  'a node saves its additional groups alongside a node that has fewer',
  async (stage, start) => {
    const fewer = await start();
    const more = await start({}, { channels: [...latest.channels, { match: 't/*', latest: true }] });
    await more.stop();
    await set(fewer, 't/1', '1');
    await set(fewer, 's/1', '1');
    await fewer.stop();
    assert.deepEqual(await valuesOf(await more.start(), 'match=s/*&match=t/*'), { 't/1': '1', 's/1': '1' });
  },
  { hasServer: true },
);

withLogs(
  'a node that excludes a part of a group does not mark the whole group as saved',
  async (stage, start) => {
    const partly = await start({}, { channels: [{ match: 's/no/*' }, ...latest.channels] });
    const whole = await start();
    await whole.stop();
    await set(partly, 's/no/1', '1');
    const { last_event_id: id } = await answerOf(partly);
    await partly.stop();
    assert.deepEqual(await valuesOf(await whole.start(), `match=s/*&last_event_id=${id}`), { 's/no/1': '1' });
  },
  { plugin: 'redis' },
);

withLogs(
  'a group can be added while the log is full and busy',
  async (stage, start) => {
    const first = await start();
    await set(first, 's/kept', '1');
    const busy = (count) => batch(first, Array(count).fill({ channel: 'busy', data: 'x'.repeat(500) }));
    for (let i = 0; i < 30; i += 1) await busy(100);
    let isOver = false;
    stage.defer(() => (isOver = true));
    const load = (async () => {
      while (!isOver) await Promise.all([busy(1), pause(3)]);
    })();
    const second = await start({}, { channels: [...latest.channels, { match: 't/*', latest: true }] });
    isOver = true;
    await load;
    await have([first, second], { 's/kept': '1' });
    assert.deepEqual([await warningsOf(first), await warningsOf(second)], [[], []]);
  },
  { hasServer: true },
);

withLogs(
  'events of other programs are saved, a removal applies, and the largest value fits',
  async (stage, start, { server }) => {
    const node = await start({ max_bytes: '16MiB', pack: true });
    await setMany(node, 2);
    await node.restart();
    await server.request('sse.c.s/other', 'hello');
    await remove(node, 's/0');
    let size = 2 ** 20;
    while ((await post(node, 's/1', 'x'.repeat(size))).status !== 200) size -= 16;
    await node.restart();
    assert.deepEqual(await valuesOf(node), { 's/other': 'hello', 's/1': 'x'.repeat(size) });
  },
  { plugin: 'nats' },
);

scenario(
  'nats: a login without the permissions for the copy gets a warning, serves events, and accepts no values',
  async (stage) => {
    const ofLog = ['sse.>', '$JS.API.STREAM.*.sse', '$JS.API.STREAM.MSG.GET.sse', '$JS.API.CONSUMER.CREATE.sse'];
    const ofCopy = ['STREAM.*', 'STREAM.MSG.GET', 'CONSUMER.CREATE'].map((what) => `$JS.API.${what}.sse-values`);
    const settings = (publish) =>
      `authorization { users: [{ user: sse, password: right, permissions: ${JSON.stringify({ publish })} }] }\n`;
    const server = await NatsServer.start(stage, settings(ofLog));
    const nats = { servers: [server.address], user: 'sse', password: 'right' };
    const node = await stage.node({ ...latest, transport: 'nats', nats });
    assert.match((await warns(node, 'values-unsaved')).text, /permission.*STREAM\.INFO\.sse-values/);
    await set(node, 'news', '1');
    await until('values are rejected', async () => (await call(node, 'DELETE', '/publish/s/1')).status === 503);
    server.configure(settings([...ofLog, ...ofCopy, 'sse-values.>']));
    server.signal('SIGHUP');
    await until('the warning ends', async () => (await warningsOf(node)).length === 0);
    await set(node, 's/1', '1');
    await have(node, { 's/1': '1' });
  },
  { skip: noNats },
);
