// Measures the postgres transport beside `redis.batch` and plain batched INSERTs, for bench/results.md.
// Usage: node bench/postgres.mjs [--storage] [--quick]. It needs a build (or SSE_BINARY), PostgreSQL, PgBouncer and Redis.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get } from 'node:http';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { Stage } from '../tests/harness/stage.mjs';
import { pause, until } from '../tests/harness/wait.mjs';
import { callerCount, startPostgres, startRedis, startTable } from './postgres/systems.mjs';

/** @import { Setup, System } from './postgres/systems.mjs' */

const { values } = parseArgs({ options: { storage: { type: 'boolean' }, quick: { type: 'boolean' } } });
const mebibyte = 1024 * 1024;
const scale = values.quick
  ? { limit: 2 * mebibyte, rateSeconds: 0.3, samples: 20, smallLog: 1000, turnoverSeconds: 1 }
  : { limit: 16 * mebibyte, rateSeconds: 10, samples: 500, smallLog: 20_000, turnoverSeconds: 180 };
const batchSize = 100;
const channelCount = 1000;
const text = 'x'.repeat(150);

let sequence = 0;
const nextBatch = () =>
  Array.from({ length: batchSize }, () => ({ channel: `busy/${sequence++ % channelCount}`, text }));

/** @param {number[]} numbers */
const median = (numbers) => numbers.toSorted((a, b) => a - b)[numbers.length >> 1];

/** @param {unknown[]} cells */
const printRow = (cells) => console.log(`| ${cells.join(' | ')} |`);

/** @param {string[]} titles */
function printHeader(titles) {
  printRow(titles);
  printRow(titles.map((_, i) => (i === 0 ? '---' : '---:')));
}

/** Waits for a value of `performance.now()`. @param {number} time */
const pauseUntil = (time) => pause(Math.max(0, time - performance.now()));

/**
 * Runs `measure` on a fresh system. Only one runs at a time, so that none pays for another's background work.
 * @template S, Result
 * @param {(stage: Stage, setup: Setup) => Promise<S>} start
 * @param {Partial<Setup>} setup
 * @param {(system: S) => Promise<Result>} measure
 */
async function withSystem(start, setup, measure) {
  const stage = new Stage();
  try {
    return await measure(await start(stage, { limit: scale.limit, ...setup }));
  } finally {
    await stage.close();
  }
}

/**
 * Writes batches with all callers at once, and returns the number of events.
 * @param {System} system @param {(count: number) => boolean} wantsMore
 */
async function writeWhile(system, wantsMore) {
  let count = 0;
  const callers = Array.from({ length: callerCount }, async (_, caller) => {
    while (wantsMore(count)) {
      count += batchSize;
      await system.write(nextBatch(), caller);
    }
  });
  await Promise.all(callers);
  return count;
}

/** The events' data alone fills the log. @param {System} system */
async function fill(system) {
  await writeWhile(system, (count) => count * text.length < scale.limit);
  await system.settle();
}

/** Returns events per second. @param {System} system */
async function measureRate(system) {
  const started = performance.now();
  const count = await writeWhile(system, () => performance.now() < started + scale.rateSeconds * 1000);
  await system.settle();
  return (count * 1000) / (performance.now() - started);
}

/** Returns the median milliseconds from a publish to its arrival via another node. @param {System} system */
async function measureLatency(system) {
  /** @type {number[]} */
  const latencies = [];
  const [stream] = await once(get(`${system.urls[1]}/subscribe/timed`), 'response');
  const lines = createInterface(stream).on('line', (line) => {
    if (line.startsWith('data:')) latencies.push(performance.now() - Number(line.slice('data:'.length)));
  });
  const started = performance.now();
  const publishes = Array.from({ length: scale.samples }, async (_, i) => {
    await pauseUntil(started + 10 * i);
    await system.write([{ channel: 'timed', text: String(performance.now()).padStart(text.length, '0') }]);
  });
  await Promise.all(publishes);
  await until('all events have arrived', () => latencies.length === scale.samples);
  assert.ok(latencies.every(Number.isFinite), 'the stream had a gap');
  lines.close();
  stream.destroy();
  return median(latencies);
}

