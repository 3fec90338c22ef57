// What the clients of a soak test do. Each visit uses names that no other visit has, and verifies what it receives.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { ndjson, requestTo, text } from '../harness/http.mjs';
import { foundByGossip, linked } from '../harness/stage.mjs';
import { pause, until } from '../harness/wait.mjs';
import { connections, payloads, publishBatch, send, timeoutMs } from './clients.mjs';
import { credentialsOf } from './cluster.mjs';

const pick = (list) => list[Math.floor(Math.random() * list.length)];
const anyConnection = () => pick(Object.values(connections));
const deleteChannel = (node, channel) => send(node, 'DELETE', `/channel/${encodeURIComponent(channel)}`);
const presencePath = (channel, user) => `/channel/${encodeURIComponent(channel)}/client/${user}?presence=true`;

/** The ways to subscribe: the path of a stream, and the channels that it receives. */
const subscriptions = [
  (user) => [`/subscribe/inbox/${user}`, [`inbox/${user}`]],
  (user) => [`/subscribe?channel=a/${user}&channel=b/${user}`, [`a/${user}`, `b/${user}`]],
  (user) => [`/subscribe?match=feed/${user}/*`, [`feed/${user}/1`, `feed/${user}/2`]],
  (user) => [`/subscribe?match_template=orders/${user}/%7Bid%7D`, [`orders/${user}/1`, `orders/${user}/2`]],
  (user) => [presencePath(`room/${user}`, user), [`room/${user}`]],
];

/** A new user receives ten events, disconnects, and resumes on the other node to receive ten more. */
async function visitStream(visit, number) {
  const user = `user-${number}`;
  const [path, channels] = pick(subscriptions)(user);
  const [first, second] = [visit.cluster.node(number), visit.cluster.node(number + 1)];
  const credentials = credentialsOf(user);
  const publish = (from) => publishBatch(second, (i) => channels[i % channels.length], payloads(from, 10));
  if (Math.random() < 0.1) visit.subscribe(first, presencePath('lobby', user), { credentials });
  const subscriber = visit.subscribe(first, path, { connection: anyConnection(), credentials });
  await subscriber.opened();
  await publish(0);
  await subscriber.received(10);
  await pause(5000 * Math.random());
  subscriber.disconnect();
  await publish(10);
  subscriber.node = second;
  subscriber.connect();
  await subscriber.received(20);
  if (Math.random() < 0.25) for (const channel of channels) await deleteChannel(second, channel);
}

/** Begins a run with 20 chunks on `node`, and waits until a subscriber on `readerNode` has them. */
async function beginRun(visit, channel, node, readerNode) {
  const reader = visit.subscribe(readerNode, `/subscribe/${channel}`, { connection: anyConnection() });
  await reader.opened();
  const headers = { ...ndjson, 'idempotency-key': randomUUID() };
  const path = `/publish/${channel}?ttl=2m&writer_timeout=3s`;
  const writer = requestTo(node, { method: 'PUT', path, headers, agent: false });
  writer.on('error', () => {}).on('response', (response) => response.on('error', () => {}).resume());
  visit.defer(() => writer.destroy());
  for (let first = 0; first < 20; first += 5) {
    writer.write(`${payloads(first, 5).join('\n')}\n`);
    await pause(200);
  }
  await reader.received(20);
  return { reader, writer };
}

async function assertOutcome(reader, expected) {
  await reader.until('the run ends', () => reader.outcome);
  assert.equal(reader.outcome, expected, `the outcome of ${reader.path}`);
}

/** A run is completed, stopped, or abandoned by its writer. */
async function visitRun(visit, number) {
  const channel = `run/${number}`;
  const [node, readerNode] = [visit.cluster.node(number), visit.cluster.node(number + 1)];
  const { reader, writer } = await beginRun(visit, channel, node, readerNode);
  const outcome = ['done', 'stopped', 'lost'][number % 3];
  if (outcome === 'done') writer.end();
  if (outcome === 'stopped') await send(readerNode, 'POST', `/publish/${channel}?end=stopped`);
  if (outcome === 'lost') writer.destroy();
  await assertOutcome(reader, outcome);
  if (Math.random() < 0.1) await deleteChannel(readerNode, channel);
}

/** The values that the cluster must have, oldest first: for each channel, its data and the node that changes it. */
const expectedValues = new Map();
const maxValues = 500;

async function setValue(node, channel) {
  const [body] = payloads(0, 1);
  await send(node, 'POST', `/publish/${channel}`, { body, headers: text });
  return body;
}

