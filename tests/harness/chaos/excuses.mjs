// The exceptions to the guarantees that the manual lists. Each applies only to operations that overlapped its fault.
/** @import { Timeline } from './world.mjs' */
/**
 * @typedef {object} Operation
 * @property {number} began
 * @property {number} [ended] Absent while it is in progress.
 * @property {Operation[]} [requests] Its requests, if it has several.
 */

/** @param {Operation} operation */
const overlaps = ({ began, ended = Infinity }, { from, until = Infinity }) => began <= until && ended >= from;

/**
 * A fault has destroyed the writes of that time: a failover, a restore, a log that lost its tail, or the exit of a
 * relay node that had no peer (docs/failures.md).
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const mayBeLost = (timeline, operation) =>
  timeline.losses.some((loss) => !loss.suspected && overlaps(operation, loss));

/**
 * The same, and no running node knows of the loss, so there may be no gap.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const mayBeLostSilently = (timeline, operation) =>
  timeline.losses.some((loss) => loss.silent && overlaps(operation, loss));

/**
 * Whether `operation` overlapped a fault for which `matches` is true.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const duringFault = (timeline, operation, matches = () => true) =>
  timeline.faults.some((fault) => matches(fault) && overlaps(operation, fault));

/**
 * Whether `node` ran the earlier release at the time `at`, by default at the end.
 * @param {Timeline} timeline
 */
export const isReleased = ({ released }, node, at = Infinity) =>
  released !== undefined && released.node === node && at <= (released.until ?? Infinity);

/**
 * The same, and that release is 0.2.0. Each use names one bug that 0.3.0 has fixed.
 * @param {Timeline} timeline
 */
export const isOldRelease = (timeline, node, at) => isReleased(timeline, node, at) && Boolean(timeline.released.isOld);

/** Whether a fault crashes a node or makes it unreachable. A graceful restart does neither. */
export const isCrashOrPartition = ({ kind }) =>
  ['kill', 'killAll', 'pause', 'partition', 'disconnect', 'slowRollingUpgrade'].includes(kind);

/**
 * Whether relay nodes may have disagreed during `operation`. Next to a released node, any fault can cause that.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const duringRelayFailure = (timeline, operation) =>
  timeline.transport === 'relay' &&
  duringFault(timeline, operation, (fault) => Boolean(timeline.released) || isCrashOrPartition(fault));

/**
 * Whether a later request may overtake `operation`, although that has waited briefly for the relay's peers. A released
 * node does not wait.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export function mayBeReordered(timeline, operation) {
  if (timeline.transport !== 'relay') return false;
  if (timeline.released || duringRelayFailure(timeline, operation)) return true;
  const mayHaveFailed = ({ began, ended = Infinity }) =>
    timeline.failedWaits.some(
      (period) => overlaps({ began, ended }, period) && ended - began >= (period.minRequestMs ?? 0),
    );
  return (operation.requests ?? [operation]).some(mayHaveFailed);
}
