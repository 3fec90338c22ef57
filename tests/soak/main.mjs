// The command line of the soak test; scripts/soak starts it.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../harness/process.mjs';
import { Stage } from '../harness/stage.mjs';
import { activities } from './activities.mjs';
import { soakWithChurn } from './churn.mjs';
import { soakWithDeploys } from './deploys.mjs';
import { allowedGrowth, minutesToLevelOff } from './verdict.mjs';

const usage = `usage: scripts/soak [OPTION...] relay|redis|postgres

Runs a cluster under constant churn. Fails if an event is lost or a gap is reported, if the load falls short, or if a
process grows by more than ${allowedGrowth.memory} MiB per quarter in the second half of the test.

  --minutes N    duration; a test of less than ${minutesToLevelOff} minutes checks only delivery (default: 60)
  --only NAME    only this kind of churn: ${Object.keys(activities).join(', ')}; can be repeated
  --deploys      instead of churn, runs three relay nodes near their memory limit, with rebalancing and a rolling
                 restart every few minutes; fails if a node exceeds its limit or an event is lost without a gap
  --output DIR   folder for samples.jsonl and the nodes' logs (default: build/logs/soak/TRANSPORT)`;

function parseCommandLine() {
  const options = {
    minutes: { type: 'string', default: '60' },
    only: { type: 'string', multiple: true, default: Object.keys(activities) },
    deploys: { type: 'boolean' },
    output: { type: 'string' },
    help: { type: 'boolean' },
  };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (values.help) {
      console.log(usage);
      return process.exit(0);
    }
    const transport = positionals.join(' ');
    if (!['relay', 'redis', 'postgres'].includes(transport)) {
      throw new Error(`expected relay, redis or postgres, got "${transport}"`);
    }
    const minutes = Number(values.minutes);
    if (!(minutes > 0)) throw new Error(`--minutes: expected a positive number, got "${values.minutes}"`);
    const unknown = values.only.find((name) => !Object.hasOwn(activities, name));
    if (unknown !== undefined) throw new Error(`--only: expected a kind of churn, got "${unknown}"`);
    if (values.deploys && transport !== 'relay') throw new Error(`--deploys: expected relay, got "${transport}"`);
    const output = values.output ?? join(root, 'build/logs/soak', transport);
    return { transport, minutes, names: [...new Set(values.only)], deploys: values.deploys, output };
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`);
    return process.exit(2);
  }
}

const options = parseCommandLine();
mkdirSync(options.output, { recursive: true });
const stage = new Stage();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const soak = options.deploys ? soakWithDeploys : soakWithChurn;
const problems = await soak(stage, options).catch((error) => [error.stack]);
await stage.close().catch((error) => problems.push(error.message));
for (const problem of problems) console.log(problem);
console.log(`soak ${options.transport}: ${problems.length === 0 ? 'passed' : 'FAILED'} (samples: ${options.output})`);
// After an error, the workload is still running.
process.exit(problems.length === 0 ? 0 : 1);
