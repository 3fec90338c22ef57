// One chaos run: starts the cluster and the workload, injects the faults, and checks the histories. launch.mjs starts
// this program in namespaces of its own, with a job in JSON as its argument. It prints the result in JSON.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useProbe } from '../probe_filter.mjs';
import { Stage } from '../stage.mjs';
import { pause, stretched } from '../wait.mjs';
import { sampleBriefWaits, watchBriefWaits } from './brief_waits.mjs';
import { PythonProcess } from './clients.mjs';
import { nodeFaults } from './faults.mjs';
import { filters } from './features/filters.mjs';
import { features as allFeatures } from './features/index.mjs';
import { checkCoverage, orderCoverage } from './order_coverage.mjs';
import { postgresFaults } from './postgres_faults.mjs';
import { recover } from './processes.mjs';
import { redisClusterFaults } from './redis_cluster_faults.mjs';
import { watchStalls } from './stalls.mjs';
import { storageFaults } from './storage_faults.mjs';
import { World, eventually, now } from './world.mjs';

const { plan, folder, python, releaseOptions, deadlineMs } = JSON.parse(process.argv[2]);
// A released node has no filters, and would accept the events that the others reject. By default, no node has any.
const features = allFeatures
  .filter(({ transports }) => transports?.includes(plan.transport) ?? true)
  .filter(({ appliesTo }) => appliesTo?.(plan) ?? true)
  .filter((feature) => feature !== filters || !(plan.released || plan.defaults));
const world = new World(features.includes(filters) ? useProbe(new Stage()) : new Stage(), plan);

function inject({ kind, node: index, ms }) {
  const node = index === undefined ? undefined : world.node(index);
  world.timeline.faults.push({ kind, node: node?.name, ms, from: now() });
  const ofTransport = plan.transport === 'postgres' ? postgresFaults : redisClusterFaults;
  return { ...nodeFaults, ...storageFaults, ...ofTransport }[kind](world, { node, ms });
}

async function injectGroup(group) {
  const injected = [];
  for (const fault of group) {
    const start = fault.delayMs === undefined ? Promise.resolve(injected.at(-1)) : pause(fault.delayMs);
    injected.push(start.then(() => inject(fault)));
  }
  await Promise.all(injected);
}

function check({ name, check: violationsOf }) {
  const violations = [...violationsOf(world.histories[name], world.timeline)];
  return violations.map(([kind, detail]) => ({ kind: `${name}: ${kind}`, detail }));
}

/** Returns the violations that remain at the deadline. */
async function converge() {
  for (const began = now(); ; await pause(1500)) {
    await Promise.all(features.map((feature) => feature.observe?.(world, world.histories[feature.name])));
    await pause(300); // Lets the events that `observe` has published reach their readers.
    const findings = features.flatMap(check);
    if (findings.length === 0 || now() - began > stretched(deadlineMs)) return findings;
  }
}

const missingCoverage = () => (plan.defaults ? checkCoverage(orderCoverage(features, world)) : []);

async function run() {
  await world.start(
    features.map(({ config }) => config ?? {}),
    releaseOptions,
  );
  world.python = new PythonProcess(world, python);
  await world.python.started();
  await recover(world);
  watchBriefWaits(world);
  watchStalls(world);
  for (const feature of features) world.histories[feature.name] = await feature.start(world);
  for (const group of plan.groups) {
    await pause(3000);
    await injectGroup(group);
    await recover(world);
  }
  await pause(1500);
  // A slow machine needs longer to complete enough operations.
  await eventually('enough operations are checked', () => missingCoverage().length === 0).catch(() => {});
  const coverageFindings = missingCoverage();
  await world.stopWorkload();
  await Promise.all(world.nodes.map((node) => sampleBriefWaits(world, node)));
  return [...coverageFindings, ...(await converge())];
}

function crashes() {
  const programs = world.stage.nodes.flatMap((node) => node.programs);
  return programs.filter(({ findings }) => findings).map(({ findings }) => ({ kind: 'crash', detail: findings }));
}

function saveEvidence(findings) {
  const { timeline, histories } = world;
  mkdirSync(folder, { recursive: true });
  const evidence = { plan, startedAt: new Date(performance.timeOrigin), findings, timeline, histories };
  writeFileSync(join(folder, 'history.json'), JSON.stringify(evidence, null, 1));
  for (const node of world.stage.nodes) writeFileSync(join(folder, `${node.config.node.name}.log`), node.log);
  if (world.lab?.servers[0]?.program) writeFileSync(join(folder, 'storage.log'), world.server.program.output);
}

/** The CPU time of this process and all its children, whether they have exited or not. */
function cpuSeconds() {
  const children = [...world.stage.nodes, world.lab?.servers[0], world.python].map((one) => one?.program?.child);
  const running = children.filter((child) => child?.pid && child.exitCode === null && child.signalCode === null);
  const ticksOf = (pid) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15);
  const ticks = ['self', ...running.map(({ pid }) => pid)].flatMap(ticksOf);
  return ticks.reduce((sum, count) => sum + Number(count), 0) / 100;
}

/** Exiting is the cleanup: the kernel ends all processes, networks and mounts of the namespaces. */
function finish(violations) {
  const findings = [...crashes(), ...violations];
  if (findings.length > 0 || plan.keepsLogs) saveEvidence(findings);
  const result = {
    findings,
    coverage: orderCoverage(features, world),
    cpuSeconds: cpuSeconds(),
    seconds: now() / 1000,
  };
  process.stdout.write(JSON.stringify(result), () => process.exit());
}

const abort = (error) => finish([{ kind: 'did not finish', detail: error.message, stack: error.stack }]);
process.on('uncaughtException', abort);
run().then(finish, abort);
