/** @import { Channel } from './index.mjs' */
/** @import { StreamEvent } from './parser.mjs' */

export const PRESENCE_KEY = 'presence=true';
const MAX_KEYS = 250; // below the default of stream.max_channels
const MAX_QUERY_CHARS = 7000; // proxies accept about 8 KB

/** The channels and patterns of one subscription. */
export class ChannelSelection {
  /**
   * @param {Channel | readonly Channel[]} channels
   * @param {boolean} [presence]
   */
  constructor(channels, presence) {
    const all = [channels].flat();
    if (all.length === 0) throw new TypeError('subscribe: expected a channel name or { match } pattern, got none');
    this.names = sortedSet(all.filter((each) => typeof each !== 'object').map(String));
    this.patterns = sortedSet(all.filter((each) => typeof each === 'object').map(({ match }) => String(match)));
    /** The selection's query parameters, such as `channel=news`. A shared stream has the keys of all its feeds. */
    this.keys = [
      ...this.names.map((name) => `channel=${encodeURIComponent(name)}`),
      ...this.patterns.map((pattern) => `match=${encodeURIComponent(pattern)}`),
      ...(presence ? [PRESENCE_KEY] : []),
    ];
  }

  /** @param {string} name */
  includes(name) {
    return this.names.includes(name) || this.patterns.some((pattern) => matches(pattern, name));
  }

  /**
   * Returns the first of the event's channels that is selected, or undefined if none is. Returns an empty string for an
   * event that applies to all channels.
   * @param {StreamEvent} event
   * @returns {string | undefined}
   */
  channelOf({ type, data, channels, identity }) {
    // A gap normally names the subscribed channel or pattern in its data. A gap that an import has stored does not name
    // the pattern. It has an identity, and is matched by its channel like any other event.
    if (type !== 'gap' || identity) return channels ? channels.find((name) => this.includes(name)) : '';
    const { channel } = JSON.parse(data);
    return this.names.includes(channel) || this.patterns.includes(channel) ? channel : undefined;
  }
}

/**
 * True if nodes and proxies with their default limits accept a request with these keys.
 * @param {string[]} keys
 */
export function fitsOneRequest(keys) {
  return keys.length <= MAX_KEYS && keys.join('&').length <= MAX_QUERY_CHARS;
}

/** @param {string[]} texts */
export function sortedSet(texts) {
  return [...new Set(texts)].sort();
}

/**
 * Each `*` matches any characters. A regular expression could take minutes for a pattern with many of them.
 * @param {string} pattern
 * @param {string} name
 */
function matches(pattern, name) {
  const [first, ...middle] = pattern.split('*');
  const last = middle.pop();
  if (last === undefined) return name === pattern;
  let end = first.length;
  for (const text of middle) {
    const at = name.indexOf(text, end);
    if (at < 0) return false;
    end = at + text.length;
  }
  return name.startsWith(first) && name.slice(end).endsWith(last);
}
