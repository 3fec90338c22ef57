// What a Mercure hub answers: a node, a balancer before three, and Mercure's own where SSE_MERCURE_URL names one that
// runs. That has the secret of harness/mercure.mjs, the issuer https://example.com and the origin https://listed.example.
import assert from 'node:assert/strict';
import { requestTo } from '../../harness/http.mjs';
import { balancer, hubConfig, hubNodes } from '../../harness/mercure.mjs';
import { listed, requests } from '../../harness/mercure_requests.mjs';
import { scenario } from '../../harness/stage.mjs';

/** The status, and the error of the challenge. */
function answerTo(at, { method, path, headers, body }) {
  return new Promise((done, failed) => {
    const length = body === undefined ? {} : { 'content-length': Buffer.byteLength(body) };
    const request = requestTo(at, { method, path, headers: { ...headers, ...length }, agent: false }, failed);
    request.on('response', (response) => {
      const error = /error="(\w+)"/.exec(response.headers['www-authenticate'])?.[1];
      response.destroy();
      done([response.statusCode, error].filter(Boolean).join(' '));
    });
    request.on('error', failed);
    request.end(body);
  });
}

async function compare(at, whose) {
  const wrong = [];
  for (const row of requests(at)) {
    const answer = await answerTo(at, row);
    if (answer !== row[whose]) wrong.push(`${row.what}: expected ${row[whose]}, got ${answer}`);
  }
  assert.deepEqual(wrong, []);
}

const config = hubConfig({
  http: { cors: { enabled: true, origins: [listed] } },
  mercure: { subscriptions: true },
});

scenario('a node responds as Mercure does', async (stage) => compare(await stage.node(config), 'ours'));

scenario('a cluster behind a load balancer responds like one hub', async (stage) => {
  const nodes = await hubNodes(stage, 3, config);
  await compare({ port: await balancer(stage, () => nodes) }, 'ours');
});

const theirs = process.env.SSE_MERCURE_URL && new URL(process.env.SSE_MERCURE_URL);

scenario(
  'Mercure itself returns the responses that these tests attribute to it',
  () => compare({ port: theirs.port }, 'theirs'),
  {
    skip: !theirs && 'SSE_MERCURE_URL is not set',
  },
);
