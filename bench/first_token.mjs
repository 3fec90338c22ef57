// Measures what `respond` and `resumableFetch` add to the time to the first token, compared with a direct response.
// Usage: node bench/first_token.mjs [--quick]. It needs a build (or SSE_BINARY) and redis-server.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { resumableFetch } from '../clients/js/src/fetch/index.mjs';
import { Client } from '../clients/js/src/server/index.mjs';
import { startCluster } from '../tests/harness/cluster.mjs';
import { Stage } from '../tests/harness/stage.mjs';
import { transports } from '../tests/harness/transports.mjs';

const { values } = parseArgs({ options: { quick: { type: 'boolean' } } });
const rounds = values.quick ? 5 : 100;
const warmUpRounds = values.quick ? 1 : 20;
const modelDelaysMs = [0, 100];
const block = 'data: token\n\n';
const stage = new Stage();

/** @param {number} delayMs The model's own time to the first token. */
async function* model(delayMs) {
  if (delayMs > 0) await setTimeout(delayMs);
  yield block;
  await setTimeout(20);
  yield block;
}

/**
 * Starts a backend with the routes `/direct` and `/resumable`, and returns its URL.
 * @param {Client} events
 * @param {number} delayMs
 */
async function startBackend(events, delayMs) {
  const server = createServer(async (request, response) => {
    if (request.url === '/resumable') {
      const reply = await events.respond('runs/', () => model(delayMs));
      response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(await reply.text());
      return;
    }
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    for await (const chunk of model(delayMs)) response.write(chunk);
    response.end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`;
}

/**
 * Reads one response, and returns the milliseconds until its first chunk.
 * @param {typeof fetch} send
 * @param {string} url
 */
async function measure(send, url) {
  const began = performance.now();
  let firstMs = 0;
  let text = '';
  for await (const chunk of (await send(url, { method: 'POST' })).body ?? []) {
    firstMs ||= performance.now() - began;
    text += Buffer.from(chunk);
  }
  assert.equal(text, block + block);
  return firstMs;
}

/**
 * @param {number[]} times
 * @param {number} fraction
 */
const quantile = (times, fraction) => times.toSorted((a, b) => a - b)[Math.floor(times.length * fraction)];

/** @param {number[]} times */
const summary = (times) => `${quantile(times, 0.5).toFixed(1)} (${quantile(times, 0.95).toFixed(1)})`;

try {
  console.log(`Milliseconds to the first token: median (95th percentile) of ${rounds} alternating requests.\n`);
  console.log('| Transport | Model delay | Direct | Resumable | Added |\n| --- | --- | --- | --- | --- |');
  for (const transport of [transports.relay, transports.redisBatches]) {
    const { nodes } = await startCluster(stage, transport);
    const [writerNode, readerNode] = nodes.map(({ port }) => `http://127.0.0.1:${port}`);
    const resumable = resumableFetch({ node: readerNode });
    for (const delayMs of modelDelaysMs) {
      const backend = await startBackend(new Client(writerNode), delayMs);
      const pairs = [];
      for (let round = 0; round < warmUpRounds + rounds; round += 1) {
        pairs.push([await measure(fetch, `${backend}/direct`), await measure(resumable, `${backend}/resumable`)]);
      }
      const measured = pairs.slice(warmUpRounds);
      const [direct, viaCluster] = [0, 1].map((column) => measured.map((pair) => pair[column]));
      const added = (quantile(viaCluster, 0.5) - quantile(direct, 0.5)).toFixed(1);
      console.log(`| ${transport.name} | ${delayMs} | ${summary(direct)} | ${summary(viaCluster)} | ${added} |`);
    }
  }
} finally {
  await stage.close();
}
