// The events of a deleted channel are never delivered, whatever the transport and the kind of subscription.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson, text } from '../../harness/http.mjs';
import { hub, hubConfig, legacyToken, withToken } from '../../harness/mercure.mjs';
import { NatsServer, missing as noNats, natsNodes, prepareNode } from '../../harness/nats.mjs';
import { NatsProxy } from '../../harness/nats_proxy.mjs';
import { root } from '../../harness/process.mjs';
import { released } from '../../harness/released.mjs';
import { put } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports, transports, withPacks } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const formats = Object.values(transports).map((row) => (row.canPack ? withPacks(row) : row));
const serverSettings = { redis: [] };

/** Starts the nodes. If the storage supports it, `countStored` returns how many events contain the word "gone". */
async function start(stage, transport, config, size = 2) {
  const options = transport.name === 'redis with batches' ? { index_span: 4 } : {};
  const { nodes, storage } = await startCluster(stage, transport, { size, config, options, serverSettings });
  return { nodes, countStored: storage.countStored && (() => storage.countStored('gone')) };
}

const withMercure = (history) => hubConfig({ history, open: { admin: ['*'], publish: ['*'], subscribe: ['*'] } });

async function publishLines(node, lines) {
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  const response = await call(node, 'POST', '/publish', { body, headers: ndjson, timeout: 20_000 });
  assert.equal(response.status, 200, response.body.slice(0, 300));
}

async function deleteChannels(node, ...channels) {
  for (const channel of channels) {
    assert.equal((await call(node, 'DELETE', `/channel/${encodeURIComponent(channel)}`)).status, 204);
  }
}

/** Publishes every kind of event, deletes the channels `u/7/…`, and uses one of them again. */
async function publishAndDelete(node) {
  await publishLines(node, [
    { channel: 'u/7/a', text: 'gone: one channel' },
    { channels: ['u/7/a', 'u/7/b'], text: 'gone: two channels' },
    { channels: ['u/7/a', 'u/8/a'], text: 'shared 1' },
    { channels: ['u/8/a', 'u/7/b', 'u/7/a'], text: 'shared 2' },
    { channels: ['u/7/a'], text: 'gone: restricted', restricted: true },
    { channels: ['u/7/b', 'u/7/a'], text: 'gone: restricted, two channels', restricted: true },
    { channel: 'u/8/a', text: 'other' },
  ]);
  const forClient = await call(node, 'POST', '/channel/u%2F7%2Fa/client/ann', { body: 'gone: client', headers: text });
  assert.equal(forClient.status, 200);
  assert.equal((await put(node, '/publish/u%2F7%2Frun', 'gone 1\ngone 2\ngone 3\n', ndjson)).status, 200);
  await deleteChannels(node, 'u/7/a', 'u/7/b', 'u/7/run');
  await publishLines(node, [
    { channels: ['u/7/a', 'u/8/a'], text: 'again' },
    { channels: ['u/7/a', 'u/7/b', 'u/7/run', 'u/8/a'], text: 'end' },
  ]);
}

const ofDeleted = ['again', 'end'];
const ofAll = ['shared 1', 'shared 2', 'other', 'again', 'end'];

/** What each subscription receives from the earliest event on. */
const subscriptions = [
  ['/subscribe?channel=u/7/a', ofDeleted],
  ['/subscribe?channel=u/7/a&client=ann', ofDeleted],
  ['/subscribe?channel=u/7/a&channel=u/7/b', ofDeleted],
  ['/subscribe?channel=u/7/run', ['end']],
  ['/subscribe?channel=u/8/a', ofAll],
  ['/subscribe?channel=u/7/a&channel=u/8/a', ofAll],
  ['/subscribe?match=u/7/*', ofDeleted],
  ['/subscribe?match=u/*', ofAll],
  ['/subscribe?match=*', ofAll],
  ['/subscribe?channel=u/7/b&match=u/7/a*', ofDeleted],
  ['/subscribe?channel=u/7/a&last=50', ofDeleted],
  ['/subscribe?channel=u/7/a&channel=u/8/a&last=4', ofAll.slice(-4)],
  ['/events?channel=u/7/a', ofDeleted],
  ['/events?match=u/7/*', ofDeleted],
  ['/events?match=u/*', ofAll],
  [`${hub}?topic=u/7/a`, ofDeleted],
  [`${hub}?topic=u/7/%7Bname%7D`, ofDeleted],
  [`${hub}?topic=*`, ofAll],
];

const isEvent = ({ event }) => event !== 'gap';

