// writer.mjs CLIENTS JOB: the JavaScript writer of ../sdks.mjs. It warms up, prints a line, and waits for the end of
// its standard input. It then writes the measured runs, and prints its CPU time and the number of stored events.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const { Client } = await import(pathToFileURL(`${process.argv[2]}/js/src/server/index.mjs`).href);
const job = JSON.parse(process.argv[3]);
const client = new Client(job.url);

/** @param {number} count */
async function* chunks(count) {
  for (let index = 0; index < count; index += 1) {
    yield { type: 'text-delta', index, delta: 'word ' };
    await sleep(job.intervalMs);
  }
}

/**
 * @param {string} prefix
 * @param {number} count
 */
async function writeRuns(prefix, count) {
  /** @type {(_: unknown, run: number) => Promise<{ events: number }>} */
  const write = (_, run) => client.write(`${prefix}/${run}`, chunks(count), { format: 'json' });
  const results = await Promise.all(Array.from({ length: job.runs }, write));
  return results.reduce((sum, { events }) => sum + events, 0);
}

await writeRuns('warm-up', job.warmUpChunks);
console.log('ready');
await once(process.stdin.resume(), 'end');
const before = process.cpuUsage();
const events = await writeRuns('measured', job.chunks);
const { user, system } = process.cpuUsage(before);
process.stdout.write(`${JSON.stringify({ microseconds: user + system, events })}\n`, () => process.exit());
