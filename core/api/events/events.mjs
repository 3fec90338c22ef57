/* One event stream for all tabs of a site: over HTTP/1.1 a browser opens no more than six connections to a host.
 *
 *   import { subscribe } from 'http://127.0.0.1:8080/events.js';
 *
 *   const news = subscribe('news');
 *   news.onmessage = (event) => console.log(event.data);
 *   news.ongap = (event) => console.warn('events were missed:', event.data);
 */
import { EventParser, follow, pause, readAll, streamOf } from './reader.mjs';

const kKeptEvents = 1000;
const kKeptText = 1_000_000;
const kPatience = 5000;

/** Subscribes to a channel, or to a list of them. What it returns reads like an EventSource: `readyState`, `close()`,
 *  `addEventListener`, and for each event a callback called `on` and its name, as `onopen`, `onmessage`, `ongap` and
 *  `ontick`. `onerror` is told why in `event.message`. `onend` is told `event.reason` when a channel ends: done, lost
 *  or stopped. A publisher's own event `end` has no reason. A page that is loaded anew goes on where it was. Options:
 *
 *  resume           false: a page that is loaded anew starts as a new tab does, so a growing channel at its beginning
 *  token            sent as `Authorization: Bearer`. A function that returns a token, or a promise of one, is called
 *                   for each connection, and again at `token-expiring`: the stream goes on by the new one
 *  user             whose tab it is, where one browser has several users: each user has a stream
 *  client           the client id that targeted events are for; with one channel
 *  withCredentials  sends cookies to a node of another origin
 *  node             address of the node, if this module comes from elsewhere */
export function subscribe(channels, options) {
  return new Subscription([...new Set([channels].flat())].sort(), options);
}

/** A tab's share of the stream. The tab that holds the lock reads it and passes on what comes; when that tab goes, the
 *  next one gets the lock and reads on. Each entry names the id that it comes `after`, so a tab sees by itself that it
 *  lacks one or had it already, and asks. */
class Subscription extends EventTarget {
  readyState = 0;
  #channels;
  #options;
  #node;
  #url;
  #name;
  #bus;
  #me = Math.random().toString(36).slice(2);
  #over = new AbortController();
  #turn = this.#over;
  #leads = false;
  #asked = 0;
  #renewed = 0;
  #log = [];
  #size = 0;
  #hadEnd = false;
  #alone = null; // while a new tab reads by itself: how to stop that, and the newest id of the reading tab

