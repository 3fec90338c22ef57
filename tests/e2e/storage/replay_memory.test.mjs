// Replays from the event log stay within the memory limit of a small node.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { MiB, setMemoryLimit } from '../../harness/memory_pressure.mjs';
import { isSanitized, sanitizerMemory } from '../../harness/request_costs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { peakMemory } from '../../harness/tenants.mjs';
import { transports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const subscribers = 100;
const rounds = 6;
const eventBytes = 16 << 10;
/** What a node with a limit of 64 MiB has left once it has started. */
const freeBytes = 36 * MiB;

/** Publishes one large event for each user. */
async function publishRound(node, round) {
  const data = String(round).padEnd(eventBytes, '.');
  for (let first = 0; first < subscribers; first += 25) {
    const line = (_, index) => JSON.stringify({ channel: `user/${first + index}/inbox`, data });
    const body = Array.from({ length: 25 }, line).join('\n');
    assert.equal((await call(node, 'POST', '/publish', { body, headers: ndjson })).status, 200);
  }
}

// These transports work on all reads in flight at once.
for (const transport of [transports.disk, transports.nats]) {
  scenario(
    `${transport.name}: a crowd of pattern subscribers resumes from the event log within the memory limit`,
    async (stage) => {
      const { nodes } = await startCluster(stage, transport, { size: 1, config: { history: { budget: '1MiB' } } });
      const [node] = nodes;
      for (let round = 0; round < rounds; round++) await publishRound(node, round);
      await node.restart();
      const limit = (await node.status()).memory.used_bytes + freeBytes;
      if (!isSanitized(node)) {
        await setMemoryLimit(node, limit);
        await until('the node applies the limit', async () => (await node.metric('sse_memory_limit_bytes')) === limit);
      }

      // The patterns differ, so each subscriber scans the whole log by itself.
      const replay = async (_, user) => {
        const reader = await stage.subscribe(node, `/subscribe?match=user/${user}/*&last_event_id=earliest`);
        const events = await reader.take(rounds, 50_000);
        assert.deepEqual(
          events.map((data) => parseInt(JSON.parse(data))),
          Array.from({ length: rounds }, (_, round) => round),
        );
      };
      const outcomes = await Promise.allSettled(Array.from({ length: subscribers }, replay));

      const peak = peakMemory(node) * MiB;
      assert.ok(isSanitized(node) || peak < limit, `the node used ${peak / MiB} of ${limit / MiB} MiB`);
      assert.ifError(outcomes.find(({ status }) => status === 'rejected')?.reason);
      assert.ok((await node.metric('sse_log_pages_total')) >= subscribers);
    },
    { seconds: 60, skip: transport.skip },
  );
}

/** After a deletion, the pages of a pattern first wait until the node has caught up with the log. */
const selections = { 'a channel': () => 'channel=news', 'different patterns': (n) => `match=news*&match=user/${n}/*` };

// Converting a page to JSON takes one event loop longer than reading it takes the storage.
for (const [what, queryOf] of Object.entries(selections)) {
  const body = async (stage) => {
    const config = { history: { budget: '1MiB' }, http: { threads: 1 } };
    const { nodes } = await startCluster(stage, transports.disk, { size: 1, config });
    const [node] = nodes;
    if (isSanitized(node)) return stage.skip(sanitizerMemory);
    const words = Array.from({ length: 25_000 }, () => 'a');
    await publish(node, '/publish/deleted', { data: 0 });
    assert.equal((await call(node, 'DELETE', '/channel/deleted')).status, 204);
    for (let n = 0; n < 30; n++) await publish(node, '/publish/news', { data: { n, words } });
    await setMemoryLimit(node, 96 * MiB);
    await until('the node applies the limit', async () => (await node.metric('sse_memory_limit_bytes')) === 96 * MiB);

    // A node that is short of buffers may reject a poll or cut off its response.
    const firstEvent = async (n) => {
      const poll = call(node, 'GET', `/events?${queryOf(n)}&last_event_id=earliest`, { timeout: 30_000 });
      const response = await poll.catch((error) => assert.equal(error.code, 'ECONNRESET'));
      return response?.status === 200 && response.json().events[0];
    };
    const polls = Array.from({ length: 400 }, (_, n) => until('a poll succeeds', () => firstEvent(n), 40_000));
    const outcomes = await Promise.allSettled(polls);

    assert.ok(peakMemory(node) < 96, `the node used ${peakMemory(node)} MiB`);
    for (const { value, reason } of outcomes) {
      assert.ifError(reason);
      assert.equal(JSON.parse(value.data).n, 0);
    }
    assert.ok((await node.metric('sse_log_pages_total')) >= polls.length);
  };
  scenario(`a crowd polls large events of ${what} from the event log within the memory limit`, body, { seconds: 60 });
}
