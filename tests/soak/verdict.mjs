// Decides from the samples of a soak test whether the load happened, and whether resource use has leveled off.

/**
 * @typedef {object} Sample
 * @property {number} minute Time since the workload started.
 * @property {Record<string, number>} completed The visits that each activity has completed so far.
 * @property {Record<string, { memory: number, descriptors?: number, threads?: number }>} processes Memory is in MiB.
 */

/** How much each measurement may grow within a quarter of the test, once the first half is over. */
export const allowedGrowth = { memory: 1, descriptors: 10, threads: 1 };

/** In a shorter test, the second half would begin while the nodes are still filling up. */
export const minutesToLevelOff = 30;

const mean = (numbers) => numbers.reduce((sum, number) => sum + number, 0) / numbers.length;

function median(numbers) {
  const sorted = numbers.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

/** The slope of the least-squares line through the points (xs[i], ys[i]). */
function slope(xs, ys) {
  const [meanX, meanY] = [mean(xs), mean(ys)];
  return mean(xs.map((x, i) => (x - meanX) * (ys[i] - meanY))) / mean(xs.map((x) => (x - meanX) ** 2));
}

const between = (samples, from, to) => samples.filter(({ minute }) => minute >= from && minute < to);

/**
 * One row for each measurement of each process: the medians of the `third` and `last` quarter, the fitted growth
 * `perHour` in the second half, and whether it is `level`. The slope also reveals growth that begins too late to move
 * the last median. A quarter without samples is never level.
 */
export function trends(samples, minutes) {
  const quarters = [between(samples, minutes / 2, minutes * 0.75), between(samples, minutes * 0.75, Infinity)];
  const late = quarters.flat();
  const trend = (name, measurement) => {
    const valuesOf = (some) => some.map(({ processes }) => processes[name][measurement]);
    const [third, last] = quarters.map((quarter) => median(valuesOf(quarter)));
    const times = late.map(({ minute }) => minute);
    const perMinute = slope(times, valuesOf(late));
    const level = Math.max(last - third, (perMinute * minutes) / 4) <= allowedGrowth[measurement];
    return { name, measurement, third, last, perHour: 60 * perMinute, level };
  };
  return Object.entries(samples[0].processes).flatMap(([name, measured]) =>
    Object.keys(allowedGrowth)
      .filter((measurement) => measurement in measured)
      .map((measurement) => trend(name, measurement)),
  );
}

/**
 * The reasons why the test has failed, if any. An idle cluster is level too, so each activity must have completed at
 * least half of its planned visits in each late quarter.
 * @param {Sample[]} samples
 * @param {{ minutes: number, visitsPerMinute: Record<string, number> }} plan
 */
export function findProblems(samples, { minutes, visitsPerMinute }) {
  const problems = [];
  for (const [quarter, from] of Object.entries({ third: minutes / 2, last: minutes * 0.75 })) {
    const some = between(samples, from, from + minutes / 4);
    for (const [name, rate] of Object.entries(visitsPerMinute)) {
      const planned = Math.round((rate * minutes) / 4);
      const actual = some.length === 0 ? 0 : some.at(-1).completed[name] - some[0].completed[name];
      if (actual < planned / 2) problems.push(`${name}: ${actual} of ${planned} visits in the ${quarter} quarter`);
    }
  }
  for (const { name, measurement, level } of trends(samples, minutes)) {
    if (!level) problems.push(`${name}: ${measurement} did not level off`);
  }
  return problems;
}
