/**
 * A version vector maps each epoch (one start of a node) to its highest event number: `{ '0a1b2c3d': 42 }`. An event's
 * identity is a vector with one entry. Unlike the event's ID, it is the same on every node.
 * @typedef {Record<string, number>} Vector
 */

/**
 * @param {string} text Such as `42-0a1b2c3d 17-4e5f6g7h`.
 * @returns {Vector}
 */
export function parseVector(text) {
  return Object.fromEntries([...text.matchAll(/(\d+)-(\w+)/g)].map(([, number, epoch]) => [epoch, Number(number)]));
}

/**
 * True if `vector` includes every event that `other` does.
 * @param {Vector} vector
 * @param {Vector} other
 */
export function covers(vector, other) {
  return Object.entries(other).every(([epoch, number]) => vector[epoch] >= number);
}

/**
 * Extends `vector` to include the events of `other`.
 * @param {Vector} vector
 * @param {Vector} other
 */
export function raise(vector, other = {}) {
  for (const [epoch, number] of Object.entries(other)) vector[epoch] = Math.max(vector[epoch] ?? 0, number);
}
