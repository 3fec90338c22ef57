// How quickly a client ID becomes available when its subscriber has lost its network.
import assert from 'node:assert/strict';
import { assertProblem, call } from '../../harness/http.mjs';
import { addressBefore, hostsWithNodes, missing } from '../../harness/net.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

scenario(
  'a dead stream is closed within three seconds of a request for its client ID',
  async (stage) => {
    const path = '/channel/c/client/one';
    const [node] = hostsWithNodes(stage, 1, () => ({}));
    await node.start();
    const address = addressBefore();
    await stage.subscribe(Object.assign(Object.create(node), { from: address }), path);
    node.on.loseTo({ address });

    assertProblem(await call(node, 'GET', path), 409);
    const began = performance.now();
    await until('the dead stream is closed', async () => (await node.status()).totals.subscribers === 0);
    const ms = performance.now() - began;
    assert.ok(ms < 3000, `it took ${ms} ms`);
  },
  { skip: missing() },
);
