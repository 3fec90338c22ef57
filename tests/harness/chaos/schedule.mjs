// Turns a seed into a plan: which cluster to start, and which faults to inject.
import { resolve } from 'node:path';
import { pick, randomOf } from '../chaos.mjs';
import { firstWithValues, selectedReleases } from '../released.mjs';
import { Build } from '../released_features.mjs';

/**
 * @typedef {object} Fault
 * @property {string} kind A function in faults.mjs or storage_faults.mjs.
 * @property {number} [node] The index of the node that it affects.
 * @property {number} [ms] How long it lasts.
 * @property {number} [delayMs] It starts so long after its group has started. Without it, it starts when the previous
 *   fault has ended.
 *
 * @typedef {object} Plan Features can read further properties, which adjust their workload.
 * @property {string} name
 * @property {'relay' | 'disk' | 'redis' | 'nats' | 'postgres'} transport
 * @property {Fault[][]} groups The cluster recovers after each group of faults.
 * @property {number} [seed] For the choices of the workload.
 * @property {number} [nodes] The size of the cluster.
 * @property {boolean} [redisCluster] Whether Redis runs in cluster mode.
 * @property {boolean} [batches] Whether the nodes start with `redis.batch`.
 * @property {boolean} [pooled] Whether the nodes connect to PostgreSQL via PgBouncer.
 * @property {boolean} [kafka] Whether the nodes also read a Kafka topic.
 * @property {boolean} [rebalances] Whether `stream.rebalance` is on, and one node starts with a crowd to move.
 * @property {boolean} [released] Whether the last node runs an earlier release.
 * @property {boolean} [waitsForPeers] False selects the relay's default, `publish.wait: brief`.
 * @property {boolean} [defaults] Whether the nodes have default settings, and clients use a load balancer.
 * @property {number} [linkDelayMs] The one-way delay between nodes, and between nodes and storage.
 * @property {boolean} [gossip] Whether relay nodes discover each other with gossip instead of a list of hosts.
 * @property {object} [config] Added to the configuration of the nodes.
 * @property {boolean} [evicts] Whether `config` lets events be evicted during the run.
 * @property {boolean} [keepsLogs] Whether the logs and the history are saved even if the run passes.
 */

export const transports = ['relay', 'disk', 'redis', 'nats', 'redis-cluster', 'redis-batch', 'postgres'];

const folder = process.env.SSE_CHAOS_RELEASE;
const unpacked = folder && new Build(resolve(folder, 'bin/sse-cluster'), resolve(folder, 'lib/sse-cluster/plugins'));
/** The release in mixed clusters: SSE_CHAOS_RELEASE, the latest one or, with SSE_RELEASES=all, 0.2.0. */
const release = unpacked || selectedReleases.find((one) => one.supports('values'));
export const releaseBuild = () => unpacked || release.build;
export const isReleaseOld = firstWithValues(release);

/** The timeouts are 2, 3, 5, 10, 15 and 20 seconds. Short faults are more frequent, to keep runs short. */
const durations = [300, 1500, 1500, 2500, 2500, 4000, 4000, 6000, 6000, 8000, 11_000, 13_000, 17_000, 23_000];

const ofNode = ['kill', 'stop', 'pause', 'disconnect', 'stuckReaders'];
const ofCluster = [...ofNode, 'kill', 'pause', 'partition', 'partition', 'rollingUpgrade'];
const ofServer = ['killAll', 'killStorage', 'pauseStorage', 'fullStorage', 'loseTail', 'powerFailure', 'restore'];
const ofRedisCluster = ['migrateSlot', 'migrateSlot', 'cancelMigration', 'plannedFailover', 'killMaster'];
const kindsByTransport = {
  relay: ofCluster,
  disk: [...ofNode, 'kill', 'fullStorage', 'restore'],
  redis: [...ofCluster, ...ofServer, 'switchover', 'failover', 'returningMaster', 'deleteSavedValues'],
  nats: [...ofCluster, ...ofServer],
  postgres: [...ofCluster, ...ofServer, 'killStorage', 'restartStorage', 'returningMaster', 'deleteSavedValues'],
  'redis-batch': [
    ...ofCluster,
    ...ofServer,
    'switchover',
    'switchover',
    'failover',
    'failover',
    'failover',
    'returningMaster',
  ],
  'redis-cluster': [...ofCluster, 'killAll', ...ofRedisCluster, ...ofRedisCluster, ...ofRedisCluster],
};

const losingWrites = ['restore', 'loseTail', 'powerFailure', 'failover', 'returningMaster'];
/** These need a healthy cluster to begin with, so they come first in their pair, and the other fault follows them. */
const procedures = ['rollingUpgrade', 'switchover', ...losingWrites];
/**
 * A released node keeps the events that the storage has lost, while newer nodes drop them, so a mixed cluster must lose
 * no stored data. In addition, 0.2.0 copies values for each stuck reader.
 */
const notWithRelease = [...losingWrites, 'killMaster', 'deleteSavedValues', ...(isReleaseOld ? ['stuckReaders'] : [])];

/** So little history that readers and peers often need events that a node no longer has in memory. */
export const smallHistory = { history: { max_events: 2 }, limits: { channels: 100, connections: 1000 } };

