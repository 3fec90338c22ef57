// Starts and ends the processes of a chaos run, and keeps the timeline of what that may have lost.
import { call } from '../http.mjs';
import { stretched, within } from '../wait.mjs';
import { recordUnsampledWaits, sampleBriefWaits } from './brief_waits.mjs';
import { HttpPublisher } from './clients.mjs';
import { isReleased } from './excuses.mjs';
import { stalledSince } from './stalls.mjs';
import { eventually, now } from './world.mjs';

const queues = new WeakMap();

/** Runs `action` after the earlier actions on `target`, so that two faults never signal one process at a time. */
export function exclusively(target, action) {
  const done = (queues.get(target) ?? Promise.resolve()).then(action);
  queues.set(target, done);
  return done;
}

/** Notes that `node` may acknowledge writes without a peer from now until the next recovery. */
export function markIsolated(node) {
  node.isolatedSince ??= now();
}

/** Since when a relay node that has exited may have acknowledged writes that no peer has, if at all. */
function unreplicatedSince(world, node, killedAt) {
  if (world.plan.waitsForPeers !== false) return node.isolatedSince;
  const since = node.isolatedSince ?? killedAt;
  if (since === undefined) return undefined;
  // By default, a released node also acknowledges what it is only about to send.
  if (isReleased(world.timeline, node.name)) return since - stretched(500);
  const earliest = Math.min(node.isolatedSince ?? Infinity, stalledSince(world, node, since) ?? Infinity);
  return earliest === Infinity ? undefined : earliest;
}

/** Sends SIGKILL or SIGTERM to a node, and waits until it has exited. */
export async function terminate(world, node, signal) {
  if (signal === 'SIGTERM') await sampleBriefWaits(world, node);
  const signaledAt = now();
  node.program.signal(signal);
  await within(`${node.name} exits after ${signal}`, node.program.exited, 60_000);
  recordUnsampledWaits(world, node);
  world.timeline.exits.push({ node: node.name, at: now() });
  if (world.transport !== 'relay' || world.plan.defaults) return;
  const from = unreplicatedSince(world, node, signal === 'SIGKILL' ? signaledAt : undefined);
  if (from !== undefined) world.timeline.losses.push({ from, until: now(), silent: true });
}

export const terminateAll = (world, signal) => Promise.all(world.nodes.map((node) => terminate(world, node, signal)));

/** Does not wait until the node is ready, which another fault may prevent. */
export function respawn(node) {
  markIsolated(node);
  node.spawn();
}

/** Step 3 of "Upgrade a cluster" in docs/upgrade.md. */
export async function isReadyAndConnected(world, node) {
  if ((await node.probe('/readyz')) !== 200) return false;
  if (world.transport !== 'relay') return true;
  const { cluster } = await node.status();
  return cluster.nodes.filter((peer) => peer.address && peer.link === 'connected').length >= world.nodes.length - 1;
}

/** Waits until every node is ready, is connected to its peers or its storage, and accepts a publish. */
export async function recover(world) {
  for (const [i, node] of world.nodes.entries()) {
    await eventually(`${node.name} is ready and connected`, () => isReadyAndConnected(world, node));
    // The released node has this gauge only with some transports.
    const isLogUp = async () => !/^sse_log_up(\{.*\})? 0$/m.test((await call(node, 'GET', '/metrics')).body);
    await eventually(`${node.name} reports sse_log_up`, isLogUp);
    const publisher = new HttpPublisher({ endpoint: () => node }, i);
    await eventually(`${node.name} accepts a publish`, () => publisher.publish('recovered', 'yes'));
  }
  for (const node of world.nodes) node.isolatedSince = undefined;
  const at = now();
  for (const fault of world.timeline.faults) fault.until ??= at;
  for (const loss of world.timeline.losses) loss.recoveredAt ??= at;
}
