// A node for arm64 beside one for this machine's processor.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { publish } from '../harness/http.mjs';
import { folder } from '../harness/jwks.mjs';
import { root } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';
import { until } from '../harness/wait.mjs';

const native = { program: join(root, 'build/test/bin/sse-cluster') };
// Bytes above 127, as `char` has a sign on only one of the two.
const channel = encodeURIComponent('grüße');

async function expectBoth(stage, node) {
  const { events } = await stage.subscribe(node, `/subscribe/${channel}?last=2`);
  await until('both events come', () => events.length >= 2);
  assert.deepEqual(events.map(({ data }) => JSON.parse(data)).sort(), ['€0', '€1']);
}

scenario('arm64 and native nodes form one cluster', async (stage) => {
  const nodes = await stage.pair({}, native);
  for (const [i, node] of nodes.entries()) await publish(node, `/publish/${channel}`, { data: `€${i}` });
  for (const node of nodes) await expectBoth(stage, node);
});

scenario("arm64 and native nodes read each other's stored data", async (stage) => {
  const config = { transport: 'disk', disk: { path: folder(stage) } };
  for (const [i, options] of [native, {}].entries()) {
    const node = await stage.node(config, options);
    await publish(node, `/publish/${channel}`, { data: `€${i}` });
    if (i > 0) await expectBoth(stage, node);
    await node.stop();
  }
  await expectBoth(stage, await stage.node(config, native));
});
