// The fixed scenarios of the chaos test. Each runs in a process of its own, with a server from scripts/tools/find-nats
// if it needs one. `scripts/chaos NAME` runs one scenario, and `scripts/test chaos` runs fresh seeds.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { cannotRun, launch, summarize } from '../../harness/chaos/launch.mjs';
import { describeCoverage } from '../../harness/chaos/order_coverage.mjs';
import { scenarios } from '../../harness/chaos/scenarios.mjs';

function defineTest(plan) {
  test(`${plan.name}: ${plan.title}`, { skip: cannotRun(plan) }, async (context) => {
    const result = await launch(plan);
    assert.equal(result.findings.length, 0, `\n${summarize(result)}`);
    context.diagnostic(describeCoverage(result.coverage));
  });
}

describe('chaos', { concurrency: 5 }, () => scenarios.filter((plan) => !plan.defaults).forEach(defineTest));

// These run alone, because the load of other clusters would hide the link delay and make brief waits time out.
scenarios.filter((plan) => plan.defaults).forEach(defineTest);
