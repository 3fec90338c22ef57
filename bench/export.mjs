// Measures the time and peak memory of `export` and `import`, for bench/results.md.
// Usage: node bench/export.mjs [EVENTS...]. It needs GNU time, redis-server, nats-server and a build (or SSE_BINARY).
import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../tests/harness/disk.mjs';
import { storages, urlOf } from '../tests/harness/exports.mjs';
import { run } from '../tests/harness/process.mjs';
import { Stage } from '../tests/harness/stage.mjs';
import { batch } from '../tests/harness/values.mjs';

/** @import { Node } from '../tests/harness/node.mjs' */
/** @typedef {Record<string, number>} Figures */

const repeats = 3;
const perRequest = 500;
const channels = 1000;
const text = 'x'.repeat(200);

/** @param {number[]} numbers */
const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

/** Runs a command to its end. @param {string[]} args */
async function timed(args) {
  const options = { prefix: ['/usr/bin/time', '-f', '%e %M'], deadline: 1_800_000 };
  const { code, stderr } = await run(args, options);
  assert.equal(code, 0, stderr);
  const [seconds, kibibytes] = stderr.trimEnd().split('\n').at(-1).split(' ').map(Number);
  return { seconds, mebibytes: kibibytes / 1024, stderr };
}

/** @param {Node} node */
const peakMebibytes = (node) =>
  Number(readFileSync(`/proc/${node.program?.child.pid}/status`, 'utf8').match(/VmHWM:\s+(\d+)/)?.[1]) / 1024;

/** The baseline: the same events, published by one client in batches. @param {Node} node @param {number} count */
async function publish(node, count) {
  const started = performance.now();
  for (let first = 0; first < count; first += perRequest) {
    const lines = Array.from({ length: perRequest }, (_, i) => ({ channel: `c/${(first + i) % channels}`, text }));
    assert.equal((await batch(node, lines)).status, 200);
  }
  return (performance.now() - started) / 1000;
}

/** @param {string} storage @param {number} count @returns {Promise<Figures>} */
async function measure(storage, count) {
  const stage = new Stage();
  try {
    const source = await stage.node(await storages[storage](stage));
    const published = await publish(source, count);
    const before = peakMebibytes(source);
    const file = join(folder(stage), 'export.ndjson');
    const exported = await timed(['export', file, urlOf(source)]);
    const growth = peakMebibytes(source) - before;
    await source.stop();
    const imported = await timed(['import', file, '-c', stage.prepare(await storages[storage](stage)).file]);
    assert.match(imported.stderr, RegExp(`imported ${count} events`));
    return {
      'publish s': published,
      'export s': exported.seconds,
      'export MiB': exported.mebibytes,
      'node growth MiB': growth,
      'import s': imported.seconds,
      'import MiB': imported.mebibytes,
      'file MiB': statSync(file).size / 2 ** 20,
    };
  } finally {
    await stage.close();
  }
}

const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [100_000, 1_000_000];
for (const storage of ['disk', 'redis with batches', 'nats with packs']) {
  for (const count of counts) {
    /** @type {Figures[]} */
    const runs = [];
    while (runs.length < repeats) runs.push(await measure(storage, count));
    const medians = Object.keys(runs[0]).map((name) => `${name} ${median(runs.map((one) => one[name])).toFixed(1)}`);
    console.log(`${storage}, ${count} events: ${medians.join(', ')}`);
  }
}
