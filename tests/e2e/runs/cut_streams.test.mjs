// Node.js's fetch reports a truncated response only if it has no `Connection: close`. Streams that read a run therefore
// omit that header, and their connections must really serve further requests.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text as readText } from 'node:stream/consumers';
import { documented } from '../../harness/documented.mjs';
import { missing } from '../../harness/fronts.mjs';
import { agentFor, requestTo, text } from '../../harness/http.mjs';
import { put, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { Wire } from '../../harness/wire.mjs';

const queries = ['ending=sdk', 'growing=true'];
const lastChunk = /\r\n0\r\n\r\n$/;
const get = (path, headers = '') => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;

/** Resolves with the response as soon as its head has arrived. */
const send = (target, agent, method, path, body) =>
  new Promise((resolve, reject) => {
    requestTo(target, { method, path, agent, headers: text }).on('error', reject).on('response', resolve).end(body);
  });

async function nodeWithOpenRun(stage, config) {
  const node = await stage.node(config);
  await put(node, '/publish/run?end=false', 'first half');
  return node;
}

async function openWire(stage, node, request) {
  const wire = await Wire.connect(node.port);
  stage.defer(() => wire.close());
  await wire.send(request).expect(/first half/);
  return wire;
}

/** Reads a stream to its end and then publishes at once, `count` times. Returns the number of connections used. */
async function streamAndPublish(stage, target, count) {
  const agent = agentFor(target);
  stage.defer(() => agent.destroy());
  const sockets = new Set();
  const exchange = async (...request) => {
    const response = await send(target, agent, ...request);
    sockets.add(response.socket);
    assert.equal(response.statusCode, 200, request.join(' '));
    return readText(response);
  };
  await exchange('PUT', '/publish/run', 'whole text');
  for (let n = 0; n < count; n += 1) {
    assert.match(await exchange('GET', '/subscribe/run?ending=sdk'), /whole text[^]*: ended done/);
    await exchange('POST', '/publish/other', 'x');
  }
  return sockets.size;
}

for (const query of queries) {
  scenario(`with ${query}, fetch fails if the node is killed in the middle of a run`, async (stage) => {
    const node = await nodeWithOpenRun(stage);
    const { body } = await fetch(`http://127.0.0.1:${node.port}/subscribe/run?${query}`);
    await assert.rejects(async () => {
      let received = '';
      for await (const bytes of body) {
        received += Buffer.from(bytes);
        if (received.includes('first half')) node.program.signal('SIGKILL');
      }
    }, /terminated/);
    await node.kill();
  });

  scenario(`with ${query}, the connection serves another request after the run has ended`, async (stage) => {
    const node = await nodeWithOpenRun(stage);
    const wire = await openWire(stage, node, get(`/subscribe/run?${query}`));
    await stop(node, 'run', 'true');
    await wire.expect(lastChunk);
    await wire.send(get('/channels/run')).expect(/\r\n0\r\n\r\nHTTP\/1.1 200 /);
    assert.doesNotMatch(wire.text, /connection: close/i);
  });
}

scenario('a stream whose connection cannot be reused announces that, and closes it', async (stage) => {
  const node = await nodeWithOpenRun(stage);
  const path = '/subscribe/run?ending=sdk';
  const requests = [
    get('/subscribe/run'),
    get(path, 'Connection: close\r\n'),
    get(path, 'Connection: keep-alive\r\n').replace('HTTP/1.1', 'HTTP/1.0'),
    get(path) + get('/readyz'),
  ];
  const wires = await Promise.all(requests.map((request) => openWire(stage, node, request)));
  await stop(node, 'run', 'true');
  for (const wire of wires) assert.match(await wire.drained(), /Connection: close[^]*: ended done/);
});

scenario('a connection is not reused if the node has discarded input during its stream', async (stage) => {
  const node = await nodeWithOpenRun(stage, { http: { threads: 1 } });
  const wire = await openWire(stage, node, get('/subscribe/run?ending=sdk'));
  wire.send('POST /publish/other HTTP/1.1\r\n');
  await stop(node, 'run', 'true');
  assert.match(await wire.drained(), lastChunk);
});

scenario('limits.idle_time applies to a connection after its stream', async (stage) => {
  const node = await nodeWithOpenRun(stage, { limits: { idle_time: '1s' } });
  const wire = await openWire(stage, node, get('/subscribe/run?ending=sdk'));
  await stop(node, 'run', 'true');
  assert.match(await wire.drained(), lastChunk);
});

scenario('one TLS connection carries several streams and publishes', async (stage) => {
  const { node, certificate, metric } = await tlsNode(stage);
  const target = { address: '127.0.0.1', port: node.port, tls: { ca: readFileSync(certificate) } };
  assert.equal(await streamAndPublish(stage, target, 3), 1);
  assert.equal(await metric('sse_server_tls_handshakes_total'), 1);
});

scenario(
  '1,000 pairs of a stream and a publish succeed through the documented nginx, which reuses its connections',
  async (stage) => {
    const node = await stage.node();
    const front = await documented(stage, 'nginx', [node]);
    const before = await node.metric('sse_server_accepted_total');
    await streamAndPublish(stage, front, 1000);
    const accepted = (await node.metric('sse_server_accepted_total')) - before;
    assert.ok(accepted > 0 && accepted < 100, `the node has accepted ${accepted} connections`);
  },
  { skip: missing, seconds: 120 },
);
