// What can befall a cluster of the lab. Each function gives a fault; `fault(lab)` ends when its cause is gone.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { misfortunes } from './chaos.mjs';
import { fill, folder } from './disk.mjs';
import { leaderOf } from './nats.mjs';
import { builtForTests } from './process.mjs';
import { pause, until } from './wait.mjs';

// Who it befalls.
export const node = (i) => (lab) => lab.nodes[i];
export const server = (i) => (lab) => lab.servers[i];
/** The server by which the others of NATS store events. */
export const leader = (lab) => leaderOf(lab.servers);
export const master = (lab) => find(lab.servers, async (one) => /^master/.test(await one.cli('role')));
export const allServers = ({ servers }) => servers;
export const otherServers = (lab, who) => lab.servers.filter((one) => one !== who);
export const otherNodes = (lab, who) => lab.nodes.filter((one) => one !== who);

async function find(list, test) {
  for (const one of list) if (await test(one).catch(() => false)) return one;
  throw new Error('there is none now');
}

/** One of `misfortunes` for `ms`; `others(lab, who)`: from whom it is cut off. */
const misfortune =
  (kind) =>
  (who, ms, others = () => []) =>
  async (lab) => {
    const struck = await who(lab);
    await misfortunes[kind](struck, ms, others(lab, struck));
  };
export const kill = misfortune('kill');
export const freeze = misfortune('freeze');
export const cut = misfortune('cut');
export const lose = misfortune('lose');
export const part = misfortune('part');

/** All of them at the same time. */
export const together =
  (...faults) =>
  (lab) =>
    Promise.all(faults.map((fault) => fault(lab)));

/** One after the other, before anybody is served again. */
export const inTurn =
  (...faults) =>
  async (lab) => {
    for (const fault of faults) await fault(lab);
  };

/** Something else takes all the room on a disk, which has to be a small one. */
export const full = (who, ms) => async (lab) => {
  const freeSpace = fill((await who(lab)).store ?? lab.data);
  await pause(ms);
  freeSpace();
};

/** The disk of a node is as the library sick_disk reads it: "slow 700", "broken 5". */
export const sick = (how, ms) => async (lab) => {
  writeFileSync(lab.env.SICK_DISK, how);
  await pause(ms);
  writeFileSync(lab.env.SICK_DISK, '');
};
export const sickDisk = ({ stage }) => {
  const file = join(folder(stage), 'disk');
  writeFileSync(file, '');
  return { SICK_DISK: file, LD_PRELOAD: builtForTests('sick_disk.so') };
};

/** The clock of the nodes jumps by `seconds`, and back. */
export const jump = (seconds, ms) => async (lab) => {
  writeFileSync(lab.env.FAKETIME_TIMESTAMP_FILE, seconds);
  await pause(ms);
  writeFileSync(lab.env.FAKETIME_TIMESTAMP_FILE, '+0');
};
export const ownClock = ({ stage }) => {
  const file = join(folder(stage), 'clock');
  writeFileSync(file, '+0');
  const library = '/usr/$LIB/faketime/libfaketimeMT.so.1'; // the dynamic linker fills in the architecture
  return { FAKETIME_TIMESTAMP_FILE: file, FAKETIME_NO_CACHE: '1', DONT_FAKE_MONOTONIC: '1', LD_PRELOAD: library };
};

/** What is right if the log lost its end: it gets a new name, and everybody a gap, also who had all. */
export const loses = { finds: ['lostWithGap', 'needlessGap'] };

/** A server comes back without what it had. */
export const forget = (who) => async (lab) => {
  const struck = await who(lab);
  await struck.kill();
  emptied(struck.store);
  await struck.start();
};

/**
 * A server comes back with what it had `ms` earlier. With `rename(server)`, by which an operator tells of it, no node
 * runs meanwhile.
 */
export const restore = (who, ms, rename) => async (lab) => {
  const struck = await who(lab);
  const copy = join(folder(lab.stage), 'copy');
  cpSync(struck.store, copy, { recursive: true });
  await pause(ms);
  const idle = rename ? lab.nodes : [];
  await Promise.all([struck, ...idle].map((one) => one.kill()));
  emptied(struck.store);
  cpSync(copy, struck.store, { recursive: true });
  await struck.start();
  await rename?.(struck);
  await Promise.all(idle.map((one) => one.start()));
};

/** The master dies while its replica lacks the newest `ms`, and nodes with it. */
export const lag =
  (ms, dying = () => []) =>
  async (lab) => {
    const first = await master(lab);
    const [replica] = otherServers(lab, first);
    first.on.loseTo(replica.on);
    await pause(ms);
    const nodes = dying(lab);
    await Promise.all([first, ...nodes].map((one) => one.kill()));
    first.on.findAgain(replica.on);
    const isMaster = () =>
      replica.cli('role').then(
        (role) => /^master/.test(role),
        () => false,
      );
    await until('the replica is the master', isMaster, 30000);
    await Promise.all([first, ...nodes].map((one) => one.start()));
  };

/** The master and a node are cut off from all others, and both take events; then the node dies. */
export const split = (who, ms) => async (lab) => {
  const [first, alone] = [await master(lab), who(lab)];
  const others = lab.places.filter(({ on }) => on !== first.on && on !== alone.on);
  await Promise.all([
    misfortunes.part(first, ms, others),
    misfortunes.part(alone, ms, others).then(() => alone.kill()),
  ]);
  await alone.start();
};

function emptied(path) {
  rmSync(path, { recursive: true });
  mkdirSync(path);
}
