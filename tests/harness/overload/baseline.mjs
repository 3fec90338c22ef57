// Measures how many users a node holds if it does not know its memory limit.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Stage } from '../stage.mjs';
import { nameOf, startDeployment } from './deployment.mjs';

const usersPerStep = 20;
const maxSteps = 1000;

/** SSE_BASELINE_BINARY selects another program than the one under test, such as that of an unpacked release. */
function baselineProcess() {
  if (!process.env.SSE_BASELINE_BINARY) return {};
  const program = resolve(process.env.SSE_BASELINE_BINARY);
  const plugins = ['lib/sse-cluster/plugins', 'plugins'].map((path) => join(program, '../..', path)).find(existsSync);
  return { program, env: plugins ? { PLUGINS_PATH: plugins } : {} };
}

/** Adds users to one node without `limits.memory`, and returns how many it had when the watchdog killed it. */
export async function measureBaseline(outerStage, transport, limit) {
  const stage = new Stage();
  let closing;
  const close = () => (closing ??= stage.close());
  outerStage.defer(close);

  const setup = { size: 1, limit, process: baselineProcess() };
  const { nodes, watchdog, backend, crowd } = await startDeployment(stage, transport, setup);
  const name = nameOf(nodes[0]);
  for (let step = 0; step < maxSteps && !nodes[0].program.ended; step++) {
    await backend('setUserCount', await crowd('arrive', usersPerStep, { retry: false }));
  }
  assert.ok((await watchdog('report'))[name].killed, `the watchdog kills a node without a limit:\n${nodes[0].log}`);
  const { admitted } = (await crowd('report'))[name].outcomes;
  await close();
  return admitted;
}
