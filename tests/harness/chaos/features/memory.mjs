// Memory is bounded: no node needs much more than the few megabytes of data in a run, whatever its readers do.
import { readFileSync } from 'node:fs';

const limitMiB = 192;

/** The peak resident memory of a node in MiB. It is 0 under a sanitizer, which reserves terabytes for itself. */
function measurePeak({ program }) {
  try {
    const status = readFileSync(`/proc/${program.child.pid}/status`, 'utf8');
    const field = (name) => Number(status.match(new RegExp(`^${name}:\\s+(\\d+)`, 'm'))[1]) / 1024;
    return field('VmSize') > 2 ** 20 ? 0 : Math.round(field('VmHWM'));
  } catch {
    return 0; // A fault has just ended the process.
  }
}

export const memory = {
  name: 'memory',

  async start(world) {
    const history = { peakMiB: {} };
    world.every(1000, () => memory.observe(world, history));
    return history;
  },

  async observe(world, { peakMiB }) {
    for (const node of world.nodes) peakMiB[node.name] = Math.max(peakMiB[node.name] ?? 0, measurePeak(node));
  },

  *check(history) {
    for (const [node, peak] of Object.entries(history.peakMiB)) {
      if (peak > limitMiB) yield ['unbounded', `${node} used ${peak} MiB, expected at most ${limitMiB} MiB`];
    }
  },
};
