// The CPU time of rejected requests, compared with that of a valid batch of the same size.
import assert from 'node:assert/strict';
import { badRequests, batchOf, cappedNode, cpuOf, member, stranger, validBatch } from '../../harness/request_costs.mjs';
import { scenario } from '../../harness/stage.mjs';

for (const auth of ['jwt', 'webhook']) {
  scenario(
    `with ${auth}, no bad body on any route takes twice the CPU time of a valid batch`,
    async (stage) => {
      const node = await cappedNode(stage, auth);
      const valid = await cpuOf(node, batchOf(validBatch, member));
      const unauthenticated = await cpuOf(node, batchOf(validBatch, stranger));
      assert.ok(unauthenticated < valid / 8, `without valid credentials: ${unauthenticated} of ${valid} ms`);
      let worst = { ms: 0 };
      for (const request of badRequests()) {
        const ms = await cpuOf(node, request);
        // The speed of a shared machine drifts, so an expensive request is compared with a fresh baseline.
        const baseline = ms < valid ? valid : await cpuOf(node, batchOf(validBatch, member));
        assert.ok(ms < 2 * baseline, `${request.name}: ${ms} of ${baseline} ms`);
        if (ms > worst.ms) worst = { ms, name: request.name };
      }
      const figures = Object.entries({ valid, unauthenticated, [worst.name]: worst.ms });
      console.log(`note: ${figures.map(([name, ms]) => `${name}: ${ms.toFixed(1)} ms`).join('; ')}`);
    },
    { seconds: 300 },
  );
}
