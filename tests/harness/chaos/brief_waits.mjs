// Records in the timeline when a relay node acknowledged requests although its brief wait for peers had failed.
import { now, request } from './world.mjs';

const failures = /^sse_publish_brief_waits_total\{.*result="(?:timeout|skipped)".*\} (\d+)$/gm;
const waitMs = 500;

/** The latest sample of each process. A restarted node counts from zero again. */
const samples = new WeakMap();

function latestSample({ timeline }, node) {
  const lastExit = timeline.exits.findLast((exit) => exit.node === node.name);
  return samples.get(node.program) ?? { at: lastExit?.at ?? 0, count: 0, hasRisen: false };
}

/** Reads the counter of one node. If it has risen, waits have failed since the previous sample. */
export async function sampleBriefWaits(world, node) {
  if (world.transport !== 'relay') return;
  const [program, at] = [node.program, now()];
  const { status, body } = await request(node, 'GET', '/metrics', { timeout: 1000 });
  const previous = latestSample(world, node);
  if (status !== 200 || program !== node.program || at < previous.at) return;
  const count = [...body.matchAll(failures)].reduce((sum, match) => sum + Number(match[1]), 0);
  const hasRisen = count > previous.count;
  if (hasRisen) world.timeline.failedWaits.push({ node: node.name, from: previous.at, until: now() });
  samples.set(program, { at, count, hasRisen });
}

/**
 * A draining node serves no metrics, and its counter disappears when it exits. Unless its waits were already failing,
 * that period excuses only requests that lasted long enough to have timed out. Call this before recording the exit.
 */
export function recordUnsampledWaits(world, node) {
  if (world.transport !== 'relay') return;
  const { at, hasRisen } = latestSample(world, node);
  world.timeline.failedWaits.push({ node: node.name, from: at, until: now(), minRequestMs: hasRisen ? 0 : waitMs });
}

export function watchBriefWaits(world) {
  const intervalMs = world.plan.defaults ? 250 : 1000;
  for (const node of world.nodes) world.every(intervalMs, () => sampleBriefWaits(world, node), 1);
}
