// Measures the CPU time per chunk of a run in the server SDKs and in the node, and compares today's SDKs with those of
// an earlier commit. Both write to the same build of the node. bench/README.md describes the method.
// Usage: node bench/sdks.mjs COMMIT [--quick]. It needs a build (or SSE_BINARY).
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { folder } from '../tests/harness/jwks.mjs';
import { Program, root } from '../tests/harness/process.mjs';
import { pythonFor } from '../tests/harness/python.mjs';
import { Stage } from '../tests/harness/stage.mjs';
import { until } from '../tests/harness/wait.mjs';

/** @typedef {{ client: number, node: number }} Cost CPU time per chunk, in microseconds. */
/** @typedef {(clients: string, job: string) => Program} Start Starts a writer with the SDKs in the folder `clients`. */

const { values, positionals } = parseArgs({ options: { quick: { type: 'boolean' } }, allowPositionals: true });
if (positionals.length !== 1) {
  console.error('usage: node bench/sdks.mjs COMMIT [--quick]');
  process.exit(64);
}
const [commit] = positionals;
const rounds = values.quick ? 1 : 3;
const workload = { runs: values.quick ? 2 : 20, chunks: values.quick ? 25 : 200, warmUpChunks: 40, intervalMs: 20 };

const interpreter = pythonFor(join(root, 'clients/test'));

/** @returns {Start} */
const startPython = (/** @type {string} */ mode) => (clients, job) => {
  const env = { PYTHONPATH: join(clients, 'python/src') };
  return new Program([join(root, 'bench/sdks/writer.py'), mode, job], { program: interpreter, env });
};

/** @type {Record<string, Start>} */
const sdks = {
  [`JavaScript, Node.js ${parseInt(process.versions.node)}`]: (clients, job) =>
    new Program([join(root, 'bench/sdks/writer.mjs'), clients, job], { program: process.execPath }),
  'Python, `Client`': startPython('sync'),
  'Python, `AsyncClient`': startPython('async'),
};

/** @param {number} pid */
function cpuMicroseconds(pid) {
  /** @param {string} thread */
  const nanoseconds = (thread) => parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'));
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + nanoseconds(thread), 0) / 1000;
}

/**
 * Runs one writer against a fresh node.
 * @param {Start} start
 * @param {string} clients
 * @returns {Promise<Cost>}
 */
async function measure(start, clients) {
  const stage = new Stage();
  try {
    const node = await stage.node();
    const pid = node.program?.child.pid;
    assert.ok(pid, 'the node is running');
    const writer = start(clients, JSON.stringify({ ...workload, url: `http://127.0.0.1:${node.port}` }));
    stage.defer(() => writer.signal('SIGKILL'));
    await until('the writer has warmed up', () => writer.stdout || writer.ended, 30_000);
    const before = cpuMicroseconds(pid);
    writer.child.stdin.end();
    assert.equal((await writer.exited).code, 0, writer.output);
    const nodeTime = cpuMicroseconds(pid) - before;
    const { microseconds, events } = JSON.parse(writer.stdout.split('\n')[1]);
    assert.equal(events, workload.runs * workload.chunks);
    return { client: microseconds / events, node: nodeTime / events };
  } finally {
    await stage.close();
  }
}

/** @param {number[]} numbers */
const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];

/** @param {number[]} numbers */
const withRange = (numbers) =>
  `${median(numbers).toFixed(0)} (${Math.min(...numbers).toFixed(0)}–${Math.max(...numbers).toFixed(0)})`;

/**
 * @param {string} name
 * @param {Record<string, string>} folders The `clients` folder of each version.
 */
async function compare(name, folders) {
  /** @type {Record<string, Cost[]>} */
  const costs = { before: [], after: [] };
  for (let round = 0; round < rounds; round += 1) {
    const order = round % 2 ? ['after', 'before'] : ['before', 'after'];
    for (const version of order) costs[version].push(await measure(sdks[name], folders[version]));
  }
  for (const side of /** @type {const} */ (['client', 'node'])) {
    const [before, after] = [costs.before, costs.after].map((list) => list.map((cost) => cost[side]));
    const ratio = (median(after) / median(before)).toFixed(2);
    console.log(`| ${name} | ${side} | ${withRange(before)} | ${withRange(after)} | ${ratio} |`);
  }
}

const stage = new Stage();
try {
  const earlier = folder(stage);
  const archive = execFileSync('git', ['-C', root, 'archive', commit, 'clients/js/src', 'clients/python/src'], {
    maxBuffer: 64 << 20,
  });
  execFileSync('tar', ['-x', '-C', earlier], { input: archive });
  console.log(`CPU time per chunk in µs: median (range) of ${rounds}, with ${workload.runs} concurrent runs.\n`);
  console.log(`| SDK | Process | SDK of ${commit} | Today's SDK | Ratio |\n| --- | --- | --- | --- | --- |`);
  const folders = { before: join(earlier, 'clients'), after: join(root, 'clients') };
  for (const name of Object.keys(sdks)) await compare(name, folders);
} finally {
  await stage.close();
}
