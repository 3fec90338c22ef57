import { Endpoint } from './endpoint.mjs';
import { VALUES_OPTION_NAMES, warnOfMistakes } from './options.mjs';
import { ChannelSelection } from './selection.mjs';
import { ValueFeed } from './value_feed.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { Channel, Values, ValuesOptions } from './index.mjs' */
/** @import { Refusal } from './refusal.mjs' */

/**
 * The object that `values` returns. It calls the page's callbacks in microtasks, so that all values of one network
 * chunk are reported as one change, and an exception in a callback cannot corrupt its state.
 * @extends {Map<string, string>}
 */
export class PageValues extends Map {
  current = false;
  closed = false;
  /** @type {string | null} */
  error = null;
  /** @type {Values['onchange']} */
  onchange = null;
  /** @type {Values['onstatus']} */
  onstatus = null;
  /** @type {Values['onerror']} */
  onerror = null;
  #resolve = () => {};
  /** @type {(error: Error) => void} */
  #reject = () => {};
  /** @type {Promise<void>} */
  ready = new Promise((resolve, reject) => {
    this.#resolve = resolve;
    this.#reject = reject;
  });
  #feed;
  /**
   * The previous values of the channels that were written since the last `onchange`.
   * @type {Map<string, string | undefined>}
   */
  #before = new Map();
  #isClosedByPage = false;

  /**
   * @param {Platform} platform
   * @param {readonly Channel[]} channels
   * @param {Partial<ValuesOptions>} options
   */
  constructor(platform, channels, options) {
    super();
    // A page that never awaits this promise must not get an unhandled rejection.
    this.ready.catch(() => {});
    // Vue's `ref` and `reactive` call methods on a proxy, which has no private fields.
    this.close = this.close.bind(this);
    const selection = new ChannelSelection(channels);
    const { node, token, user, withCredentials } = options;
    warnOfMistakes(channels, options, VALUES_OPTION_NAMES);
    const endpoint = new Endpoint(platform, selection.names, { node, token, user, withCredentials });
    this.#feed = new ValueFeed(endpoint, selection, {
      onChanges: (changes, isSnapshot) => this.#apply(changes, isSnapshot),
      onCurrent: () => {
        this.#setStatus(true, null);
        this.#resolve();
      },
      onStale: () => this.#setStatus(false, this.error),
      onError: (refusal, isFinal) => this.#onError(refusal, isFinal),
    });
  }

  close() {
    this.#isClosedByPage = true;
    this.current = false;
    this.#end(new Error('values: the map was closed before it was ready'));
  }

  /**
   * @param {Map<string, string | null>} changes
   * @param {boolean} isSnapshot
   */
  #apply(changes, isSnapshot) {
    if (isSnapshot) for (const channel of this.keys()) if (!changes.has(channel)) this.#put(channel, null);
    for (const [channel, data] of changes) this.#put(channel, data);
  }

  /**
   * @param {string} channel
   * @param {string | null} data
   */
  #put(channel, data) {
    if (this.#before.size === 0) this.#notify(() => this.#reportChanges());
    if (!this.#before.has(channel)) this.#before.set(channel, this.get(channel));
    if (data === null) this.delete(channel);
    else this.set(channel, data);
  }

  #reportChanges() {
    const changed = [...this.#before.keys()].filter((channel) => this.#before.get(channel) !== this.get(channel));
    this.#before.clear();
    if (changed.length > 0) this.onchange?.(changed);
  }

  /**
   * @param {boolean} current
   * @param {string | null} error
   */
  #setStatus(current, error) {
    if (current !== this.current || error !== this.error || this.closed) this.#notify(() => this.onstatus?.());
    this.current = current;
    this.error = error;
  }

  /**
   * @param {Refusal} refusal
   * @param {boolean} isFinal
   */
  #onError(refusal, isFinal) {
    if (isFinal) this.#end(refusal);
    this.#setStatus(false, refusal.message);
    this.#notify(() => this.onerror?.(refusal));
  }

  /** @param {Error} reason */
  #end(reason) {
    this.closed = true;
    this.#feed.close();
    this.#reject(reason);
  }

  /** @param {() => void} call */
  #notify(call) {
    queueMicrotask(() => this.#isClosedByPage || call());
  }
}
