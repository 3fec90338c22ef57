// The storage faults that work differently with PostgreSQL. The database detects each recovery itself, so no loss is
// silent, and a restore needs no new epoch.
import { misfortunes } from '../chaos.mjs';
import { fill } from '../disk.mjs';
import { pause } from '../wait.mjs';
import { respawn, terminateAll } from './processes.mjs';
import { backUp, inTurn, replaceFiles, stallMs } from './storage_faults.mjs';
import { eventually, now } from './world.mjs';

function addLoss(world, from, { suspected = false, holes = 1 } = {}) {
  world.timeline.losses.push({ from, until: now(), suspected, holes });
}

/** After a crash, PostgreSQL cannot tell whether it has lost commits. */
async function killStorage(world, { ms }) {
  const from = now();
  await world.server.program.freeze();
  await pause(stallMs);
  await misfortunes.kill(world.server, ms);
  addLoss(world, from, { suspected: true });
}

/** A clean restart must cause no gap. */
async function restartStorage({ server }, { ms }) {
  await server.stop();
  await pause(ms);
  await server.start();
}

/** Usually only statements fail, but the server crashes if it needs a new WAL segment. */
async function fullStorage(world, { ms }) {
  const { server } = world;
  const from = now();
  const freeSpace = fill(server.store);
  await pause(ms);
  freeSpace();
  const isUp = await server.sql('SELECT 1').catch(() => false);
  const crashes = server.program.output.match(/PANIC:/g)?.length ?? 0;
  if (isUp && crashes === 0) return;
  await server.stop('SIGQUIT');
  await server.start();
  addLoss(world, from, { suspected: true, holes: crashes + 1 });
}

/** The nodes exit with `signal`, and the server restarts from a snapshot of its disk that is `ms` old. */
const revertAfter =
  (signal) =>
  async (world, { ms }) => {
    const from = now();
    const copy = await backUp(world);
    await pause(ms);
    await terminateAll(world, signal);
    await world.server.kill();
    replaceFiles(world.server.store, copy);
    await world.server.start();
    addLoss(world, from);
    world.nodes.forEach(respawn);
  };

/** Without PgBouncer, the nodes have both servers in their URL. */
async function swapPrimary({ lab }) {
  [lab.servers[0], lab.standby] = [lab.standby, lab.servers[0]];
  await lab.pooler?.moveTo(lab.servers[0]);
}

/** The primary dies, and a replica that lacks the last `ms` is promoted. Returns when the loss began. */
async function failover(world, { ms }) {
  const [primary, replica] = [world.server, world.lab.standby];
  await replica.follow(primary);
  const from = now();
  await replica.catchUpWith(primary);
  primary.on.loseTo(replica.on);
  await pause(ms);
  // A paused PgBouncer keeps its clients connected, so the nodes cannot see that the server changes.
  if (world.random() < 0.5) await world.lab.pooler?.pause();
  await primary.kill();
  await replica.promote();
  primary.on.findAgain(replica.on);
  await swapPrimary(world);
  addLoss(world, from);
  return from;
}

/** The primary shuts down, which sends all its commits to the replica. That is promoted after `ms`. */
async function switchover(world, { ms }) {
  const [primary, replica] = [world.server, world.lab.standby];
  await replica.follow(primary);
  const isStreaming = async () => (await primary.sql('SELECT state FROM pg_stat_replication')) === 'streaming';
  await eventually('the replica is streaming', isStreaming);
  const from = now();
  await primary.stop();
  await pause(ms);
  await replica.promote();
  await swapPrimary(world);
  addLoss(world, from, { suspected: true });
}

/** After a failover, the new primary dies together with the nodes, and the old primary starts again. */
async function returningMaster(world, { ms }) {
  const from = await failover(world, { ms: 0 });
  await pause(ms);
  await Promise.all([world.server.kill(), terminateAll(world, 'SIGKILL')]);
  await swapPrimary(world);
  await world.server.start();
  addLoss(world, from);
  world.nodes.forEach(respawn);
}

const faults = {
  killStorage,
  restartStorage,
  fullStorage,
  powerFailure: revertAfter('SIGKILL'),
  restore: revertAfter('SIGTERM'),
  switchover,
  failover,
  returningMaster,
  deleteSavedValues: ({ server }) => server.sql('DELETE FROM sse_log_values'),
};

export const postgresFaults = Object.fromEntries(Object.entries(faults).map(([kind, fault]) => [kind, inTurn(fault)]));
