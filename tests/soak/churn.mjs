// The soak test with churn: clients and peers come and go, and the memory of the permanent nodes must level off.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pause } from '../harness/wait.mjs';
import { activities } from './activities.mjs';
import { Cluster } from './cluster.mjs';
import { printRow, saveLogsOnExit } from './output.mjs';
import { measure } from './samples.mjs';
import { findProblems, minutesToLevelOff, trends } from './verdict.mjs';
import { Workload } from './workload.mjs';

const sampleIntervalMs = 10_000;
const tableRows = 12;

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
export async function soakWithChurn(stage, { transport, minutes, names, output }) {
  const cluster = new Cluster(stage, transport);
  // Unlike the nodes, Redis does not stop with its parent.
  process.on('exit', () => cluster.redis?.program.signal('SIGKILL'));
  saveLogsOnExit(cluster.nodes, output);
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
