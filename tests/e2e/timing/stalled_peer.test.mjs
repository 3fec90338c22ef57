// A peer of the relay that hangs keeps no ended runs at the cost of everybody's history.
import assert from 'node:assert/strict';
import { has, put } from '../../harness/runs.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

const config = { history: { budget: '4MiB' } };
const body = `"${'x'.repeat(148)}"\n`.repeat(500);

async function play(stage) {
  const nodes = await stage.pair(config);
  const reader = await stage.subscribe(nodes[1], '/subscribe/news');
  await publish(nodes[0], '/publish/news', { data: 'old' });
  await reader.next();
  nodes[1].program.signal('SIGSTOP');
  for (let i = 0; i < 110; i += 1) {
    await put(nodes[0], `/publish/run-${i}`, body, ndjson);
    await pause(200);
  }
  nodes[1].program.signal('SIGCONT');
  await has(nodes[1], 'run-109', body.length);
  for (const node of nodes) assert.equal((await call(node, 'GET', '/channels/news')).json().events, 1);
}

scenario('while a peer hangs, runs of five times the budget evict no older events on either node', play, {
  seconds: 60,
});
