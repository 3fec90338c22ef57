import { blamesRequest, Connection } from './connection.mjs';
import { isNodeId, isUnknownId } from './position.mjs';
import { Renewal } from './renewal.mjs';
import { sortedSet } from './selection.mjs';
import { Timer } from './timer.mjs';
import { raise } from './vector.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { Report } from './connection.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { Feed } from './feed.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { Vector } from './vector.mjs' */

const FORGET_TAB_MS = 180_000; // the timers of a hidden tab may fire only once a minute

/**
 * A message from a tab to the leader, with the channels that the tab needs. `reopen` requests a new stream even if the
 * keys are unchanged.
 * @typedef {{ type: 'wish', tab: string, keys: string[], reopen: boolean }} Wish
 */

/**
 * A message from the leader to all tabs. The leader posts each report of its connection, and a reply to each wish.
 * These types are new or have additional fields:
 * - `open`: the stream reads `keys`, starting at the ID `from`. It uses the credentials of the feeds in `owners`.
 * - `offer`: a feed can join the stream at this point if it has the events in `vector`.
 * - `alive`: the leader is running, but has no offer yet.
 * - `failed`: each feed with a key in `suspects` must find the cause with its own request.
 * @typedef {{ keys: string[], owners: string[], id: string }} Listing
 * @typedef {Exclude<Report, { type: 'open' | 'failed' }>
 *   | Listing & { type: 'open', from: string }
 *   | Listing & { type: 'offer', vector: Vector }
 *   | { type: 'alive', id: string }
 *   | Report & { type: 'failed', suspects: string[] }} Post
 * @typedef {Post & { series: string, number: number }} NumberedPost Consecutive posts of a series omit no event.
 */

/**
 * @typedef {object} SharedStream
 * @property {Connection} connection
 * @property {Endpoint} endpoint
 * @property {string[]} keys
 * @property {string[]} owners
 * @property {string} from
 * @property {Vector} reached
 * @property {boolean} isCurrent
 * @property {boolean} canOffer False after a gap, because `reached` does not include the events that were skipped.
 */

/**
 * Reads the shared stream while its tab is the leader. To change the channels, it reconnects from the last event ID.
 */
export class Leader {
  #platform;
  #feeds;
  #broadcast;
  /** @type {Map<string, { keys: string[], at: number }>} */
  #wishes = new Map();
  #mustReopen = false;
  /** @type {SharedStream | null} */
  #stream = null;
  /** @type {string[]} */
  #acceptedKeys = [];
  #id;
  #series;
  #number = 0;
  #retry;
  #renewal = new Renewal();

  /**
   * @param {Platform} platform
   * @param {() => Feed[]} feeds Returns this tab's feeds that need the shared stream.
   * @param {(post: NumberedPost) => void} broadcast
   */
  constructor(platform, feeds, broadcast) {
    this.#platform = platform;
    this.#feeds = feeds;
    this.#broadcast = broadcast;
    this.#retry = new Timer(platform);
    this.#series = platform.uniqueName();
    this.#id = feeds()[0]?.position.id ?? '';
  }

