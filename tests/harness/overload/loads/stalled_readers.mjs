// Subscribers that never read, on a channel with enough traffic to fill their sockets.
import { agentFor, text } from '../../http.mjs';
import { getWithoutReading, send } from '../requests.mjs';
import { MiB } from '../targets.mjs';
import { Load } from './load.mjs';

const readersPerMiB = 2.5;
/** These readers arrive when the node is full, and retry until they are admitted. */
const lateReaders = 20;
const event = 'x'.repeat(4000);
/** Enough to fill both ends of a connection, and too little for the node to close the stream as a slow subscriber. */
const burstEvents = 200;

export default class StalledReaders extends Load {
  #readers = Math.round((readersPerMiB * this.limit) / MiB);

  async open(target) {
    for (let i = 0; i < this.#readers; i++) await this.repeat(100, () => this.#subscribe(target));
  }

  run(target) {
    for (let i = 0; i < lateReaders; i++) this.repeat(1000, () => this.#subscribe(target));
    const options = { headers: text, body: event, agent: agentFor(target) };
    const publish = async () => {
      const { status } = await send(target, 'POST', `/publish/stalled/${target.name}`, options);
      this.count(target, `publish ${status}`);
    };
    const burst = this.repeat(10, (round) => round === burstEvents || publish());
    burst.then(() => this.repeat(250, publish));
  }

  tookEffect(counts, { maxQueued }) {
    return counts['subscribe 200'] >= this.#readers && counts['publish 200'] >= burstEvents && maxQueued >= 2 * MiB;
  }

  /** The request has no Accept header, so a rejection is a 503. */
  async #subscribe(target) {
    const response = await getWithoutReading(target, `/subscribe/stalled/${target.name}`);
    this.count(target, `subscribe ${response?.statusCode ?? 0}`);
    if (response?.statusCode !== 200) response?.destroy();
    else this.track(response);
    return response?.statusCode === 200;
  }
}
