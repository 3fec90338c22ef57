// A new relay node copies the history from one peer before it requests events from the others, which wait for it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { publish } from '../../harness/http.mjs';
import { attack, hello2 } from '../../harness/relay_peer.mjs';
import { relayNodes } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

scenario('a peer that has connected but requests no events is awaited for one second', async (stage) => {
  const [node] = (await relayNodes(stage, 2, { publish: { wait: 'peers' } })).nodes;
  const began = performance.now();
  const peer = await attack(node.port, hello2('joining'), 2);
  stage.defer(() => peer.destroy());
  await once(peer, 'data');
  await pause(300); // the node does not announce that it has processed the Hello
  await publish(node, '/publish/news', { data: 1 });
  const elapsedMs = performance.now() - began;
  assert.ok(elapsedMs >= 950 && elapsedMs < 4000, `the publish was acknowledged after ${elapsedMs} ms`);
});
