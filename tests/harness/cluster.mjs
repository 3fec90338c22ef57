// The cluster fixture: the storage and the nodes of any row of transports.mjs, on the loopback interface.
import { freePort, merge } from './node.mjs';
import { Proxy } from './proxy.mjs';
import { linked, scenario } from './stage.mjs';
import { selectTransports } from './transports.mjs';

/** @import { Node } from './node.mjs' */
/** @import { Stage } from './stage.mjs' */
/** @import { Storage, Transport } from './transports.mjs' */

/**
 * @typedef {object} ClusterSetup
 * @property {number} [size] The number of nodes: 3 by default, and at most 1 unless the transport is `clustered`.
 * @property {object} [config] The configuration of every node.
 * @property {object} [options] Options of the transport's plugin.
 * @property {string} [retain] Limits retention to this size, such as `1MiB`.
 * @property {boolean} [proxied] With `hasServer`: each node connects to the server via its own proxy.
 * @property {Record<string, unknown>} [serverSettings] By plugin: the second argument of its `startStorage`.
 */

/**
 * What differs for one node.
 * @typedef {object} NodeSetup
 * @property {object} [config]
 * @property {object} [options]
 * @property {boolean} [proxied]
 * @property {object} [process] Options of the node's process, such as those that run a released build.
 */

const defaultSize = 3;

export class Cluster {
  /** @type {Node[]} The nodes a, b, c and so on. Each keeps its port when it restarts. */
  nodes = [];
  /** @type {Proxy[]} The proxies to the storage server, at the same index as their nodes. */
  proxies = [];
  #stage;
  #proxied;
  #ports;

  /**
   * Use `startCluster` to create a cluster.
   * @param {Stage} stage @param {Transport} transport @param {Storage} storage
   * @param {number[]} ports The ports of the initial nodes.
   * @param {ClusterSetup} setup
   */
  constructor(stage, transport, storage, ports, { config = {}, options, retain, proxied = false }) {
    this.#stage = stage;
    this.#proxied = proxied;
    this.#ports = ports;
    this.transport = transport;
    this.storage = storage;
    this.server = storage.server;
    /** The configuration that all nodes share. */
    this.config = [
      { transport: transport.plugin },
      this.#pluginConfig({ ...transport.options, ...storage.options }),
      retain ? transport.retain(retain) : {},
      config,
      this.#pluginConfig(options),
    ].reduce(merge);
  }

  #pluginConfig(options = {}) {
    return Object.keys(options).length > 0 ? { [this.transport.plugin]: options } : {};
  }

  /** Adds a node without starting it. Await each call before the next. @param {NodeSetup} [setup] */
  async prepareNode({ config = {}, options, proxied = this.#proxied, process } = {}) {
    const index = this.nodes.length;
    this.#ports[index] ??= await freePort();
    const layers = [this.config, { node: { name: (10 + index).toString(36) }, http: { port: this.#ports[index] } }];
    if (!this.transport.persistent && this.#ports.length > 1) {
      layers.push({ hosts: { peers: this.#ports.map((port) => `127.0.0.1:${port}`) } });
    }
    if (proxied && this.transport.hasServer) {
      const proxy = await Proxy.to(this.storage.pooler ?? this.server);
      this.#stage.defer(() => proxy.close());
      this.proxies[index] = proxy;
      layers.push(this.#pluginConfig(this.storage.optionsVia(proxy.port)));
    }
    layers.push(config, this.#pluginConfig(options));
    const node = this.#stage.prepare(layers.reduce(merge), process);
    this.nodes.push(node);
    return node;
  }

  /** Adds a node, and waits until it is ready. @param {NodeSetup} [setup] */
  async addNode(setup) {
    return (await this.prepareNode(setup)).start();
  }

  /** Starts the nodes that are not running, and waits until the cluster is connected. */
  async start() {
    const stopped = this.nodes.filter(({ program }) => !program || program.ended);
    await Promise.all(stopped.map((node) => node.start()));
    await this.connected();
  }

  /** Waits for the links between relay nodes. With an event log, a node is connected as soon as it is ready. */
  async connected() {
    if (!this.transport.persistent && this.nodes.length > 1) await linked(this.nodes);
  }
}

/**
 * Starts the storage and the nodes, which stop at the end of the test.
 * @param {Stage} stage @param {Transport} transport @param {ClusterSetup} [setup]
 */
export async function startCluster(stage, transport, { size = defaultSize, serverSettings, ...setup } = {}) {
  const count = transport.clustered ? size : Math.min(size, 1);
  const storage = await transport.startStorage(stage, serverSettings?.[transport.plugin]);
  const ports = await Promise.all(Array.from({ length: count }, freePort));
  const cluster = new Cluster(stage, transport, storage, ports, setup);
  while (cluster.nodes.length < count) await cluster.prepareNode();
  await cluster.start();
  return cluster;
}

/**
 * Defines one scenario for each transport that `where` and `allFormats` select (see `selectTransports`).
 * `body` always receives `size` nodes. If the transport is not `clustered`, they are all the same node.
 * @param {string} name
 * @param {(stage: Stage, nodes: Node[], cluster: Cluster) => Promise<unknown>} body
 * @param {ClusterSetup & { where?: object, allFormats?: boolean, seconds?: number, skip?: string | false }} [setup]
 */
export function onEachTransport(name, body, { where, allFormats, seconds = 60, skip, ...setup } = {}) {
  for (const transport of selectTransports(where, { allFormats })) {
    const run = async (stage) => {
      const cluster = await startCluster(stage, transport, setup);
      const nodes = Array.from({ length: setup.size ?? defaultSize }, (_, i) => cluster.nodes[i] ?? cluster.nodes[0]);
      await body(stage, nodes, cluster);
    };
    scenario(`${transport.name}: ${name}`, run, { seconds, skip: skip || transport.skip });
  }
}
