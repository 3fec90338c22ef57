import { EventParser, follow } from './reader.mjs';

const kPatience = 5000; // for the reading tab to answer
const kTogether = 20; // changes within this time become one new stream
const kSettle = 1000; // a new stream gets so long to become current; a channel that nobody wants stays so long

// A vector has a number for each origin of events, as { '0a1b2c3d': 42 }. An event's identity is a vector of one.

export const covers = (vector, other) => Object.entries(other).every(([origin, number]) => vector[origin] >= number);

export function raise(vector, other = {}) {
  for (const [origin, number] of Object.entries(other)) vector[origin] = Math.max(vector[origin] ?? 0, number);
}

/** This tab's part in a shared stream. The tab that holds the lock reads it and passes on what comes; when that tab
 *  goes, the next one gets the lock and reads on. Each message names the id that it comes `after`, so a tab sees by
 *  itself that it lacks one. */
export class Shared {
  static #all = new Map();
  feeds = new Set();
  cursor = '';
  list = [];
  #name;
  #me = Math.random().toString(36).slice(2);
  #bus;
  #over = new AbortController();
  #turn = this.#over;
  #leader = null;
  #unanswered = 0;

  /** The one of this name, which `feed` joins. */
  static of(name, feed) {
    if (!Shared.#all.has(name)) Shared.#all.set(name, new Shared(name));
    const shared = Shared.#all.get(name);
    shared.feeds.add(feed);
    return shared;
  }

  constructor(name) {
    this.#name = name;
    queueMicrotask(() => this.#takeTurns());
  }

  leave(feed) {
    if (!this.feeds.delete(feed)) return;
    this.ask();
    if (this.feeds.size > 0) return;
    Shared.#all.delete(this.#name);
    this.#over.abort();
    this.#turn.abort();
    this.#bus?.close();
    clearTimeout(this.#unanswered);
  }

  /** Tells the reading tab what this one wants. A tab that is frozen, as phones do it, does not answer: then one that
   *  can be seen takes over. */
  ask(fresh = false) {
    const wants = [...this.feeds].flatMap((feed) => (feed.wants ? feed.keys : []));
    if (this.#leader) return this.#leader.hear({ from: this.#me, wants, fresh });
    this.#bus?.postMessage({ from: this.#me, wants, fresh });
    this.#unanswered ||= setTimeout(() => {
      this.#unanswered = 0;
      if (!globalThis.document?.hidden) this.#turn.abort('steal');
    }, kPatience);
  }

  /** From the reading tab to all. */
  post(message) {
    const whole = { after: this.cursor, id: this.cursor, ...message };
    this.#bus?.postMessage(whole);
    this.#hear(whole);
  }

  #hear(message) {
    if (message.from) return this.#leader?.hear(message);
    clearTimeout(this.#unanswered);
    this.#unanswered = 0;
    const broken = message.after !== this.cursor;
    [this.cursor, this.list] = [message.id, message.list ?? this.list];
    for (const feed of [...this.feeds]) feed.hear(message, broken);
    if (message.elected && this.feeds.size > 0) this.ask();
  }

  async #takeTurns() {
    const { signal } = this.#over;
    if (signal.aborted) return;
    // Of plain HTTP only localhost has locks. Elsewhere each tab has a stream of its own.
    let locks = globalThis.navigator?.locks;
    if (locks) {
      this.#bus = new BroadcastChannel(this.#name);
      this.#bus.onmessage = ({ data }) => (data.from || !this.#leader) && this.#hear(data);
      globalThis.document?.addEventListener('visibilitychange', () => this.ask(), { signal });
    }
    // A page that the browser keeps for its "back" button lets another tab read.
    const away = () => (this.feeds.forEach((feed) => feed.keep()), this.#turn.abort('away'));
    globalThis.addEventListener?.('pagehide', away, { signal });
    for (let steal = false; !signal.aborted;) {
      const turn = (this.#turn = new AbortController());
      const over = new Promise((done) => turn.signal.addEventListener('abort', done));
      const lead = () => (turn.signal.aborted || (this.#leader = new Leader(this, turn.signal, locks)).begin(), over);
      // As long as it holds this one, the reading tab knows that it lives.
      await new Promise((held) => locks?.request(lifeOf(this.#me), () => (held(), over)).catch(held) ?? held());
      if (!turn.signal.aborted) this.ask();
      const how = steal ? { steal } : { signal: turn.signal };
      await (locks ? locks.request(this.#name, how, lead) : lead()).catch(({ name }) => {
        if (!name || name === 'AbortError') return;
        this.#bus.close(); // a sandbox allows no locks
        locks = this.#bus = null;
      });
      this.#leader = null;
      const { reason } = turn.signal;
      turn.abort(); // another tab may have taken the lock away, and this one reads still
      steal = reason === 'steal';
      if (reason === 'away') await new Promise((back) => addEventListener('pageshow', back, { once: true, signal }));
    }
  }
}

const lifeOf = (tab) => `sse-cluster tab ${tab}`;

/** Reads the shared stream, for one turn of a tab. It changes the list of channels by a new stream from the last id. */
class Leader {
  #shared;
  #signal;
  #locks;
  #wants = new Map(); // by tab
  #taken = []; // the last list that the node has taken
  #stream = null; // { stop, at, had, current, state }
  #timer = 0;
  #due = Infinity;
  #fresh = false;
  #renewed = 0;

  constructor(shared, signal, locks) {
    [this.#shared, this.#signal, this.#locks] = [shared, signal, locks];
    signal.addEventListener('abort', () => (clearTimeout(this.#timer), this.#stream?.stop.abort()));
  }

  /** What the tab before has read stays on the list until the others have answered. */
  begin() {
    const before = this.#shared.list;
    this.#wants.set(this, before);
    if (before.length > 0) setTimeout(() => this.#drop(this), kSettle);
    this.#shared.post({ elected: true });
  }

  hear({ from, wants, fresh }) {
    if (this.#signal.aborted) return;
    const gone = () => this.#drop(from);
    if (!this.#wants.has(from)) this.#locks?.request(lifeOf(from), { signal: this.#signal }, gone).catch(() => {});
    this.#wants.set(from, wants);
    this.#fresh ||= fresh;
    this.#plan();
    // Not at once: the tab's own feeds may be in the middle of a message.
    if (!fresh) queueMicrotask(() => this.#answer());
    else if (this.#shared.feeds.size > 0) queueMicrotask(() => this.#signal.aborted || this.#shared.post({}));
  }

  #drop(tab) {
    this.#wants.delete(tab);
    this.#plan();
  }

  #answer() {
    if (this.#signal.aborted) return;
    const { current, had, state } = this.#stream ?? {};
    const about = { list: this.#shared.list, offer: current ? { ...had } : undefined, state: state || undefined };
    this.#shared.post(this.#stream ? about : {});
  }

  get #wanted() {
    return [...new Set([...this.#wants.values()].flat())].sort();
  }

  #plan() {
    const [list, wanted] = [this.#stream ? this.#shared.list : [], this.#wanted];
    const grows = this.#fresh || wanted.some((key) => !list.includes(key));
    const due = Date.now() + (grows ? kTogether : wanted.length < list.length ? kSettle : Infinity);
    if (due >= this.#due || this.#signal.aborted) return;
    clearTimeout(this.#timer);
    this.#due = due;
    this.#timer = setTimeout(() => this.#change(), due - Date.now());
  }

  /** On a slow network, changes that never pause would leave no stream the time to answer. */
  #change() {
    this.#due = Infinity;
    const [stream, wanted] = [this.#stream, this.#wanted];
    if (stream && !this.#fresh && wanted.join() === this.#shared.list.join()) return;
    if (stream && !stream.current && Date.now() < stream.at + kSettle) return this.#plan();
    stream?.stop.abort();
    [this.#stream, this.#fresh] = [null, false];
    if (wanted.length > 0) this.#read(wanted);
    else this.#shared.post({ list: [] });
  }

  async #read(list) {
    const shared = this.#shared;
    const stream = (this.#stream = { stop: new AbortController(), at: Date.now(), had: {} });
    const { signal } = stream.stop;
    const parser = new EventParser({ lastId: shared.cursor || [...shared.feeds][0].cursor });
    const post = (message) => signal.aborted || shared.post({ id: parser.lastId, ...message });
    const tell = (state, wait, problem) => {
      Object.assign(stream, { state: Number(state === 'open'), current: false, had: {} });
      if (state === 'open') this.#taken = list;
      if (state !== 'connecting') post({ state: stream.state, message: problem?.message ?? state });
    };
    post({ after: parser.lastId, list, begins: true });
    const how = { parser, signal, tell, each: (event) => signal.aborted || this.#pass(event, stream, post) };
    const ask = (id) => this.#lender.request(list, id, signal);
    const moved = (id) => id !== shared.cursor && post({});
    const refusal = await follow({ ...how, ask, moved }).then(
      () => null,
      (error) => error,
    );
    if (signal.aborted) return;
    // Refused, or all channels have ended. Those whom it may concern find out by themselves.
    const added = refusal ? list.filter((key) => !this.#taken.includes(key)) : [];
    const refused = added.length > 0 ? added : list;
    for (const [tab, wants] of this.#wants)
      this.#wants.set(
        tab,
        wants.filter((key) => !refused.includes(key)),
      );
    this.#stream = null;
    post({ refused });
    this.#plan();
  }

  #pass(event, stream, post) {
    if (event.type === 'token-expiring') return this.#renew(event);
    const { list } = this.#shared;
    // A node from before there were names: only with one channel is it clear whose event this is.
    if (event.type && !event.identity && !['gap', 'clients'].includes(event.type) && list.length > 1) {
      stream.stop.abort();
      this.#fresh = true;
      return this.#plan();
    }
    raise(stream.had, event.identity ?? event.current);
    post(event.type ? { event } : event);
    if (!event.current) return;
    stream.current = true;
    if (!stream.stop.signal.aborted) this.#answer();
  }

  /** The subscription of this tab whose credentials the stream has. */
  get #lender() {
    const feeds = [...this.#shared.feeds];
    return feeds.find((feed) => feed.wants && feed.hasToken) ?? feeds[0];
  }

  /** Tokens that live shorter than the warning are not renewed all the time. */
  #renew(event) {
    const lender = this.#lender;
    for (const feed of [...this.#shared.feeds]) feed.notice(event);
    if (Date.now() - this.#renewed < 500 * JSON.parse(event.data).expires_in) return;
    this.#renewed = Date.now();
    lender.renew(event);
  }
}
