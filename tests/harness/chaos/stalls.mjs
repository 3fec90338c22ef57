// Records when a relay node may have stopped waiting for a peer. A busy machine can cause that without any fault, and
// while one peer hangs, the metrics do not show whether the waits skip another one too.
import { text } from '../http.mjs';
import { pause } from '../wait.mjs';
import { overdueMs } from './excuses.mjs';
import { now, request } from './world.mjs';

const intervalMs = 150;
/** A peer is overdue after 500 ms. That cannot happen while a node responds to the probes at least this often. */
const maxSilenceMs = 350;

const lastResponses = new WeakMap();

async function probe(world, node) {
  lastResponses.set(node, now());
  for (; ; await pause(intervalMs)) {
    await request(node, 'POST', '/publish/stalls?wait=brief', { body: 'probe', headers: text });
    const [from, until] = [lastResponses.get(node), now()];
    if (until - from > maxSilenceMs) world.timeline.stalls.push({ node: node.name, from, until });
    lastResponses.set(node, until);
  }
}

export function watchStalls(world) {
  if (world.transport !== 'relay' || world.plan.defaults) return;
  for (const node of world.nodes) probe(world, node);
}

/** The beginning of a stall because of which `node` may not have waited for its peers at the time `at`, if any. */
export function stalledSince({ timeline }, node, at) {
  const recent = timeline.stalls.find((stall) => stall.node === node.name && stall.until + overdueMs >= at);
  return recent?.from ?? (at - lastResponses.get(node) > maxSilenceMs ? lastResponses.get(node) : undefined);
}
