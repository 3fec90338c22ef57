// The checks of the runs that runs.mjs has written and read.
import {
  duringFault,
  duringRelayFailure,
  isCrashOrPartition,
  isOldRelease,
  mayBeLost,
  mayBeLostSilently,
  mayBeReordered,
} from '../excuses.mjs';

export const chunksPerRun = 8;

/** docs/runs.md, "End a run": a node keeps a pending stop (202) for 30 seconds, and forgets it when it exits. */
function mayForgetStop({ stop: { status, node, began } }, timeline) {
  if (status !== 202) return false;
  const expiry = { began: began + 25_000, ended: began + 25_000 };
  const delaysRun = (fault) => !timeline.defaults && fault.from < began + 10_000;
  return (
    timeline.exits.some((exit) => exit.node === node && exit.at >= began && exit.at <= began + 30_000) ||
    duringFault(timeline, expiry, delaysRun) ||
    // A 0.2.0 node tries only once to end the run.
    (isOldRelease(timeline, node, began) && duringFault(timeline, { began, ended: began + 10_000 }))
  );
}

/**
 * docs/internals/cluster.md, "Late history": a relay node that started without its peers sends a gap for their events.
 * That needs a crash or partition in the same group of faults as the restart.
 */
function mayHaveLateHistory({ began }, timeline) {
  const { transport, exits, faults, released } = timeline;
  const lackedPeers = ({ at }) =>
    faults.some(({ from, until = Infinity }) => {
      const isRestart = from <= at && at <= until;
      return isRestart && began <= until && duringFault(timeline, { began: at, ended: until }, isCrashOrPartition);
    });
  return (
    transport === 'relay' && exits.some((exit) => Math.abs(exit.at - began) < 60_000 && (released || lackedPeers(exit)))
  );
}

/** A `POST` has no offset, so nodes cannot detect that one is late or lost, and its writer resends nothing. */
const mayLackPosts = ({ writer }, timeline) => mayBeReordered(timeline, writer) || mayBeLost(timeline, writer);

/** A 0.2.0 node can continue a run past chunks that the log has lost, and any released relay node is weaker. */
const hasWeakRelease = ({ transport, released }) => released && (released.isOld || transport === 'relay');

const chunksOf = (reader) => reader.text.split(',').slice(0, -1);

function isDamaged(chunks, outcome) {
  return (outcome === 'done' && chunks.length !== chunksPerRun) || chunks.some((chunk, i) => chunk !== String(i));
}

function* checkText({ channel, began, writer, reader }, timeline) {
  // After a crash or partition, the relay can repeat bytes and report `lost` wrongly.
  const isWeak = duringRelayFailure(timeline, { began, ended: reader.ended });
  const chunks = isWeak ? [...new Set(chunksOf(reader))] : chunksOf(reader);
  if (isDamaged(chunks, reader.outcome)) yield ['damaged', `${channel} is "${reader.text}"`];
  const isStored = writer.acknowledged && !mayBeLost(timeline, writer);
  if (isStored && ['lost', 'stopped'].includes(reader.outcome) && !isWeak) {
    yield ['wrong outcome', `${channel} was completed, but its reader received ${reader.outcome}`];
  }
}

/** A gap excuses only a jump at its own position. */
function* checkTextAroundGaps({ channel, began, reader }, timeline) {
  if (hasWeakRelease(timeline) || duringRelayFailure(timeline, { began, ended: reader.ended })) return;
  const { text, gapOffsets, outcome } = reader;
  const sections = [0, ...gapOffsets].map((from, i) => chunksOf({ text: text.slice(from, gapOffsets[i]) }).map(Number));
  const isInOrder = (chunks, section) => chunks.every((chunk, i) => chunk === (section === 0 ? 0 : chunks[0]) + i);
  const lastChunk = sections.at(-1).at(-1);
  const lacksEnd = outcome === 'done' && lastChunk !== undefined && lastChunk !== chunksPerRun - 1;
  if (sections.every(isInOrder) && !lacksEnd) return;
  yield ['damaged near a gap', `${channel} has "${sections.join(' gap ')}"`];
}

/** An SDK resends what an event log has lost, so no fault excuses a damaged run without a gap. */
function* checkLaterReaders({ channel, writer, laterReaders = {} }, timeline) {
  if (hasWeakRelease(timeline)) return;
  for (const [node, reader] of Object.entries(laterReaders)) {
    const chunks = duringRelayFailure(timeline, writer) ? [...new Set(chunksOf(reader))] : chunksOf(reader);
    if (reader.gaps > 0 || !isDamaged(chunks, reader.outcome)) continue;
    yield ['stored damaged', `a later reader of ${channel} on ${node} received "${reader.text}"`];
  }
}

