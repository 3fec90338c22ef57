// The application's backend and its monitoring. It never retries a request. Run it with `startChild`.
import { agentFor, text } from '../http.mjs';
import { pause } from '../wait.mjs';
import { send } from './requests.mjs';
import { privateChannel, sharedChannel, targetsOf } from './targets.mjs';

/**
 * @typedef {import('../delivery_checker.mjs').Write & { node: string, channel: string, ms?: number, failure?: string }}
 *   Publish
 */

const publishIntervalMs = 100;
/** Each publisher sends one in this many events to the shared channel. */
const sharedEvery = 60;
const probeIntervalMs = 500;
const maxRequestsPerLoop = 10_000;
const padding = 'x'.repeat(100);

export default class Backend {
  /** @type {Publish[]} */
  #publishes = [];
  #failedProbes = [];
  #metrics = {};
  #userCount = 1;
  #targets;
  #live = new Set();
  #publishers = [];

  constructor(setup) {
    this.#targets = targetsOf(setup, setup.backendToken);
    for (const { name } of this.#targets) this.add(name);
  }

  /** Starts two publishers for this node: one keeps its connection, and one opens a connection for each request. */
  add(name) {
    const index = this.#targets.findIndex((target) => target.name === name);
    const target = this.#targets[index];
    const phase = (offset) => Math.floor(((index + offset) * sharedEvery) / this.#targets.length);
    this.#live.add(name);
    this.#publishers.push(
      this.#publishSteadily({ target, name: `${name}, kept-alive connection`, agent: agentFor(target) }, phase(0)),
      this.#publishSteadily({ target, name: `${name}, new connection`, agent: false }, phase(0.5)),
    );
    this.#monitor(target);
  }

  /** Private events go to random users whose ID is below `count`, whether or not they are connected. */
  setUserCount(count) {
    this.#userCount = count;
  }

  /** Sends no further requests to this node. */
  remove(name) {
    this.#live.delete(name);
  }

  /** Waits for the pending publishes, and sends no further requests. */
  async stop() {
    this.#live.clear();
    await Promise.all(this.#publishers);
  }

  publishes() {
    return this.#publishes;
  }

  failedProbes() {
    return this.#failedProbes;
  }

  /** By node name and series: the largest value that each metric has had. */
  peakMetrics() {
    return this.#metrics;
  }

  async #publishSteadily({ target, name, agent }, phase) {
    for (let i = 0; i < maxRequestsPerLoop && this.#live.has(target.name); i++) {
      const userId = Math.floor(Math.random() * this.#userCount);
      const channel = i % sharedEvery === phase ? sharedChannel : privateChannel(userId);
      const key = this.#publishes.length;
      const publish = { key, node: target.name, channel, sequence: `${name}, ${channel}`, beganAt: Date.now() };
      this.#publishes.push(publish);
      const options = { headers: text, body: `${key} ${padding}`, agent };
      const { status, body } = await send(target, 'POST', `/publish/${channel}`, options);
      publish.ms = Date.now() - publish.beganAt;
      publish.acknowledged = status === 200;
      if (status !== 200) publish.failure = `${publish.sequence}: ${status} after ${publish.ms} ms: ${body}`;
      await pause(publishIntervalMs);
    }
  }

  async #monitor(target) {
    const agent = agentFor(target);
    const peaks = (this.#metrics[target.name] ??= {});
    for (let i = 0; i < maxRequestsPerLoop && this.#live.has(target.name); i++) {
      const { status, body } = await send({ ...target, credentials: undefined }, 'GET', '/readyz');
      if (status !== 200) this.#failedProbes.push({ node: target.name, status, body });
      const metrics = await send(target, 'GET', '/metrics', { agent });
      for (const [, series, value] of metrics.body.matchAll(/^(sse_\S+) (\S+)$/gm)) {
        peaks[series] = Math.max(peaks[series] ?? 0, Number(value));
      }
      await pause(probeIntervalMs);
    }
  }
}
