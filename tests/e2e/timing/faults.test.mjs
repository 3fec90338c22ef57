// Long scenes of the lab: what breaks only after a while, and servers that form a cluster.
import { noSmallDisk } from '../../harness/disk.mjs';
import {
  freeze,
  full,
  inTurn,
  jump,
  kill,
  lag,
  leader,
  lose,
  loses,
  master,
  node,
  otherServers,
  ownClock,
  part,
  restore,
  server,
  sick,
  sickDisk,
  split,
  together,
} from '../../harness/faults.mjs';
import { scenes } from '../../harness/lab.mjs';
import { tooOld } from '../../harness/nats.mjs';
import { pause } from '../../harness/wait.mjs';

const allNodes = ({ nodes }) => nodes;

/** An operator leaves few events, when somebody lacks more than the nodes remember. */
async function trim(lab) {
  await lab.goesOn(60);
  await pause(4000); // a channel with readers keeps the events of three seconds, however many
  await lab.servers[0].cli('xtrim', '{sse}:log', 'maxlen', '20');
}

scenes({
  'a sync hangs for longer than publishers wait': {
    engine: 'disk',
    env: sickDisk,
    answerMs: 31_500,
    feltMs: 20_000,
    faults: [sick('slow 4000', 15_000), sick('slow 35000', 1000)],
  },
  'the clock jumps by an hour, also while the node is down': {
    engine: 'disk',
    env: ownClock,
    // An Idempotency-Key ages by the clock, so a publish that is repeated across the jump is stored twice.
    load: { insist: false },
    faults: ['+3600', '-3600'].flatMap((by) => [jump(by, 3000), together(jump(by, 4000), kill(node(0), 1000))]),
  },
  'its own events fill the disk': {
    engine: 'disk',
    disk: '24m',
    missing: noSmallDisk,
    load: { size: 30_000 },
    finds: ['lostWithGap'],
    faults: [(lab) => lab.goesOn(250)],
  },
});

scenes({
  'the master dies, and its replica lacks the newest events': {
    engine: 'redis',
    servers: 3,
    ...loses,
    faults: [lag(3000)],
  },
  'the master dies, its replica lacks the newest events, and all nodes die, too': {
    engine: 'redis',
    servers: 3,
    ...loses,
    faults: [lag(3000, allNodes)],
  },
  'the master is partitioned together with a node, which then dies': {
    engine: 'redis',
    servers: 4,
    // Without replicas it goes on to take events that nobody else knows of.
    options: ['--min-replicas-to-write', '1', '--min-replicas-max-lag', '1'],
    ...loses,
    faults: [split(node(0), 20_000)],
  },
  'an older copy is restored while no node runs, with a new epoch': {
    engine: 'redis',
    ...loses,
    faults: [restore(server(0), 3000, (redis) => redis.cli('hset', '{sse}:head', 'tag', 'a1b2c3d4'))],
  },
  'the master is paused until another one takes over': {
    engine: 'redis',
    servers: 3,
    ...loses,
    faults: [freeze(master, 15_000)],
  },
  'an operator trims the log': { engine: 'redis', finds: ['lostWithGap'], faults: [trim] },
  // With `appendfsync always` Redis ends then.
  'the disk of Redis is full, and it is restarted': {
    engine: 'redis',
    disk: '30m',
    missing: noSmallDisk,
    faults: [inTurn(full(server(0), 12_000), kill(server(0), 0))],
  },
});

scenes({
  'the leader is killed, and paused': {
    engine: 'nats',
    servers: 3,
    faults: [kill(leader, 5000), freeze(leader, 5000), freeze(leader, 15_000)],
  },
  'the leader does not reach the others, but nodes reach it': {
    engine: 'nats',
    servers: 3,
    missing: tooOld,
    eventMs: 15_000,
    faults: [part(leader, 30_000, otherServers)],
  },
  'servers are partitioned, in one direction or both': {
    engine: 'nats',
    servers: 3,
    missing: tooOld,
    faults: [lose(leader, 14_000, otherServers), part(leader, 14_000, otherServers)],
  },
  'a small log evicts events while clients read them': {
    engine: 'nats',
    config: { nats: { max_bytes: '1MiB' } },
    load: { size: 2000 },
    finds: ['lostWithGap'],
    faults: [(lab) => lab.goesOn(200)],
  },
  'the disk of one server is full, and it is restarted': {
    engine: 'nats',
    servers: 3,
    disk: '60m',
    missing: noSmallDisk || tooOld,
    config: { nats: { max_bytes: '20MiB' } },
    faults: [full(server(0), 15_000), kill(server(0), 500)],
  },
});