/** Returns the data of the events that a stream or a series of polls receives, up to the event `end`. */
async function readToEnd(stage, node, path) {
  let events = [];
  const hasEnded = () => events.some(({ data }) => data === 'end');
  if (path.startsWith('/events')) {
    for (let id = 'earliest'; !hasEnded();) {
      const poll = (await call(node, 'GET', `${path}&wait=5s&last_event_id=${id}`)).json();
      events.push(...poll.events);
      id = poll.last_event_id;
    }
  } else {
    const headers = path.startsWith(hub) ? withToken(legacyToken([], ['*'])) : {};
    const lastEventId = path.includes('last=') ? undefined : 'earliest';
    const reader = await stage.subscribe(node, path, { raw: true, headers, lastEventId });
    assert.equal(reader.status, 200, path);
    events = reader.events;
    await until(`the last event of ${path}`, hasEnded);
    reader.close();
  }
  return events.filter(isEvent).map(({ data }) => data);
}

async function assertSubscriptions(stage, node, when, rows = subscriptions) {
  const received = await Promise.all(rows.map(async ([path]) => [path, await readToEnd(stage, node, path)]));
  assert.deepEqual({ [when]: received }, { [when]: rows });
}

/** A deletion reaches other nodes like any event, so a node has it once it has a later one. */
const caughtUp = (stage, node) => readToEnd(stage, node, '/subscribe?channel=u/8/a');

for (const transport of formats) {
  const { name, persistent, skip } = transport;
  const options = { skip, seconds: 90 };

  for (const source of persistent ? ['memory', 'storage'] : ['memory']) {
    const history = source === 'storage' ? { max_events: 1 } : {};
    scenario(
      `${name}: no subscription receives deleted events from ${source}`,
      async (stage) => {
        const { nodes, countStored } = await start(stage, transport, withMercure(history));
        // These patterns collect the events as they arrive. The others look for them after the deletion.
        for (const pattern of ['u/7/*', '*']) await stage.subscribe(nodes[0], `/subscribe?match=${pattern}`);
        await publishAndDelete(nodes[0]);
        await assertSubscriptions(stage, nodes[0], 'at once');
        const other = nodes.at(-1);
        await caughtUp(stage, other);
        await assertSubscriptions(stage, other, 'on another node');
        if (countStored) await until('the events are erased', async () => (await countStored()) === 0);
        await other.restart();
        await assertSubscriptions(stage, other, 'after a restart');
      },
      options,
    );
  }

  scenario(
    `${name}: a pattern loses the deleted events that it has kept for longer than their channel`,
    async (stage) => {
      // A relay node with peers would keep the events for them.
      const { nodes } = await start(
        stage,
        transport,
        { channels: [{ match: 'u/short-*', history: { max_events: 1 } }] },
        1,
      );
      await stage.subscribe(nodes[0], '/subscribe?match=u/*');
      await publishLines(nodes[0], [
        { channels: ['u/short-1', 'u/long'], text: 'shared' },
        ...[1, 2, 3].map((i) => ({ channel: 'u/short-1', text: `gone ${i}` })),
      ]);
      const events = async (node) => (await call(node, 'GET', '/channels/u%2Fshort-1')).json().events;
      await until('the channel has evicted its older events', async () => (await events(nodes[0])) === 1);
      await deleteChannels(nodes[0], 'u/short-1');
      await publishLines(nodes[0], [{ channel: 'u/long', text: 'end' }]);
      assert.deepEqual(await readToEnd(stage, nodes[0], '/subscribe?match=u/*'), ['shared', 'end']);
    },
    options,
  );

  scenario(
    `${name}: a reader in the middle of the history stops receiving a channel that is deleted`,
    async (stage) => {
      const history = persistent ? { max_events: 1 } : { max_bytes: '64MiB' };
      const [node] = (await start(stage, transport, { history })).nodes;
      // This is more than the sockets buffer, so the reader cannot get past it while it is paused.
      const filler = { channel: 'u/filler', text: 'x'.repeat(400_000) };
      for (let i = 0; i < 40; i++) await publishLines(node, [filler]);
      await publishLines(node, [
        { channel: 'u/7/a', text: 'gone' },
        { channels: ['u/7/a', 'u/7/b'], text: 'gone' },
        { channels: ['u/7/a', 'u/8/a'], text: 'shared' },
        { channel: 'u/8/a', text: 'end' },
      ]);
      const reader = await stage.subscribe(node, '/subscribe?match=u/*', { lastEventId: 'earliest', raw: true });
      reader.response.pause();
      await deleteChannels(node, 'u/7/a', 'u/7/b');
      reader.response.resume();
      await until('the last event', () => reader.datas.includes('end'), 30_000);
      const datas = reader.events.filter(isEvent).map(({ data }) => data);
      assert.deepEqual(datas.slice(40), ['shared', 'end']);
    },
    options,
  );
}

for (const transport of selectTransports({ hasServer: true, defaultFormat: true })) {
  const { name, skip } = transport;
  released(
    `${name}: the deletions of a released node apply here, and that node still reads the log`,
    async (stage, release) => {
      const config = withMercure({ max_events: 1 });
      const cluster = await startCluster(stage, transport, { size: 0, config, serverSettings });
      const old = await cluster.addNode({ process: release.options });
      const node = await cluster.addNode();
      await publishAndDelete(old);
      await caughtUp(stage, node);
      await assertSubscriptions(stage, node, 'beside a released node');
      const byName = subscriptions.filter(([path]) => !/match|last|mercure/.test(path));
      await assertSubscriptions(stage, old, 'on the released node', byName);
    },
    {
      only: (release) => release.supports('values') && release.has(`transport-${transport.plugin}`),
      skip,
      seconds: 60,
    },
  );
}

