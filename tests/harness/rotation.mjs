// Steady load for the tests that rotate a credential. No request is retried, so any failure is noticed.
import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Watcher } from './checker.mjs';
import { publish } from './http.mjs';
import { folder } from './jwks.mjs';
import { pause, until } from './wait.mjs';

/** @typedef {import('./stage.mjs').Stage} Stage */
/** @typedef {import('./node.mjs').Node & { headers?: Record<string, string> }} Node `headers` go with each request. */

/** A file with a secret, which is replaced atomically, as Kubernetes and secret managers do it. */
export class SecretFile {
  /** @param {Stage} stage @param {string} secret */
  constructor(stage, secret) {
    this.path = join(folder(stage), 'secret');
    this.write(secret);
  }

  /** @param {string} secret */
  write(secret) {
    writeFileSync(`${this.path}.new`, `${secret.trimEnd()}\n`);
    renameSync(`${this.path}.new`, this.path);
  }
}

/** Publishes numbered events to the nodes in turn, each on a new connection. Every node has a subscriber. */
export class Load {
  name = 'load';
  /** @type {number[]} */
  acknowledged = [];
  /** @type {Error | undefined} */
  #failure;
  #stopped = false;
  /** The request in flight, or the action that has interrupted the load. @type {Promise<unknown>} */
  #busy = Promise.resolve();

  /**
   * @param {Stage} stage
   * @param {Node[]} nodes
   * @param {(data: object, node: Node) => Promise<unknown>} [send] Publishes one event to the channel `c`.
   */
  static async start(stage, nodes, send = (data, node) => publish(node, '/publish/c', { data }, node.headers)) {
    const watchers = nodes.map((_, i) => new Watcher([...nodes.slice(i), ...nodes.slice(0, i)], `subscriber ${i}`));
    for (const watcher of watchers) stage.defer(() => watcher.close());
    await until('the subscribers are connected', () => watchers.every((watcher) => watcher.opened));
    const load = new Load(nodes, watchers, send);
    stage.defer(() => load.#stop());
    await load.continues();
    return load;
  }

  /** @param {Node[]} nodes @param {Watcher[]} watchers @param {(data: object, node: Node) => Promise<unknown>} send */
  constructor(nodes, watchers, send) {
    /** The nodes that receive publishes. Remove one before it stops, as a load balancer does. */
    this.nodes = nodes;
    this.watchers = watchers;
    this.done = this.#run(send).catch((error) => (this.#failure = error));
  }

  /** @param {(data: object, node: Node) => Promise<unknown>} send */
  async #run(send) {
    for (let n = 1; !this.#stopped; n += 1) {
      await this.betweenRequests(() => send({ p: this.name, n }, this.nodes[n % this.nodes.length]));
      this.acknowledged.push(n);
      await pause(15); // the rate
    }
  }

  /**
   * Runs `action` while no request is in flight. If a node's connection to its storage breaks in the middle of a
   * publish, the outcome is unknown and the publisher gets a 503, with or without a rotation.
   * @param {() => Promise<unknown>} action
   */
  betweenRequests(action) {
    this.#busy = this.#busy.then(action);
    return this.#busy;
  }

  /** Waits until five more events have been published, and have reached every subscriber. */
  async continues() {
    const wanted = this.acknowledged.length + 5;
    const hasArrived = () => {
      if (this.#failure) throw this.#failure;
      return this.acknowledged.length >= wanted && this.#allHaveReceived(wanted);
    };
    await until('more events are published and delivered', hasArrived, 20_000);
  }

  /** Ends the load. No request has failed, and every subscriber has received every event once, without a gap. */
  async assertNothingFailed() {
    await this.continues();
    await this.#stop();
    assert.ifError(this.#failure);
    await until('the last event arrives', () => this.#allHaveReceived(this.acknowledged.length));
    for (const watcher of this.watchers) {
      const numbers = watcher.numbersOf(this);
      // The relay keeps the order only among the events that were published to the same node.
      if (this.watchers.length > 1) numbers.sort((a, b) => a - b);
      assert.deepEqual(numbers, this.acknowledged, watcher.name);
      assert.equal(watcher.gaps, 0, `${watcher.name} received a gap`);
    }
  }

  /** @param {number} count */
  #allHaveReceived(count) {
    return this.watchers.every((watcher) => watcher.numbersOf(this).filter((n) => n <= count).length >= count);
  }

  #stop() {
    this.#stopped = true;
    return this.done;
  }
}

/** How many log lines with this ID the node has written. @param {Node} node @param {string} id */
export const countLogged = (node, id) => node.log.split(`"id":"${id}"`).length - 1;

/**
 * Runs `action`, and waits until each node has logged one more line with this ID.
 * @param {Node[]} nodes @param {string} id @param {() => unknown} action
 */
export async function causes(nodes, id, action) {
  const before = nodes.map((node) => countLogged(node, id));
  await action();
  await until(`the nodes log ${id}`, () => nodes.every((node, i) => countLogged(node, id) > before[i]), 20_000);
}

/** The node's warnings with this ID in /status. @param {Node} node @param {string} id */
export const warningsOf = async (node, id) => (await node.status()).warnings.filter((warning) => warning.id === id);
