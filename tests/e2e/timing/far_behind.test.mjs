// Clients that are very many events behind, with each transport that keeps a log.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson, publish, requestTo, stream } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { patience, until, within } from '../../harness/wait.mjs';

/** A node that starts takes some 200,000 of them into its memory. */
const events = 400_000;
const config = { stream: { heartbeat: '1s' } };
const serverSettings = { redis: ['--appendonly', 'yes'] };

/** Fills the log: half of the events are in the channel `big`, and the others in 500 small ones. */
async function fill(node) {
  const size = 1000;
  for (let first = 0; first < events; first += size) {
    const event = (n) => ({ channel: n % 2 ? 'big' : `c/${n % 1000}`, data: `${n} ${'y'.repeat(100)}` });
    const line = (_, i) => JSON.stringify(event(first + i));
    const body = Array.from({ length: size }, line).join('\n');
    const taken = async () => (await call(node, 'POST', '/publish', { body, headers: ndjson })).status === 200;
    await until('a batch is taken', taken);
  }
}

/** Reads a stream from `lastEventId` on until the event `newest`: events per second, and the longest silence in ms. */
function caughtUp(node, path, lastEventId) {
  const begun = performance.now();
  let [heard, silence, count, rest] = [begun, 0, 0, ''];
  const hear = () => {
    const now = performance.now();
    silence = Math.max(silence, now - heard);
    heard = now;
  };
  const read = new Promise((resolve, reject) => {
    const request = requestTo(node, { path, headers: { ...stream, 'last-event-id': lastEventId }, agent: false });
    request.on('error', reject);
    request.on('response', (response) => {
      hear();
      response.setEncoding('utf8').on('data', (chunk) => {
        hear();
        const lines = (rest + chunk).split('\n');
        rest = lines.pop();
        count += lines.filter((line) => line.startsWith('data: ')).length;
        if (!lines.includes('data: "newest"')) return;
        request.destroy();
        resolve({ count, silence, speed: (1000 * count) / (performance.now() - begun) });
      });
    });
    request.end();
  });
  return within(`${path} has caught up`, read, 100_000);
}

for (const transport of selectTransports({ persistent: true }, { allFormats: true }))
  scenario(
    `${transport.name}: ${events} events are caught up quickly, and a search among them is never silent`,
    async (stage) => {
      const [node] = (await startCluster(stage, transport, { size: 1, config, retain: '1GiB', serverSettings })).nodes;
      const oldest = await publish(node, '/publish/rare%2F1', { data: 'oldest' });
      await fill(node);
      await node.restart();
      for (const path of ['/publish/big', '/publish/rare%2F1']) await publish(node, path, { data: 'newest' });
      const { count, speed } = await caughtUp(node, '/subscribe/big', oldest);
      assert.equal(count, events / 2 + 1);
      const searches = Array.from({ length: 10 }, () => caughtUp(node, '/subscribe?match=rare/*', oldest));
      const silence = Math.max(...(await Promise.all(searches)).map((one) => one.silence));
      const figures = `${Math.round(speed)} old events/s, 10 searches silent for ${Math.round(silence)} ms at most`;
      console.log(`note: ${transport.name}: ${figures}`);
      assert.ok(speed > 5000 / patience && silence < 3000 * patience, figures);
    },
    { seconds: 200 * patience, skip: transport.skip },
  );
