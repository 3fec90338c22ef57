import { Connection } from './connection.mjs';
import { Refusal } from './refusal.mjs';
import { Renewal } from './renewal.mjs';
import { fitsOneRequest, sortedSet } from './selection.mjs';
import { Timer } from './timer.mjs';
import { newerValueId, snapshotIdAt } from './value_id.mjs';
/** @import { Platform } from './browser.mjs' */
/** @import { Report, ValuePoll } from './connection.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { ValueFeed } from './value_feed.mjs' */

const LARGE_SNAPSHOT_CHARS = 256 * 1024;
const OVERHEAD_PER_VALUE_CHARS = 64;
const REQUEST_TOO_LARGE = [414, 431];

/**
 * One connection of a group.
 * @typedef {object} Attempt
 * @property {Connection} connection
 * @property {Endpoint} endpoint Has the credentials that the connection uses.
 * @property {Set<ValueFeed>} readers The feeds that receive its values.
 * @property {string[]} keys
 * @property {number} pollMs 0 for a stream.
 * @property {boolean} startsOver It requests all values, and not only the changes.
 * @property {'connecting' | 'loading' | 'current' | 'failed'} phase
 */

/**
 * The feeds of a page that share one connection for their values. Its hub calls `update` after every change.
 *
 * The last event ID is valid only for the feeds that have received everything up to it. When another feed joins, the
 * group requests all values again, because resuming would silently omit the older values of the new channels.
 */
export class ValueGroup {
  #requestUpdate;
  /** @type {Set<ValueFeed>} */
  #feeds = new Set();
  /** @type {Attempt | null} */
  #attempt = null;
  #id = '';
  /**
   * The feeds that can resume from `#id`.
   * @type {Set<ValueFeed>}
   */
  #resumable = new Set();
  /** @type {string[]} */
  #acceptedKeys = [];
  #snapshot = { isLoading: false, chars: 0 };
  #renewal = new Renewal();
  #retry;
  #failures = 0;

  /**
   * @param {Platform} platform
   * @param {number} number Its position among the groups of the same node and user.
   * @param {() => void} requestUpdate
   */
  constructor(platform, number, requestUpdate) {
    this.number = number;
    this.#requestUpdate = requestUpdate;
    this.#retry = new Timer(platform);
  }

  get isEmpty() {
    return this.#feeds.size === 0;
  }

  get hasReaders() {
    return this.#readers().length > 0;
  }

