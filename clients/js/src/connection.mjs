import { EventParser } from './parser.mjs';
import { parseJson, Refusal } from './refusal.mjs';
import { Timer } from './timer.mjs';
import { isValueId } from './value_id.mjs';
import { parseVector } from './vector.mjs';
/** @import { Head, Receiver } from './browser.mjs' */
/** @import { Endpoint } from './endpoint.mjs' */
/** @import { StreamEvent } from './parser.mjs' */
/** @import { Vector } from './vector.mjs' */

const RESPONSE_TIMEOUT_MS = 20_000;
const DEFAULT_HEARTBEAT_MS = 25_000; // assumed if the node does not report its interval
const MIN_HEARTBEAT_MS = 1000; // nodes measure idle time in whole seconds
const SILENT_HEARTBEATS = 2.5;
const FIRST_BYTE_MS = 1000; // after this, a poll is tried in parallel with the stream
const HEAD_START_MS = 2000; // how much longer the stream may take after that poll's response
const POLL_WAIT_MS = 20_000;
const POLLING_MS = 300_000; // after this, streaming is tried again
const VALUES_POLL_MS = 1000; // the interval between polls for values, which return at once
const FRESH_TOKEN_MS = 500;
const CONNECTION_LIMIT_HINT =
  '. Over HTTP/1.1, a browser opens at most six connections to a host; if they are all in use, switch to HTTP/2';

/** @typedef {{ reset: boolean, values: Record<string, string | null>, last_event_id: string }} ValuePoll */

/**
 * The reports of a connection. Each report also has the `id` to resume from.
 * - `open`: the node has accepted the credentials.
 * - `had`, `current`: the node's comments with these names. `current` means that the connection has caught up.
 * - `values`: the response to a poll for values.
 * - `moved`: only the ID has changed.
 * - `broken`: the connection was open, and has ended.
 * - `failed`: the connection did not open, or (with status 204) all its channels have ended. `final` means that the
 *   node has rejected the request permanently.
 * @typedef {{ type: 'open' }
 *   | { type: 'event', event: StreamEvent }
 *   | { type: 'had' | 'current', vector: Vector }
 *   | { type: 'values', poll: ValuePoll }
 *   | { type: 'moved' }
 *   | { type: 'broken', message: string }
 *   | { type: 'failed', message: string, status: number, code?: string, final: boolean }} News
 * @typedef {News & { id: string }} Report
 */

/**
 * @typedef {object} Query
 * @property {string[]} keys
 * @property {string} id The last event ID. If it is empty, reading starts now, or at the beginning of a run.
 * @property {number} [last] The number of past events to start with if there is no ID.
 * @property {'read' | 'replay' | 'verify' | 'values' | 'verifyValues'} purpose A verification only reports `open` or
 *   `failed`.
 * @property {number} [pollMs] Unless it is 0, values are polled at this interval instead of streamed.
 */

/**
 * Reads from the node until the first failure, and never reconnects. It uses a stream, or polls if a proxy buffers the
 * stream. Every request has a timeout, so a silent connection counts as a failure.
 */
export class Connection {
  /** True until the token function has returned, and also if it has failed. */
  awaitsToken = true;
  #token = '';
  #tokenAt = 0;
  /** A rejected token has been replaced, and no poll has succeeded since. */
  #hasReplacedToken = false;
  #requestedAt = 0;
  #endpoint;
  #query;
  #listener;
  #id;
  #isOpen = false;
  #isClosed = false;
  /** True until a stream of values has delivered its `current` event. */
  #awaitsCurrent = false;
  #deadline;
  #fallback;
  #abortStream = () => {};
  #abortPoll = () => {};

  /**
   * @param {Endpoint} endpoint
   * @param {Query} query
   * @param {(report: Report) => void} listener It is not called after `close`.
   */
  constructor(endpoint, query, listener) {
    this.#endpoint = endpoint;
    this.#query = query;
    this.#listener = listener;
    this.#id = query.id;
    this.#deadline = new Timer(endpoint.platform);
    this.#fallback = new Timer(endpoint.platform);
    this.#start();
  }

  get isOverdue() {
    return this.#deadline.isOverdue;
  }

  /** The time until which the credentials are considered valid. Read it after the `open` report. */
  get acceptedUntil() {
    return this.#endpoint.acceptedUntil(this.#token, this.#requestedAt);
  }

  close() {
    this.#isClosed = true;
    this.#deadline.clear();
    this.#abortStream();
    this.#stopPolling();
  }