/**
 * Returns the median milliseconds to read a channel whose ten events are spread over the log. Each channel is read once.
 * @param {System} system @param {number} logEvents
 */
async function measureResume(system, logEvents) {
  const eventsPerChannel = 10;
  const quiet = Array.from({ length: 50 }, (_, i) => ({ channel: `quiet/${i}`, text }));
  for (let i = 0; i < eventsPerChannel; i += 1) {
    await system.write(quiet);
    await writeWhile(system, (count) => count < logEvents / eventsPerChannel);
  }
  await system.settle();
  const times = [];
  for (const { channel } of quiet) {
    const started = performance.now();
    assert.equal(await system.read(channel), eventsPerChannel);
    times.push(performance.now() - started);
  }
  return median(times);
}

/** @param {string} title @param {number} digits @param {(number | undefined)[]} figures */
function printFigures(title, digits, [postgres = NaN, redis, table]) {
  const format = { minimumFractionDigits: digits, maximumFractionDigits: digits };
  const cells = [postgres, redis, table].map((figure) => figure?.toLocaleString('en-US', format));
  const ratios = [redis, table].map((other) => other && (postgres / other).toFixed(2));
  printRow([title, ...cells, ...ratios]);
}

/** @param {(stage: Stage, setup: Setup) => Promise<System>} start @param {Partial<Setup>} [setup] */
const measureFullLog = (start, setup = {}) =>
  withSystem(start, setup, async (system) => {
    await fill(system);
    const latency = system.urls.length > 0 ? await measureLatency(system) : undefined;
    return { latency, rate: await measureRate(system) };
  });

async function printSpeed() {
  printHeader(['Measurement', '`postgres`', '`redis.batch`', 'Plain SQL', '`postgres` / Redis', '`postgres` / SQL']);
  const postgres = await measureFullLog(startPostgres);
  const pooled = await measureFullLog(startPostgres, { pooled: true, keys: true });
  const redis = await measureFullLog(startRedis);
  const table = await measureFullLog(startTable);
  printFigures('Events per second', 0, [postgres.rate, redis.rate, table.rate]);
  printFigures('The same with PgBouncer and idempotency keys', 0, [pooled.rate]);
  printFigures('Median latency to another node, ms', 1, [postgres.latency, redis.latency]);
  printFigures('The same with PgBouncer and idempotency keys, ms', 1, [pooled.latency]);
  for (const events of [scale.smallLog, 10 * scale.smallLog]) {
    const times = [];
    for (const start of [startPostgres, startRedis, startTable]) {
      times.push(await withSystem(start, { limit: 1024 * mebibyte }, (system) => measureResume(system, events)));
    }
    printFigures(`Resuming a quiet channel among ${events.toLocaleString('en-US')} events, ms`, 1, times);
  }
}

/** Fills the log, and replaces its contents five times. @param {Awaited<ReturnType<typeof startPostgres>>} system */
async function printStorage(system) {
  printHeader(['Turnovers', 'Events per second', 'Tables and indexes, MiB', 'Size / limit', 'Autovacuum runs']);
  const sizes = 'SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables';
  const vacuums = "SELECT autovacuum_count FROM pg_stat_user_tables WHERE relname = 'sse_log'";
  for (let turnover = 0; turnover <= 5; turnover += 1) {
    const started = performance.now();
    let batches = 0;
    for (let progress = 0; progress < 1; batches += 1) {
      await system.write(nextBatch(), batches % callerCount);
      progress = (await system.written()) / scale.limit - turnover;
      await pauseUntil(started + progress * scale.turnoverSeconds * 1000);
    }
    const rate = Math.round((batches * batchSize * 1000) / (performance.now() - started));
    const bytes = await system.select(sizes);
    const size = [(bytes / mebibyte).toFixed(1), (bytes / scale.limit).toFixed(2)];
    printRow([turnover, rate, ...size, await system.select(vacuums)]);
  }
}

if (values.storage) await withSystem(startPostgres, { keys: true }, printStorage);
else await printSpeed();
