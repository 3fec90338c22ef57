// node run.mjs FIRST [COUNT [SOURCES...]]: runs simulations from the seed FIRST on, until one fails. A single
// simulation logs every step. Each of SOURCES is a folder with a modified copy of clients/js/src, and gets one
// paragraph of output.
import { createRequire } from 'node:module';
import { Simulation } from './simulation.mjs';

const [first = 1, count = 1] = process.argv.slice(2, 4).map(Number);
const folders = process.argv.length > 4 ? process.argv.slice(4) : ['../../js/src'];

/** AI SDK 6 for even seeds, and 7 for odd ones. */
const versions = ['../../../tests/', '../'].map((folder) => {
  const require = createRequire(new URL(folder, import.meta.url));
  const sendAutomaticallyWhen = require('ai').lastAssistantMessageIsCompleteWithToolCalls;
  return { Chat: require('@ai-sdk/react').Chat, sendAutomaticallyWhen };
});

async function simulate(folder) {
  const files = ['ai/channel', 'ai/follower', 'ai/session', 'ai/writer', 'server/errors'];
  const sdk = Object.assign({}, ...(await Promise.all(files.map((file) => import(`${folder}/${file}.mjs`)))));
  let calls = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    const simulation = new Simulation(seed, sdk, versions[seed % 2], count === 1);
    await simulation.run();
    calls += simulation.backend.calls;
    const [finding] = simulation.findings;
    if (!finding) continue;
    process.exitCode = 1;
    return `seed ${seed}: ${finding}`;
  }
  return `${count} simulations, ${calls} model calls`;
}

for (const folder of folders) console.log(`${await simulate(folder)}\n`);
