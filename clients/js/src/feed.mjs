import { blamesRequest, Connection } from './connection.mjs';
import { MAX_BACKOFF_MS, SHORT_BACKOFF_MS } from './endpoint.mjs';
import { Group } from './group.mjs';
import { hasLast } from './options.mjs';
import { idBeforeHole, isNodeId, isUnknownId, precedes } from './position.mjs';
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
const MAX_BACKLOG = 10_000;
const REFUSALS_TO_LEAVE = 2;
const PRESENCE_CHANGES = ['client-joined', 'client-left'];

/**
 * @typedef {StreamEvent & { channel?: string }} FeedEvent
 * @typedef {object} FeedListener
 * @property {() => void} onOpen
 * @property {(event: FeedEvent) => void} onEvent
 * @property {() => void} onMove The position has changed, and should be saved.
 * @property {() => void} onCurrent The feed has caught up.
 * @property {(message: string, code?: string) => void} onTrouble A request has failed, and the feed will retry.
 * @property {(end?: FeedEvent) => void} onFinish All its channels have ended.
 * @property {(refusal: Refusal) => void} onRefusal The node has rejected the subscription permanently.
 */

/**
 * Delivers the events of one subscription, once each and in order. Its states are in `STATES.feed`.
 *
 * Example: a feed is at event 3, and the leader offers the shared stream at event 7. The feed reads events 4 to 9 with
 * its own request, and meanwhile buffers events 8 to 10 from the shared stream. It has now reached the offer, so no
 * event is missing. It drops the buffered events 8 and 9 as duplicates, and continues with 10.
 */
export class Feed {
  #machine = new Machine(STATES.feed, 'stopped', (state) => this.#enter(state));
  #groupNames;
  #group;
  /** @type {Connection | null} */
  #connection = null;
  #timer;
  /**
   * The buffered posts from the leader, or null if the feed is not following the leader. In `catchingUp`, the first
   * post is the offer.
   * @type {Post[] | null}
   */
  #backlog = null;
  /** Whether the shared stream was opened with this feed's own credentials. */
  #isOwner = false;
  #acceptedUntil = 0;
  /** The ID of the last published event that the feed has delivered. */
  #deliveredId = '';
  /** The ID up to which the feed has read the shared stream. */
  #sharedId = '';
  /**
   * The channels whose presence list came from the current stream. If that stream comes from another relay node, the
   * feed cannot determine whether the list is older than its position. It therefore delivers the joins and leaves that
   * follow the list even if they are duplicates.
   * @type {Set<string | undefined>}
   */
  #listedChannels = new Set();
  /** These counters are reset when the feed joins the shared stream. */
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
    // Once the shared stream uses this client ID, the node may reject a second request for the past events.
    if (this.position.replay || (options.client && hasLast(options))) return true;
    // If no other feed has a token, the shared stream would switch to this feed's token. The other feeds would then
    // depend on a token function that may be waiting for a login.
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
   * @param {boolean} isNext False if an earlier post was missed.
   */
  receive(post, isNext) {
    const { keys } = this.selection;
    const isListed = 'keys' in post && keys.every((key) => post.keys.includes(key));
    if (post.type === 'offer' && isListed) this.#placeClient(post.id, post.vector);
    if (!this.wantsToShare) return;
    if (post.type === 'failed' && keys.some((key) => post.suspects.includes(key))) return this.#onSharedFailure(post);
    if (!isNext || ('keys' in post && !isListed) || this.#backlog?.length === MAX_BACKLOG) this.#loseTrack();
    this.#backlog?.push(post);
    if (isListed && this.#machine.is('waiting')) this.#tryToJoin(post);
    this.#readBacklog();
  }

  #loseTrack() {
    this.#backlog = null;
    this.#machine.send('outOfStep');
  }

  /**
   * Starts a new feed at the offer, because the node may reject a second request with the same client ID while the
   * shared stream is open.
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
    this.#sharedId = post.id;
    this.#machine.send(isInStep ? 'inStep' : 'offered');
    // Only a new stream sends the presence list.
    if (isInStep && post.type === 'offer' && this.endpoint.options.presence) this.#group.wishSoon({ reopen: true });
  }

  /**
   * True if the shared stream continues exactly as the feed's own stream would, so there is nothing to catch up with.
   * That is the case if the stream opens at the feed's ID, or if both start at the present. For an offer, it is the
   * case after `#placeClient`.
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
   * A subscription must not receive events through another subscription's credentials until the node has accepted its
   * own.
   * @param {Post} post
   */
  #needsVerifying(post) {
    if (this.#isOwner || this.endpoint.platform.now() < this.#acceptedUntil) return false;
    return this.#acceptedUntil === 0 || (post.type === 'event' && this.selection.channelOf(post.event) !== undefined);
  }

  /** @param {Post} post */
  #readPost(post) {
    if (this.#disagreesWith(post)) {
      // The leader makes no offer on a stream that had a gap.
      if (post.type === 'event' && post.event.type === 'gap') this.#group.wishSoon({ reopen: true });
      return this.#loseTrack();
    }
    this.#sharedId = post.id;
    if (post.type === 'event') return this.#readSharedEvent(post.event);
    // The feed is ahead of a shared stream that has caught up. Either the stream's node lags, or the event log has lost
    // events that only this feed received. The feed's own request determines which.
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

  /**
   * Whether a hole in the event log needs a gap depends on the reader's position, so a feed that is ahead of the shared
   * stream cannot rely on that stream. True if the post skips an event that the feed has delivered, which may have been
   * lost since, or reports a hole that the feed may have passed.
   * @param {Post} post
   */
  #disagreesWith(post) {
    if (precedes(this.#sharedId, this.#deliveredId) && precedes(this.#deliveredId, post.id)) return true;
    if (post.type !== 'event' || this.selection.channelOf(post.event) === undefined) return false;
    return this.position.isAheadOf(idBeforeHole(post.event));
  }

  /** @param {StreamEvent} event */
  #readSharedEvent(event) {
    const isSelected = this.selection.channelOf(event) !== undefined;
    // An event for `news` and `user-ann` may be restricted to Ann. Only the node knows if this feed may receive it.
    const hasOtherChannel = event.channels?.some((name) => !this.selection.includes(name));
    const mayBeRestricted = !this.#isOwner && hasOtherChannel && event.restricted !== false;
    if (isSelected && mayBeRestricted) return this.#loseTrack();
    // This presence list may be older than the one that the page has, so the feed requests a new one itself.
    if (isSelected && isPresenceList(event) && this.position.isAheadOf(event.id)) return this.#loseTrack();
    // Events that the node generates repeat the previous ID, which may be a publisher's ID from another channel.
    const hasOwnId = isSelected && event.type !== 'gap' && event.type !== 'clients';
    if (isUnknownId(event) && isNodeId(event.id)) this.position.id = event.id;
    else if (isNodeId(event.id) || hasOwnId) this.position.follow(event.id);
    if (isSelected) this.#deliver(event);
  }

  /** @param {Post & { type: 'failed' }} failure */
  #onSharedFailure(failure) {
    if (!blamesRequest(failure.status) && failure.status !== 204) return this.#onTrouble(failure);
    // The rejection may concern another feed. This feed retries with its own request, and reports only that result.
    if (failure.status !== 204) this.#setbacks.refusals += 1;
    this.#rest(SHORT_BACKOFF_MS * 2 ** this.#setbacks.failures);
  }

