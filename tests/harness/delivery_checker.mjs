// The delivery guarantee: a reader receives every acknowledged event, once and in order, or a gap in its place.
// Each workload converts its records to the types below, and decides which findings its faults justify.

/**
 * @typedef {object} Write An attempt to publish one event.
 * @property {string | number} key Identifies the event.
 * @property {boolean} [acknowledged] An unacknowledged event may arrive late or never, but not twice.
 * @property {string} [sequence] Writes with the same sequence must arrive in the order in which they are listed.
 * @property {number} [beganAt] A gap that arrived before this time does not cover the event.
 * @property {number} [storedAt] A reader that reloads its state after this time finds the event there.
 *
 * @typedef {object} Entry What a reader has recorded: an event, a gap, or something that only the rules interpret.
 * @property {string | number} [key] The key of the event's write.
 * @property {{ log: string, offset: number }} [position] The event's position, if all nodes read the same event log.
 * @property {unknown} [gap] The data of a gap.
 * @property {number} [at] The time of arrival.
 *
 * @typedef {object} Rules Exceptions to the guarantee. By default there are none.
 * @property {(write: Write) => boolean} [mayBeMissing] The event may be missing without a gap.
 * @property {(write: Write) => boolean} [mayRepeat] The event may arrive twice or out of order.
 * @property {(entry: Entry) => boolean} [startsReplay] Earlier events may arrive again after this entry.
 * @property {(entry: Entry) => boolean} [mayBeNeedless] This gap is correct even if no event is missing.
 * @property {boolean} [startsAtOldest] The reader started at the oldest retained event, so older ones may be missing.
 *
 * @typedef {{ kind: keyof typeof kinds, key?: string | number, detail: string }} Finding
 */

export const kinds = {
  lost: 'an acknowledged event is missing, without a gap',
  lateGap: 'an acknowledged event is missing, and the gap arrived after later events',
  lostWithGap: 'an acknowledged event is missing, and a gap reports it',
  needlessGap: 'a gap arrived, but no event is missing',
  duplicate: 'an event arrived twice',
  outOfOrder: 'an event arrived out of order',
  unpublished: 'an event arrived that was never published',
};

/** Whether a finding is about a missing event, with or without a gap. */
export const isLoss = ({ kind }) => ['lost', 'lateGap', 'lostWithGap'].includes(kind);

/**
 * Compares what one reader has received with what was published.
 * @param {Write[]} writes
 * @param {Entry[]} received
 * @param {Rules} [rules]
 * @returns {Finding[]} One finding for each affected event or gap.
 */
export function checkDelivery(writes, received, rules = {}) {
  const writesByKey = new Map(writes.map((write, rank) => [write.key, { ...write, rank }]));
  return [...checkOrder(writesByKey, received, rules), ...checkLosses(writesByKey, received, rules)];
}

function* checkOrder(writesByKey, received, { mayRepeat, startsReplay }) {
  const seen = new Set();
  const newestBySequence = new Map();
  const newestByLog = new Map();
  for (const entry of received) {
    if (startsReplay?.(entry)) {
      for (const state of [seen, newestBySequence, newestByLog]) state.clear();
    }
    const { key, position } = entry;
    if (key === undefined) continue;
    const write = writesByKey.get(key);
    if (!write) {
      yield { kind: 'unpublished', key, detail: JSON.stringify(entry) };
      continue;
    }
    if (mayRepeat?.(write)) continue;
    if (seen.has(key)) {
      yield { kind: 'duplicate', key, detail: JSON.stringify(entry) };
      continue;
    }
    seen.add(key);
    const isOrdered = write.acknowledged && write.sequence !== undefined;
    const laterInSequence = isOrdered && advance(newestBySequence, write.sequence, { key, rank: write.rank });
    const laterInLog = position && advance(newestByLog, position.log, { key, rank: position.offset });
    const later = laterInSequence || laterInLog;
    if (later) yield { kind: 'outOfOrder', key, detail: `${JSON.stringify(entry)} after ${later.key}` };
  }
}

/** Records `event` as the newest of its group. If a later event has already arrived, returns that one instead. */
function advance(newestByGroup, group, event) {
  const newest = newestByGroup.get(group);
  if (newest?.rank > event.rank) return newest;
  newestByGroup.set(group, event);
  return undefined;
}

/** Each missing event needs a gap, and each gap needs a missing event, which may be an unacknowledged one. */
function* checkLosses(writesByKey, received, { mayBeMissing, mayBeNeedless, startsAtOldest }) {
  const gaps = received.flatMap((entry, index) => (entry.gap ? [{ ...entry, index }] : []));
  const needless = new Set(gaps);
  for (const missing of missingEvents(writesByKey, received)) {
    const { write, previous, next } = missing;
    const covering = gaps.filter((gap) => covers(gap, missing));
    for (const gap of covering) needless.delete(gap);
    if (!write.acknowledged || mayBeMissing?.(write) || (startsAtOldest && previous < 0)) continue;

    let kind = 'lost';
    if (covering.length > 0) kind = 'lostWithGap';
    else if (gaps.some(({ index }) => index > next)) kind = 'lateGap';
    const detail = `${write.key}, between ${excerpt(received, previous)} and ${excerpt(received, next)}`;
    yield { kind, key: write.key, detail };
  }
  for (const gap of needless) {
    if (!mayBeNeedless?.(gap)) yield { kind: 'needlessGap', detail: excerpt(received, gap.index) };
  }
}

/**
 * Yields each write that did not arrive. `previous` and `next` are the indexes in `received` of the events of its
 * sequence between which it belongs, or -1 and `received.length` if there is no such event.
 */
function* missingEvents(writesByKey, received) {
  const seen = new Set(received.map(({ key }) => key));
  const arrivals = received.map(({ key }, index) => ({ write: writesByKey.get(key), index }));
  const arrivalsBySequence = Map.groupBy(arrivals, ({ write }) => write?.sequence);
  arrivalsBySequence.delete(undefined);
  const missing = [...writesByKey.values()].filter(({ key }) => !seen.has(key));
  for (const [sequence, writes] of Map.groupBy(missing, (write) => write.sequence)) {
    const neighbors = arrivalsBySequence.get(sequence) ?? [];
    let i = 0;
    for (const write of writes) {
      while (i < neighbors.length && neighbors[i].write.rank < write.rank) i += 1;
      yield { write, previous: neighbors[i - 1]?.index ?? -1, next: neighbors[i]?.index ?? received.length };
    }
  }
}

/**
 * A gap covers a missing event if it arrives in the event's place. An earlier gap covers it too if the event was
 * already stored by then, because a reader reloads its state at each gap.
 */
function covers(gap, { write, previous, next }) {
  if (gap.index > next || gap.at < write.beganAt) return false;
  return gap.index > previous || gap.at >= write.storedAt;
}

const excerpt = (received, index) => JSON.stringify(received.slice(Math.max(0, index - 1), index + 2));

/**
 * One line for each kind of finding, with its count and its first example.
 * @param {Finding[]} findings
 */
export function describeFindings(findings) {
  const byKind = Map.groupBy(findings, ({ kind }) => kind);
  return [...byKind].map(([kind, all]) => `${kinds[kind] ?? kind} (${all.length}): ${all[0].detail}`);
}