  get isMultiplexed() {
    return [...this.#feeds].some((feed) => feed.endpoint.route.isMultiplexed);
  }

  /**
   * A group with a large snapshot accepts no new channels, because adding one would download all values again.
   * @param {ValueFeed} feed
   */
  hasRoomFor(feed) {
    const [before, after] = [keysOf(this.#feeds), keysOf([...this.#feeds, feed])];
    if (this.isEmpty || after.length === before.length) return true;
    return fitsOneRequest(after) && this.#snapshot.chars < LARGE_SNAPSHOT_CHARS;
  }

  /** @param {ValueFeed} feed */
  add(feed) {
    this.#feeds.add(feed);
    this.#requestUpdate();
  }

  /** @param {ValueFeed} feed */
  remove(feed) {
    this.#feeds.delete(feed);
    this.suspend(feed);
    if (!this.isEmpty) return;
    this.disconnect();
    this.#snapshot.chars = 0;
  }

  /**
   * Stops passing values to a feed. When it wants to read again, it receives a new snapshot.
   * @param {ValueFeed} feed
   */
  suspend(feed) {
    this.#attempt?.readers.delete(feed);
    this.#resumable.delete(feed);
    this.#requestUpdate();
  }

  /** Call it when the node has accepted a feed's credentials. */
  onAccepted() {
    this.#requestUpdate();
  }

  /**
   * Reconnects if the connection no longer suits the feeds.
   * @param {number} pollMs The interval between polls, or 0 for a stream.
   */
  update(pollMs) {
    const readers = this.#readers();
    const attempt = this.#attemptToKeep(readers, pollMs) ?? this.#connect(readers, pollMs);
    for (const feed of readers) if (!owns(feed, attempt)) feed.verifyIfDue();
  }

  disconnect() {
    this.#attempt?.connection.close();
    this.#attempt = null;
    this.#retry.clear();
  }

  freeze() {
    this.disconnect();
    for (const feed of this.#feeds) feed.onStale();
  }

  retryNow() {
    if (this.#attempt?.phase === 'failed') this.disconnect();
    for (const feed of this.#feeds) feed.retryNow();
    this.#requestUpdate();
  }

  #readers() {
    return [...this.#feeds].filter((feed) => feed.wantsToRead);
  }

  /**
   * @param {ValueFeed[]} readers
   * @param {number} pollMs
   */
  #attemptToKeep(readers, pollMs) {
    const attempt = this.#attempt;
    const owner = attempt && readers.find((feed) => owns(feed, attempt));
    if (!owner || attempt.pollMs !== pollMs) return null;
    // A token function may be waiting for a login, which must not hold up the feeds that have credentials.
    if (attempt.connection.awaitsToken && !owner.isAccepted && readers.some((feed) => feed.isAccepted)) return null;
    // Let the snapshot finish first. Otherwise frequent changes on a slow network would keep every snapshot from
    // completing.
    if (attempt.phase === 'connecting' || attempt.phase === 'loading') return attempt;
    if (readers.some((feed) => !attempt.readers.has(feed))) return null;
    return attempt.phase === 'failed' || sameKeys(readers, attempt) ? attempt : null;
  }

  /**
   * @param {ValueFeed[]} readers
   * @param {number} pollMs
   */
  #connect(readers, pollMs) {
    this.disconnect();
    const { endpoint } = bestCredentialsAmong(readers);
    const keys = keysOf(readers);
    const startsOver = readers.some((feed) => !this.#resumable.has(feed));
    const id = startsOver ? snapshotIdAt(endpoint.route.newestValueId) : this.#id;
    const query = { keys, id, pollMs, purpose: /** @type {const} */ ('values') };
    const connection = new Connection(endpoint, query, (report) => this.#read(attempt, report));
    /** @type {Attempt} */
    const attempt = { connection, endpoint, readers: new Set(readers), keys, pollMs, startsOver, phase: 'connecting' };
    this.#attempt = attempt;
    return attempt;
  }

  /**
   * @param {Attempt} attempt
   * @param {Report} report
   */
  #read(attempt, report) {
    if (report.type === 'broken') return this.#retryLater(attempt, new Refusal(200, report.message));
    if (report.type === 'failed') return this.#onFailure(attempt, Refusal.from(report), report.final);
    if (attempt.phase === 'connecting') this.#onOpen(attempt);
    this.#id = report.id;
    if (report.type === 'event') this.#readEvent(attempt, report.event);
    if (report.type === 'values') this.#readPoll(attempt, report.poll);
    const { route } = attempt.endpoint;
    route.newestValueId = newerValueId(route.newestValueId, report.id);
  }

  /**
   * The group's state changes only now, so that the other feeds can still resume if a new feed is rejected.
   * @param {Attempt} attempt
   */
  #onOpen(attempt) {
    attempt.phase = 'loading';
    this.#failures = 0;
    this.#acceptedKeys = attempt.keys;
    this.#resumable = new Set(attempt.readers);
    for (const feed of attempt.readers) feed.onOpen(owns(feed, attempt));
    if (attempt.startsOver) this.#beginSnapshot(attempt);
  }

  /**
   * @param {Attempt} attempt
   * @param {StreamEvent} event
   */
  #readEvent(attempt, { type, data, channels }) {
    if (channels) return this.#onValue(attempt, channels[0], data);
    if (type === 'removed') this.#onValue(attempt, JSON.parse(data).channel, null);
    if (type === 'reset') this.#onReset(attempt);
    if (type === 'current') this.#onCurrent(attempt);
    if (type === 'token-expiring') this.#renewal.onExpiring(attempt.endpoint, data);
  }

  /**
   * @param {Attempt} attempt
   * @param {ValuePoll} poll
   */
  #readPoll(attempt, poll) {
    if (poll.reset) this.#onReset(attempt);
    for (const [channel, data] of Object.entries(poll.values)) this.#onValue(attempt, channel, data);
    this.#onCurrent(attempt);
  }

  /** @param {Attempt} attempt */
  #onReset(attempt) {
    const wasRequested = attempt.startsOver && attempt.phase === 'loading';
    if (!wasRequested) for (const feed of attempt.readers) feed.onStale();
    this.#beginSnapshot(attempt);
  }

  /** @param {Attempt} attempt */
  #beginSnapshot({ readers }) {
    this.#snapshot = { isLoading: true, chars: 0 };
    for (const feed of readers) feed.onSnapshot();
  }

