// Current values: nodes agree, each has the last acknowledged change, and every reader has the values of its node.
import { values as pageValues } from '../../../../clients/js/src/index.mjs';
import { applied } from '../../values.mjs';
import { pause } from '../../wait.mjs';
import { HttpPublisher, HttpStream, JavaScriptSdk, PythonSdk } from '../clients.mjs';
import { duringFault, isOldRelease, mayBeLost, mayBeReordered } from '../excuses.mjs';
import { now, recorded, request } from '../world.mjs';

const query = 'match=value/*';

/** Sets the channel's value, or removes it if `data` is null. */
function change(history, publisher, channel, data, more) {
  const write = { channel, data, by: publisher.name, ...more };
  history.writes.push(write);
  return recorded(write, () => (data === null ? publisher.remove(channel) : publisher.publish(channel, data)));
}

/**
 * Changes one channel three times. Most channels are never written again, so that no later write hides a lost one.
 * `idle` has the channels that another job may continue.
 */
async function changeChannel(world, history, idle, number) {
  const publisher = new (world.pick([JavaScriptSdk, JavaScriptSdk, PythonSdk, HttpPublisher]))(world, number);
  const channel = (world.random() < 0.3 && idle.shift()) || `value/${number}`;
  for (let i = 0; i < 3 && world.running; i += 1) {
    await change(history, publisher, channel, world.random() < 0.25 ? null : `value ${history.writes.length}`);
    await pause(200);
  }
  // The deletion of a channel can overtake a change whose brief wait for the relay's peers has failed.
  const waitsBriefly = world.transport === 'relay' && (world.plan.defaults || world.plan.waitsForPeers === false);
  if (world.random() > 0.1) return idle.push(channel);
  const remove = () => new HttpPublisher(world, number).send('DELETE', `/channel/${encodeURIComponent(channel)}`);
  return change(history, { name: 'http', remove }, channel, null, { deletesChannel: true, waitsBriefly });
}

async function snapshotOf(node) {
  const response = await request(node, 'GET', `/values?${query}`);
  return response.status === 200 ? response.json() : undefined;
}

const differences = (one, other) =>
  Object.keys({ ...one, ...other })
    .filter((channel) => (one[channel] ?? null) !== (other[channel] ?? null))
    .map((channel) => `${channel} is ${one[channel] ?? 'absent'}, not ${other[channel] ?? 'absent'}`);

/** A reader that breaks off in the middle of snapshots, changes nodes, and compares its map at each `current`. */
function startHttpReader(world, history) {
  let map = {};
  async function onEvent(block, node) {
    map = applied(map, block);
    if (world.random() < 0.01) stream.reconnect();
    if (block.event !== 'current') return;
    const [copy, at] = [{ ...map }, now()];
    const snapshot = await snapshotOf(node);
    if (snapshot?.last_event_id !== block.id) return;
    history.comparisons.push({ node: node.name, at, differences: differences(copy, snapshot.values) });
  }
  const stream = new HttpStream(`/subscribe?${query}&latest=true`, () => world.pick(world.nodes), onEvent);
  world.every(1500, async () => stream.reconnect());
}

/** An abandoned request can arrive after later ones. Only these cannot be recognized as outdated. */
function mayArriveLate(write, timeline, isChannelDeleted) {
  // Without an SDK there is no deadline, and a node cannot know how long the network has held the request.
  const wasHeldByNetwork = (fault) => fault.kind === 'disconnect' && write.by === 'http';
  // A 0.2.0 node ignores the deadline, and executes the requests that waited while it was paused.
  const waitedAtRelease = (fault) =>
    ['pause', 'disconnect'].includes(fault.kind) && isOldRelease(timeline, fault.node, fault.from);
  // A write that has failed may already be on its way to the storage, where no node can cancel it.
  const delaysStorage = (fault) => ['pauseStorage', 'partition', 'disconnect'].includes(fault.kind);
  if (timeline.transport !== 'relay' && !write.acknowledged && duringFault(timeline, write, delaysStorage)) return true;
  // An event log recognizes the idempotency key of a request whose retry has succeeded.
  if (timeline.transport === 'relay' || !write.acknowledged) {
    return duringFault(timeline, write, (fault) => wasHeldByNetwork(fault) || waitedAtRelease(fault));
  }
  // With Redis, a 0.2.0 node ignores the key of an event that has been deleted.
  return timeline.transport === 'redis' && isChannelDeleted && duringFault(timeline, write, waitedAtRelease);
}

/** The values that a channel may end with. `writes` did not overlap each other, and are in order. */
function allowedValues(writes, timeline) {
  const last = writes.findLastIndex((write) => write.acknowledged && !mayBeLost(timeline, write));
  const mayFollowDeletion = (write) => writes.at(-1).waitsBriefly && mayBeReordered(timeline, write);
  const mayWin = (write, i) =>
    i >= last || mayFollowDeletion(write) || mayArriveLate(write, timeline, writes.at(-1).deletesChannel);
  const allowed = writes.filter(mayWin).map(({ data }) => data);
  return last < 0 ? [null, ...allowed] : allowed;
}

function* checkNodes({ writes, nodes }, timeline) {
  const [first, ...others] = nodes.filter(({ values }) => values);
  for (const { name } of nodes.filter(({ values }) => !values)) yield ['unreadable', `${name} serves no values`];
  if (!first) return;
  for (const { name, values } of others) {
    const [difference] = differences(values, first.values);
    if (difference) yield ['nodes differ', `on ${name}, ${difference} as on ${first.name}`];
  }
  for (const [channel, own] of Map.groupBy(writes, (write) => write.channel)) {
    const [value, allowed] = [first.values[channel] ?? null, allowedValues(own, timeline)];
    if (!allowed.includes(value)) yield ['change undone', `${channel} is ${value}, not ${JSON.stringify(allowed)}`];
  }
}

function* checkReaders({ nodes, comparisons }) {
  for (const { name, values, page } of nodes) {
    const [difference] = values ? differences(page, values) : [];
    if (difference) yield ['page differs', `on the page of ${name}, ${difference}`];
  }
  for (const { node, at, differences: found } of comparisons) {
    if (found.length > 0) yield ['wrong at current', `for the HTTP reader on ${node} at ${at} ms, ${found[0]}`];
  }
}

/** The browser client's map on each node. */
let pages;

export const values = {
  name: 'values',
  config: { channels: [{ match: 'value/*', latest: true }] },

  async start(world) {
    const history = { writes: [], comparisons: [], nodes: [] };
    pages = world.nodes.map((node) => pageValues({ match: 'value/*' }, { node: node.url }));
    startHttpReader(world, history);
    const idle = [];
    world.every(world.plan.valueIntervalMs ?? 500, (number) => changeChannel(world, history, idle, number), 24);
    return history;
  },

  async observe(world, history) {
    for (const [i, { name }] of world.nodes.entries()) {
      if (history.writes.some(({ probes, acknowledged }) => probes === name && acknowledged)) continue;
      await change(history, new JavaScriptSdk(world, i), `value/last-${name}`, 'last', { probes: name });
    }
    const snapshots = await Promise.all(world.nodes.map(snapshotOf));
    history.nodes = world.nodes.map(({ name }, i) => {
      return { name, values: snapshots[i]?.values, page: Object.fromEntries(pages[i]) };
    });
  },

  *check(history, timeline) {
    const last = history.writes.at(-1);
    if (!last.acknowledged) yield ['rejected after recovery', `${last.channel}: ${last.error}`];
    yield* checkNodes(history, timeline);
    yield* checkReaders(history);
  },
};
