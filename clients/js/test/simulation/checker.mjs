import { fits } from './cluster.mjs';
import { mayRead, userOf } from './users.mjs';

/** Allows for the delay between a node accepting a token and the client receiving the response. */
const EXPIRY_GRACE_MS = 3000;

/**
 * Checks one subscription, across page reloads. Soon after the faults end, it must have received each event once and in
 * order, or a gap. It must never receive an event without permission. Duplicates are allowed after an `unknown-id` gap.
 */
export class Checker {
  /** The credentials that the subscription has had on this load of the page. */
  users = [];
  #simulation;
  #got = new Set();
  /** Events from before an `unknown-id` gap. */
  #gotEarlier = new Set();
  #lastGap = new Map();
  /** The subscription must receive all events from this index on, and the whole run. */
  #owedFrom = Infinity;

  constructor(simulation, wanted, hasState) {
    this.#simulation = simulation;
    this.wanted = wanted;
    this.hasState = hasState;
  }

  watch(subscription, page) {
    const { events } = this.#simulation.cluster;
    this.subscription = subscription;
    this.page = page;
    this.#got = new Set([...this.#got].filter((event) => event.channels[0] !== 'run'));
    subscription.onopen = () => (this.#owedFrom = Math.min(this.#owedFrom, events.length));
    subscription.onmessage = ({ data, channel }) => this.#checkEvent(events[data], channel);
    subscription.onend = ({ data, channel }) => data && this.#checkEvent(events[data], channel);
    subscription.ongap = ({ channel, data }) => {
      const { history, rollbacks } = this.#simulation.cluster;
      if (history === Infinity && rollbacks === 0) this.#fail('a needless gap');
      if (JSON.parse(data).reason === 'unknown-id') {
        for (const event of this.#got) this.#gotEarlier.add(event);
        this.#got.clear();
      }
      this.#lastGap.set(channel, events.length);
    };
  }

  noteToken(token) {
    this.users.push(userOf(token));
  }

  /** Records that the page has loaded a state with these events. With `mayComeAgain`, it may also receive them. */
  noteState(events, mayComeAgain) {
    this.#got = new Set(mayComeAgain ? [] : events);
    this.#owedFrom = mayComeAgain ? events.length : 0;
  }

  /** Call it when all events have had time to arrive. */
  checkEnd() {
    const { cluster, clock } = this.#simulation;
    const isClosed = this.subscription.readyState === 2;
    if (isClosed && this.users.some((user) => !this.#allows(user, clock.now))) return;
    if (isClosed && this.wanted.join() !== 'run') this.#fail('closed without a refusal');
    if (this.subscription.readyState === 0) this.#fail('starved: it is not open');
    if (this.users.every((user) => user.expires <= clock.now)) return;
    for (const [index, event] of cluster.events.entries()) {
      const names = event.channels.filter((name) => !event.restricted || name.startsWith('user-'));
      const by = this.wanted.filter((each) => names.some((name) => fits(each, name)));
      const isOwed = by.length > 0 && (index >= this.#owedFrom || (names[0] === 'run' && !this.hasState));
      const hasGap = by.some((each) => this.#lastGap.get(each) > index);
      const hasIt = this.#got.has(event) || this.#gotEarlier.has(event);
      if (isOwed && !event.isLost && !hasGap && !hasIt) this.#fail(`starved: it lacks ${index}, without a gap`);
    }
  }

  #allows(user, time) {
    return time < user.expires && this.wanted.every((name) => mayRead(user, name));
  }

  #checkEvent(event, channel) {
    this.#simulation.clock.log(this.page.pageName, this.wanted.join(), 'gets', event.data);
    this.#simulation.deliveries += 1;
    const hasPermission = (user) =>
      this.#allows(user, event.at - EXPIRY_GRACE_MS) &&
      (!event.restricted || event.channels.includes(`user-${user.name}`));
    const isBefore = (other) => other.epoch === event.epoch && other.number > event.number;
    if (!this.users.some(hasPermission)) this.#fail(`${event.data} without the right`);
    if (!this.wanted.some((each) => fits(each, channel))) this.#fail(`${event.data} of another channel`);
    if (this.#got.has(event)) this.#fail(`${event.data} twice`);
    const ofChannel = [...this.#got].filter((other) => other.channels.includes(channel));
    if (ofChannel.some(isBefore)) this.#fail(`${event.data} out of order`);
    this.#got.add(event);
  }

  #fail(what) {
    const { findings, clock } = this.#simulation;
    findings.push(`at ${clock.now}, ${this.wanted} in page ${this.page.pageName}: ${what}`);
  }
}
