// Decides from paired measurements whether one version is slower than another.

/** The number of measurement pairs that a verdict requires. */
export const pairs = 9;

const tolerance = 0.02;

/**
 * Returns the median of nine ratios, and the interval from the second smallest to the second largest. This is a 96%
 * confidence interval for any noise distribution, and a single outlier has little effect on it.
 * @param {number[]} ratios
 */
export function estimate(ratios) {
  if (ratios.length !== pairs) throw new RangeError(`expected ${pairs} pairs, got ${ratios.length}`);
  const sorted = [...ratios].sort((a, b) => a - b);
  return { low: sorted[1], ratio: sorted[4], high: sorted[7] };
}

/**
 * Returns `slower` or `faster` for a difference of more than 2%, and `same` for one within 2%. Returns `cannot tell` if
 * the interval allows more than one of these.
 * @param {{ low: number, high: number }} interval
 */
export function verdict({ low, high }) {
  if (low > 1 + tolerance) return 'slower';
  if (high < 1 - tolerance) return 'faster';
  return low >= 1 - tolerance && high <= 1 + tolerance ? 'same' : 'cannot tell';
}

/**
 * Returns the least favorable of the verdicts.
 * @param {string[]} verdicts
 */
export function worst(verdicts) {
  return ['slower', 'cannot tell', 'same', 'faster'].find((word) => verdicts.includes(word));
}
