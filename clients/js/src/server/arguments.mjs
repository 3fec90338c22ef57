// Checks the arguments of the public methods. Mistakes that 0.2.0 tolerated produce a warning instead of an error.

const kRetry = 'retryTimeout';
/** For each method, the arguments before its options, the documented options, and other names that it accepts. */
const kSignatures = {
  Client: [
    ['nodes'],
    ['secret', 'token', 'identity', 'claims', 'waitForPeers', kRetry, 'onRetry', 'fetch'],
    ['patience'],
  ],
  token: [['user'], ['subscribe', 'publish', 'end', 'admin', 'expires', 'claims'], ['expiresIn']],
  publish: [['channel', 'data'], ['event', 'id', 'text', 'key', kRetry], []],
  publishMany: [['events'], ['key', kRetry], []],
  remove: [['channel'], ['key', kRetry], []],
  values: [['channels'], ['match', kRetry], []],
  write: [['channel', 'source'], ['format', 'new', 'run', 'ttl', 'writerTimeout', 'window', 'explain', kRetry], []],
  respond: [
    ['prefix', 'source'],
    ['sendTo', 'waitUntil', 'onError', 'maxEventBytes', 'ttl', 'writerTimeout', 'window', 'explain', kRetry],
    [],
  ],
  stop: [['channel'], ['run', kRetry], []],
  subscribe: [['channels'], ['match', 'lastEventId', 'last', 'signal', kRetry], []],
  resumableFetch: [[], ['node', 'token', 'withCredentials', 'onrun', kRetry, 'fetch'], []],
};

/** @typedef {keyof typeof kSignatures} Method */

const kMaxWarnings = 100;
/** @type {Set<string>} */
const warned = new Set();

/**
 * Prints a warning, once for each kind of mistake in a process. After `kMaxWarnings` kinds, it prints no more.
 * @param {string} kind
 * @param {string} message
 */
export function warnOnce(kind, message = kind) {
  if (warned.has(kind) || warned.size === kMaxWarnings) return;
  warned.add(kind);
  console.warn(`sse-cluster: ${message}`);
}

/**
 * Names the type of a value. Messages never show the value itself, because it may be a secret.
 * @param {unknown} value
 */
export function typeOf(value) {
  if (value === undefined || value === null) return `${value}`;
  if (Array.isArray(value)) return 'an array';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}

/**
 * Warns of unknown options, and of other arguments in the place of the options or after them.
 * @template {object} T
 * @param {Method} method
 * @param {T | undefined} options
 * @param {number} count The number of arguments of the call.
 * @returns {Partial<T>} The options, or none if something else was passed.
 */
export function checkOptions(method, options, count) {
  const [positional, known, aliases] = /** @type {string[][]} */ (kSignatures[method]);
  const warn = (/** @type {string} */ mistake) =>
    warnOnce(`${method}: ${mistake}; call ${method}(${[...positional, `{ ${known.join(', ')} }`].join(', ')})`);
  if (count > positional.length + 1) warn('the arguments after the options are ignored');
  if (options === undefined || options === null) return {};
  if (typeOf(options) !== 'an object') {
    warn(`expected an object of options, got ${typeOf(options)}, which is ignored`);
    return {};
  }
  for (const name of Object.keys(options)) {
    if (!known.includes(name) && !aliases.includes(name)) warn(`the option "${name.slice(0, 64)}" is unknown`);
  }
  return options;
}

/**
 * Returns the channels as a list, and warns if one looks like a pattern although `match` is not set.
 * @param {string} method
 * @param {string | readonly string[]} channels
 * @param {boolean} [match]
 */
export function checkChannels(method, channels, match) {
  const list = [channels].flat();
  const pattern = match ? undefined : list.find((name) => `${name}`.includes('*'));
  if (pattern !== undefined) {
    warnOnce(`${method} *`, `${method}: "${pattern}" is used as a channel name; for a pattern, add { match: true }`);
  }
  return list;
}

/**
 * Warns if the argument of `publishMany` is not a list, which `Array.from` would treat as an empty one.
 * @param {any} events
 */
export function checkEvents(events) {
  if (!events || events[Symbol.iterator] || events.length !== undefined) return;
  const expected = 'publishMany: expected a list of events';
  warnOnce(`${expected}, got ${typeOf(events)}, so nothing is published; call publishMany([{ channel, data }])`);
}

/**
 * Converts a duration option to milliseconds. Throws a `TypeError` unless it is absent or a number.
 * @param {string} name
 * @param {unknown} seconds A numeric string is accepted too, because it may come from an environment variable.
 */
export function millisecondsOf(name, seconds) {
  if (seconds === undefined || seconds === null) return undefined;
  const ms = 1000 * Number(seconds);
  if (!Number.isNaN(ms)) return Math.max(ms, 0);
  const found = typeof seconds === 'number' ? seconds : typeOf(seconds);
  throw new TypeError(`${name}: expected a number of seconds, got ${found}`);
}
