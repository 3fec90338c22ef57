// node run.mjs [--values] FIRST [COUNT [SOURCES]]: runs simulations of subscribe(), or of values(), from the seed FIRST
// on, until one fails. A single simulation logs every step. SOURCES names a folder with a modified copy of the client.
import { parseArgs } from 'node:util';
import { Simulation } from './simulation.mjs';
import { ValueSimulation } from './value_simulation.mjs';

const { values: flags, positionals } = parseArgs({ options: { values: { type: 'boolean' } }, allowPositionals: true });
const [first = 1, count = 1] = positionals.slice(0, 2).map(Number);
const Kind = flags.values ? ValueSimulation : Simulation;
const client = {};
for (const file of ['subscription', 'values', 'election']) {
  Object.assign(client, await import(`${positionals[2] ?? '../../src'}/${file}.mjs`));
}

let deliveries = 0;
for (let seed = first; seed < first + count && !process.exitCode; seed += 1) {
  const simulation = new Kind(seed, client, count === 1);
  await simulation.run();
  deliveries += simulation.deliveries;
  for (const finding of simulation.findings) {
    console.log(`seed ${seed}: ${finding}`);
    process.exitCode = 1;
  }
}
if (!process.exitCode) console.log(`${count} simulations, ${deliveries} deliveries`);
