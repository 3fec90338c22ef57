// A log that answers, but slowly, slows writers down and refuses none.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports, transports } from '../../harness/transports.mjs';
import { pause } from '../../harness/wait.mjs';

async function writeAll(node, name, count, request) {
  const write = (_, i) => call(node, 'PUT', `/publish/${name}-${i}`, { ...request, timeout: 60_000 });
  const answers = await Promise.all(Array.from({ length: count }, write));
  const refused = answers.filter(({ status }) => status !== 200);
  assert.equal(refused.length, 0, `${refused.length} of ${count} are refused: ${refused[0]?.body}`);
}

const oneProxiedNode = { size: 1, proxied: true };

for (const transport of selectTransports({ hasServer: true }, { allFormats: true })) {
  const play = async (stage) => {
    const { nodes, proxies } = await startCluster(stage, transport, oneProxiedNode);
    proxies[0].throttle((bytes) => bytes / 1000);
    await Promise.all([
      writeAll(nodes[0], 'text', 100, { body: 'x'.repeat(200_000), headers: text }),
      pause(2000).then(() => publish(nodes[0], '/publish/news', { data: 1 })),
    ]);
  };
  scenario(`${transport.name}: 100 writers of text share a megabyte a second`, play, { seconds: 90 });
}

scenario(
  'redis: 300 runs begin at a node that has to query a slow log for each',
  async (stage) => {
    const { nodes, proxies } = await startCluster(stage, transports.redis, oneProxiedNode);
    for (let i = 0; i < 40; i++) await publish(nodes[0], '/channel', { data: 'for all' });
    // More than a node reads at its start.
    await writeAll(nodes[0], 'old', 21, { body: '1\n'.repeat(10_000), headers: ndjson });
    await nodes[0].restart();
    proxies[0].throttle(() => 100);
    await writeAll(nodes[0], 'new', 300, { body: 'x', headers: text });
    assert.ok((await nodes[0].metric('sse_log_pages_total')) >= 300);
  },
  { seconds: 90 },
);

scenario(
  'redis: readers of 40 large runs make Redis send few pages at a time, also behind a new run',
  async (stage) => {
    const { nodes, proxies, server } = await startCluster(stage, transports.redis, oneProxiedNode);
    await writeAll(nodes[0], 'large', 40, { body: `"${'x'.repeat(5000)}"\n`.repeat(200), headers: ndjson });
    await writeAll(nodes[0], 'old', 21, { body: '1\n'.repeat(10_000), headers: ndjson });
    await nodes[0].restart();
    const sent = async () => Number((await server.cli('info', 'stats')).match(/total_net_output_bytes:(\d+)/)[1]);
    const before = await sent();
    const resume = proxies[0].delayRequests();
    writeAll(nodes[0], 'new', 1, { body: 'x', headers: text }).catch(() => {});
    await pause(100);
    for (let i = 0; i < 40; i++) stage.subscribe(nodes[0], `/subscribe/large-${i}`, { raw: true }).catch(() => {});
    await pause(300);
    resume();
    proxies[0].throttle(() => 400);
    await pause(1400); // four round trips, each with two pages of a megabyte
    const bytes = (await sent()) - before;
    assert.ok(bytes > 1e6 && bytes < 15e6, `Redis has sent ${bytes} bytes`);
  },
  { seconds: 90 },
);
