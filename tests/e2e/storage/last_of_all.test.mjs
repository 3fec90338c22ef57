// `match=*` with `last=N`, when the events are no longer in the node's memory.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { until } from '../../harness/wait.mjs';

const numbers = Array.from({ length: 900 }, (_, index) => index);

describe('match=* with last=N', { concurrency: true }, () => {
  onEachTransport(
    'returns N events of the event log, and does not count those of a deleted channel',
    async (_stage, [node]) => {
      const body = numbers.map((data) => `${JSON.stringify({ channel: `c${data % 3}`, data })}\n`).join('');
      assert.equal((await call(node, 'POST', '/publish', { body, headers: ndjson })).status, 200);
      await until('the events have left memory', async () => (await node.metric('sse_channel_events')) < 10);
      const assertLast = async (kept) => {
        for (const count of [1, 10, 500, 1000]) {
          const { events } = (await call(node, 'GET', `/events?match=*&last=${count}`)).json();
          assert.deepEqual(
            events.map(({ data }) => Number(data)),
            kept.slice(-count),
          );
        }
      };
      await assertLast(numbers);
      await call(node, 'DELETE', '/channel/c2');
      await assertLast(numbers.filter((number) => number % 3 !== 2));
    },
    {
      config: { history: { max_events: 1 }, stream: { backlog_events: 1 } },
      size: 1,
      where: { persistent: true },
      allFormats: true,
    },
  );
});
