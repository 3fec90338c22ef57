// Makes a running node short of memory by lowering `limits.memory`, and reads what it has given up.
import { reload } from './reload.mjs';
import { until } from './wait.mjs';

export const MiB = 1 << 20;
/** A usage in the middle of each level of `sse_memory_pressure`, as a fraction of the limit. */
export const usageAt = {
  rejectStreams: 0.845,
  closeStalled: 0.87,
  evictHistory: 0.895,
  rejectState: 0.935,
  last: 0.98,
};

export const limitedCount = (node, action) => node.metric(`sse_memory_limited_total{action="${action}"}`);

/** Sets the limit, or removes it if `bytes` is undefined. */
export async function setMemoryLimit(node, bytes) {
  await reload(node, (config) => (config.limits = { ...config.limits, memory: bytes }));
}

/** Sets the limit so that the node uses `fraction` of it. */
export async function setUsage(node, fraction) {
  // Far from its limit, a node reports an older sample that includes free memory, so one step could overshoot.
  await approach(node, 0.78);
  await approach(node, fraction);
}

async function approach(node, fraction) {
  const measure = async () => (await node.status()).memory;
  const isClose = (memory) => Math.abs(memory.used_bytes / memory.limit_bytes - fraction) < 0.004;
  const settle = async () => {
    const limit = Math.round((await measure()).used_bytes / fraction);
    await setMemoryLimit(node, limit);
    // The gauge changes in the same pass that releases free memory.
    await until('the node applies the limit', async () => (await node.metric('sse_memory_limit_bytes')) === limit);
    return isClose(await measure());
  };
  await until(`the node uses ${fraction} of its limit`, settle, 20_000);
}
