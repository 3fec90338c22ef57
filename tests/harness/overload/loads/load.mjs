// The base class of the extra loads. Run a load with `startChild`, and stop it by calling `stop`.
import { pause } from '../../wait.mjs';
import { targetsOf } from '../targets.mjs';

const maxRounds = 10_000;

/**
 * A subclass implements these methods:
 * - `open(target)`, optionally: opens the requests that need admission, while the node still has room.
 * - `run(target)`: starts to use the node's memory, and continues in the background.
 * - `tookEffect(counts, node)`: whether the load has really burdened a node. `counts` are the load's own counters for
 *   that node, and `node` has its peak `metrics` and the watchdog's `maxQueued`.
 */
export class Load {
  #counts;
  #stopped = false;
  #connections = new Set();

  constructor(setup) {
    /** The memory limit of each node, in bytes. */
    this.limit = setup.limit;
    this.targets = targetsOf(setup, setup.backendToken);
    this.#counts = Object.fromEntries(this.targets.map(({ name }) => [name, {}]));
  }

  async prepare() {
    await Promise.all(this.targets.map((target) => this.open?.(target)));
  }

  async start() {
    await Promise.all(this.targets.map((target) => this.run(target)));
  }

  stop() {
    this.#stopped = true;
    for (const connection of this.#connections) connection.destroy();
  }

  /** Returns the `counts` of one node, and whether the load `tookEffect` on it. */
  report(name, node) {
    const counts = this.#counts[name];
    return { counts, tookEffect: this.tookEffect(counts, node) };
  }

  count(target, what, amount = 1) {
    const counts = this.#counts[target.name];
    counts[what] = (counts[what] ?? 0) + amount;
  }

  /** Destroys `connection` when the load stops. */
  track(connection) {
    if (this.#stopped) connection.destroy();
    this.#connections.add(connection);
    return connection.on('close', () => this.#connections.delete(connection));
  }

  /** Calls `step` until it returns true or the load stops, and pauses for `intervalMs` to twice that in between. */
  async repeat(intervalMs, step) {
    for (let round = 0; round < maxRounds && !this.#stopped; round++) {
      if ((await step(round)) === true) return;
      await pause(intervalMs * (1 + Math.random()));
    }
  }
}
