// node scripts/compare.mjs OLD NEW [--row NAME ...] [--quick]: benchmarks the hot paths of two builds alternately, and
// reports for each path whether the new build is slower.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { estimate, pairs, verdict, worst } from './lib/verdict.mjs';

const [old, current, ...options] = process.argv.slice(2);
const program = spawn(`${current}/bin/sse-bench-compare`, [old, current, '--pairs', `${pairs}`, ...options], {
  stdio: ['ignore', 'pipe', 'inherit'],
});
const ended = new Promise((done) => program.on('close', done));

/** @param {number[]} values */
const middle = (values) => [...values].sort((a, b) => a - b)[(values.length - 1) / 2].toPrecision(4);

/** @param {string[]} cells */
function print(...cells) {
  const widths = [13, 33, 8, 8, 8, 14, 0];
  console.log(cells.map((cell, at) => cell.padEnd(widths[at])).join(' '));
}

/**
 * Prints the line of a row and returns its verdict.
 * @param {string} row
 * @param {string} unit
 * @param {number[][]} costs
 */
function judge(row, unit, costs) {
  const { low, ratio, high } = estimate(costs.map(([before, after]) => after / before));
  const word = verdict({ low, high });
  const [before, after] = [0, 1].map((version) => middle(costs.map((pair) => pair[version])));
  print(row, unit, before, after, ratio.toFixed(3), `${low.toFixed(3)}..${high.toFixed(3)}`, word);
  return word;
}

print('row', 'unit', 'old', 'new', 'new:old', '96 % interval', 'new is');
const verdicts = [];
let costs = [];
for await (const line of createInterface({ input: program.stdout })) {
  const [row, unit, ...pair] = line.split('\t');
  costs.push(pair.map(Number));
  if (costs.length < pairs) continue;
  verdicts.push(judge(row, unit, costs));
  costs = [];
}
process.exitCode = await ended;
if (process.exitCode === 0) console.log(`overall: ${worst(verdicts)}`);