function randomPair(random, kinds, nodes) {
  const randomFault = (choices) => {
    const kind = pick(random, choices);
    const [node, ms] = [Math.floor(random() * nodes), pick(random, durations)];
    if (kind === 'rollingUpgrade' || kind === 'deleteSavedValues') return { kind };
    if (ofRedisCluster.includes(kind)) return { kind, ms };
    if (procedures.includes(kind)) return { kind, ms: Math.min(ms, 4000) };
    return ofServer.includes(kind) || kind === 'restartStorage' ? { kind, ms } : { kind, node, ms };
  };
  const first = randomFault(kinds);
  const second = randomFault(kinds.filter((kind) => !procedures.includes(kind)));
  const canOverlap = first.ms && !procedures.includes(first.kind);
  const overlaps = canOverlap && (random() < 0.6 || first.ms + second.ms > 25_000);
  return [first, overlaps ? { ...second, delayMs: Math.round(random() * first.ms) } : second];
}

/**
 * Two pairs of faults, with durations on both sides of the product's timeouts.
 * @returns {Plan}
 */
export function planOf(transport, seed, released = false) {
  if (released && transport === 'postgres' && !release.has('transport-postgres')) return planOf(transport, seed);
  const random = randomOf(seed + transports.indexOf(transport) * 0x1000_0000);
  const kinds = kindsByTransport[transport].filter((kind) => !released || !notWithRelease.includes(kind));
  const groups = [0, 1].map(() => randomPair(random, kinds, transport === 'disk' ? 1 : 3));
  if (released && transport === 'disk') groups.splice(1, 0, [{ kind: 'rollingUpgrade' }]);
  const history = random() < 0.25 ? { config: smallHistory, evicts: transport === 'relay' } : {};
  const waitsForPeers = transport !== 'relay' || random() < 0.5;
  const kafka = !released && seed % 2 === 0;
  const rebalances = !released && transport !== 'disk' && seed % 3 === 0;
  const name = `${transport}:${seed}${released ? ':released' : ''}`;
  // The moves are under way when the first fault begins, unless the history is too short for any.
  if (rebalances && !history.evicts) groups.unshift([{ kind: 'awaitMoves' }]);
  const plan = { name, transport, seed, released, groups, waitsForPeers, kafka, rebalances, ...history };
  if (transport === 'postgres') {
    // Every seed has a promotion. A node that restarts afterward knows only the log, and must agree with the others.
    const kind = random() < 0.4 || released ? 'switchover' : 'failover';
    groups.push([{ kind, ms: pick(random, [300, 1500, 4000]) }], [{ kind: 'stop', node: 0, ms: 300 }]);
    return { ...plan, pooled: random() < 0.7 };
  }
  if (transport === 'redis-batch') {
    // 0.2.0 cannot read batches, so such a cluster is upgraded first.
    const switches = (released && isReleaseOld) || random() < 0.3;
    if (switches) groups.splice(released ? 0 : 1, 0, [{ kind: 'switchToBatches' }]);
    return { ...plan, transport: 'redis', batches: !switches };
  }
  if (transport !== 'redis-cluster') return plan;
  // 0.2.0 does not support cluster mode.
  return {
    ...plan,
    transport: 'redis',
    redisCluster: true,
    released: released && !isReleaseOld,
    batches: seed % 2 === 1,
  };
}

/** What all plans of the default-settings profile have in common. Half of their runs are written with `POST`. */
export const defaultsProfile = {
  defaults: true,
  runKinds: ['complete', 'stopped', 'stoppedEarly', 'abandoned', 'deleted'].flatMap((kind) => [kind, 'posted']),
  runIntervalMs: 400,
};

/**
 * Ordinary operation: default settings, a round-robin proxy, a short link delay, and only graceful restarts.
 * @returns {Plan}
 */
export function defaultsPlanOf(transport, seed) {
  const random = randomOf(seed + transports.indexOf(transport) * 0x1000_0000);
  const restart = {
    kind: 'stop',
    node: transport === 'disk' ? 0 : pick(random, [0, 1, 2]),
    ms: pick(random, [300, 1500]),
  };
  const groups = [[restart], [{ kind: 'rollingUpgrade' }]];
  if (random() < 0.5) groups.reverse();
  const variants = {
    relay: { gossip: seed % 2 === 1 },
    postgres: { pooled: seed % 2 === 1 },
    'redis-cluster': { transport: 'redis', redisCluster: true },
    'redis-batch': { transport: 'redis', config: { redis: { batch: true } } },
  };
  const name = `${transport}:${seed}:defaults`;
  const linkDelayMs = pick(random, [2, 3, 5, 8]);
  return { ...defaultsProfile, name, transport, seed, groups, linkDelayMs, ...variants[transport] };
}

/** For example "pause n1 6s, at 2s kill n2 1.5s | restore 4s, then stop n3 0.3s". */
export function describe({ groups, config, waitsForPeers, batches, pooled, gossip, linkDelayMs }) {
  const describeFault = ({ kind, node, ms, delayMs }, i) => {
    const start = delayMs === undefined ? i > 0 && 'then' : `at ${delayMs / 1000}s`;
    return [start, kind, node !== undefined && `n${node + 1}`, ms && `${ms / 1000}s`].filter(Boolean).join(' ');
  };
  const faults = groups.map((group) => group.map(describeFault).join(', ')).join(' | ');
  const notes = [config === smallHistory && '(small history)', waitsForPeers === false && '(brief wait)'];
  notes.push(batches && '(batches)', gossip && '(gossip)', linkDelayMs && `(${linkDelayMs} ms links)`);
  notes.push(pooled && '(PgBouncer)');
  return [faults, ...notes].filter(Boolean).join(' ');
}
