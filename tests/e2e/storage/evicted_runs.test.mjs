// Every persistent transport reports that its limits have cut off an open run.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { durable, expect } from '../../harness/durable.mjs';
import { ndjson } from '../../harness/http.mjs';
import { Put, assertRefused, has, isIn, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { overflow } from '../../harness/small_logs.mjs';
import { warns } from '../../harness/warnings.mjs';
import { set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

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

const fullLog = { size: 1, retain: '1MiB', where: { persistent: true } };

onEachTransport(
  'a run without a connected writer ends as lost when the log has evicted all of it',
  async (stage, [node]) => {
    assert.equal((await put(node, '/publish/paused?end=pause&writer_timeout=5m', 'Do not ', key())).status, 200);
    assert.equal((await put(node, '/publish/open?end=false', 'Do not ')).status, 200);
    await overflow(node);
    for (const channel of ['paused', 'open']) await isIn(node, channel, 'lost');
    await node.restart();
    for (const channel of ['paused', 'open']) {
      assertRefused(await put(node, `/publish/${channel}`, 'delete it.'), 409, /it has ended/);
      assert.deepEqual(shown(await readAll(stage, node, `/subscribe/${channel}`)), ['gap', '[lost]']);
    }
  },
  fullLog,
);

onEachTransport(
  'a run that still receives posted events outlives the eviction of its beginning, and a restart',
  async (stage, [node]) => {
    assert.equal((await put(node, '/publish/job?end=false', 'start')).status, 200);
    const writes = () => node.metric('sse_log_write_seconds_count');
    const before = await writes();
    for (let i = 0; i < 15; i += 1) await set(node, 'job', 'x'.repeat(100_000));
    await until('the node has stored the state of the run again', async () => (await writes()) > before + 15);
    await node.restart();
    assert.equal((await stop(node, 'job', 'true')).status, 200);
    const events = shown(await readAll(stage, node, '/subscribe/job'));
    assert.deepEqual([events[0], events.at(-1)], ['gap', '[done]']);
  },
  fullLog,
);
