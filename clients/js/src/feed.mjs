import { blamesRequest, Connection } from './connection.mjs';
import { LONGEST_PAUSE_MS, SHORT_PAUSE_MS } from './endpoint.mjs';
import { Group } from './group.mjs';
import { hasLast } from './options.mjs';
import { isNodeId, isUnknownId } from './position.mjs';
import { Refusal } from './refusal.mjs';
import { Machine, STATES } from './states.mjs';
import { Timer } from './timer.mjs';
import { covers, raise } from './vector.mjs';
/** @import { PageChange } from './browser.mjs' */
/** @import { Query, Report } from './connection.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { Post } from './leader.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { Position } from './position.mjs' */
/** @import { ChannelSelection } from './selection.mjs' */
/** @import { Vector } from './vector.mjs' */

const OFFER_MS = 5000;
const LONGEST_BACKLOG = 10_000;
const REFUSALS_TO_LEAVE = 2;
const PRESENCE_CHANGES = ['client-joined', 'client-left'];

/**
 * @typedef {StreamEvent & { channel?: string }} FeedEvent
 * @typedef {object} FeedListener
 * @property {() => void} onOpen
 * @property {(event: FeedEvent) => void} onEvent
 * @property {() => void} onMove The position is worth saving.
 * @property {() => void} onCurrent It has caught up.
 * @property {(message: string, code?: string) => void} onTrouble It will try again.
 * @property {(end?: FeedEvent) => void} onFinish All its channels have ended.
 * @property {(refusal: Refusal) => void} onRefusal The node refuses for good.
 */

/**
 * The events of one subscription, each once and in order: see `STATES.feed`.
 *
 * Example: a feed is at event 3, and the leader offers the shared stream at 7. The feed reads 4 to 9 by
 * a request of its own, while 8 to 10 go into its backlog. It has come as far as the offer, so nothing lies between the
 * two. It drops 8 and 9 as repeats, and goes on with 10.
 */
export class Feed {
  #machine = new Machine(STATES.feed, 'stopped', (state) => this.#enter(state));
  #groupNames;
  #group;
  /** @type {Connection | null} */
  #connection = null;
  #timer;
  /**
   * Posts that it has not read yet. In `catchingUp`, the first one is the offer. Null: it does not follow the leader.
   * @type {Post[] | null}
   */
  #backlog = null;
  /** Whether the node has opened the shared stream for this feed's own credentials. */
  #isOwner = false;
  #acceptedUntil = 0;
  /**
   * The channels whose presence list came from the stream that it reads now. If that stream is on another relay
   * node, nothing shows whether its list is older than the feed's position. The joins and leaves that follow the list
   * are therefore delivered even if they are duplicates.
   * @type {Set<string | undefined>}
   */
  #listedChannels = new Set();
  /** Counted since it last joined the shared stream. */
  #setbacks = { failures: 0, refusals: 0, lags: 0 };

  /**
   * @param {Endpoint} endpoint
   * @param {ChannelSelection} selection
   * @param {Position} position
   * @param {FeedListener} listener
   */
  constructor(endpoint, selection, position, listener) {
    this.name = endpoint.platform.uniqueName();
    this.endpoint = endpoint;
    this.selection = selection;
    this.position = position;
    this.listener = listener;
    this.#timer = new Timer(endpoint.platform);
    this.#groupNames = groupNamesOf(endpoint, selection.keys);
    this.#group = Group.join(endpoint.platform, this.#groupNames[0], this);
    this.startAt(position);
  }

  get wantsToShare() {
    return !this.#machine.is('resting', 'alone', 'stopped');
  }

  /** @param {Position} position */
  startAt(position) {
    this.#machine.send('stop');
    this.position = position;
    this.#machine.send(this.#startsAlone() ? 'startAlone' : 'start');
  }