// With `disk`, the key is stored in the event's row, and is deleted with it.
for (const transport of formats.filter(({ plugin }) => plugin !== 'disk')) {
  const retryAfterDeletion = async (stage) => {
    const { nodes, countStored } = await start(stage, transport, {});
    const request = { body: 'gone', headers: { ...text, 'idempotency-key': 'once' } };
    const publish = async () => (await call(nodes[0], 'POST', '/publish/c', request)).json().id;
    const id = await publish();
    await deleteChannels(nodes[0], 'c');
    await until('the event is erased', async () => !countStored || (await countStored()) === 0);
    assert.equal(await publish(), id);
    assert.deepEqual((await call(nodes[0], 'GET', '/events?channel=c&last_event_id=earliest')).json().events, []);
  };
  const { skip } = transport;
  scenario(`${transport.name}: a retry does not bring back a deleted event`, retryAfterDeletion, { skip });
}

// NATS 2.9 moves a consumer that is behind ahead to the deletion.
scenario(
  'nats: a node that is behind misses no other event when a channel is deleted',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const config = { history: { max_bytes: '64MiB' }, stream: { backlog_bytes: '64MiB' } };
    const [node, behind] = await natsNodes(stage, server, 2, config);
    await publishLines(node, [{ channel: 'u/7/a', text: 'gone' }]);
    const reader = await stage.subscribe(behind, '/subscribe?channel=u/8/a');
    await behind.program.freeze();
    stage.defer(() => behind.program.signal('SIGCONT'));
    // This is more than NATS sends before the node has to confirm it.
    for (let i = 0; i < 20; i++) await publishLines(node, [{ channel: 'u/8/a', text: 'x'.repeat(400_000) }]);
    await deleteChannels(node, 'u/7/a');
    await publishLines(node, [{ channel: 'u/8/a', text: 'end' }]);
    behind.program.signal('SIGCONT');
    await until('the last event', () => reader.datas.includes('end'), 30_000);
    assert.deepEqual(
      reader.events.map(({ data }) => data.length),
      [...Array(20).fill(400_000), 3],
    );
  },
  { skip: noNats, seconds: 60 },
);

/**
 * Forwards only five messages of the node's consumer per second, until the returned function forwards the rest. Other
 * responses pass at once. A node that was frozen for a few seconds instead would replace its consumer.
 */
function slowDownConsumer(stage, proxy) {
  const queue = [];
  proxy.onFrame = (frame, forward) => {
    if (/ \$JS\.ACK\.|NATS\/1\.0 100/.test(frame)) queue.push(() => forward(frame));
    else forward(frame);
  };
  const timer = setInterval(() => queue.shift()?.(), 200);
  stage.defer(() => clearInterval(timer));
  return () => {
    proxy.onFrame = (frame, forward) => forward(frame);
    for (const send of queue.splice(0)) send();
  };
}

// Later versions of NATS skip nothing, so the node sees each range of deleted events.
const newNats = spawnSync(join(root, 'scripts/tools/find-nats'), { encoding: 'utf8' });
scenario(
  'nats: a node that is behind does not make one request for each range of deleted events',
  async (stage) => {
    const server = await NatsServer.start(stage, '', { program: newNats.stdout.trim() });
    const proxy = await NatsProxy.start(stage, server);
    const [node] = await natsNodes(stage, server, 1);
    const behind = await (await prepareNode(stage, proxy, 'behind')).start();
    const reader = await stage.subscribe(behind, '/subscribe/kept');
    const catchUp = slowDownConsumer(stage, proxy);
    // The node makes progress with the small events. The large ones are more than NATS sends without a confirmation.
    await publishLines(node, Array(400).fill({ channel: 'small', text: 'x' }));
    for (let i = 0; i < 20; i++) await publishLines(node, [{ channel: 'large', text: 'x'.repeat(400_000) }]);
    const texts = Array.from({ length: 400 }, (_, i) => String(i));
    await publishLines(
      node,
      texts.flatMap((text) => [
        { channel: 'gone', text },
        { channel: 'kept', text },
      ]),
    );
    await deleteChannels(node, 'gone');

    catchUp();
    let requests = 0;
    proxy.onFrame = (frame, forward) => {
      if (frame.includes('stream_msg_get_response')) requests += 1;
      forward(frame);
    };
    await until('the last event', () => reader.datas.includes(texts.at(-1)), 30_000);
    assert.deepEqual(reader.datas, texts);
    assert.ok(requests > 0 && requests < texts.length / 4, `${requests} requests`);
  },
  { skip: newNats.status !== 0 && 'find-nats gave none', seconds: 60 },
);
