// The exceptions to the guarantees that the manual lists. Each applies only to operations that overlapped its fault.
/** @import { Timeline } from './world.mjs' */
/** @typedef {{ began: number, ended?: number }} Operation One without `ended` is still in progress. */

/** @param {Operation} operation */
const overlaps = ({ began, ended = Infinity }, { from, until = Infinity }) => began <= until && ended >= from;

/**
 * A fault has destroyed the writes of that time: a failover, a restore, a log that lost its tail, or the exit of a
 * relay node that had no peer (docs/guarantees.md, "Durability"; docs/values.md, "Failure cases and repair").
 * @param {Timeline} timeline
 * @param {Operation} operation
 */
export const mayBeLost = (timeline, operation) => timeline.losses.some((loss) => overlaps(operation, loss));

/**
 * The same, and no running node knows of the loss (docs/guarantees.md, "Loss without a gap").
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
 * Whether `node` ran the earlier release at the time `at`, by default at the end. Each use names one bug of the first
 * release with current values.
 * @param {Timeline} timeline
 */
export const isReleased = ({ released }, node, at = Infinity) =>
  released !== undefined && released.node === node && at <= (released.until ?? Infinity);
