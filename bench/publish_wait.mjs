// Measures what the brief wait costs: events per second at one of three relay nodes, with and without `?wait=journal`.
// Usage: node bench/publish_wait.mjs [--baseline BINARY] [--quick]. It needs a build (or SSE_BINARY).
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { Program, root } from '../tests/harness/process.mjs';
import { freePort } from '../tests/harness/node.mjs';
import { pythonFor } from '../tests/harness/python.mjs';
import { Stage, linked } from '../tests/harness/stage.mjs';
import { hosts } from '../tests/harness/syncs.mjs';

/** @typedef {{ title: string, url: string, waits: boolean }} Variant One column of the table. */
/** @typedef {(variant: Variant, callers: number, seconds: number) => Promise<number>} Measure Events per second. */

const { values } = parseArgs({ options: { baseline: { type: 'string' }, quick: { type: 'boolean' } } });
const rounds = values.quick ? 1 : 5;
const roundSeconds = values.quick ? 0.1 : 1;
const callerCounts = [1, 32];
const stage = new Stage();

/**
 * Starts three linked relay nodes, and returns the URL of the first.
 * @param {string} [program] Another build than today's. It finds its own plugins.
 */
async function startNodes(program) {
  const options = program ? { program, env: { PLUGINS_PATH: undefined } } : {};
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const configs = ports.map((port) => ({ node: { name: `n${port}` }, http: { port }, hosts: hosts(...ports) }));
  await linked(await Promise.all(configs.map((config) => stage.node(config, options))));
  return `http://127.0.0.1:${ports[0]}`;
}

/** @returns {Promise<Variant[]>} */
async function startVariants() {
  const url = await startNodes();
  const response = await fetch(`${url}/publish/check?wait=journal`, { method: 'POST', body: 'x' });
  assert.deepEqual(Object.keys(await response.json()), ['id'], 'expected a build that supports ?wait=journal');
  const variants = [
    { title: 'Wait on', url, waits: true },
    { title: 'Wait off', url, waits: false },
  ];
  if (values.baseline) variants.push({ title: 'Baseline', url: await startNodes(values.baseline), waits: false });
  return variants;
}

/**
 * Starts a publisher process, which serves all rounds so that it stays warm.
 * @param {string} program
 * @param {string[]} args
 * @returns {Measure}
 */
function startPublisher(program, args) {
  const env = { PYTHONPATH: join(root, 'clients/python/src') };
  const publisher = new Program(args, { program, env });
  stage.defer(() => publisher.signal('SIGKILL'));
  const lines = createInterface(publisher.child.stdout)[Symbol.asyncIterator]();
  return async ({ url, waits }, callers, seconds) => {
    publisher.child.stdin.write(`${JSON.stringify({ url, waits, callers, seconds })}\n`);
    const rate = Number((await lines.next()).value);
    assert.ok(rate > 0, publisher.output);
    return rate;
  };
}

/** @param {number[]} numbers */
const median = (numbers) => numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];

/** @param {number[]} numbers */
const withRange = (numbers) =>
  `${median(numbers).toFixed(0)} (${Math.min(...numbers).toFixed(0)}–${Math.max(...numbers).toFixed(0)})`;

/** @param {unknown[]} cells */
const printRow = (cells) => console.log(`| ${cells.join(' | ')} |`);

/**
 * Returns the rates of each variant. After a warm-up, each round begins with another variant.
 * @param {Measure} measure
 * @param {Variant[]} variants
 * @param {number} callers
 */
async function compare(measure, variants, callers) {
  for (const variant of variants) await measure(variant, callers, roundSeconds);
  const rates = variants.map(() => /** @type {number[]} */ ([]));
  for (let round = 0; round < rounds; round += 1) {
    for (const step of variants.keys()) {
      const index = (round + step) % variants.length;
      rates[index].push(await measure(variants[index], callers, roundSeconds));
    }
  }
  return rates;
}

try {
  const variants = await startVariants();
  const script = join(root, 'bench/sdks/publisher');
  const publishers = {
    'Plain HTTP': startPublisher(process.execPath, [`${script}.mjs`, 'http']),
    'Batches of 100': startPublisher(process.execPath, [`${script}.mjs`, 'batch']),
    '32 pipelined requests': startPublisher(process.execPath, [`${script}.mjs`, 'pipeline']),
    'JavaScript SDK': startPublisher(process.execPath, [`${script}.mjs`, 'sdk']),
    'Python, `AsyncClient`': startPublisher(pythonFor(join(root, 'clients/test')), [`${script}.py`]),
  };
  console.log(`Events per second: median (range) of ${rounds}. Each caller has a channel of its own.\n`);
  const titles = ['Client', 'Callers', ...variants.map(({ title }) => title), 'On / off'];
  printRow(titles);
  printRow(titles.map(() => '---'));
  for (const [name, measure] of Object.entries(publishers)) {
    for (const callers of callerCounts) {
      const rates = await compare(measure, variants, callers);
      printRow([name, callers, ...rates.map(withRange), (median(rates[0]) / median(rates[1])).toFixed(2)]);
    }
  }
} finally {
  await stage.close();
}
