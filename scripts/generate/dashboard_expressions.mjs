// Expressions that many panels of the dashboard have in common, and the legend that names a node.

export const node = '{{instance}}';

/** @param {string} metric */
export const perSecond = (metric) => `rate(${metric}@[~])`;

/** @param {string} metric */
export const total = (metric) => `sum(${perSecond(metric)})`;

/**
 * @param {string} label
 * @param {string} metric
 */
export const by = (label, metric) => `sum by (${label}) (${perSecond(metric)})`;

/**
 * @param {number} q
 * @param {string} metric
 */
export const quantile = (q, metric, and = '') =>
  `histogram_quantile(${q}, sum by (le${and}) (rate(${metric}_bucket@[~])))`;
