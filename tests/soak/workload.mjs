// Starts the visits of a soak test at a steady rate, and counts their results.
import { pause } from '../harness/wait.mjs';
import { activities, assertIdle, visitPermanently } from './activities.mjs';
import { Subscriber, closeSharedSessions } from './clients.mjs';

export class Workload {
  /** For each activity, the visits that received everything that they expected, without a gap. */
  completed = {};
  /** Visits that were correct, but received a gap. */
  gaps = 0;
  failures = [];
  #running = true;
  #visits = new Set();
  #permanent;

  /** `names` selects the activities. */
  constructor(cluster, names) {
    Object.assign(this, { cluster, names });
  }

  start() {
    this.#permanent = this.#visit('permanent', visitPermanently, 0);
    for (const name of this.names) {
      this.completed[name] = 0;
      this.#repeat(name, activities[name]);
    }
  }

  /** Lets the visits finish, and checks the final state of the cluster. */
  async finish() {
    this.#running = false;
    await Promise.all([this.#permanent, ...this.#visits]);
    closeSharedSessions();
    await assertIdle(this.cluster).catch((error) => this.#fail('after the workload', error));
  }

  async #repeat(name, { visit, intervalMs, concurrency }) {
    let active = 0;
    for (let number = 0; this.#running; await this.#sleep(intervalMs)) {
      if (active >= concurrency) continue;
      active += 1;
      const finished = this.#visit(name, visit, number++).then(() => {
        active -= 1;
        this.#visits.delete(finished);
      });
      this.#visits.add(finished);
    }
  }

  /** Returns early when the workload stops. */
  async #sleep(ms) {
    for (let left = ms; left > 0 && this.#running; left -= 1000) await pause(Math.min(left, 1000));
  }

  /** Runs one visit, and releases what it has opened. Never rejects. */
  async #visit(name, body, number) {
    const subscribers = [];
    const cleanups = [];
    const visit = {
      cluster: this.cluster,
      isRunning: () => this.#running,
      othersFinished: () => Promise.all(this.#visits),
      defer: (cleanup) => cleanups.push(cleanup),
      subscribe: (...args) => subscribers[subscribers.push(new Subscriber(...args)) - 1],
    };
    const fail = (error) => this.#fail(`${name} ${number}`, error);
    try {
      await body(visit, number);
      if (subscribers.some(({ gaps }) => gaps > 0)) this.gaps += 1;
      else if (name in this.completed) this.completed[name] += 1;
    } catch (error) {
      fail(error);
    }
    for (const subscriber of subscribers) subscriber.close();
    for (const cleanup of cleanups.reverse()) await Promise.resolve(cleanup()).catch(fail);
  }

  #fail(where, error) {
    const failure = `${where}: ${error.message.slice(0, 1000)}`;
    if (this.failures.push(failure) <= 20) console.error(`${new Date().toISOString()} ${failure}`);
  }
}