  #startsAlone() {
    const { options } = this.endpoint;
    // Once the shared stream has its client id, the node may refuse the request for the last events.
    if (this.position.replay || (options.client && hasLast(options))) return true;
    // The shared stream would take its token, and the others would wait for a function that may wait for a login.
    const others = this.#group.wantingFeeds();
    const isFirstToken = others.length > 0 && others.every((feed) => !feed.endpoint.options.token);
    return isFirstToken && typeof options.token === 'function';
  }

  close() {
    this.#machine.send('stop');
    this.#group.leave(this);
  }

  /** @param {Exclude<PageChange, 'visibility'>} change */
  onPageChange(change) {
    if (change === 'frozen') this.listener.onMove();
    this.#machine.send(change);
  }

  /** @param {keyof typeof STATES.feed} state */
  #enter(state) {
    this.#connection?.close();
    this.#timer.clear();
    if (state === 'sharing') return;
    if (state === 'verifying') return this.#verify();
    this.#listedChannels.clear();
    if (state === 'catchingUp') return this.#catchUp();
    this.#backlog = null;
    this.#group.wishSoon();
    if (state === 'waiting') this.#timeoutAfter(OFFER_MS);
    if (state === 'lagging') this.#lag();
    if (state === 'alone') this.#catchUp();
  }

  // The shared stream.

  /**
   * @param {Post} post
   * @param {boolean} isNext False if a post before it is missing.
   */
  receive(post, isNext) {
    const { keys } = this.selection;
    const isListed = 'keys' in post && keys.every((key) => post.keys.includes(key));
    if (post.type === 'offer' && isListed) this.#placeClient(post.id, post.vector);
    if (!this.wantsToShare) return;
    if (post.type === 'failed' && keys.some((key) => post.suspects.includes(key))) return this.#onSharedFailure(post);
    if (!isNext || ('keys' in post && !isListed) || this.#backlog?.length === LONGEST_BACKLOG) this.#loseTrack();
    this.#backlog?.push(post);
    if (isListed && this.#machine.is('waiting')) this.#tryToJoin(post);
    this.#readBacklog();
  }

  #loseTrack() {
    this.#backlog = null;
    this.#machine.send('outOfStep');
  }

  /**
   * While the shared stream has a client id, the node may refuse a second one. So a new feed starts at the offer.
   * @param {string} id
   * @param {Vector} vector
   */
  #placeClient(id, vector) {
    if (!this.endpoint.options.client || this.position.id) return;
    if (hasLast(this.endpoint.options) && this.#setbacks.failures === 0) return;
    this.position.id = id;
    this.position.noteStart('current', vector);
  }

  /** @param {Post & { type: 'open' | 'offer' }} post */
  #tryToJoin(post) {
    const isInStep = this.#isInStep(post);
    if (!isInStep && post.type === 'open') return;
    this.#backlog = [post];
    this.#machine.send(isInStep ? 'inStep' : 'offered');
    // Only a new stream tells who is there.
    if (isInStep && post.type === 'offer' && this.endpoint.options.presence) this.#group.wishSoon({ reopen: true });
  }

  /**
   * True if the shared stream goes on just as a stream of its own would, so that there is nothing to catch up with.
   * That is so if it opens from the feed's id, or if both start now. At an offer, it is so after `#placeClient`.
   * @param {Post & { type: 'open' | 'offer' }} post
   */
  #isInStep(post) {
    const { id, seen } = this.position;
    const { options } = this.endpoint;
    if (post.type === 'offer') return Boolean(options.client) && post.id === id && covers(seen, post.vector);
    if (post.from !== id) return false;
    return id ? isNodeId(id) : post.owners.includes(this.name) && !hasLast(options);
  }

  #readBacklog() {
    while (this.#machine.is('sharing') && this.#backlog?.length) {
      const [post] = this.#backlog;
      if ('owners' in post) this.#isOwner = post.owners.includes(this.name);
      if (this.#needsVerifying(post)) return this.#machine.send('unverified');
      this.#backlog.shift();
      this.#readPost(post);
    }
  }

  /**
   * The page gets nothing by the credentials of another subscription, unless the node has accepted its own.
   * @param {Post} post
   */
  #needsVerifying(post) {
    if (this.#isOwner || this.endpoint.platform.now() < this.#acceptedUntil) return false;
    return this.#acceptedUntil === 0 || (post.type === 'event' && this.selection.channelOf(post.event) !== undefined);
  }

  /** @param {Post} post */
  #readPost(post) {
    if (post.type === 'event') return this.#readSharedEvent(post.event);
    // Either the stream lags, or the log has lost events that only this feed had. A request of its own finds out.
    if (post.type === 'current' && this.position.isAheadOf(post.id)) return this.#loseTrack();
    if (isNodeId(post.id)) this.position.follow(post.id);
    if (post.type === 'had' || post.type === 'current') this.position.noteStart(post.type, post.vector);
    if (post.type !== 'alive') this.listener.onMove();
    if (post.type === 'broken') this.listener.onTrouble(post.message);
    if (post.type === 'open' || post.type === 'offer') {
      this.#setbacks = { failures: 0, refusals: 0, lags: 0 };
      this.listener.onOpen();
    }
    if (post.type === 'offer') this.listener.onCurrent();
  }

  /** @param {StreamEvent} event */
  #readSharedEvent(event) {
    const isSelected = this.selection.channelOf(event) !== undefined;
    // An event for `news` and `user-ann` may be restricted to Ann. Only the node knows whether this feed may have it.
    const hasOtherChannel = event.channels?.some((name) => !this.selection.includes(name));
    const mayBeRestricted = !this.#isOwner && hasOtherChannel && event.restricted !== false;
    if (isSelected && mayBeRestricted) return this.#loseTrack();
    // This presence list may be older than the one that the page has. A request of its own gets a new one.
    if (isSelected && isPresenceList(event) && this.position.isAheadOf(event.id)) return this.#loseTrack();
    // The node's own events only repeat the id before them, which may be a publisher's id in another channel.
    const hasOwnId = isSelected && event.type !== 'gap' && event.type !== 'clients';
    if (isUnknownId(event) && isNodeId(event.id)) this.position.id = event.id;
    else if (isNodeId(event.id) || hasOwnId) this.position.follow(event.id);
    if (isSelected) this.#deliver(event);
  }

  /** @param {Post & { type: 'failed' }} failure */
  #onSharedFailure(failure) {
    if (!blamesRequest(failure.status) && failure.status !== 204) return this.#onTrouble(failure);
    // The answer may be about another feed. A request of its own will tell, and the page hears only of that one.
    if (failure.status !== 204) this.#setbacks.refusals += 1;
    this.#rest(SHORT_PAUSE_MS * 2 ** this.#setbacks.failures);
  }

  // Requests of its own.

  #verify() {
    this.#connect({ id: '', purpose: 'verify' }, ({ type }) => {
      this.#machine.send(type === 'open' ? 'accepted' : 'rejected');
      this.#readBacklog();
    });
  }

  #catchUp() {
    const { id, replay } = this.position;
    const { options } = this.endpoint;
    const last = hasLast(options) ? options.last : undefined;
    if (replay) this.#connect({ id: '', purpose: 'replay' }, (report) => this.#readReplay(report, replay));
    else this.#connect({ id, last, purpose: 'read' }, (report) => this.#readOwn(report));
  }

  /**
   * @param {Omit<Query, 'keys'>} query
   * @param {(report: Report) => void} read
   */
  #connect(query, read) {
    const connection = new Connection(this.endpoint, { ...query, keys: this.selection.keys }, (report) => {
      if (report.type === 'open') this.#acceptedUntil = connection.acceptedUntil;
      read(report);
    });
    this.#connection = connection;
  }

  /** @param {Report} report */
  #readOwn(report) {
    if (report.type === 'failed' || report.type === 'broken') return this.#onOwnFailure(report);
    this.position.id = report.id;
    if (report.type === 'event') return this.#deliver(report.event);
    if (report.type === 'had' || report.type === 'current') this.position.noteStart(report.type, report.vector);
    this.listener.onMove();
    if (report.type === 'open') this.listener.onOpen();
    if (report.type === 'current') this.#onCaughtUp(report.vector);
  }

  /**
   * A stream without an id has old events only of runs. Those that the page had before its reload are passed on.
   * @param {Report} report
   * @param {Position} replay
   */
  #readReplay(report, replay) {
    if (report.type === 'current' || (report.type === 'failed' && report.status === 204)) {
      this.position.replay = null;
      return this.#machine.send('replayed');
    }
    if (report.type === 'failed' || report.type === 'broken') return this.#onOwnFailure(report);
    if (report.type === 'open') this.listener.onOpen();
    if (report.type !== 'event') return;
    const { event } = report;
    const isOld = event.identity && covers(this.position.seen, event.identity) && replay.add(event.identity);
    if (isOld || event.type === 'gap') this.listener.onEvent({ ...event, channel: this.selection.channelOf(event) });
  }

  /** @param {Vector} reached */
  #onCaughtUp(reached) {
    const offer = this.#backlog?.[0];
    raise(reached, this.position.seen);
    const isInStep = offer?.type === 'offer' && covers(reached, offer.vector);
    if (!isInStep && this.#setbacks.refusals >= REFUSALS_TO_LEAVE) this.#moveToNextGroup();
    this.#listedChannels.clear();
    this.#machine.send(isInStep ? 'inStep' : 'caughtUp');
    // Its own stream may have replaced the shared one, which has the same client id.
    if (this.endpoint.options.client) this.#group.wishSoon({ reopen: true });
    this.#readBacklog();
    this.listener.onCurrent();
  }

  /** The node accepts it alone, but not on the shared stream: the tokens differ, or the list is too long. */
  #moveToNextGroup() {
    if (this.#groupNames.length === 1) return;
    this.#groupNames.shift();
    this.#setbacks = { failures: 0, refusals: 0, lags: 0 };
    this.#group.leave(this);
    this.#group = Group.join(this.endpoint.platform, this.#groupNames[0], this);
  }

  /** If a pause has not helped, the offer may name events that no node knows any more. A new stream has a new one. */
  #lag() {
    if (this.#setbacks.lags > 0) this.#group.wishSoon({ reopen: true });
    this.#timeoutAfter(SHORT_PAUSE_MS * 2 ** this.#setbacks.lags);
    this.#setbacks.lags += 1;
  }

  /** @param {Report & { type: 'failed' | 'broken' }} failure */
  #onOwnFailure(failure) {
    if (failure.type === 'broken') return this.#onTrouble({ message: failure.message, status: 200 });
    if (failure.status === 204) return this.#finish();
    if (!failure.final) return this.#onTrouble(failure);
    this.#machine.send('stop');
    this.listener.onRefusal(Refusal.from(failure));
  }

  // Both ways.

  /** @param {StreamEvent} event */
  #deliver(event) {
    if (isUnknownId(event)) this.position.forgetSeen();
    if (event.type === 'token-expiring') return;
    const { names, patterns } = this.selection;
    const named = { ...event, channel: this.selection.channelOf(event) };
    if (isPresenceList(event)) this.#listedChannels.add(named.channel);
    const followsList = PRESENCE_CHANGES.includes(event.type) && this.#listedChannels.has(named.channel);
    if (!this.position.add(event.identity) && !followsList) return;
    const mayBeLast = event.reason && patterns.length === 0;
    this.listener.onMove();
    if (mayBeLast && names.length === 1) return this.#finish(named);
    if (mayBeLast) this.#machine.send('runEnded');
    this.listener.onEvent(named);
  }

  /** @param {FeedEvent} [end] */
  #finish(end) {
    this.#machine.send('stop');
    this.listener.onFinish(end);
  }

  /** @param {{ message: string, status: number, code?: string }} trouble */
  #onTrouble({ message, status, code }) {
    this.#rest(this.endpoint.pauseAfter(status, this.#setbacks.failures));
    this.listener.onTrouble(message, code);
  }

  /** @param {number} ms */
  #rest(ms) {
    this.#setbacks.failures += 1;
    this.#machine.send('failed');
    this.#timeoutAfter(ms);
  }

  /** @param {number} ms */
  #timeoutAfter(ms) {
    this.#timer.set(Math.min(ms, LONGEST_PAUSE_MS), () => this.#machine.send('timeout'));
  }
}

/** @param {StreamEvent} event */
function isPresenceList({ type, identity }) {
  return type === 'clients' && !identity;
}

/**
 * With whom a feed tries to share, in this order: all tabs of its user, its own page, feeds with the same channels.
 * @param {Endpoint} endpoint
 * @param {string[]} keys
 */
function groupNamesOf(endpoint, keys) {
  const { user = '', withCredentials = false } = endpoint.options;
  const site = endpoint.streamUrl([]); // has the client id, if there is one
  const scopes = [site, `${site} ${endpoint.platform.pageName}`, endpoint.streamUrl(keys)];
  // The number changes with the messages between tabs, as pages of two versions may be open at once.
  return scopes.map((scope) => JSON.stringify(['sse-cluster', 2, withCredentials, user, scope]));
}