  /** @param {Wish} wish */
  receive({ tab, keys, reopen }) {
    // A leader whose timers are throttled cannot detect a dead stream. It stays silent, so that another tab takes over.
    if (this.#retry.isOverdue || this.#stream?.connection.isOverdue) return;
    this.#wishes.set(tab, { keys, at: this.#platform.now() });
    this.#mustReopen ||= reopen;
    this.#update();
    this.#reply();
  }

  stop() {
    this.#wishes.clear();
    this.#retry.clear();
    this.#stream?.connection.close();
    this.#stream = null;
  }

  #wantedKeys() {
    for (const [tab, { at }] of this.#wishes) {
      if (this.#platform.now() > at + FORGET_TAB_MS) this.#wishes.delete(tab);
    }
    return sortedSet([...this.#wishes.values()].flatMap(({ keys }) => keys));
  }

  /**
   * A new stream is not reopened until it has caught up. Otherwise frequent changes on a slow network would starve all
   * feeds.
   */
  #update() {
    const stream = this.#stream;
    if (stream && !stream.isCurrent) return;
    const keys = this.#wantedKeys();
    const mayStay = stream ? keys.join() === stream.keys.join() : this.#retry.isSet;
    if (this.#mustReopen || !mayStay) this.#open(keys);
  }

  /** @param {string[]} keys */
  #open(keys) {
    const feeds = this.#feeds();
    const endpoint = (feeds.find((feed) => feed.endpoint.options.token) ?? feeds[0])?.endpoint;
    if (!endpoint || keys.length === 0) return;
    this.#mustReopen = false;
    this.#retry.clear();
    this.#stream?.connection.close();
    if (!isNodeId(this.#id) && keys.join() !== this.#acceptedKeys.join()) {
      this.#id = '';
      this.#series = this.#platform.uniqueName();
    }
    /** @type {SharedStream} */
    const stream = {
      connection: new Connection(endpoint, { keys, id: this.#id, purpose: 'read' }, (each) => this.#pass(stream, each)),
      endpoint,
      keys,
      owners: feeds.filter((feed) => feed.endpoint.options.token === endpoint.options.token).map(({ name }) => name),
      from: this.#id,
      reached: {},
      isCurrent: false,
      canOffer: false,
    };
    this.#stream = stream;
  }

  /**
   * @param {SharedStream} stream
   * @param {Report} report
   */
  #pass(stream, report) {
    if (report.type === 'failed') return this.#passFailure(stream, report);
    if (report.type === 'event') return this.#passEvent(stream, report.event);
    this.#id = report.id;
    if (report.type === 'open') {
      this.#acceptedKeys = stream.keys;
      return this.#post({ ...report, keys: stream.keys, owners: stream.owners, from: stream.from });
    }
    if (report.type === 'broken') {
      this.#stream = null;
      this.#retry.set(stream.endpoint.route.retry, () => this.#update());
    }
    this.#post(report);
    if (report.type !== 'current') return;
    raise(stream.reached, report.vector);
    stream.isCurrent = true;
    stream.canOffer = true;
    this.#reply();
    this.#update();
  }

  /**
   * @param {SharedStream} stream
   * @param {StreamEvent} event
   */
  #passEvent(stream, event) {
    if (event.type === 'token-expiring') return this.#renew(stream, event);
    if (!event.identity && !['gap', 'clients'].includes(event.type) && stream.keys.length > 1) {
      const message = 'this node is too old to report the channel of an event';
      return this.#passFailure(stream, { type: 'failed', message, status: 0, final: false, id: this.#id });
    }
    this.#id = event.id;
    if (isUnknownId(event)) stream.reached = {};
    raise(stream.reached, event.identity);
    if (event.type === 'gap') stream.canOffer = false;
    this.#post({ type: 'event', event, id: event.id });
  }

  /**
   * If the node rejects a request after keys were added, the new keys are the suspects, and the stream continues
   * without them.
   * @param {SharedStream} stream
   * @param {Report & { type: 'failed' }} failure
   */
  #passFailure(stream, failure) {
    const added = stream.keys.filter((key) => !this.#acceptedKeys.includes(key));
    const blamesKeys = blamesRequest(failure.status) && failure.status !== 401 && added.length > 0;
    const suspects = blamesKeys ? added : stream.keys;
    for (const wish of this.#wishes.values()) wish.keys = wish.keys.filter((key) => !suspects.includes(key));
    stream.connection.close();
    this.#stream = null;
    this.#post({ ...failure, id: this.#id, suspects });
    this.#update();
  }

  /**
   * @param {SharedStream} stream
   * @param {StreamEvent} event
   */
  #renew({ endpoint }, event) {
    for (const feed of this.#feeds()) feed.listener.onEvent(event);
    this.#renewal.onExpiring(endpoint, event.data);
  }

  #reply() {
    if (!this.#stream?.canOffer) return this.#post({ type: 'alive', id: this.#id });
    const { keys, owners, reached } = this.#stream;
    this.#post({ type: 'offer', keys, owners, vector: { ...reached }, id: this.#id });
  }

  /** @param {Post} post */
  #post(post) {
    this.#number += 1;
    this.#broadcast({ ...post, series: this.#series, number: this.#number });
  }
}
