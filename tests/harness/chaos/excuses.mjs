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
 * The real and suspected losses that nodes may have noticed during `operation`.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const lossesDuring = ({ losses }, operation) =>
  losses.filter(({ from, recoveredAt }) => overlaps(operation, { from, until: recoveredAt }));

/**
 * Whether the log may have got a new epoch between a write at `began` and a read at `ended`, by default at the end.
 * @param {Timeline} timeline
 * @param {Operation} period
 */
export const spansNewEpoch = (timeline, period) =>
  timeline.transport !== 'relay' && lossesDuring(timeline, period).some(({ holes }) => !holes);

/**
 * Whether `loss` may interrupt what can verify its own continuity: a run's body or a Durable Stream. A released node
 * treats a suspected loss like a real one.
 * @param {Timeline} timeline
 */
export const mayInterrupt = ({ released }, loss) => !loss.suspected || Boolean(released);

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

/** Whether `fault` can make relay nodes disagree. Next to a released node, any fault can. */
export const isRelayFailure = ({ released }, fault) => Boolean(released) || isCrashOrPartition(fault);

/** Whether a fault makes its node unresponsive to its peers, without ending it. */
export const isHang = ({ kind }) => ['pause', 'partition', 'disconnect'].includes(kind);

/** After a timeout, a node does not wait for that peer until it has caught up. A healthy peer needs less than this. */
export const overdueMs = 3000;

/**
 * The timeline for clients that use only `nodes`. Another node that hangs excuses nothing, nor do the waits that skip it.
 * @param {Timeline} timeline
 * @param {string[]} nodes
 * @returns {Timeline}
 */
export function withoutHungPeers(timeline, nodes) {
  const faults = timeline.faults.filter((fault) => nodes.includes(fault.node) || !isHang(fault));
  const failedWaits = timeline.stalls
    .filter(({ node }) => nodes.includes(node))
    .map((period) => ({ ...period, until: period.until + overdueMs }));
  return { ...timeline, faults, failedWaits };
}

/**
 * Whether relay nodes may have disagreed during `operation`.
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const duringRelayFailure = (timeline, operation) =>
  timeline.transport === 'relay' && duringFault(timeline, operation, (fault) => isRelayFailure(timeline, fault));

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
