// Measures the permanent nodes and Redis.
import { readFileSync, readdirSync } from 'node:fs';
import { send } from './clients.mjs';

/** Anonymous memory leaves out the program's own pages, which the kernel loads and drops as it likes. */
function measureProcess(pid) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const field = (name) => Number(status.match(new RegExp(`^${name}:\\s+(\\d+)`, 'm'))[1]);
  return {
    memory: (field('RssAnon') + field('VmSwap')) / 1024,
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    threads: field('Threads'),
  };
}

/** All gauges and counters of a node. They do not affect the verdict, but help to find what grows. */
async function readMetrics(node) {
  const { body } = await send(node, 'GET', '/metrics');
  const rows = [...body.matchAll(/^([a-z]\S*) (\S+)$/gm)].filter(([, name]) => !name.includes('_bucket{'));
  return Object.fromEntries(rows.map(([, name, value]) => [name, Number(value)]));
}

/** For each process by name, its `memory` in MiB and its other measurements. */
export async function measure({ nodes, redis }) {
  const processes = {};
  for (const node of nodes) {
    node.failIfEnded();
    processes[node.name] = { ...measureProcess(node.program.child.pid), metrics: await readMetrics(node) };
  }
  if (redis) {
    const bytes = Number((await redis.cli('info', 'memory')).match(/^used_memory:(\d+)/m)[1]);
    processes.redis = { memory: bytes / 2 ** 20, keys: Number(await redis.cli('dbsize')) };
  }
  return processes;
}
