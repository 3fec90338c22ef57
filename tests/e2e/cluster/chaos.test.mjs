// The fixed scenarios of the chaos test. Each runs in a process of its own, with a server from scripts/tools/find-nats
// if it needs one. `scripts/chaos NAME` runs one scenario, and `scripts/test chaos` runs fresh seeds.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { cannotRun, launch, summarize } from '../../harness/chaos/launch.mjs';
import { scenarios } from '../../harness/chaos/scenarios.mjs';

describe('chaos', { concurrency: 5 }, () => {
  for (const plan of scenarios) {
    test(`${plan.name}: ${plan.title}`, { skip: cannotRun(plan) }, async () => {
      const result = await launch(plan);
      assert.equal(result.findings.length, 0, `\n${summarize(result)}`);
    });
  }
});
