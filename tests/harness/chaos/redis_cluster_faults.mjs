// The faults of a Redis Cluster. Only a killed master loses writes, so a gap after any other of them is a finding.
import { infoField, leaseMs } from '../redis_cluster.mjs';
import { pause } from '../wait.mjs';
import { exclusively } from './processes.mjs';
import { eventually, now } from './world.mjs';

/** @typedef {(world: import('./world.mjs').World, fault: { ms: number }) => Promise<unknown>} Inject */

async function migrateHalf(world) {
  const migration = await world.lab.cluster.beginMigration();
  await migration.moveKeys(() => world.random() < 0.5);
  return migration;
}

/** @type {Record<string, Inject>} */
const faults = {
  /** The keys are split between two shards for `ms`. */
  async migrateSlot(world, { ms }) {
    const migration = await migrateHalf(world);
    await pause(ms);
    await migration.finish();
  },

  /** An operator cancels a migration that is half done, and repairs the cluster after `ms`. */
  async cancelMigration(world, { ms }) {
    const migration = await migrateHalf(world);
    await pause(leaseMs);
    await migration.cancel();
    await pause(ms);
    await migration.repair();
  },

  plannedFailover: (world) => world.lab.cluster.failOver(),

  /** The master dies, and a replica that lacks up to the last `ms` takes over. */
  async killMaster(world, { ms }) {
    const from = now();
    const master = await world.lab.cluster.killMaster(() => pause(Math.min(ms, 2500)));
    world.timeline.losses.push({ from, until: now(), holes: 1 });
    await master.start();
  },
};

/** Two moves of the log with no node in between may cause a gap (docs/failures.md). */
async function untilMasterIsUsed({ lab: { cluster } }) {
  const master = await cluster.masterOf();
  const run = await infoField(master, 'run_id');
  await eventually('a node uses the master', async () => (await master.cli('HGET', '{sse}:head', 'run')) === run);
}

/** @param {Inject} inject @returns {Inject} */
const inTurn = (inject) => (world, fault) =>
  exclusively(world.lab, async () => {
    await inject(world, fault);
    await world.lab.cluster.healthy();
    await untilMasterIsUsed(world);
  });

export const redisClusterFaults = Object.fromEntries(Object.entries(faults).map(([kind, one]) => [kind, inTurn(one)]));
