// The command line of the chaos test; scripts/chaos starts it.
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { cannotRun, launch, summarize } from './launch.mjs';
import { describeCoverage } from './order_coverage.mjs';
import { scenarios } from './scenarios.mjs';
import { defaultsPlanOf, describe, planOf, transports } from './schedule.mjs';

const usage = `usage: scripts/chaos [OPTION...] [NAME...]

Runs fresh seeds, or replays each NAME: a seed as it was printed, such as redis:123, or a fixed scenario.

  --defaults        use default settings, a load balancer and only graceful restarts, one cluster at a time
  --seeds N         fresh seeds per transport (default: 5)
  --released N      how many of those have a node of an earlier release; run scripts/tools/find-release first (default: 0)
  --transport NAME  only this transport; can be repeated
  --jobs N          concurrent runs (default: 5 per core)
  --deadline N      seconds that a cluster may take to converge; longer on a busy machine (default: 60)
  --keep            also keep the logs and histories of runs that pass

SSE_CHAOS_RELEASE names the folder of an unpacked build to use as the earlier release.

Fixed scenarios: ${scenarios.map(({ name }) => name).join(' ')}`;

function exitWith(message) {
  console.error(message);
  process.exit(2);
}

function parseCommandLine() {
  const defaults = { seeds: 5, released: 0, jobs: 5 * availableParallelism(), deadline: 60 };
  const options = { transport: { type: 'string', multiple: true, default: transports }, defaults: { type: 'boolean' } };
  options.keep = { type: 'boolean' };
  for (const name of Object.keys(defaults)) options[name] = { type: 'string', default: String(defaults[name]) };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    for (const name of Object.keys(defaults)) {
      if (!/^\d+$/.test(values[name])) throw new Error(`--${name}: expected a whole number, got "${values[name]}"`);
      values[name] = Number(values[name]);
    }
    const unknown = values.transport.find((name) => !transports.includes(name));
    if (unknown) throw new Error(`--transport: expected one of ${transports.join(', ')}, got "${unknown}"`);
    if (values.defaults && values.released > 0) throw new Error('--defaults uses only new nodes; omit --released');
    return { ...values, names: positionals };
  } catch (error) {
    return exitWith(`${error.message}\n\n${usage}`);
  }
}

function planNamed(name) {
  const [, transport, seed, variant] = name.match(/^([\w-]+):(\d+)(?::(released|defaults))?$/) ?? [];
  if (transports.includes(transport)) {
    if (variant === 'defaults') return defaultsPlanOf(transport, Number(seed));
    return planOf(transport, Number(seed), variant === 'released');
  }
  return scenarios.find((row) => row.name === name) ?? exitWith(`no seed or scenario is named "${name}"\n\n${usage}`);
}

function freshPlans({ seeds, released, transport, defaults }) {
  const round = (_, i) =>
    transport.map((name) =>
      defaults ? defaultsPlanOf(name, randomInt(1e8)) : planOf(name, randomInt(1e8), i < released),
    );
  return Array.from({ length: seeds }, round).flat();
}

const options = parseCommandLine();
const plans = options.names.length > 0 ? options.names.map(planNamed) : freshPlans(options);
if (plans.length === 0 || options.jobs === 0) exitWith(`--seeds and --jobs must be at least 1\n\n${usage}`);
for (const plan of plans) {
  const obstacle = cannotRun(plan);
  if (obstacle) exitWith(obstacle);
}

const failed = [];
let cpuSeconds = 0;

async function work(queue) {
  while (queue.length > 0) {
    const plan = queue.shift();
    const result = await launch({ ...plan, keepsLogs: options.keep }, 1000 * options.deadline);
    const verdict = result.findings.length === 0 ? 'ok    ' : 'FAILED';
    cpuSeconds += result.cpuSeconds ?? 0;
    const times = `${Math.round(result.seconds ?? 0)} s, ${result.cpuSeconds ?? 0} s CPU`;
    console.log(`${verdict} ${plan.name} (${times}): ${describe(plan)}`);
    if (result.coverage) console.log(`    ${describeCoverage(result.coverage)}`);
    if (result.findings.length === 0) continue;
    failed.push(plan.name);
    console.log(summarize(result));
  }
}

const concurrent = plans.filter((plan) => !plan.defaults);
await Promise.all(Array.from({ length: options.jobs }, () => work(concurrent)));
// The load of other clusters would hide the link delay, and make brief waits time out.
await work(plans.filter((plan) => plan.defaults));
const times = `${Math.round(process.uptime())} s, ${(cpuSeconds / plans.length).toFixed(1)} s CPU per run`;
console.log(`${plans.length - failed.length} of ${plans.length} runs passed (${times})`);
if (failed.length > 0) console.log(`To replay the failures: scripts/chaos ${failed.join(' ')}`);
process.exitCode = failed.length > 0 ? 1 : 0;
