import { TabQueue } from './tab_queue.mjs';
import { Timer } from './timer.mjs';
import { ValueGroup } from './value_group.mjs';
/** @import { PageChange, Platform } from './browser.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { ValueFeed } from './value_feed.mjs' */

const DEBOUNCE_MS = 20;
/**
 * A browser opens six HTTP/1.1 connections to a host. The other three are left for subscriptions and short requests.
 */
const MAX_STREAMS = 3;
const VISIBLE_POLL_MS = 1000;
const HIDDEN_POLL_MS = 5000;
const HIDDEN_RANK_PENALTY_MS = 365 * 86_400_000; // puts every hidden tab behind every visible one

/**
 * All `values()` calls of one page to one host. It assigns their feeds to groups, each of which has one connection, and
 * decides which groups stream and which poll.
 *
 * Over HTTP/1.1, all tabs together keep at most `MAX_STREAMS` streams of values open. Visible tabs come first, and
 * among them the one that was shown last. The others poll, and stream too if the response shows that they use HTTP/2.
 * A hub exists only while it has feeds.
 */
export class ValueHub {
  #platform;
  #origin;
  /** @type {Map<string, ValueGroup>} */
  #groups = new Map();
  /**
   * Null while the page is frozen.
   * @type {TabQueue | null}
   */
  #queue = null;
  #rank = 0;
  #debounce;
  #stopWatchingPage;

  /** @param {Endpoint} endpoint */
  static of({ platform, node }) {
    const hub = platform.valueHubs.get(node.origin) ?? new ValueHub(platform, node.origin);
    platform.valueHubs.set(node.origin, hub);
    return hub;
  }

  /**
   * @param {Platform} platform
   * @param {string} origin
   */
  constructor(platform, origin) {
    this.#platform = platform;
    this.#origin = origin;
    this.#debounce = new Timer(platform);
    this.#stopWatchingPage = platform.watchPage((change) => this.#onPageChange(change));
    this.#joinQueue();
  }

  /**
   * Adds a feed to the first group that has room for it.
   * @param {ValueFeed} feed
   * @param {number} first Groups with a lower number are skipped.
   */
  add(feed, first) {
    const { node, options } = feed.endpoint;
    for (let number = first; ; number += 1) {
      const name = JSON.stringify([node.href, options.user ?? '', Boolean(options.withCredentials), number]);
      const group = this.#groups.get(name) ?? new ValueGroup(this.#platform, number, () => this.#updateSoon());
      if (!group.hasRoomFor(feed)) continue;
      this.#groups.set(name, group);
      group.add(feed);
      return group;
    }
  }

  #joinQueue() {
    this.#queue = new TabQueue(this.#platform, `sse-cluster values ${this.#origin}`, () => this.#updateSoon());
    this.#updateRank();
    // The other tabs can reply during the debounce, so that a tab at the end of the queue never opens a stream.
    this.#queue.enter(this.#rank, 1);
  }

  #updateRank() {
    this.#rank = this.#platform.now() - (this.#platform.isHidden() ? HIDDEN_RANK_PENALTY_MS : 0);
  }

  #updateSoon() {
    if (!this.#debounce.isSet) this.#debounce.set(DEBOUNCE_MS, () => this.#update());
  }

  #update() {
    for (const [name, group] of this.#groups) {
      if (!group.hasReaders) group.disconnect();
      if (group.isEmpty) this.#groups.delete(name);
    }
    if (this.#groups.size === 0) return this.#close();
    if (!this.#queue) return;
    const active = [...this.#groups.values()].filter((group) => group.hasReaders);
    this.#queue.enter(this.#rank, active.length);
    const streams = MAX_STREAMS - this.#queue.placesAhead;
    const pollMs = this.#platform.isHidden() ? HIDDEN_POLL_MS : VISIBLE_POLL_MS;
    active.forEach((group, index) => group.update(index < streams || group.isMultiplexed ? 0 : pollMs));
  }

  /** @param {PageChange} change */
  #onPageChange(change) {
    if (change === 'frozen') return this.#freeze();
    if (change === 'resumed' && !this.#queue) this.#joinQueue();
    if (change === 'visibility') this.#updateRank();
    if (change === 'online') for (const group of this.#groups.values()) group.retryNow();
    this.#updateSoon();
  }

  /** An open stream or a broadcast message would evict the page from the back/forward cache. */
  #freeze() {
    this.#queue?.close();
    this.#queue = null;
    for (const group of this.#groups.values()) group.freeze();
  }

  #close() {
    this.#queue?.close();
    this.#stopWatchingPage();
    this.#platform.valueHubs.delete(this.#origin);
  }
}
