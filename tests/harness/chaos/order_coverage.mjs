// Counts the operations whose order a chaos run really checks, so that excuses cannot make a run pass unnoticed.
import { duringFault, mayBeLost, mayBeReordered } from './excuses.mjs';
/** @typedef {Record<string, { total: number, checked: number, duringFaults: number }>} Coverage By feature. */

const minChecked = 5;

/** @returns {Coverage} */
export function orderCoverage(features, { histories, timeline }) {
  const count = ({ name, orderedOperations }) => {
    const all = orderedOperations(histories[name], timeline);
    const checked = all.filter((one) => !mayBeReordered(timeline, one) && !mayBeLost(timeline, one));
    const duringFaults = checked.filter((one) => duringFault(timeline, one)).length;
    return [name, { total: all.length, checked: checked.length, duringFaults }];
  };
  return Object.fromEntries(features.filter((one) => one.orderedOperations && histories[one.name]).map(count));
}

/**
 * The default-settings profile must check most operations of each feature.
 * @param {Coverage} coverage
 */
export function checkCoverage(coverage) {
  return Object.entries(coverage)
    .filter(([, { total, checked }]) => checked < Math.max(minChecked, total / 2))
    .map(([name, { total, checked }]) => ({
      kind: `${name}: too little checked`,
      detail: `expected to check the order of at least ${minChecked} operations and half of all, got ${checked} of ${total}`,
    }));
}

/** @param {Coverage} coverage */
export function describeCoverage(coverage) {
  const parts = Object.entries(coverage).map(
    ([name, { total, checked, duringFaults }]) => `${name} ${checked} of ${total} (${duringFaults} during faults)`,
  );
  return `order checked: ${parts.join(', ')}`;
}
