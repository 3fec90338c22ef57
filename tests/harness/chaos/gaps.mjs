// Decides which gaps an ordinary subscriber may receive, and which events it may miss behind them.
//
// A slow reader can receive a gap long after its cause. An excuse therefore ends at a position in the stream: with the
// first event that was published after the cause was over.
import { isRelayFailure, mayBeLost } from './excuses.mjs';
/** @import { Timeline } from './world.mjs' */

/**
 * @typedef {object} Reader
 * @property {string} name
 * @property {{ data?: string, gap?: string, at: number }[]} received
 * @property {number[]} [connections] When it connected, as far as its client shows that.
 *
 * @typedef {object} Cause
 * @property {number} from
 * @property {number} until
 * @property {number} maxGaps For each channel of the reader.
 * @property {boolean} [skipsEvents] Whether a reader that is behind can miss events that no fault has destroyed.
 */

/** A relay node delivers new events while it is still copying older ones from its peers. */
const relayCopyMs = 10_000;
const maxNodes = 3;

/** While nodes disagree, each of them can report a gap, and so can each new connection. */
const maxGapsWhileNodesDiffer = ({ connections = [] }, from, until) =>
  maxNodes + connections.filter((at) => from <= at && at <= until).length;

/** @type {(reader: Reader, timeline: Timeline) => Cause[]} */
function storageCauses(reader, { losses }) {
  return losses.map(({ from, recoveredAt: until = Infinity, suspected, holes }, earlierLosses) => {
    if (suspected) return { from, until, maxGaps: holes };
    // A reader whose position was lost receives a gap for that. It may then read the log again, with all its holes.
    if (holes) return { from, until, maxGaps: 1 + earlierLosses + holes };
    // A reader that returns late continues with what its node has in memory, which starts elsewhere for each channel.
    const returned = reader.received.find(({ at }) => at > until);
    const end = returned?.gap?.match(/"reason":"unknown-(id|position)"/) ? returned.at : until;
    const maxGaps = earlierLosses + maxGapsWhileNodesDiffer(reader, from, end);
    return { from, until: end, maxGaps, skipsEvents: true };
  });
}

/** @type {(reader: Reader, timeline: Timeline) => Cause[]} */
function relayCauses(reader, timeline) {
  if (timeline.defaults) return [];
  const { faults, exits, stalls } = timeline;
  const failures = faults.filter((fault) => isRelayFailure(timeline, fault));
  return [...failures, ...stalls].map((period) => {
    const [from, until] = [period.from, (period.until ?? Infinity) + relayCopyMs];
    // A node that starts without its peers sends a gap in place of their history. That takes a second fault.
    const group = faults.filter((fault) => fault.until === period.until);
    const skipsEvents = group.length > 1 && exits.some(({ at }) => group[0].from <= at && at <= period.until);
    return { from, until, maxGaps: maxGapsWhileNodesDiffer(reader, from, until), skipsEvents };
  });
}

/**
 * Eviction overtakes only a reader that is behind, because of a fault or because it was not connected.
 * @type {(reader: Reader, timeline: Timeline) => Cause[]}
 */
function evictionCauses({ received, connections = [received[0]?.at] }, { evicts, transport, faults }) {
  if (!evicts) return [];
  const extraMs = transport === 'relay' ? relayCopyMs : 0;
  return [
    ...faults.map(({ from, until = Infinity }) => ({ from, until: until + extraMs, maxGaps: Infinity })),
    ...connections.map((at) => ({ from: at, until: at, maxGaps: maxNodes })),
  ].map((cause) => ({ ...cause, skipsEvents: true }));
}

/** Returns the reader's gaps, each with its possible `causes`, of which the first ends earliest. */
function gapsOf(reader, writes, timeline) {
  const ofTransport = timeline.transport === 'relay' ? relayCauses : storageCauses;
  const all = [...ofTransport(reader, timeline), ...evictionCauses(reader, timeline)].sort((a, b) => a.until - b.until);
  const publishedAt = new Map(writes.map(({ data, began }) => [data, began]));
  let newest = 0;
  return reader.received.flatMap(({ data, gap, at }) => {
    newest = Math.max(newest, publishedAt.get(data) ?? 0);
    return gap ? [{ gap, at, causes: all.filter(({ from, until }) => from <= at && newest <= until) }] : [];
  });
}

function* checkCauses({ name }, gaps) {
  for (const ofChannel of Map.groupBy(gaps, ({ gap }) => JSON.parse(gap).channel).values()) {
    const used = new Map();
    for (const { gap, at, causes } of ofChannel) {
      const cause = causes.find((one) => (used.get(one) ?? 0) < one.maxGaps);
      if (cause) used.set(cause, (used.get(cause) ?? 0) + 1);
      else yield [causes.length > 0 ? 'too many gaps' : 'needless gap', `${name} received ${gap} at ${at} ms`];
    }
  }
}

/** Whether `write` was published before `until`, and the reader had not passed it before `from`. */
function wasPending({ received }, write, writes, { from, until }) {
  const later = new Set(writes.filter(({ began }) => began > write.ended).map(({ data }) => data));
  return write.began <= until && !received.some(({ data, at }) => at < from && later.has(data));
}

/**
 * Yields the gaps that have no cause, and the events that are missing behind a gap although nothing has destroyed them.
 * @param {Reader} reader
 * @param {{ data: string, channel?: string, began: number, ended: number }[]} writes
 * @param {import('../delivery_checker.mjs').Finding[]} findings Those of the delivery checker for this reader.
 * @param {Timeline} timeline
 */
export function* checkGaps(reader, writes, findings, timeline) {
  const gaps = gapsOf(reader, writes, timeline);
  yield* checkCauses(reader, gaps);
  // A reader that returns late can also miss what was published between the recovery and its gap.
  const skipping = gaps.flatMap(({ at, causes }) =>
    causes.filter(({ skipsEvents }) => skipsEvents).map(({ from }) => ({ from, until: at })),
  );
  for (const { key, detail } of findings.filter(({ kind }) => kind === 'lostWithGap')) {
    const write = writes.find(({ data }) => data === key);
    // On the relay, later events can overtake the missing one.
    const ordered =
      timeline.transport === 'relay' ? writes.filter(({ began }) => began > write.ended + relayCopyMs) : writes;
    if (mayBeLost(timeline, write) || skipping.some((period) => wasPending(reader, write, ordered, period))) continue;
    yield ['lost behind a gap', `${reader.name}: ${detail}`];
  }
}