/** Up to 0.3.0, a restarted node forgets the deletion, and lets the writer upload the text again. */
function* checkDeleted({ channel, began, deletion, writer, laterReaders = {} }, timeline) {
  if (!deletion?.acknowledged || timeline.released || timeline.evicts) return;
  const operation = { began, ended: deletion.ended, requests: [deletion] };
  if (mayBeLost(timeline, operation) || mayBeReordered(timeline, operation)) return;
  if (!writer.ended) yield ['deletion ignored', `the writer of ${channel} continues`];
  for (const [node, reader] of Object.entries(laterReaders)) {
    if (chunksOf(reader).includes('0')) yield ['deleted text delivered', `${channel} is "${reader.text}" on ${node}`];
  }
}

/** With only graceful restarts, a write succeeds while any node is up, and all readers receive it without a gap. */
function* checkUndisturbed({ channel, kind, writer, reader, laterReaders = {} }, timeline) {
  if (kind !== 'complete' && kind !== 'posted') return;
  if (!writer.acknowledged) {
    const hadNoNode = timeline.transport === 'disk' && duringFault(timeline, writer);
    if (!hadNoNode) yield ['write failed', `${channel}: ${writer.error}`];
    return;
  }
  if (mayBeReordered(timeline, writer)) return;
  for (const [name, { gaps, outcome }] of [[reader.client, reader], ...Object.entries(laterReaders)]) {
    if (gaps > 0) yield ['needless gap', `a reader of ${channel} (${name}) received a gap`];
    else if (outcome !== 'done') yield ['not done', `a reader of ${channel} (${name}) received ${outcome ?? 'no end'}`];
  }
}

function* checkRun(run, timeline) {
  const { channel, began, writer, reader, stop: stopRequest } = run;
  const lifetime = { began, ended: writer.ended && Math.max(writer.ended, reader.ended ?? writer.ended) };
  const checkChunks = reader.gaps === 0 ? checkText : checkTextAroundGaps;
  if (!mayBeLostSilently(timeline, lifetime)) yield* checkChunks(run, timeline);
  if (mayBeLost(timeline, lifetime)) return;
  if (!writer.ended && [200, 202].includes(stopRequest?.status) && !mayForgetStop(run, timeline)) {
    yield ['stop ignored', `${channel} continues, although ${stopRequest.node} returned ${stopRequest.status}`];
  }
  // If a `POST` fails, the run stays open until its `ttl` expires.
  if (run.kind === 'posted' && !writer.acknowledged) return;
  // A deleted run has no end. Its readers receive a gap, and wait for the channel's next run.
  if (run.deletion && reader.gaps > 0) return;
  // An evicted run leaves no trace for a reader that comes later.
  const isKnown = timeline.evicts ? reader.text !== '' && reader.gaps === 0 : reader.text !== '' || writer.acknowledged;
  if (!writer.ended || !isKnown || reader.outcome || (reader.gaps > 0 && mayHaveLateHistory(run, timeline))) return;
  yield ['no end', `the reader of ${channel} (${reader.client}) is still waiting`];
}

/** The other checks accept a write that fails, so they would all pass if an SDK could write nothing. */
function* checkWriters(history, timeline) {
  // `write` needs a node newer than 0.2.0.
  if (timeline.released?.isOld) return;
  const undisturbed = history.runs
    .filter(
      ({ kind, writer }) => ['complete', 'posted'].includes(kind) && writer.ended && !duringFault(timeline, writer),
    )
    .map(({ writer }) => writer);
  for (const sdk of new Set(undisturbed.map((writer) => writer.sdk))) {
    const writers = undisturbed.filter((writer) => writer.sdk === sdk);
    if (writers.length < 2 || writers.some(({ acknowledged }) => acknowledged)) continue;
    yield ['cannot write', `all runs of the ${sdk} client failed without a fault: ${writers[0].error}`];
  }
}

export function* checkRuns(history, timeline) {
  for (const run of history.runs) {
    if (run.kind === 'posted' && mayLackPosts(run, timeline)) continue;
    yield* checkRun(run, timeline);
    yield* run.kind === 'deleted' ? checkDeleted(run, timeline) : checkLaterReaders(run, timeline);
    if (timeline.defaults) yield* checkUndisturbed(run, timeline);
  }
  yield* checkWriters(history, timeline);
}
