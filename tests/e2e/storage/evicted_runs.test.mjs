// Every persistent transport reports that its limits have cut off an open run.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { durable, expect } from '../../harness/durable.mjs';
import { ndjson } from '../../harness/http.mjs';
import { Put, has, put } from '../../harness/runs.mjs';
import { overflow } from '../../harness/small_logs.mjs';
import { warns } from '../../harness/told.mjs';

onEachTransport(
  'the node counts only the open runs whose beginning the log has evicted, and warns',
  async (stage, [node]) => {
    const begin = (channel) => {
      new Put(stage, node, `/publish/${channel}`, ndjson).write('1\n');
      return has(node, channel, 2);
    };
    await expect(201, node, 'PUT', 'durable', 'text');
    assert.equal((await put(node, '/publish/ended', '1\n', ndjson)).status, 200);
    await begin('cut');
    await overflow(node);
    await begin('whole');
    await warns(node, /^log-cuts-runs$/);
    assert.equal(await node.metric('sse_log_runs_cut_total'), 1);
  },
  { size: 1, retain: '1MiB', config: durable(), where: { persistent: true }, allFormats: true },
);
