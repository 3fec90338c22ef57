/* One event stream for a whole page, and for all tabs of a site.
 *
 *   import { subscribe } from 'http://127.0.0.1:8080/events.js';
 *
 *   const news = subscribe('news');
 *   news.onmessage = (event) => console.log(event.data);
 *   news.ongap = (event) => console.warn('events were missed:', event.data);
 */
import { Feed } from './feed.mjs';

const kLoadAgain = 500;
const kMostLoadAgain = 30_000;

/** Subscribes to a channel, to a pattern `{ match: 'news/*' }`, or to a list of these. What it returns reads like an
 *  EventSource: `readyState`, `close()`, `addEventListener`, and for each event a callback called `on` and its name, as
 *  `onopen`, `onmessage`, `ongap` and `ontick`. An event has its `channel`. `onerror` is told why in `event.message`.
 *  `onend` is told `event.reason` when a channel ends: done, lost or stopped. A publisher's own event `end` has no
 *  reason. `finished` is a promise of the last reason, or of "closed". A page that is loaded anew goes on where it was.
 *  Options:
 *
 *  load             fetches the state of the page. Events wait for it, and it is called again after a gap. If it
 *                   returns `{ lastEventId }`, events begin after that id
 *  resume           false: a page that is loaded anew starts as a new tab does, so a growing channel at its beginning
 *  token            sent as `Authorization: Bearer`. A function that returns a token, or a promise of one, is called
 *                   for each connection, and again at `token-expiring`: the stream goes on by the new one
 *  user             whose tab it is, where one browser has several users: each user has a stream
 *  client           the client id that targeted events are for; with one channel, which then has a stream of its own
 *  presence         true: the events `clients`, `client-joined` and `client-left` tell who is there
 *  withCredentials  sends cookies to a node of another origin
 *  node             address of the node, if this module comes from elsewhere */
export function subscribe(channels, options) {
  return new Subscription([channels].flat(), options);
}

/** What the page sees. It holds events back while the page loads its state. */
class Subscription extends EventTarget {
  readyState = 0;
  finished;
  #settle;
  #feed;
  #load;
  #held = null; // events that wait for `load`
  #round = null; // of `load`: { begun, timer }
  #loads = 0; // since the last event
  #loadedId = ''; // as `load` has returned it last
  #reason = 'unknown';

  constructor(channels, { load, resume = true, ...options } = {}) {
    super();
    this.finished = new Promise((resolve, reject) => (this.#settle = { resolve, reject }));
    this.finished.catch(() => {}); // few pages wait for it
    this.#load = load;
    if (load) [this.#held, this.#round] = [[], {}];
    const reader = {
      event: (event) => (this.#held ? this.#held.push(event) : this.#take(event)),
      state: (state, message) => this.#become(state, message),
      current: () => this.#round && !this.#round.begun && this.#loadNow(this.#round),
      refused: (error) => this.#fail(error),
    };
    this.#feed = new Feed(channels, { ...options, resume: resume && !load }, reader);
  }

  get lastEventId() {
    return this.#feed.cursor;
  }

  close() {
    this.#feed.forget();
    this.#end();
    this.#settle.resolve('closed');
  }

  #end() {
    this.readyState = 2;
    clearTimeout(this.#round?.timer);
    this.#round = this.#held = null;
    this.#feed.close();
  }

  #fail(error) {
    this.#end();
    this.#settle.reject(error);
    this.#fire('error', { message: error.message });
  }

  /** An event with `last` is the subscription's last one. */
  #take(event) {
    this.#reason = event.reason ?? this.#reason;
    const untold = event.last && this.#reason === 'unknown';
    if (event.last) {
      this.#settle.resolve(this.#reason);
      this.close();
    }
    if (untold) this.#fire('end', { id: this.lastEventId, reason: this.#reason });
    if (event.type) this.#fire(event.type, event);
    if (event.type === 'gap' && this.#load && this.readyState !== 2) this.#loadAgain();
    else if (event.identity) this.#loads = 0;
  }

  async #loadNow(round) {
    round.begun = true;
    this.#held = this.#held.filter(({ type }) => type !== 'gap'); // the state will have what they lack
    let id;
    try {
      id = (await this.#load())?.lastEventId;
    } catch (error) {
      if (this.#round !== round) return;
      this.#loadAgain();
      return this.#fire('error', { message: `load: ${error?.message ?? error}` });
    }
    if (this.#round !== round) return;
    const held = this.#held;
    this.#round = this.#held = null;
    // The same id again has just brought a gap. The state has not changed since, so it has none of the held events.
    if (id && id !== this.#loadedId) return this.#feed.startAt((this.#loadedId = id));
    for (const event of held) if (!this.#held && this.readyState !== 2) this.#take(event);
  }

  #loadAgain() {
    const wait = this.#loads && Math.min(kMostLoadAgain, kLoadAgain * 2 ** (this.#loads - 1));
    this.#loads += 1;
    this.#held = [];
    const round = (this.#round = { begun: true });
    round.timer = setTimeout(() => {
      [this.#held, round.begun] = [[], false];
      this.#feed.startAt('');
    }, wait);
  }

  #become(state, message) {
    const opened = state === 1 && this.readyState !== 1;
    this.readyState = state;
    if (opened || state === 0) this.#fire(opened ? 'open' : 'error', { message });
  }

  #fire(type, { id, data, channel, message, reason }) {
    const event = new MessageEvent(type, { data, lastEventId: id, origin: this.#feed.node.origin });
    if (channel) event.channel = channel;
    if (message) event.message = message;
    if (reason) event.reason = reason;
    this.addEventListener(type, this[`on${type.replaceAll('-', '')}`] ?? null, { once: true });
    this.dispatchEvent(event);
  }
}
