// A cluster with one chat. Each node applies the changes in order, but with a lag of its own.
const GAP = { event: 'gap', data: '{}' };

class Node {
  /** The newest run: its events, how many of them are evicted, and whether it has ended. */
  run = undefined;
  #waiting = [];

  constructor(wire) {
    this.wire = wire;
  }

  apply(change) {
    this.wire(() => {
      change(this);
      for (const wake of this.#waiting.splice(0)) wake();
    });
  }

  changed() {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}

export class Cluster {
  /** The run that is being written: `{ name, onEnd }`. */
  open = undefined;
  #keys = new Set();
  #earlyStops = new Map();
  #lastAnnouncement;
  #watchers = new Set();

  /** `retained`: how many events of a run the nodes keep. `sdk`: the modules under test. */
  constructor(clock, sdk, { lagMs, retained }) {
    Object.assign(this, { clock, sdk, retained });
    this.nodes = [new Node(clock.wire(5)), new Node(clock.wire(lagMs))];
  }

  #apply(change) {
    for (const node of this.nodes) node.apply(change);
  }

  /** Returns false if the run was stopped before it began. */
  begin(name, onEnd) {
    this.end('stopped');
    this.clock.log('begin', name);
    this.open = { name, onEnd };
    this.#apply((node) => (node.run = { events: [], evicted: 0 }));
    if (this.#earlyStops.get(name) > this.clock.now) this.end('stopped');
    return this.open !== undefined;
  }

  append(data) {
    this.#apply(({ run }) => {
      run.events.push({ event: 'message', data });
      run.evicted = Math.max(run.evicted, run.events.length - this.retained);
    });
  }

  end(ended) {
    const { open } = this;
    if (!open) return;
    this.clock.log('end', open.name, ended);
    this.open = undefined;
    this.#apply(({ run }) => run.events.push({ event: 'end', data: '{}', ended }));
    open.onEnd(ended);
  }

  /** The last run and its announcement expire. */
  expire() {
    this.#lastAnnouncement = undefined;
    this.#apply(({ run }) => run && (run.evicted = run.events.length - 1));
  }

  /** Announcements arrive late, twice, out of order, or as a gap. */
  announce(run, key) {
    const { clock } = this;
    if (this.#keys.has(key)) throw new this.sdk.Refused('Idempotency-Key: used for another event', 422);
    if (key) this.#keys.add(key);
    this.#lastAnnouncement = run;
    for (const watcher of this.#watchers) {
      const deliver = (call, maxMs) => clock.after(clock.below(maxMs), () => this.#watchers.has(watcher) && call(run));
      if (clock.oneIn(12)) clock.after(5000, () => deliver(watcher.onGap, 1000));
      else deliver(watcher.onRun, clock.oneIn(4) ? 6000 : 50);
      if (clock.oneIn(4)) deliver(watcher.onRun, 20_000);
    }
  }

  /** What replaces `ChatChannel` in a tab. Each request reaches a random node. */
  channel() {
    const reach = () => this.clock.sleep(this.clock.below(100)).then(() => this.clock.pick(this.nodes));
    return {
      name: 'chat',
      status: async () => {
        const { run } = await reach();
        const status = this.sdk.statusOf(run?.events.slice(run.evicted).slice(-2) ?? []);
        return reach().then(() => status);
      },
      events: (options) => this.#stream(reach(), options),
      stop: async (name) => {
        await reach();
        if (name === undefined || name === this.open?.name) this.end('stopped');
        else this.#earlyStops.set(name, this.clock.now + 30_000);
      },
      watch: (onRun, onGap) => {
        const watcher = { onRun, onGap };
        const last = this.#lastAnnouncement;
        this.#watchers.add(watcher);
        if (last) void reach().then(() => this.#watchers.has(watcher) && onRun(last));
        return () => this.#watchers.delete(watcher);
      },
    };
  }

  async *#stream(reached, { signal, last = Infinity }) {
    const node = await reached;
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
    const wait = () => Promise.race([node.changed(), aborted]);
    while (!node.run && !signal.aborted) await wait();
    const { run } = node;
    for (let next = Math.max(0, run?.events.length - last); !signal.aborted;) {
      if (next === run.events.length) {
        await wait();
      } else if (next < run.evicted || this.clock.oneIn(40)) {
        // After a failover, a node may also report a gap and send events again.
        next = run.evicted;
        yield GAP;
      } else {
        const event = run.events[next++];
        yield event;
        if (event.ended) return;
        if (this.clock.oneIn(4)) await this.clock.sleep(this.clock.below(200));
      }
    }
  }
}
