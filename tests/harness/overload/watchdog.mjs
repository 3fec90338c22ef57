// Emulates the kernel's out-of-memory killer without a cgroup. Run it with `startChild`.
import { MemoryMeter, readSocketQueues } from './memory.mjs';

const sampleIntervalMs = 25;
/** Reading the table of sockets is expensive, so the watchdog waits this many times as long as the last read took. */
const queueIntervalFactor = 6;

export default class Watchdog {
  #limit;
  #nodes;
  #queues = [];
  #queuesDueAt = 0;

  /** @param {{ limit: number, nodes: { name: string, pid: number, port: number }[] }} setup `limit` is in bytes. */
  constructor({ limit, nodes }) {
    this.#limit = limit;
    this.#nodes = nodes.map((node) => ({ ...node, meter: new MemoryMeter(node), maxQueued: 0, killed: false }));
    this.#sample();
    setInterval(() => this.#sample(), sampleIntervalMs);
  }

  setLimit(bytes) {
    this.#limit = bytes;
  }

  /** Continues with the new process of a node that has restarted. */
  follow(restarted) {
    const node = this.#nodes.find(({ name }) => name === restarted.name);
    Object.assign(node, restarted, { meter: new MemoryMeter(restarted), exited: false });
  }

  /** By node name: the `current` and `peak` usage, the largest socket queues, and whether the node was `killed`. */
  report() {
    this.#sample();
    return Object.fromEntries(
      this.#nodes.map(({ name, current, peak, maxQueued, killed }) => [name, { current, peak, maxQueued, killed }]),
    );
  }

  #sample() {
    if (performance.now() >= this.#queuesDueAt) this.#readQueues();
    for (const node of this.#nodes) {
      if (!node.exited) this.#check(node);
    }
  }

  #readQueues() {
    const beganAt = performance.now();
    this.#queues = readSocketQueues();
    const now = performance.now();
    this.#queuesDueAt = now + queueIntervalFactor * (now - beganAt);
  }

  #check(node) {
    let usage = node.meter.measure(this.#queues);
    if (usage?.total > this.#limit && usage.total - usage.queued <= this.#limit) {
      // The node may have read or discarded the queued bytes since they were counted.
      this.#readQueues();
      usage = node.meter.measure(this.#queues);
    }
    node.exited = !usage;
    if (!usage) return;
    node.current = usage;
    node.maxQueued = Math.max(node.maxQueued, usage.queued);
    if (usage.total > (node.peak?.total ?? 0)) node.peak = usage;
    if (usage.total <= this.#limit) return;
    node.killed = node.exited = true;
    process.kill(node.pid, 'SIGKILL');
  }
}
