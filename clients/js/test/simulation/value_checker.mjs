import { fits } from './cluster.mjs';
import { mayRead, userOf } from './users.mjs';

/** The client trusts an accepted token for at least two seconds. */
const EXPIRY_GRACE_MS = 3000;

/**
 * Watches one `values()` call. Its map only moves forward in time, has only channels that it has selected and may read,
 * and equals the cluster's values soon after the faults end. It is closed if, and only if, the node rejects that call.
 */
export class ValueChecker {
  #simulation;
  #user;
  /** For each channel, the number of the newest change that the map has shown. */
  #shown = new Map();

  /** `token` is what the call sends, or what its token function returns before it adds an expiry. */
  constructor(simulation, { page, wanted, token, map }) {
    Object.assign(this, { page, wanted, map });
    this.#simulation = simulation;
    this.#user = userOf(token);
    map.onchange = (channels) => channels.forEach((channel) => this.#checkChange(channel));
  }

  /** Call it when all changes have had time to arrive. */
  checkEnd() {
    const { cluster, clock } = this.#simulation;
    const isRejected = !this.#mayReadAt(clock.now) || this.wanted.includes('not-latest');
    if (this.map.closed && !isRejected) this.#fail(`closed without a rejection: ${this.map.error}`);
    if (this.map.closed || this.#user.expires <= clock.now) return;
    if (isRejected) return this.#fail('not closed, although the node rejects it');
    if (!this.map.current) this.#fail(`starved: it is not current: ${this.map.error}`);
    const values = cluster.newest(this.wanted).filter(({ isRemoval }) => !isRemoval);
    const expected = values.map(({ channel, number }) => `${channel},${number}`).sort();
    const actual = [...this.map].map(String).sort();
    if (actual.join() !== expected.join()) this.#fail(`stale: it has [${actual}] instead of [${expected}]`);
  }

  #mayReadAt(time) {
    return time < this.#user.expires && this.wanted.every((name) => mayRead(this.#user, name));
  }

  #checkChange(channel) {
    const { cluster, clock } = this.#simulation;
    const shown = this.#shown.get(channel) ?? 0;
    const isNextRemoval = (change) => change.channel === channel && change.isRemoval && change.number > shown;
    const change = this.map.has(channel) ? cluster.log[this.map.get(channel) - 1] : cluster.log.find(isNextRemoval);
    clock.log(this.page.pageName, this.wanted.join(), 'shows', channel, this.map.get(channel));
    this.#simulation.deliveries += 1;
    if (!change || change.number < shown) return this.#fail(`${channel} went back in time from ${shown}`);
    if (!this.wanted.some((each) => fits(each, channel))) this.#fail(`${channel} is another call's channel`);
    if (!this.#mayReadAt(change.at - EXPIRY_GRACE_MS)) this.#fail(`${change.number} without permission`);
    this.#shown.set(channel, change.number);
  }

  #fail(what) {
    const { findings, clock } = this.#simulation;
    findings.push(`at ${clock.now}, ${this.wanted} in page ${this.page.pageName}: ${what}`);
  }
}