  constructor(channels, { node = '.', resume = true, ...options } = {}) {
    super();
    const { client } = options;
    const names = channels.map(encodeURIComponent);
    const own = client && `channel/${names}/client/${encodeURIComponent(client)}`;
    const path = own || `subscribe?channel=${names.join('&channel=')}`;
    [this.#channels, this.#options, this.#node] = [channels, options, new URL(node, import.meta.url)];
    this.#url = new URL(path, this.#node);
    this.#name = `sse-cluster ${options.user ?? ''} ${this.#url}`;
    this.lastEventId = (resume && stored((ids) => ids.getItem(this.#name))) || '';
    this.#join();
  }

  close() {
    this.#end();
    stored((ids) => ids.removeItem(this.#name));
  }

  #end() {
    this.readyState = 2;
    this.#over.abort();
    this.#turn.abort();
    this.#alone?.stop.abort();
    this.#bus?.close();
    clearTimeout(this.#asked);
  }

  async #join() {
    const { signal } = this.#over;
    // Of plain HTTP only localhost has locks. Elsewhere each tab has a stream of its own.
    let locks = globalThis.navigator?.locks;
    if (locks) {
      this.#bus = new BroadcastChannel(this.#name);
      this.#bus.onmessage = ({ data }) => this.#hear(data);
      globalThis.document?.addEventListener('visibilitychange', () => this.#ask(), { signal });
    }
    // A page that the browser keeps for its "back" button lets another tab read.
    globalThis.addEventListener?.('pagehide', () => this.#turn.abort('away'), { signal });
    for (let steal = false; this.readyState !== 2;) {
      const turn = (this.#turn = new AbortController());
      const how = steal ? { steal } : { signal: turn.signal };
      const lead = () => this.#lead(turn.signal);
      this.#ask();
      await (locks ? locks.request(this.#name, how, lead) : lead()).catch(({ name }) => {
        if (name && name !== 'AbortError') locks = null; // as a sandbox does not allow them
      });
      this.#leads = false;
      const { reason } = turn.signal;
      turn.abort(); // another tab may have taken the lock away, and this one reads still
      steal = reason === 'steal';
      if (reason === 'away') await new Promise((back) => addEventListener('pageshow', back, { once: true, signal }));
    }
  }

  async #lead(signal) {
    await this.#alone?.answered;
    this.#alone?.stop.abort();
    this.#leads = true;
    clearTimeout(this.#asked);
    const pass = (event) => {
      if (signal.aborted) return;
      const entry = { after: this.lastEventId, ...event };
      this.#bus?.postMessage({ entries: [entry] });
      this.#take(entry);
    };
    const tell = (state, wait, problem) => {
      if (state === 'connecting' || signal.aborted) return;
      const told = { state: Number(state === 'open'), message: problem?.message ?? state };
      this.#bus?.postMessage(told);
      this.#become(told);
    };
    const over = await follow({
      parser: new EventParser({ lastId: this.lastEventId }),
      signal,
      single: this.#channels.length === 1,
      ask: (id) => this.#request(id, signal),
      tell,
      each: (event) => (event.type === 'token-expiring' ? this.#renew(event) : pass(event)),
      moved: (id) => id !== this.lastEventId && pass({ id }),
    }).catch((error) => {
      this.#end();
      this.#fire('error', { message: error.message });
    });
    if (!over || signal.aborted) return;
    this.close();
    if (!this.#hadEnd) this.#fire('end', { id: this.lastEventId, reason: 'unknown' });
  }

  /** A new tab starts at `id`, where the reading tab is. But a channel that grows is read from its beginning: by a
   *  stream of this tab's own, until that has come as far as the shared one. */
  async #catchUp(id) {
    const stop = new AbortController();
    const { signal } = stop;
    const answered = streamOf(this.#request('', signal, true)).catch(() => null);
    const alone = (this.#alone = { stop, id, answered });
    signal.addEventListener('abort', () => (this.#alone = null));
    const patience = setTimeout(() => stop.abort(), kPatience);
    const body = (await answered)?.body;
    clearTimeout(patience);
    const parser = new EventParser();
    const take = (event) => {
      if (signal.aborted || event.type === 'token-expiring') return;
      this.#take({ after: this.lastEventId, ...event });
      if (event.id === alone.id) stop.abort();
    };
    if (body) await readAll(body, (text) => parser.feed(text, take));
    else this.lastEventId = id;
    // A node that is full ends the stream at once.
    if (!this.lastEventId && !signal.aborted) await pause(parser.retry ?? kPatience, signal);
    stop.abort();
    if (this.readyState !== 2) this.#ask();
  }

  async #request(id, signal, growing = false) {
    const url = new URL(this.#url);
    if (id) url.searchParams.set('last_event_id', id);
    if (growing) url.searchParams.set('growing', 'true');
    return this.#fetch(url, { signal, cache: 'no-store' }, { Accept: 'text/event-stream' });
  }

  async #fetch(url, how, headers) {
    const { token, withCredentials } = this.#options;
    const text = typeof token === 'function' ? await token() : token;
    if (text) headers.Authorization = `Bearer ${text}`;
    return fetch(url, { credentials: withCredentials ? 'include' : 'same-origin', headers, ...how });
  }

  /** Where this fails, or tokens live too short to be renewed, the stream ends with its token and is opened again by a
   *  new one. */
  #renew(event) {
    this.#fire(event.type, event);
    const since = Date.now() - this.#renewed;
    if (typeof this.#options.token !== 'function' || since < 500 * JSON.parse(event.data).expires_in) return;
    this.#renewed = Date.now();
    const how = { method: 'POST', body: event.data };
    this.#fetch(new URL('auth/renew', this.#node), how, { 'Content-Type': 'application/json' }).catch(() => {});
  }

  /** Asks the reading tab for what came after the last id. A tab that is frozen, as phones do it, does not answer: then
   *  one that can be seen takes over. */
  #ask() {
    if (this.#leads || this.#alone || !this.#bus) return;
    clearTimeout(this.#asked);
    this.#asked = setTimeout(() => {
      this.#asked = 0;
      if (!globalThis.document?.hidden) this.#turn.abort('steal');
    }, kPatience);
    this.#bus.postMessage({ from: this.#me, after: this.lastEventId });
  }

  #answer(to, after, late) {
    if (!this.#leads) return;
    const known = !after || after === this.lastEventId;
    const at = known ? this.#log.length : this.#log.findLastIndex((entry) => entry.after === after);
    // The other tab may have had an event already that this one is about to read.
    if (at < 0 && !late) return setTimeout(() => this.#answer(to, after, true), 1000);
    const entries = at < 0 ? [...this.#gaps(after), ...this.#log] : this.#log.slice(at);
    this.#bus.postMessage({ to, entries, id: this.lastEventId, state: this.readyState || undefined });
  }

  /** As a node answers an id that it does not know: a gap on every channel, then all that is kept. */
  #gaps(last_event_id) {
    const [first] = this.#log;
    const id = first?.after ?? this.lastEventId;
    return this.#channels.map((channel, i) => {
      const data = JSON.stringify({ channel, last_event_id, reason: 'unknown-id', oldest_id: first?.id ?? null });
      return { after: i ? id : last_event_id, id, type: 'gap', data };
    });
  }

  #hear({ from, after, to, entries = [], id, state, message }) {
    if (from) return this.#answer(from, after);
    if (this.#leads || (to && to !== this.#me)) return;
    if (state !== undefined) this.#become({ state, message });
    if (this.#alone) {
      this.#alone.id = entries.at(-1)?.id ?? this.#alone.id;
      if (this.#alone.id === this.lastEventId) this.#alone.stop.abort();
      return;
    }
    if (to) {
      clearTimeout(this.#asked);
      this.#asked = 0;
      // A second stream with the same client id would replace the shared one.
      if (id && !this.lastEventId && !this.#options.client) return this.#catchUp(id);
      this.lastEventId ||= id;
    } else if (state && this.#asked) {
      return this.#ask(); // there was no reading tab to answer
    }
    for (const entry of entries) {
      if (this.#asked || this.readyState === 2) return;
      if (entry.after !== this.lastEventId) return this.#ask();
      this.#take(entry);
    }
  }

  #take(entry) {
    this.#log.push(entry);
    this.#size += entry.data?.length ?? 0;
    while (this.#log.length > kKeptEvents || this.#size > kKeptText) this.#size -= this.#log.shift().data?.length ?? 0;
    this.lastEventId = entry.id;
    stored((ids) => ids.setItem(this.#name, entry.id));
    this.#hadEnd ||= Boolean(entry.reason);
    if (entry.reason && this.#channels.length === 1) this.close();
    if (entry.type) this.#fire(entry.type, entry);
  }

  #become({ state, message }) {
    const opened = state === 1 && this.readyState !== 1;
    this.readyState = state;
    if (opened || state === 0) this.#fire(opened ? 'open' : 'error', { message });
  }

  #fire(type, { id, data, message, reason }) {
    const event = new MessageEvent(type, { data, lastEventId: id, origin: this.#url.origin });
    if (message) event.message = message;
    if (reason) event.reason = reason;
    this.addEventListener(type, this[`on${type.replaceAll('-', '')}`], { once: true });
    this.dispatchEvent(event);
  }
}

/** What `use` gives of the ids kept for this tab; nothing where the browser keeps none for this page. */
function stored(use) {
  try {
    return use(sessionStorage);
  } catch {
    return undefined;
  }
}
