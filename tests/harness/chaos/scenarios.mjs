// The fixed scenarios that CI runs, longest first. Each aims at one class of bug, with the same workload and checks.
import { defaultsProfile, smallHistory } from './schedule.mjs';

/** Several runs are open whenever a fault begins. */
const manyOpenRuns = { runKinds: ['complete', 'complete', 'posted', 'stopped'], runIntervalMs: 400 };

/** @type {Record<string, Omit<import('./schedule.mjs').Plan, 'name'> & { title: string }>} */
const table = {
  rebalancing: {
    title: 'moved streams miss nothing, also when a node restarts or crashes while they are being moved',
    transport: 'relay',
    rebalances: true,
    waitsForPeers: false,
    groups: [
      [{ kind: 'awaitMoves' }, { kind: 'stop', node: 1, ms: 300 }],
      [{ kind: 'awaitMoves' }, { kind: 'kill', node: 2, ms: 1500 }],
    ],
  },
  'presence-partition': {
    title: 'pages show the right users after a node has lost its storage for longer than presence waits',
    transport: 'redis',
    userIntervalMs: 400,
    groups: [
      [
        { kind: 'partition', node: 0, ms: 25_000 },
        { kind: 'kill', node: 1, ms: 2500, delayMs: 21_000 },
      ],
    ],
  },
  'paused-through-new-epoch': {
    title: 'runs end for a page whose node is paused while Redis loses its tail',
    transport: 'redis',
    config: smallHistory,
    runIntervalMs: 400,
    valueIntervalMs: 50,
    groups: [
      [
        { kind: 'loseTail', ms: 1500 },
        { kind: 'pause', node: 0, ms: 25_000 },
      ],
    ],
  },
  'cancelled-migration': {
    title: 'commands that a partition delays until a slot migration has been cancelled write nothing',
    transport: 'redis',
    redisCluster: true,
    batches: true,
    // TCP retransmits the commands after about 13 s, between the cancellation and the repair.
    groups: [
      [
        { kind: 'partition', node: 0, ms: 10_000 },
        { kind: 'cancelMigration', ms: 10_000, delayMs: 1000 },
      ],
    ],
  },
  'switch-to-batches': {
    title: 'enabling batches node by node loses nothing, and readers receive a gap after a failover',
    transport: 'redis',
    config: smallHistory,
    groups: [
      [{ kind: 'switchToBatches' }],
      [
        { kind: 'failover', ms: 1500 },
        { kind: 'killAll', ms: 300 },
      ],
    ],
  },
  'postgres-lossless': {
    title: 'a PostgreSQL crash and a switchover lose no write, and interrupt no run, Durable Stream or export',
    transport: 'postgres',
    ...manyOpenRuns,
    groups: [[{ kind: 'killStorage', ms: 500 }], [{ kind: 'switchover', ms: 300 }]],
  },
  'postgres-promotion': {
    title:
      'readers receive a gap after a lossy promotion behind PgBouncer, and a restarted node agrees with the others',
    transport: 'postgres',
    pooled: true,
    config: smallHistory,
    ...manyOpenRuns,
    groups: [
      [{ kind: 'killStorage', ms: 500 }],
      [{ kind: 'failover', ms: 1500 }],
      [{ kind: 'stop', node: 0, ms: 300 }],
    ],
  },
  'values-fill-redis': {
    title: 'accepted values survive a full Redis and a restarting node',
    transport: 'redis',
    nodes: 2,
    config: { redis: { max_bytes: '1MiB', timeout: '2s' } },
    evicts: true,
    groups: [[{ kind: 'valuesFillRedis', node: 1, ms: 14_000 }]],
  },
  'burst-fills-redis': {
    title: 'a full Redis accepts writes again when its events expire',
    transport: 'redis',
    nodes: 1,
    config: { redis: { max_age: '8s' } },
    evicts: true,
    groups: [[{ kind: 'burstFillsRedis' }, { kind: 'pause', node: 0, ms: 1500 }]],
  },
  'relay-partition': {
    title: 'nodes and pages agree after a node is restarted during a partition, with little history',
    transport: 'relay',
    config: smallHistory,
    evicts: true,
    groups: [
      [
        { kind: 'partition', node: 0, ms: 17_000 },
        { kind: 'stop', node: 1, ms: 1500, delayMs: 14_000 },
      ],
    ],
  },
  'rolling-upgrade': {
    title: 'a rolling upgrade keeps all values, however long they take to copy',
    transport: 'relay',
    nodes: 2,
    config: { limits: { channels: 200, connections: 1000 } },
    evicts: true,
    groups: [[{ kind: 'slowRollingUpgrade' }]],
  },
  'full-memory': {
    title: 'nodes that are short of memory lose nothing silently, also while their peer is down',
    transport: 'relay',
    evicts: true,
    groups: [
      [
        { kind: 'fullMemory', node: 0, ms: 10_000 },
        { kind: 'stuckReaders', node: 0, ms: 3000, delayMs: 0 },
        { kind: 'fullMemory', node: 1, ms: 5000, delayMs: 2000 },
        { kind: 'kill', node: 2, ms: 1500, delayMs: 4000 },
      ],
    ],
  },
  crowd: {
    title: 'readers lose nothing while crowds come and go, also when they resume in the middle of one',
    transport: 'redis',
    groups: [
      [
        { kind: 'crowd', node: 0, ms: 8000 },
        { kind: 'crowd', node: 1, ms: 4000, delayMs: 2000 },
        { kind: 'stop', node: 1, ms: 1000, delayMs: 3000 },
        { kind: 'kill', node: 2, ms: 1500, delayMs: 5000 },
      ],
    ],
  },
  'paused-node': {
    title: 'requests that waited at a paused node do not undo later changes, and runs on the other nodes stay whole',
    transport: 'relay',
    waitsForPeers: false,
    linkDelayMs: 2,
    runKinds: defaultsProfile.runKinds,
    runIntervalMs: 400,
    valueIntervalMs: 300,
    groups: [
      [
        { kind: 'pause', node: 0, ms: 11_000 },
        { kind: 'pause', node: 1, ms: 11_000 },
      ],
    ],
  },
  'returning-master': {
    title: 'readers receive new events after the old Redis master has returned',
    transport: 'redis',
    groups: [[{ kind: 'returningMaster', ms: 5000 }]],
  },
  'redis-power-failure': {
    title: 'readers drop the values that Redis has lost in a power failure',
    transport: 'redis',
    groups: [
      [
        { kind: 'powerFailure', ms: 3000 },
        { kind: 'pause', node: 0, ms: 2500 },
      ],
    ],
  },
  'copy-deleted-after-loss': {
    title: 'running nodes restore the saved values, which the log no longer has after losing its tail',
    transport: 'redis',
    valueIntervalMs: 100,
    groups: [[{ kind: 'loseTail', ms: 1500 }, { kind: 'deleteSavedValues' }]],
  },
  'nats-power-failure': {
    title: 'readers receive new events after NATS has lost its tail',
    transport: 'nats',
    groups: [[{ kind: 'powerFailure', ms: 2500 }]],
  },
  'early-stop': {
    title: 'a pending stop ends its run although the first attempt to store it fails',
    transport: 'redis',
    runKinds: ['stoppedEarly'],
    runIntervalMs: 300,
    groups: [0, 1].map((node) => [
      { kind: 'pause', node, ms: 3500 },
      { kind: 'fullStorage', ms: 3000, delayMs: 2500 },
    ]),
  },
  deletion: {
    title: 'deleted events stay deleted when NATS and all nodes restart',
    transport: 'nats',
    config: smallHistory,
    groups: [
      [
        { kind: 'partition', node: 0, ms: 1500 },
        { kind: 'pause', node: 1, ms: 1500 },
      ],
      [
        { kind: 'killStorage', ms: 1500 },
        { kind: 'killAll', ms: 300, delayMs: 500 },
      ],
    ],
  },
  failover: {
    title: 'readers receive a gap after a Redis failover, and values survive the crash of all processes',
    transport: 'redis',
    config: smallHistory,
    ...manyOpenRuns,
    groups: [
      [{ kind: 'failover', ms: 1500 }],
      [
        { kind: 'killStorage', ms: 500 },
        { kind: 'killAll', ms: 300 },
      ],
    ],
  },
  'redis-lossless': {
    title: 'a Redis failover that loses nothing interrupts no run, Durable Stream or export',
    transport: 'redis',
    batches: true,
    ...manyOpenRuns,
    groups: [[{ kind: 'switchover', ms: 300 }], [{ kind: 'stop', node: 0, ms: 300 }]],
  },
  restore: {
    title: 'a restored backup serves at once',
    transport: 'disk',
    runIntervalMs: 400,
    groups: [
      [
        { kind: 'fullStorage', ms: 2500 },
        { kind: 'kill', node: 0, ms: 300 },
      ],
      [{ kind: 'restore', ms: 1500 }],
    ],
  },
  'stuck-readers': {
    title: 'stuck readers of values use little memory',
    transport: 'disk',
    config: smallHistory,
    groups: [
      [
        { kind: 'stuckReaders', node: 0, ms: 5000 },
        { kind: 'kill', node: 0, ms: 300 },
      ],
    ],
  },
  'default-settings': {
    ...defaultsProfile,
    title: 'awaited requests take effect in order behind a load balancer, also while a node restarts',
    transport: 'relay',
    gossip: true,
    linkDelayMs: 8,
    groups: [[{ kind: 'stop', node: 0, ms: 300 }]],
  },
  'mixed-versions': {
    title: 'a cluster with a released node survives a kill and a rolling restart',
    transport: 'relay',
    released: true,
    groups: [[{ kind: 'rollingUpgrade' }, { kind: 'kill', node: 0, ms: 1500 }]],
  },
};

export const scenarios = Object.entries(table).map(([name, row]) => ({ name, ...row }));
