// Nodes that serve Durable Streams, and requests to them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from './cluster.mjs';
import { folder } from './disk.mjs';
import { Front, missing as noNginx, nginxWith } from './fronts.mjs';
import { call, text } from './http.mjs';
import { merge } from './node.mjs';
import { root, run } from './process.mjs';
import { scenario } from './stage.mjs';
import { selectTransports } from './transports.mjs';

export const durable = (config = {}) => merge({ protocol: ['durable'] }, config);
export const closed = { 'stream-closed': 'true' };
export const producer = (id, seq, epoch = 0) => ({ 'producer-id': id, 'producer-epoch': epoch, 'producer-seq': seq });
export const forkOf = (name) => ({ 'stream-forked-from': `/v1/stream/${name}` });
export const offsetOf = (answer) => answer.headers['stream-next-offset'];

/**
 * Like `onEachTransport`, with three nodes that serve Durable Streams. The protocol needs one order, so without an event
 * log they are the same node, and `options` and `retain` do not apply.
 */
export function everywhere(name, body, { config, options, retain, where, skip, seconds = 60 } = {}) {
  for (const transport of selectTransports(where)) {
    const setup = transport.persistent ? { options, retain } : { size: 1 };
    const start = async (stage) => {
      const cluster = await startCluster(stage, transport, { ...setup, config: durable(config) });
      const [a, b = a, c = a] = cluster.nodes;
      await body(stage, [a, b, c], cluster);
    };
    scenario(`${transport.name}: ${name}`, start, { seconds, skip: skip || transport.skip });
  }
}

/** The answer to a request about the stream `name`, which may have a query. A body is text unless `headers` differ. */
export const ask = (node, method, name, body, headers = {}) =>
  call(node, method, `/v1/stream/${name}`, { body, headers: { ...text, ...headers }, timeout: 20000 });

/** The same, which has to have this status. */
export async function expect(status, node, method, name, ...rest) {
  const answer = await ask(node, method, name, ...rest);
  assert.equal(answer.status, status, `${method} ${name}: ${answer.status} ${answer.body.slice(0, 200)}`);
  return answer;
}

/** All bytes of a stream behind `offset`, in as many requests as it takes. */
export async function contentOf(node, name, offset = '-1') {
  const answer = await expect(200, node, 'GET', `${name}?offset=${offset}`);
  return answer.body + (answer.headers['stream-up-to-date'] ? '' : await contentOf(node, name, offsetOf(answer)));
}

/** nginx, which gives each request to the next of `nodes`. */
export async function balancer(stage, nodes) {
  const servers = [...new Set(nodes)].map(({ port }) => `server 127.0.0.1:${port} max_fails=0;`).join(' ');
  const inside = (port) => `
  upstream nodes { ${servers} keepalive 32; }
  server {
    listen 127.0.0.1:${port}; client_max_body_size 0; keepalive_timeout 1h;
    location / {
      proxy_pass http://nodes; proxy_http_version 1.1; proxy_buffering off;
      proxy_set_header Connection ""; proxy_set_header Host $http_host;
    }
  }`;
  const main = 'worker_processes 1; events { worker_connections 1024; }';
  return Front.start(stage, 'nginx', (path, port) => nginxWith(path, main, inside(port)));
}

/** Streams with all kinds of state, and a function that asserts that a node has it. */
export async function keptStreams(node) {
  await expect(201, node, 'PUT', 'open', 'a', { 'stream-ttl': 3600 });
  await expect(200, node, 'POST', 'open', 'b', { ...producer('p', 0, 2), 'stream-seq': '5' });
  await expect(201, node, 'PUT', 'fork', 'x', forkOf('open'));
  const last = await expect(200, node, 'POST', 'open', 'c', producer('q', 0));
  await expect(201, node, 'PUT', 'closed', 'all', closed);
  await expect(201, node, 'PUT', 'source', 's');
  await expect(201, node, 'PUT', 'heir', 'h', forkOf('source'));
  await expect(201, node, 'PUT', 'deleted', 'd');
  await expect(201, node, 'PUT', 'expired', 'e', { 'stream-ttl': 0 });
  for (const name of ['source', 'deleted']) await expect(204, node, 'DELETE', name);
  return async (later) => {
    const head = await expect(200, later, 'HEAD', 'open');
    assert.deepEqual([head.headers['stream-ttl'], offsetOf(head)], ['3600', offsetOf(last)]);
    await expect(204, later, 'POST', 'open', 'b', producer('p', 0, 2));
    await expect(403, later, 'POST', 'open', 'old', producer('p', 1, 1));
    await expect(409, later, 'POST', 'open', 'early', { 'stream-seq': '4' });
    await expect(200, later, 'POST', 'open', 'd', producer('p', 1, 2));
    await expect(409, later, 'POST', 'closed', 'more');
    const contents = await Promise.all(['open', 'fork', 'closed', 'heir'].map((name) => contentOf(later, name)));
    assert.deepEqual(contents, ['abcd', 'abx', 'all', 'sh']);
    await expect(410, later, 'GET', 'source');
    for (const name of ['deleted', 'expired']) await expect(404, later, 'GET', name);
    await expect(204, later, 'DELETE', 'heir');
    await expect(201, later, 'PUT', 'source', 'anew');
    assert.equal(await contentOf(later, 'source'), 'anew');
  };
}

/** The official suite is slow, so only these plugins run it on each push. The suite `timing` has the others. */
export const pluginsOnEachPush = ['relay', 'redis'];

/** Scenarios that run the official suite, with a balancer before several nodes. It has 6 tests of subscriptions. */
export function officialSuite(where) {
  const body = async (stage, nodes, { transport }) => {
    const { port } = transport.hasServer ? await balancer(stage, nodes) : nodes[0];
    const here = join(root, 'tests');
    const report = join(folder(stage), 'report.json');
    const vitest = [join(here, 'node_modules/vitest/vitest.mjs'), 'run', '--dir', 'harness', 'durable_official'];
    // The deadline below catches a hang. It follows the machine's load, which vitest's timeout cannot do.
    const flags = ['--no-cache', '--testTimeout=0', '--reporter=json', `--outputFile=${report}`];
    const env = { DURABLE_URL: `http://127.0.0.1:${port}` };
    await run([...vitest, ...flags], { program: process.execPath, cwd: here, env, deadline: 240000 });
    const { numPassedTests, numFailedTests, testResults } = JSON.parse(readFileSync(report, 'utf8'));
    const failed = testResults[0].assertionResults.filter(({ status }) => status === 'failed');
    const why = failed.map(({ fullName, failureMessages }) => `${fullName}: ${failureMessages[0].slice(0, 300)}`);
    assert.deepEqual([numPassedTests, numFailedTests], [332, 0], why.join('\n') || testResults[0].message);
    for (const node of nodes) assert.ok((await node.metric('sse_api_published_total')) > 0, 'each node had its share');
  };
  // One test blocks its event loop with 102,400 assertions, which takes minutes on a busy machine. The next test reuses
  // its connection without noticing a close, so the node and the balancer must keep idle connections open.
  const limits = { idle_time: '1h' };
  const config = { http: { cors: { enabled: true } }, durable: { long_poll: '1500ms' }, limits };
  // The suite asks for a Stream-TTL of 99999 s.
  everywhere('the official suite passes', body, {
    config,
    options: { max_age: '2d' },
    where,
    skip: noNginx,
    seconds: 250,
  });
}
