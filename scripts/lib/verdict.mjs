// Tells from pairs of measurements whether a version is slower than another one.

/** How many pairs a verdict takes. */
export const pairs = 9;

const tolerance = 0.02;

/**
 * The median of the ratios of nine pairs, and the interval from the second smallest to the second largest. It holds the
 * true ratio in 96 % of all cases, whatever the noise is like, and one wild pair does not move it far.
 * @param {number[]} ratios
 */
export function estimate(ratios) {
  if (ratios.length !== pairs) throw new RangeError(`expected ${pairs} pairs, got ${ratios.length}`);
  const sorted = [...ratios].sort((a, b) => a - b);
  return { low: sorted[1], ratio: sorted[4], high: sorted[7] };
}

/**
 * `slower` and `faster`: by more than 2 %. `same`: within 2 %. `cannot tell`: the interval has room for more than one
 * of them.
 * @param {{ low: number, high: number }} interval
 */
export function verdict({ low, high }) {
  if (low > 1 + tolerance) return 'slower';
  if (high < 1 - tolerance) return 'faster';
  return low >= 1 - tolerance && high <= 1 + tolerance ? 'same' : 'cannot tell';
}

/**
 * One word for several: the one that is most to worry about.
 * @param {string[]} verdicts
 */
export function worst(verdicts) {
  return ['slower', 'cannot tell', 'same', 'faster'].find((word) => verdicts.includes(word));
}