  /**
   * @param {Attempt} attempt
   * @param {string} channel
   * @param {string | null} data
   */
  #onValue({ readers }, channel, data) {
    if (this.#snapshot.isLoading) this.#snapshot.chars += OVERHEAD_PER_VALUE_CHARS + (data?.length ?? 0);
    for (const feed of readers) if (feed.selection.includes(channel)) feed.onValue(channel, data);
  }

  /** @param {Attempt} attempt */
  #onCurrent(attempt) {
    if (attempt.phase === 'loading') this.#requestUpdate();
    attempt.phase = 'current';
    this.#snapshot.isLoading = false;
    for (const feed of attempt.readers) feed.onCurrent();
  }

  /**
   * @param {Attempt} attempt
   * @param {Refusal} refusal
   * @param {boolean} isFinal
   */
  #onFailure(attempt, refusal, isFinal) {
    const { awaitsToken } = attempt.connection;
    if (!awaitsToken && !isFinal && !REQUEST_TOO_LARGE.includes(refusal.status)) {
      return this.#retryLater(attempt, refusal);
    }
    this.disconnect();
    this.#requestUpdate();
    const readers = [...attempt.readers];
    const owners = readers.filter((feed) => owns(feed, attempt));
    if (awaitsToken) return owners.forEach((feed) => feed.fail(refusal, false));
    // The rejection may concern a feed that has left in the meantime.
    if (owners.length === 0 || !sameKeys(readers, attempt)) return;
    if (readers.length === 1) readers[0].fail(refusal, isFinal);
    else this.#findCause(readers, owners);
  }

  /**
   * A rejection does not say which feed caused it, so each suspect makes a request of its own. Feeds that the node
   * accepts alone but not together have different permissions, or too many channels, and move to another group.
   * @param {ValueFeed[]} readers
   * @param {ValueFeed[]} owners
   */
  #findCause(readers, owners) {
    const added = readers.filter(({ selection }) => selection.keys.some((key) => !this.#acceptedKeys.includes(key)));
    const suspects = added.length > 0 ? added : readers;
    const unchecked = suspects.filter((feed) => !feed.hasPassedCheck);
    if (unchecked.length > 0) return unchecked.forEach((feed) => feed.suspect());
    const staying = owners.length < readers.length ? owners : readers.slice(0, readers.length / 2);
    const moving = suspects.length < readers.length ? suspects : readers.filter((feed) => !staying.includes(feed));
    for (const feed of moving) feed.moveToNextGroup();
  }

  /**
   * @param {Attempt} attempt
   * @param {Refusal} refusal
   */
  #retryLater(attempt, refusal) {
    attempt.phase = 'failed';
    this.#retry.set(attempt.endpoint.backoffAfter(refusal.status, this.#failures), () => {
      this.disconnect();
      this.#requestUpdate();
    });
    this.#failures += 1;
    for (const feed of this.#readers()) feed.onTrouble(refusal);
  }
}

/** @param {Iterable<ValueFeed>} feeds */
function keysOf(feeds) {
  return sortedSet([...feeds].flatMap(({ selection }) => selection.keys));
}

/**
 * @param {ValueFeed[]} feeds
 * @param {Attempt} attempt
 */
function sameKeys(feeds, attempt) {
  return keysOf(feeds).join() === attempt.keys.join();
}

/**
 * True if the connection uses the feed's own credentials. Two different token functions count as two tokens.
 * @param {ValueFeed} feed
 * @param {Attempt} attempt
 */
function owns(feed, attempt) {
  return feed.endpoint.options.token === attempt.endpoint.options.token;
}

/**
 * Prefers credentials that the node has accepted, and then a token to none.
 * @param {ValueFeed[]} feeds
 */
function bestCredentialsAmong(feeds) {
  const accepted = feeds.filter((feed) => feed.isAccepted);
  const candidates = accepted.length > 0 ? accepted : feeds;
  return candidates.find((feed) => feed.endpoint.options.token) ?? candidates[0];
}
