import { EventParser, follow } from './reader.mjs';
import { Shared, covers, raise } from './shared.mjs';

const kAnswer = 2000;
const kLag = 100;
const kMostWait = 30_000;
const kStrikes = 2;
const kPresence = 'presence=true';
const moduleUrl = import.meta.url;

/** The events of one subscription, each once and in order. As a rule it is *attached* to the shared stream.
 *
 *  To get there it waits for an offer, and keeps what the shared stream brings from then on. Then it catches up by a
 *  short stream of its own, from its own last id. If that has come as far as the offer, the two together lack nothing.
 *  Where they overlap, `#had` tells the repeats. If it misses a message of the shared stream, it begins anew. */
export class Feed {
  cursor = ''; // the id that it would resume from
  keys; // what it adds to the query of a stream, as "channel=news"
  node;
  wants = true; // false while it reads alone to hear what the node says to it
  #channels;
  #patterns;
  #options;
  #reader;
  #name;
  #shared;
  #had = {}; // for each origin, the number up to which it has every event
  #attached = false;
  #offer = null; // { had, messages }
  #alone = null; // stops its own stream
  #timer;
  #tries = 0;
  #strikes = 0; // refusals of the shared stream that were not for it alone
  #closed = false;

  /** `reader` is told: event(event), state(readyState, message), current() when it has caught up, refused(error). */
  constructor(wanted, { node = '.', resume, ...options }, reader) {
    const sorted = (texts) => [...new Set(texts)].sort();
    this.#channels = sorted(wanted.filter((one) => typeof one !== 'object').map(String));
    this.#patterns = sorted(wanted.filter((one) => typeof one === 'object').map(({ match }) => match));
    const keysOf = (name, texts) => texts.map((text) => `${name}=${encodeURIComponent(text)}`);
    this.keys = [...keysOf('channel', this.#channels), ...keysOf('match', this.#patterns)];
    if (this.keys.length === 0) throw new TypeError('subscribe: expected a channel, { match }, or a list of these');
    [this.#options, this.#reader] = [options, reader];
    // A bundler may give the module an address that is no server's.
    this.node = new URL(node, /^https?:/.test(moduleUrl) ? moduleUrl : globalThis.location?.href);
    this.#name = `sse-cluster ${options.user ?? ''} ${this.#url(this.keys)}`;
    if (options.presence) this.keys.push(kPresence);
    if (resume) this.cursor = stored((ids) => ids.getItem(this.#name)) || '';
    if (this.cursor) this.#had = stored((ids) => JSON.parse(ids.getItem(`${this.#name} had`))) ?? {};
    this.#join(options.client ? this.#url(this.keys.slice(0, 1)) : this.node);
  }

  /** Begins anew after `id`; without one, now. */
  startAt(id) {
    [this.cursor, this.#had, this.wants] = [id, {}, true];
    this.#ask();
  }

  close() {
    this.#closed = true;
    this.#detach();
    this.#shared.leave(this);
  }

  /** For the page that is loaded next in this tab. */
  keep() {
    if (this.#closed || !this.cursor) return;
    stored(
      (ids) => (ids.setItem(this.#name, this.cursor), ids.setItem(`${this.#name} had`, JSON.stringify(this.#had))),
    );
  }

  forget() {
    stored((ids) => (ids.removeItem(this.#name), ids.removeItem(`${this.#name} had`)));
  }

  get hasToken() {
    return Boolean(this.#options.token);
  }

  /** Asks for the stream of `keys`, with this subscription's credentials. */
  request(keys, id, signal) {
    const url = this.#url(keys);
    for (const flag of ['names', 'identities']) url.searchParams.set(flag, 'true');
    if (id) url.searchParams.set('last_event_id', id);
    return this.#fetch(url, { signal, cache: 'no-store' }, { Accept: 'text/event-stream' });
  }

  /** Where this fails, the stream ends with its token and is opened again by a new one. */
  renew({ data }) {
    if (typeof this.#options.token !== 'function') return;
    const headers = { 'Content-Type': 'application/json' };
    this.#fetch(new URL('auth/renew', this.node), { method: 'POST', body: data }, headers).catch(() => {});
  }

  /** An event that is about the connection, and belongs to no channel. */
  notice(event) {
    this.#reader.event(event);
  }

  /** A message of the tab that reads the shared stream. `broken`: one before it is missing. */
  hear(message, broken) {
    if (this.#closed || !this.wants) return;
    const listed = message.list && this.keys.every((key) => message.list.includes(key));
    if ((this.#attached || this.#offer) && (broken || listed === false)) this.#ask();
    if (message.refused?.some((key) => this.keys.includes(key))) return this.#probe(1);
    if (listed && !this.#attached && !this.#offer) this.#consider(message);
    if (this.#attached) return this.#take(message);
    this.#offer?.messages.push(message);
    if (message.state === 0) this.#reader.state(0, message.message);
  }

  #url(keys) {
    const { client } = this.#options;
    if (!client) return new URL(`subscribe?${keys.join('&')}`, this.node);
    const path = `channel/${this.#channels.map(encodeURIComponent)}/client/${encodeURIComponent(client)}`;
    return new URL(keys.includes(kPresence) ? `${path}?${kPresence}` : path, this.node);
  }

  async #fetch(url, how, headers) {
    const { token, withCredentials } = this.#options;
    const text = typeof token === 'function' ? await token() : token;
    if (text) headers.Authorization = `Bearer ${text}`;
    return fetch(url, { credentials: withCredentials ? 'include' : 'same-origin', headers, ...how });
  }

  #join(address) {
    const { user = '', withCredentials = false } = this.#options;
    this.#shared = Shared.of(`sse-cluster shared ${withCredentials} ${user} ${address}`, this);
    this.#ask();
  }

  #detach() {
    this.#alone?.abort();
    clearTimeout(this.#timer);
    [this.#attached, this.#offer] = [false, null];
  }

  /** Asks for an offer; with `fresh`, of a stream that is opened anew. */
  #ask(fresh = false) {
    this.#detach();
    this.#askAfter(kAnswer);
    this.#shared.ask(fresh);
  }

  #askAfter(first) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(
      () => ((this.#tries += 1), this.#ask(true)),
      Math.min(kMostWait, first * 2 ** this.#tries),
    );
  }

  #consider({ id, offer, begins }) {
    // A second stream with the same client id would replace the shared one.
    if (offer && !this.cursor && this.#options.client) [this.cursor, this.#had] = [id, { ...offer }];
    if (id === this.cursor) return this.#attach(begins);
    if (!offer) return;
    this.#offer = { had: offer, messages: [] };
    this.#catchUp(() => (covers(this.#had, this.#offer.had) ? this.#attach() : this.#askAfter(kLag)));
  }

  #attach(begins) {
    const messages = this.#offer?.messages ?? [];
    this.#detach();
    [this.#attached, this.#tries] = [true, 0];
    for (const message of messages) if (this.#attached) this.#take(message);
    // Only a new stream tells who is there. And the one with this client id may have been replaced.
    const { presence, client } = this.#options;
    if (!this.#closed && !begins && (presence || (client && messages.length > 0))) this.#shared.ask(true);
  }

  /** Reads alone, to hear whether a refusal or an end is for this subscription. If it is not, and that happens again,
   *  its credentials do not go with the others', or the list is too long: then it gets a shared stream of its own. */
  #probe(strikes) {
    this.#detach();
    this.wants = false;
    this.#strikes += strikes;
    this.#shared.ask();
    this.#catchUp(() => {
      this.wants = true;
      if (this.#strikes < kStrikes) return this.#ask();
      this.#shared.leave(this);
      this.#join(this.#url(this.keys));
    });
  }

  /** Reads by a stream of its own until that is current, then calls `done`. */
  async #catchUp(done) {
    const stop = (this.#alone = new AbortController());
    const { signal } = stop;
    const parser = new EventParser({ lastId: this.cursor });
    const take = (message) => signal.aborted || this.#take({ id: parser.lastId, ...message }, true);
    const each = (event) => {
      if (event.type !== 'token-expiring') take(event.type ? { event } : event);
      if (event.current && !signal.aborted) (stop.abort(), done());
    };
    const tell = (state, wait, problem) =>
      state === 'connecting' || take({ state: Number(state === 'open'), message: problem?.message ?? state });
    const ask = (id) => this.request(this.keys, id, signal);
    try {
      const over = await follow({ parser, signal, ask, tell, each, moved: () => take({}) });
      if (over && !signal.aborted) this.#finish({});
    } catch (error) {
      if (!signal.aborted) this.#reader.refused(error);
    }
  }

  #take({ id, event, state, message, had, current, offer }, alone = false) {
    this.cursor = id;
    raise(this.#had, had ?? current ?? offer);
    const fresh = event && !(event.identity && covers(this.#had, event.identity));
    raise(this.#had, event?.identity);
    const channel = fresh && this.#channelOf(event, alone);
    if (!event || channel !== undefined) this.keep();
    if (state === 1 && !alone) this.#strikes = 0;
    if (state !== undefined) this.#reader.state(state, message);
    if ((current || offer) && !this.#closed) this.#reader.current();
    if (fresh && channel !== undefined && !this.#closed) this.#deliver({ ...event, channel }, alone);
  }

  /** The first of the event's channels that it reads; "" for an event to all; undefined: the event is not for it. */
  #channelOf({ type, data, channels = [] }, alone) {
    if (type === 'gap') {
      const { channel } = JSON.parse(data);
      return alone || this.#channels.includes(channel) || this.#patterns.includes(channel) ? channel : undefined;
    }
    const reads = (name) => this.#channels.includes(name) || this.#patterns.some((pattern) => fits(pattern, name));
    return channels.length === 0 ? '' : channels.find(reads);
  }

  #deliver(event, alone) {
    const mayBeLast = event.reason && this.#patterns.length === 0;
    if (mayBeLast && this.#channels.length === 1) return this.#finish(event);
    this.#reader.event(event);
    if (mayBeLast && !alone && this.#attached) this.#probe(0);
  }

  #finish(event) {
    this.#detach();
    this.wants = false;
    this.#shared.ask();
    this.#reader.event({ ...event, last: true });
    this.#reader.current();
  }
}

/** Each `*` of `pattern` stands for any characters. */
function fits(pattern, name) {
  const [first, ...middle] = pattern.split('*');
  const last = middle.pop() ?? '';
  let at = name.startsWith(first) ? first.length : Infinity;
  for (const text of middle) at = name.includes(text, at) ? name.indexOf(text, at) + text.length : Infinity;
  return at + last.length <= name.length && name.endsWith(last);
}

/** What `use` gives of the ids kept for this tab; nothing where the browser keeps none for this page. */
function stored(use) {
  try {
    return use(sessionStorage);
  } catch {
    return undefined;
  }
}