  get #readsValues() {
    return this.#query.purpose === 'values' || this.#query.purpose === 'verifyValues';
  }

  async #start() {
    this.awaitsToken = true;
    this.#expect(RESPONSE_TIMEOUT_MS, 'no token');
    try {
      this.#token = await this.#endpoint.token();
    } catch (error) {
      return this.#fail(new Refusal(0, messageOf(error)));
    }
    this.awaitsToken = false;
    this.#tokenAt = this.#endpoint.platform.now();
    this.#request(0);
  }

  /** @param {number} wait How long a poll waits for events. */
  #request(wait) {
    if (this.#isClosed) return;
    const { platform, route, options } = this.#endpoint;
    this.#requestedAt = platform.now();
    this.#expect(RESPONSE_TIMEOUT_MS + wait, 'no response', CONNECTION_LIMIT_HINT);
    if (this.#query.purpose === 'verify') return this.#verify();
    if (this.#query.purpose === 'verifyValues') return this.#verifyValues();
    // Long polling does not support client IDs.
    if (options.client) return this.#stream();
    const mustPoll = this.#query.pollMs || platform.now() < route.pollUntil;
    if (mustPoll) return this.#poll(wait, (head, body) => this.#readPoll(head, body));
    this.#stream();
    this.#fallback.set(FIRST_BYTE_MS, () => this.#tryPolling());
  }

  #verify() {
    /** @param {Head} head */
    const onHead = (head) => (isStream(head) ? this.#open() : this.#onUnusableResponse(head, ''));
    const url = this.#endpoint.streamUrl(this.#query.keys);
    const receiver = { onHead, onEnd: () => this.#onUnusableResponse(undefined, '') };
    this.#abortStream = this.#endpoint.request(url, { token: this.#token, method: 'HEAD' }, receiver);
  }

  #verifyValues() {
    /** @type {Receiver['onEnd']} */
    const onEnd = (head, error) => {
      if (head?.status === 200) return this.#open();
      if (!head || !isFinal(head)) return this.#onUnusableResponse(head, '', error);
      // The response to HEAD has no body, so repeat the request with GET to learn the reason for the rejection.
      this.#poll(0, (next, body) =>
        this.#parsePoll(next, body) ? this.#open() : this.#onUnusableResponse(next, body),
      );
    };
    const url = this.#endpoint.pollUrl('values', this.#query.keys);
    this.#abortStream = this.#endpoint.request(url, { token: this.#token, method: 'HEAD' }, { onEnd });
  }

  #stream() {
    const parser = new EventParser({ lastId: this.#id });
    const url = this.#completed(this.#endpoint.streamUrl(this.#query.keys));
    const init = { token: this.#token, headers: { Accept: 'text/event-stream' } };
    if (this.#readsValues) url.searchParams.set('latest', 'true');
    this.#awaitsCurrent = this.#readsValues;
    let refusal = '';
    this.#abortStream = this.#endpoint.request(url, init, {
      onHead: ({ headers }) => {
        // If a proxy forwards only the headers, polling continues from this ID. A replay must keep its empty ID,
        // because that is what makes the node send runs from their beginning.
        if (this.#query.purpose === 'read') this.#id ||= headers.get('Last-Event-ID') ?? '';
        if (this.#readsValues && headers.get('Last-Event-ID')) this.#failAsTooOld();
      },
      onText: (text, head) => {
        if (!this.#isOpen) refusal += text;
        if (isStream(head)) this.#readStream(parser, text, head);
      },
      // A stream may break right after one of its runs has ended. Only a 204 confirms that all runs have ended.
      onEnd: (head, error) => (parser.behindEnd ? this.#request(0) : this.#onUnusableResponse(head, refusal, error)),
    });
  }

  /**
   * @param {EventParser} parser
   * @param {string} text
   * @param {Head} head
   */
  #readStream(parser, text, head) {
    this.#stopPolling();
    this.#expect(SILENT_HEARTBEATS * heartbeatOf(head), 'no heartbeat');
    /** @type {(word: string, value: string) => void} */
    const onNote = (word, value) => {
      if (this.#readsValues) return this.#checkValueId(value);
      this.#id = parser.lastId || this.#id;
      if (word === 'had' || word === 'current') return this.#report({ type: word, vector: parseVector(value) });
      // A node that is temporarily unavailable also responds with 200, but sends no ID. The stream therefore counts as
      // open only once an `id:` line arrives.
      this.#id ||= value;
      this.#open();
    };
    parser.feed(text, (event) => this.#reportEvent(event), onNote);
    this.#endpoint.route.retry = parser.retry ?? this.#endpoint.route.retry;
    this.#moveTo(parser.lastId);
    // A proxy may forward only full buffers, and so withhold the end of a snapshot.
    if (this.#awaitsCurrent && !this.#isClosed) this.#fallback.set(FIRST_BYTE_MS, () => this.#tryPolling());
  }

  /**
   * Detects an older node, which ignores `latest` and serves an ordinary stream that begins with an ordinary ID.
   * @param {string} id
   */
  #checkValueId(id) {
    if (isValueId(id)) this.#open();
    else if (id) this.#failAsTooOld();
  }

  /** The failure is temporary, because behind a load balancer the next request may reach a newer node. */
  #failAsTooOld() {
    const message = 'this node has no channel group with "latest": true, or is too old to store current values';
    this.#fail(new Refusal(200, message));
  }

  /**
   * Polls to test whether a proxy buffers the stream. If the network is merely slow, the stream starts before or soon
   * after the response, and the poll is discarded.
   */
  #tryPolling() {
    const { platform, route } = this.#endpoint;
    if (route.scout) return this.#pollOnce();
    route.scout = this;
    this.#poll(0, (head, body) => {
      if (!this.#parsePoll(head, body)) return;
      this.#fallback.set(HEAD_START_MS, () => {
        this.#abortStream();
        this.#stopPolling();
        route.pollUntil = platform.now() + POLLING_MS;
        this.#readPoll(head, body);
      });
    });
  }

  /**
   * Closes the stream and polls, while another connection (`route.scout`) tests for a buffering proxy. If all
   * connections kept their streams open, six of them would leave the browser no connection for a poll.
   */
  #pollOnce() {
    this.#abortStream();
    this.#poll(0, (head, body) => (this.#parsePoll(head, body) ? this.#readPoll(head, body) : this.#stream()));
  }

  #stopPolling() {
    const { route } = this.#endpoint;
    if (route.scout === this) route.scout = undefined;
    this.#fallback.clear();
    this.#abortPoll();
  }

  /**
   * @param {number} wait
   * @param {(head: Head | undefined, body: string) => void} onResponse
   */
  #poll(wait, onResponse) {
    const url = this.#completed(this.#endpoint.pollUrl(this.#readsValues ? 'values' : 'events', this.#query.keys));
    if (wait > 0) url.searchParams.set('wait', `${wait}ms`);
    let body = '';
    const init = { token: this.#token };
    this.#abortPoll = this.#endpoint.request(url, init, {
      onText: (text) => {
        body += text;
        // A single response contains all values, so it can take long. Restart the timeout with each chunk.
        if (this.#readsValues) this.#expect(RESPONSE_TIMEOUT_MS, 'no response');
      },
      onEnd: (head) => onResponse(head, body),
    });
  }

  /**
   * @param {Head | undefined} head
   * @param {string} body
   */
  #readPoll(head, body) {
    const poll = this.#parsePoll(head, body);
    if (!poll) return this.#onUnusableResponse(head, body);
    this.#hasReplacedToken = false;
    this.#open();
    if (this.#readsValues) return this.#readValuePoll(poll);
    if (poll.had) this.#report({ type: 'had', vector: parseVector(poll.had) });
    for (const { id = this.#id, event: type, ended: reason, identity, ...rest } of poll.events) {
      this.#reportEvent({ ...rest, id, type, reason, identity: identity && parseVector(identity) });
    }
    this.#moveTo(poll.last_event_id);
    const isCurrent = poll.current !== undefined && !poll.events.at(-1)?.ended;
    if (isCurrent) this.#report({ type: 'current', vector: parseVector(poll.current) });
    this.#request(isCurrent ? POLL_WAIT_MS : 0);
  }

  /** @param {ValuePoll} poll */
  #readValuePoll(poll) {
    this.#id = poll.last_event_id;
    this.#deadline.set(this.#query.pollMs || VALUES_POLL_MS, () => this.#request(0));
    this.#report({ type: 'values', poll });
  }

  /**
   * Returns undefined for a rejection, and for the response of an older node, which does not name the channels of its
   * events.
   * @param {Head | undefined} head
   * @param {string} body
   */
  #parsePoll(head, body) {
    const poll = head?.status === 200 ? parseJson(body) : undefined;
    return poll?.[this.#readsValues ? 'values' : 'had'] === undefined ? undefined : poll;
  }

  /** @param {URL} url */
  #completed(url) {
    const { last } = this.#query;
    const flags = this.#readsValues ? [] : ['names', 'identities', 'restrictions'];
    for (const flag of flags) url.searchParams.set(flag, 'true');
    if (this.#id) url.searchParams.set('last_event_id', this.#id);
    else if (last !== undefined) url.searchParams.set('last', String(last));
    return url;
  }

  /**
   * @param {number} ms
   * @param {string} lack
   */
  #expect(ms, lack, hint = '') {
    this.#deadline.set(ms, () => this.#fail(new Refusal(0, `${lack} for ${ms / 1000} s${hint}`)));
  }

  #open() {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.#report({ type: 'open' });
  }

  /** @param {string} id */
  #moveTo(id) {
    if (!id || id === this.#id) return;
    this.#id = id;
    this.#report({ type: 'moved' });
  }

  /** @param {StreamEvent} event */
  #reportEvent(event) {
    this.#id = event.id;
    if (event.type === 'current') this.#awaitsCurrent = false;
    this.#report({ type: 'event', event });
  }

  /** @param {News} news */
  #report(news) {
    if (!this.#isClosed) this.#listener({ ...news, id: this.#id });
  }

  /**
   * Handles a request that has ended without a usable response.
   * @param {Head | undefined} head
   * @param {string} body
   * @param {Error} [error]
   */
  #onUnusableResponse(head, body, error) {
    if (!head) return this.#fail(new Refusal(0, withoutToken(error?.message ?? 'no response', this.#token)));
    if (head.status === 401 && this.#mayReplaceToken()) return this.#replaceToken();
    if (this.#readsValues && head.status === 404 && isFinal(head)) return this.#failAsTooOld();
    if (head.status !== 200) return this.#fail(Refusal.of(head.status, body), isFinal(head));
    if (this.#isOpen) return this.#fail(new Refusal(200, 'the stream has ended'));
    if (!isStream(head)) return this.#fail(new Refusal(0, 'the response is not an event stream'));
    this.#fail(new Refusal(200, body.match(/^: (.+)/)?.[1] ?? 'the stream has ended'));
  }

  /** A token can expire between two polls or while the page hangs, because only open streams receive a warning. */
  #mayReplaceToken() {
    const { platform, options } = this.#endpoint;
    const isFresh = platform.now() < this.#tokenAt + FRESH_TOKEN_MS;
    return typeof options.token === 'function' && !isFresh && !this.#hasReplacedToken;
  }

  #replaceToken() {
    this.#hasReplacedToken = true;
    this.#stopPolling();
    this.#start();
  }

  /** @param {Refusal} refusal */
  #fail({ status, message, code }, final = false) {
    if (this.#isClosed) return;
    this.close();
    if (this.#isOpen && status !== 204) this.#listener({ type: 'broken', message, id: this.#id });
    else this.#listener({ type: 'failed', message, status, code, final, id: this.#id });
  }
}

