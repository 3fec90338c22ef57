// Checks what a page passes to `subscribe`.
/** @import { Options } from './index.mjs' */

const OPTION_NAMES = ['node', 'load', 'last', 'resume', 'token', 'user', 'client', 'presence', 'withCredentials'];

/**
 * The package does not come from a node, so it has to be told of one.
 * @param {Options} options
 */
export function withNode(options) {
  if (!options?.node) throw new TypeError("subscribe: expected the option node, such as 'https://events.example.org'");
  return { ...options, node: String(options.node).replace(/\/?$/, '/') };
}

/** @param {Partial<Options>} options */
export function hasLast({ last }) {
  return /^\d{1,9}$/.test(String(last));
}

/**
 * Names the mistakes that would otherwise leave a subscription open and silent.
 * @param {string[]} names Channels that are no patterns.
 * @param {Partial<Options>} options
 */
export function warnOfMistakes(names, options) {
  for (const name of names.filter((each) => each.includes('*'))) {
    const quoted = JSON.stringify(name);
    warn(`${quoted} is one channel with a * in its name. For a pattern, write { match: ${quoted} }`);
  }
  for (const name of Object.keys(options).filter((each) => !OPTION_NAMES.includes(each))) {
    warn(`the option ${JSON.stringify(name)} is unknown, and ignored. There are: ${OPTION_NAMES.join(', ')}`);
  }
  if (options.client && names.length !== 1) warn(`the option client: expected one channel, got ${names.length}`);
  if (options.last !== undefined && !hasLast(options)) {
    warn(`the option last is ignored: expected a whole number, got ${options.last}`);
  }
}

/** @param {string} text */
function warn(text) {
  console.warn(`sse-cluster: ${text}`);
}