  // The feed's own requests.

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
   * A stream without an ID sends past events only for runs. This method delivers the events that the page had received
   * before it was reloaded.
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
    // The feed's own stream may have replaced the shared stream, which has the same client ID.
    if (this.endpoint.options.client) this.#group.wishSoon({ reopen: true });
    this.#readBacklog();
    this.listener.onCurrent();
  }

  /**
   * Used when the node accepts the feed alone but not on the shared stream, because the tokens differ or there are too
   * many channels.
   */
  #moveToNextGroup() {
    if (this.#groupNames.length === 1) return;
    this.#groupNames.shift();
    this.#setbacks = { failures: 0, refusals: 0, lags: 0 };
    this.#group.leave(this);
    this.#group = Group.join(this.endpoint.platform, this.#groupNames[0], this);
  }

  /**
   * Waits for the feed's node to catch up with the leader's offer. If an earlier wait has not helped, the offer may
   * name events that no node has any more, so the leader is asked to reopen the stream and make a new offer.
   */
  #lag() {
    if (this.#setbacks.lags > 0) this.#group.wishSoon({ reopen: true });
    this.#timeoutAfter(SHORT_BACKOFF_MS * 2 ** this.#setbacks.lags);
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

  // Common to the shared stream and own requests.

  /** @param {StreamEvent} event */
  #deliver(event) {
    if (isUnknownId(event)) this.position.forgetSeen();
    if (event.type === 'token-expiring') return;
    const { names, patterns } = this.selection;
    const named = { ...event, channel: this.selection.channelOf(event) };
    if (isPresenceList(event)) this.#listedChannels.add(named.channel);
    const followsList = PRESENCE_CHANGES.includes(event.type) && this.#listedChannels.has(named.channel);
    if (!this.position.add(event.identity) && !followsList) return;
    if (event.identity) this.#deliveredId = event.id;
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
    this.#rest(this.endpoint.backoffAfter(status, this.#setbacks.failures));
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
    this.#timer.set(Math.min(ms, MAX_BACKOFF_MS), () => this.#machine.send('timeout'));
  }
}

/** @param {StreamEvent} event */
function isPresenceList({ type, identity }) {
  return type === 'clients' && !identity;
}

/**
 * Returns the groups that a feed tries to join, in order: all tabs of its user, its own page, and the feeds with the
 * same channels.
 * @param {Endpoint} endpoint
 * @param {string[]} keys
 */
function groupNamesOf(endpoint, keys) {
  const { user = '', withCredentials = false } = endpoint.options;
  const site = endpoint.streamUrl([]); // includes the client ID, if there is one
  const scopes = [site, `${site} ${endpoint.platform.pageName}`, endpoint.streamUrl(keys)];
  // The number is the version of the messages between tabs, because pages of two releases may be open at once.
  return scopes.map((scope) => JSON.stringify(['sse-cluster', 2, withCredentials, user, scope]));
}
