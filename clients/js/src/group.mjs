import { Leader } from './leader.mjs';
import { fitsOneRequest } from './selection.mjs';
import { Machine, STATES } from './states.mjs';
import { Timer } from './timer.mjs';
/** @import { PageChange, Platform } from './browser.mjs' */
/** @import { Feed } from './feed.mjs' */
/** @import { NumberedPost, Wish } from './leader.mjs' */

const GATHER_MS = 20; // changes within this time are combined into one wish
const WATCH_MS = 1500;
const UNANSWERED_WISHES = 2;
const REPEAT_WISH_MS = 30_000;

/**
 * The feeds of this tab that share one stream, and the tab's role in that stream (see `STATES.tab`). Groups with the
 * same name in other tabs share the same stream. The tab that holds the lock is the leader. The other tabs send it
 * *wishes*, which list the channels that they need, and receive its *posts*, which carry the events.
 */
export class Group {
  #platform;
  #name;
  #tab;
  #tabs;
  /** @type {Set<Feed>} */
  #feeds = new Set();
  #machine = new Machine(STATES.tab, 'idle', (state) => this.#enter(state));
  /** @type {Leader | null} */
  #leader = null;
  #leaveTurn = () => {};
  #stopWatchingPage;
  #lastPost = { series: '', number: 0 };
  #gather;
  #reopen = false;
  #wishedAt = 0;
  #watch;
  #quietWatches = 0;

  /**
   * Adds the feed to the first group of this name whose stream has room for it.
   * @param {Platform} platform
   * @param {string} name
   * @param {Feed} feed
   */
  static join(platform, name, feed) {
    for (let number = 1; ; number += 1) {
      const numbered = `${name} ${number}`;
      const group = platform.groups.get(numbered) ?? new Group(platform, numbered);
      if (!group.#hasRoomFor(feed)) continue;
      platform.groups.set(numbered, group);
      group.#feeds.add(feed);
      return group;
    }
  }

  /**
   * @param {Platform} platform
   * @param {string} name
   */
  constructor(platform, name) {
    this.#platform = platform;
    this.#name = name;
    this.#tab = platform.uniqueName();
    this.#gather = new Timer(platform);
    this.#watch = new Timer(platform);
    this.#tabs = this.#meetTabs();
    this.#stopWatchingPage = platform.watchPage((change) => this.#onPageChange(change));
  }

  /** @param {Feed} feed */
  leave(feed) {
    if (!this.#feeds.delete(feed)) return;
    if (this.#feeds.size > 0) return this.wishSoon();
    this.#wish();
    this.#tabs.close();
    this.#stopWatchingPage();
    this.#platform.groups.delete(this.#name);
  }

  /** Schedules a wish with the channels that this tab needs. The leader replies with an offer once it has one. */
  wishSoon({ reopen = false } = {}) {
    this.#reopen ||= reopen;
    if (!this.#gather.isSet && this.#feeds.size > 0) this.#gather.set(GATHER_MS, () => this.#wish());
  }

  wantingFeeds() {
    return this.#machine.is('frozen') ? [] : [...this.#feeds].filter((feed) => feed.wantsToShare);
  }

  /** @param {Feed} feed */
  #hasRoomFor(feed) {
    const before = new Set([...this.#feeds].flatMap(({ selection }) => selection.keys));
    const after = [...new Set([...before, ...feed.selection.keys])];
    if (before.size === 0 || after.length === before.size) return true;
    return fitsOneRequest(after);
  }

  #meetTabs() {
    return this.#platform.meetTabs(this.#name, (message) => this.#receive(message));
  }

  #wish() {
    const keys = this.wantingFeeds().flatMap((feed) => feed.selection.keys);
    /** @type {Wish} */
    const wish = { type: 'wish', tab: this.#tab, keys, reopen: this.#reopen };
    this.#gather.clear();
    this.#reopen = false;
    this.#wishedAt = this.#platform.now();
    this.#machine.send(keys.length > 0 ? 'wanted' : 'unwanted');
    if (this.#leader) this.#leader.receive(wish);
    else this.#tabs.post(wish);
  }

  /** @param {keyof typeof STATES.tab} state */
  #enter(state) {
    this.#quietWatches = 0;
    if (state === 'leading') return this.#lead();
    this.#leader?.stop();
    this.#leader = null;
    this.#leaveTurn();
    this.#watch.clear();
    if (state === 'idle' || state === 'frozen') return;
    this.#leaveTurn = this.#tabs.requestTurn(state === 'takingOver', (outcome) => this.#machine.send(outcome));
    this.#watch.set(WATCH_MS, () => this.#watchLeader());
  }

  #lead() {
    /** @param {NumberedPost} post */
    const broadcast = (post) => {
      if (this.#leader !== leader) return;
      this.#tabs.post(post);
      this.#distribute(post);
    };
    const leader = new Leader(this.#platform, () => this.wantingFeeds(), broadcast);
    this.#leader = leader;
    this.#wish();
  }

  /** Counts unanswered wishes instead of seconds, because the timers of a hidden tab may fire late. */
  #watchLeader() {
    this.#watch.set(WATCH_MS, () => this.#watchLeader());
    const quiet = this.#quietWatches;
    if (!this.#leader) this.#quietWatches += 1;
    if (quiet > UNANSWERED_WISHES) this.#machine.send('silence');
    else if (quiet > 0 || this.#platform.now() > this.#wishedAt + REPEAT_WISH_MS) this.#wish();
  }

  /** @param {Wish | NumberedPost} message */
  #receive(message) {
    if (message.type === 'wish') this.#leader?.receive(message);
    else if (!this.#leader) this.#distribute(message);
  }

  /** @param {NumberedPost} post */
  #distribute(post) {
    const isNext = post.series === this.#lastPost.series && post.number === this.#lastPost.number + 1;
    this.#lastPost = post;
    this.#quietWatches = 0;
    // A new leader does not know this tab's wish.
    if (!isNext) this.wishSoon();
    for (const feed of [...this.#feeds]) feed.receive(post, isNext);
  }

  /** @param {PageChange} change */
  #onPageChange(change) {
    if (change === 'visibility') return;
    if (change === 'resumed' && !this.#machine.is('frozen')) return;
    if (change === 'resumed') this.#tabs = this.#meetTabs();
    if (change !== 'online') this.#machine.send(change);
    for (const feed of [...this.#feeds]) feed.onPageChange(change);
    this.#wish();
    // An incoming message would evict the page from the back/forward cache.
    if (change === 'frozen') this.#tabs.close();
  }
}