/** A new value is set, replaced and read on the other node. The oldest value is removed, or its channel deleted. */
async function visitValue(visit, number) {
  const channel = `value/${number}`;
  const node = visit.cluster.node(number);
  await setValue(node, channel);
  const data = await setValue(node, channel);
  const path = `/subscribe?latest=true&${pick([`channel=${channel}`, `match=${channel}/*&channel=${channel}`])}`;
  const subscriber = visit.subscribe(visit.cluster.node(number + 1), path, { connection: anyConnection() });
  const values = trackValues(subscriber);
  await subscriber.until('the new value arrives', () => values.get(channel) === data);
  expectedValues.set(channel, { data, node });
  if (expectedValues.size <= maxValues) return;
  const [[oldest, owner]] = expectedValues;
  expectedValues.delete(oldest);
  await (Math.random() < 0.25 ? deleteChannel(owner.node, oldest) : send(owner.node, 'DELETE', `/publish/${oldest}`));
}

/** A map that follows a stream of current values. */
function trackValues(subscriber) {
  const values = new Map();
  subscriber.on('block', ({ event, data, raw }) => {
    if (event === 'reset') values.clear();
    if (event === 'removed') values.delete(JSON.parse(data).channel);
    if (event === undefined && data !== undefined) values.set(raw.match(/^: channel (.*)/m)?.[1], data);
  });
  return values;
}

/**
 * A new node joins, serves clients and publishes. It is then stopped or killed, with a stream, a member of the lobby
 * and a run still open. Its subscriber resumes on a permanent node.
 */
async function visitPeer(visit, number) {
  const { cluster } = visit;
  const name = `peer-${number}`;
  const peer = await cluster.createNode(name);
  visit.defer(() => peer.dispose());
  await peer.start();
  if (cluster.transport === 'relay') await linked([peer, ...cluster.nodes], foundByGossip);
  const channel = `news/${name}`;
  const subscribers = [peer, ...cluster.nodes].map((node) => visit.subscribe(node, `/subscribe/${channel}`));
  const member = visit.subscribe(peer, presencePath('lobby', name), { credentials: credentialsOf(name) });
  for (const subscriber of [...subscribers, member]) await subscriber.opened();
  let published = 0;
  for (const end = Date.now() + activities.peers.intervalMs; Date.now() < end && visit.isRunning(); await pause(1000)) {
    await publishBatch(peer, () => channel, payloads(published, 5));
    published += 5;
  }
  const { reader } = await beginRun(visit, `run/${name}`, peer, cluster.node(number));
  for (const subscriber of subscribers) await subscriber.received(published);
  subscribers[0].node = pick(cluster.nodes);
  await (number % 2 === 0 ? peer.kill() : peer.stop(timeoutMs));
  member.close();
  await publishBatch(cluster.node(number), () => channel, payloads(published, 5));
  for (const subscriber of subscribers) await subscriber.received(published + 5);
  await assertOutcome(reader, 'lost');
}

/** Each activity starts a visit every `intervalMs`, unless `concurrency` earlier ones are unfinished. */
export const activities = {
  streams: { visit: visitStream, intervalMs: 125, concurrency: 100 },
  runs: { visit: visitRun, intervalMs: 400, concurrency: 50 },
  values: { visit: visitValue, intervalMs: 250, concurrency: 50 },
  peers: { visit: visitPeer, intervalMs: 30_000, concurrency: 3 },
};

/** Streams that stay open on each permanent node for the whole test, while the channels that they match change. */
export async function visitPermanently(visit) {
  const { nodes } = visit.cluster;
  const tickers = nodes.map((node) => visit.subscribe(node, '/subscribe?match=ticker/*'));
  const tables = nodes.map((node) => visit.subscribe(node, '/subscribe?match=value/*&latest=true'));
  const lobbies = nodes.map((node) => visit.subscribe(node, '/subscribe/lobby?presence=true'));
  const maps = tables.map(trackValues);
  for (const subscriber of [...tickers, ...lobbies]) await subscriber.opened();
  let published = 0;
  for (; visit.isRunning(); await pause(1000)) {
    await publishBatch(nodes[0], (i) => `ticker/${published + i}`, payloads(published, 5));
    published += 5;
  }
  for (const ticker of tickers) await ticker.received(published);
  await visit.othersFinished();
  const expected = new Map([...expectedValues].map(([channel, { data }]) => [channel, data]));
  for (const [i, node] of nodes.entries()) {
    await tables[i].until('it has the final values', () => isDeepStrictEqual(maps[i], expected));
    const { values } = (await send(node, 'GET', '/values?match=value/*')).json();
    assert.ok(isDeepStrictEqual(values, Object.fromEntries(expected)), `${node.name} returns the final values`);
  }
}

/** Waits until the permanent nodes have released everything that belongs to clients, all of which have left. */
export async function assertIdle({ nodes }) {
  for (const node of nodes) {
    for (const gauge of ['sse_stream_subscribers', 'sse_api_writers', 'sse_channel_growing', 'sse_presence_clients']) {
      await until(`${gauge} returns to 0 on ${node.name}`, async () => (await node.metric(gauge)) === 0, timeoutMs);
    }
  }
}
