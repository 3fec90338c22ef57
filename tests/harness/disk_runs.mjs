// An event log on disk whose runs a starting node has to recover while it is still loading the newest events.
import assert from 'node:assert/strict';
import { diskNode, range } from './disk.mjs';
import { call, ndjson } from './http.mjs';

/** Returns a running node with 50 open runs, which began before its newest 200,000 events. */
export async function nodeWithOldRuns(stage) {
  const node = await diskNode(stage, { disk: { sync: 'second' } });
  const write = async (run, offset) => {
    const headers = { 'idempotency-key': 'writer', 'upload-offset': String(offset) };
    const response = await call(node, 'PUT', `/publish/run-${run}?end=pause&writer_timeout=5m`, { body: 'x', headers });
    assert.equal(response.status, 200, response.body);
  };
  // The node loads its newest 200,000 events. Each part of them has a chunk of a run that began before.
  const runs = range(1, 50);
  for (const run of runs) await write(run, 0);
  const body = Array(4000).fill('{"channel":"c","data":1}').join('\n');
  for (const run of runs) {
    assert.equal((await call(node, 'POST', '/publish', { body, headers: ndjson })).status, 200);
    await write(run, 1);
  }
  return node;
}
