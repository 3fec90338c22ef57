// The event IDs of a stream of values have the form `cursor.clean.head-epoch`: see docs/internals/journal.md.

/** @param {string} id */
function parse(id) {
  const match = /^\d+\.\d+\.(\d+)-([0-9a-v]{8})$/.exec(id);
  return match && { head: match[1], epoch: match[2] };
}

/** @param {string} id */
export function isValueId(id) {
  return parse(id) !== null;
}

/**
 * Returns an ID that requests all values, in a state at least as new as that of `id`. A node that is behind in the
 * event log catches up before it responds, which it would not do for a request without an ID.
 * @param {string} id If it is empty, so is the result.
 */
export function snapshotIdAt(id) {
  const parts = parse(id);
  return parts ? `0.${parts.head}.${parts.head}-${parts.epoch}` : '';
}

/**
 * Returns the ID of the newer state. IDs of different epochs cannot be compared, so the one received later wins.
 * @param {string} earlier
 * @param {string} later
 */
export function newerValueId(earlier, later) {
  const [first, second] = [parse(earlier), parse(later)];
  if (!second) return earlier;
  return first?.epoch === second.epoch && BigInt(first.head) > BigInt(second.head) ? earlier : later;
}