/**
 * True if the status means that the request itself is wrong, as opposed to a temporary condition.
 * @param {number} status
 */
export function blamesRequest(status) {
  return status >= 400 && status < 500 && status !== 408 && status !== 429;
}

/** @param {any} error A value that one of the application's callbacks has thrown. */
export function messageOf(error) {
  return String(error?.message ?? error);
}

/**
 * `fetch` quotes a header value that it rejects, such as a token that contains a line break.
 * @param {string} message
 * @param {string} token
 */
function withoutToken(message, token) {
  return token ? message.replaceAll(`Bearer ${token}`.trim(), 'Bearer ***') : message;
}

/**
 * Only a rejection from the node itself is permanent. A proxy may return 404 or 521 while the node restarts.
 * @param {Head} head
 */
function isFinal({ status, headers }) {
  return blamesRequest(status) && /^application\/problem\+json\b/.test(headers.get('Content-Type') ?? '');
}

/** @param {Head} head */
function isStream({ status, headers }) {
  return status === 200 && /^text\/event-stream\b/.test(headers.get('Content-Type') ?? '');
}

/** @param {Head} head */
function heartbeatOf({ headers }) {
  const interval = headers.get('Heartbeat-Interval');
  return interval === '0' ? Infinity : Math.max(Number(interval) || DEFAULT_HEARTBEAT_MS, MIN_HEARTBEAT_MS);
}
