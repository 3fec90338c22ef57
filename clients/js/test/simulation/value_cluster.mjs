// Three nodes that serve current values from one event log, as in docs/internals/journal.md.
// Each node lags behind the log.
import { fits } from './cluster.mjs';
import { mayRead, userOf } from './users.mjs';

const HEARTBEAT_MS = 8000;
const SNAPSHOT_STEP_MS = 30;

export class ValueCluster {
  /** Every change: its `number`, `channel`, time `at`, and whether it `isRemoval`. A value's data is its number. */
  log = [];
  epoch = 'e0000000';
  /** Removals up to this number are forgotten, so a client that is further behind needs a reset. */
  floor = 0;

  constructor(clock, { lagMs, maxChannels }) {
    Object.assign(this, { clock, lagMs, maxChannels });
    this.nodes = [0, 1, 2].map(() => new Node(this));
  }

  get streams() {
    return this.nodes.flatMap(({ streams }) => [...streams]);
  }

  change(channel, isRemoval) {
    const change = { number: this.log.length + 1, channel, isRemoval, at: this.clock.now };
    this.clock.log('change', JSON.stringify(change));
    this.log.push(change);
    for (const node of this.nodes) node.link(() => node.advanceTo(change.number));
  }

  /** The newest change of each channel that matches `wanted`, among the first `head` changes, oldest first. */
  newest(wanted, head = this.log.length) {
    const changes = this.log.slice(0, head).filter(({ channel }) => wanted.some((each) => fits(each, channel)));
    return [...new Map(changes.map((change) => [change.channel, change])).values()].sort((a, b) => a.number - b.number);
  }

  kill(index) {
    for (const stream of this.nodes[index].streams) stream.answer.end();
    this.nodes[index] = new Node(this);
  }

  forgetRemovals() {
    this.floor = Math.min(...this.nodes.map(({ head }) => head));
  }
}

class Node {
  streams = new Set();

  constructor(cluster) {
    this.cluster = cluster;
    this.head = cluster.log.length;
    this.link = cluster.clock.wire(cluster.lagMs);
  }

  advanceTo(number) {
    this.head = Math.max(this.head, number);
    for (const stream of this.streams) stream.wake();
  }

  serve(url, method, token, answer) {
    const wanted = [...url.searchParams.getAll('channel'), ...url.searchParams.getAll('match')];
    const user = userOf(token);
    const status = this.#rejectionOf(user, wanted);
    if (status || method === 'HEAD') {
      answer.head(status ?? 200, { 'Content-Type': status ? 'application/problem+json' : 'application/json' });
      return answer.end();
    }
    const cursor = this.#cursorOf(url.searchParams.get('last_event_id'));
    if (url.pathname === '/values') return this.#poll(wanted, cursor, answer);
    new Stream(this, wanted, cursor, answer).start();
    if (user.expires < Infinity) this.cluster.clock.after(user.expires - this.cluster.clock.now, answer.end);
  }

  idOf({ place, clean }) {
    return `${place}.${clean}.${this.head}-${this.cluster.epoch}`;
  }

  #rejectionOf(user, wanted) {
    if (wanted.length > this.cluster.maxChannels || wanted.includes('not-latest')) return 400;
    if (user.expires <= this.cluster.clock.now) return 401;
    return wanted.every((name) => mayRead(user, name)) ? undefined : 403;
  }

  /** A node that is behind the client's ID catches up first. Without an ID, it serves what it has. */
  #cursorOf(id) {
    const [place, clean, head] = id ? id.split(/[.-]/).map(Number) : [];
    if (id) this.advanceTo(head);
    const isReset = !id || this.cluster.floor > Math.max(place, clean);
    return isReset ? { place: 0, clean: this.head, isReset } : { place, clean, isReset };
  }

  changesAfter({ place, clean }, wanted) {
    const forgotten = Math.max(clean, this.cluster.floor);
    const isNews = ({ number, isRemoval }) => number > place && !(isRemoval && number <= forgotten);
    return this.cluster.newest(wanted, this.head).filter(isNews);
  }

  #poll(wanted, cursor, answer) {
    const entryOf = ({ channel, number, isRemoval }) => [channel, isRemoval ? null : String(number)];
    const values = Object.fromEntries(this.changesAfter(cursor, wanted).map(entryOf));
    const id = this.idOf({ ...cursor, place: this.head });
    answer.head(200, { 'Content-Type': 'application/json' });
    answer.write(JSON.stringify({ reset: cursor.isReset, values, last_event_id: id }));
    answer.end();
  }
}

/** Sends its snapshot one value at a time, so that faults and changes can happen in the middle of it. */
class Stream {
  #isCurrent = false;

  constructor(node, wanted, cursor, answer) {
    Object.assign(this, { node, wanted, cursor, answer, clock: node.cluster.clock });
  }

  start() {
    this.node.streams.add(this);
    this.answer.onClose = () => this.node.streams.delete(this);
    this.answer.head(200, { 'Content-Type': 'text/event-stream', 'Heartbeat-Interval': `${HEARTBEAT_MS}` });
    this.answer.write('retry: 1000\n\n');
    if (this.cursor.isReset) this.#write('event: reset\ndata: {}');
    this.#continueSnapshot();
    this.#beat();
  }

  wake() {
    if (this.#isCurrent) for (const change of this.node.changesAfter(this.cursor, this.wanted)) this.#send(change);
  }

  #continueSnapshot() {
    if (!this.node.streams.has(this)) return;
    if (this.node.cluster.floor > Math.max(this.cursor.place, this.cursor.clean)) {
      this.cursor = { place: 0, clean: this.node.head };
      this.#write('event: reset\ndata: {}');
    }
    const [next] = this.node.changesAfter(this.cursor, this.wanted);
    if (next) {
      this.#send(next);
      return this.clock.after(this.clock.below(SNAPSHOT_STEP_MS), () => this.#continueSnapshot());
    }
    this.#isCurrent = true;
    this.cursor.place = this.node.head;
    this.#write('event: current\ndata: {}');
  }

  #send({ number, channel, isRemoval }) {
    this.cursor.place = number;
    this.#write(isRemoval ? `event: removed\ndata: {"channel":"${channel}"}` : `: channel ${channel}\ndata: ${number}`);
  }

  #write(lines) {
    this.answer.write(`id: ${this.node.idOf(this.cursor)}\n${lines}\n\n`);
  }

  #beat() {
    this.answer.write(':\n');
    if (this.node.streams.has(this)) this.clock.after(HEARTBEAT_MS, () => this.#beat());
  }
}
