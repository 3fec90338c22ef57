// The command line of the soak test; scripts/soak starts it.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../harness/process.mjs';
import { Stage } from '../harness/stage.mjs';
import { pause } from '../harness/wait.mjs';
import { activities } from './activities.mjs';
import { Cluster } from './cluster.mjs';
import { measure } from './samples.mjs';
import { allowedGrowth, findProblems, minutesToLevelOff, trends } from './verdict.mjs';
import { Workload } from './workload.mjs';

const usage = `usage: scripts/soak [OPTION...] relay|redis|postgres

Runs a cluster under constant churn. Fails if an event is lost or a gap is reported, if the load falls short, or if a
process grows by more than ${allowedGrowth.memory} MiB per quarter in the second half of the test.

  --minutes N    duration; a test of less than ${minutesToLevelOff} minutes checks only delivery (default: 60)
  --only NAME    only this kind of churn: ${Object.keys(activities).join(', ')}; can be repeated
  --output DIR   folder for samples.jsonl and the nodes' logs (default: build/logs/soak/TRANSPORT)`;

const sampleIntervalMs = 10_000;
const tableRows = 12;

function parseCommandLine() {
  const options = {
    minutes: { type: 'string', default: '60' },
    only: { type: 'string', multiple: true, default: Object.keys(activities) },
    output: { type: 'string' },
    help: { type: 'boolean' },
  };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (values.help) {
      console.log(usage);
      return process.exit(0);
    }
    const transport = positionals.join(' ');
    if (!['relay', 'redis', 'postgres'].includes(transport)) {
      throw new Error(`expected relay, redis or postgres, got "${transport}"`);
    }
    const minutes = Number(values.minutes);
    if (!(minutes > 0)) throw new Error(`--minutes: expected a positive number, got "${values.minutes}"`);
    const unknown = values.only.find((name) => !Object.hasOwn(activities, name));
    if (unknown !== undefined) throw new Error(`--only: expected a kind of churn, got "${unknown}"`);
    const output = values.output ?? join(root, 'build/logs/soak', transport);
    return { transport, minutes, names: [...new Set(values.only)], output };
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`);
    return process.exit(2);
  }
}

const printRow = (cells) => console.log(cells.map((cell) => String(cell).padStart(14)).join(''));

function printSample({ minute, completed, processes }, withHeading) {
  const columns = { minute: minute.toFixed(1) };
  for (const [name, { memory }] of Object.entries(processes)) columns[`${name} (MiB)`] = memory.toFixed(1);
  Object.assign(columns, completed);
  if (withHeading) printRow(Object.keys(columns));
  printRow(Object.values(columns));
}

function printTrends(rows) {
  console.log();
  printRow(['process', 'measurement', 'third quarter', 'last quarter', 'per hour']);
  for (const { name, measurement, third, last, perHour } of rows) {
    printRow([name, measurement, ...[third, last, perHour].map((number) => number.toFixed(2))]);
  }
}

/** Takes samples until the time is up, and appends each to `file` at once. */
async function collectSamples(cluster, workload, minutes, file) {
  const samples = [];
  const began = performance.now();
  writeFileSync(file, '');
  for (let printed = 0; ;) {
    const minute = (performance.now() - began) / 60_000;
    const sample = { minute, completed: { ...workload.completed }, processes: await measure(cluster) };
    samples.push(sample);
    appendFileSync(file, `${JSON.stringify(sample)}\n`);
    if (minute >= (printed * minutes) / tableRows) printSample(sample, printed++ === 0);
    if (minute >= minutes) return samples;
    await pause(Math.min(sampleIntervalMs, (minutes - minute) * 60_000));
  }
}

/** Returns the reasons why the test has failed, if any. */
async function soak(cluster, { minutes, names, output }) {
  await cluster.start();
  const workload = new Workload(cluster, names);
  workload.start();
  const samples = await collectSamples(cluster, workload, minutes, join(output, 'samples.jsonl'));
  await workload.finish();
  const { completed, gaps, failures } = workload;
  const counts = names.map((name) => `${completed[name]} ${name}`).join(', ');
  console.log(`\nVerified: ${counts}. Visits with a gap: ${gaps}. Failures: ${failures.length}.`);
  const idle = names.filter((name) => completed[name] === 0).map((name) => `${name}: no visit was completed`);
  const problems = [...failures.slice(0, 20), ...idle];
  // The workload stays within every limit, and a subscriber that has received a gap verifies nothing afterwards.
  if (gaps > 0) problems.push(`expected no gap, but ${gaps} visits received one`);
  if (minutes < minutesToLevelOff) {
    console.log(`Memory was not judged, because that takes at least ${minutesToLevelOff} minutes.`);
    return problems;
  }
  printTrends(trends(samples, minutes));
  const visitsPerMinute = Object.fromEntries(names.map((name) => [name, 60_000 / activities[name].intervalMs]));
  return [...problems, ...findProblems(samples, { minutes, visitsPerMinute })];
}

const options = parseCommandLine();
mkdirSync(options.output, { recursive: true });
const stage = new Stage();
const cluster = new Cluster(stage, options.transport);
// Unlike the nodes, Redis does not stop with its parent.
process.on('exit', () => cluster.redis?.program.signal('SIGKILL'));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const problems = await soak(cluster, options).catch((error) => [error.stack]);
await stage.close().catch((error) => problems.push(error.message));
for (const node of cluster.nodes) writeFileSync(join(options.output, `${node.name}.log`), node.log);
for (const problem of problems) console.log(problem);
console.log(`soak ${options.transport}: ${problems.length === 0 ? 'passed' : 'FAILED'} (samples: ${options.output})`);
// After an error, the workload is still running.
process.exit(problems.length === 0 ? 0 : 1);
