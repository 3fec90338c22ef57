// publisher.mjs http|batch|pipeline|sdk: the JavaScript publisher of ../publish_wait.mjs. Each line of its standard input
// is a job, for which it prints the events per second.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { Client } from '../../clients/js/src/server/index.mjs';

/** @typedef {{ url: string, waits: boolean, callers: number, seconds: number }} Job */
/** @typedef {(job: Job) => (channel: string) => Promise<unknown>} Connect Returns a function that makes one call. */

const data = 'x'.repeat(100);
const batchSize = 100;
const pipelineDepth = 32;

/** @param {boolean} waits */
const queryFor = (waits) => (waits ? '' : '?wait=journal');

/**
 * @param {string} url
 * @param {string} type
 * @param {string} body
 */
async function post(url, type, body) {
  const sent = request(url, { method: 'POST', headers: { 'content-type': type } }).end(body);
  const [response] = await once(sent, 'response');
  assert.equal(response.statusCode, 200);
  await once(response.resume(), 'end');
}

/** @type {Connect} */
function withHttp({ url, waits }) {
  return (channel) => post(`${url}/publish/${channel}${queryFor(waits)}`, 'text/plain', data);
}

/** @type {Connect} */
function withBatches({ url, waits }) {
  return (channel) => {
    const line = `${JSON.stringify({ channel, text: data })}\n`;
    return post(`${url}/publish${queryFor(waits)}`, 'application/x-ndjson', line.repeat(batchSize));
  };
}

/** @type {Connect} */
function withPipelining({ url, waits, seconds }) {
  const { hostname, port } = new URL(url);
  /** @type {Map<string, { socket: import('node:net').Socket, chunks: AsyncIterator<string> }>} */
  const connections = new Map();
  const open = () => {
    const socket = connect({ host: hostname, port: Number(port), noDelay: true }).setEncoding('latin1');
    socket.setTimeout((seconds + 5) * 1000, () => socket.end());
    return { socket, chunks: socket[Symbol.asyncIterator]() };
  };
  return async (channel) => {
    const connection = connections.get(channel) ?? open();
    connections.set(channel, connection);
    const head = `POST /publish/${channel}${queryFor(waits)} HTTP/1.1\r\nHost: a\r\nContent-Length: ${data.length}`;
    connection.socket.write(`${head}\r\n\r\n${data}`.repeat(pipelineDepth));
    let responses = '';
    while (responses.split('}').length <= pipelineDepth) {
      const { done, value } = await connection.chunks.next();
      assert.ok(!done, 'the connection was closed');
      responses += value;
    }
    assert.equal(responses.split('HTTP/1.1 200').length - 1, pipelineDepth);
  };
}

/** @type {Connect} */
function withSdk({ url, waits }) {
  const client = new Client(url, { waitForPeers: waits, retryTimeout: 0 });
  return (channel) => client.publish(channel, data, { text: true });
}

/** @type {Record<string, { start: Connect, eventsPerCall: number }>} */
const modes = {
  http: { start: withHttp, eventsPerCall: 1 },
  batch: { start: withBatches, eventsPerCall: batchSize },
  pipeline: { start: withPipelining, eventsPerCall: pipelineDepth },
  sdk: { start: withSdk, eventsPerCall: 1 },
};

/** @param {Job} job */
async function measure(job) {
  const { start, eventsPerCall } = modes[process.argv[2]];
  const publish = start(job);
  const channels = Array.from({ length: job.callers }, (_, caller) => `c${caller}`);
  await Promise.all(channels.map(publish)); // opens the connections
  const began = performance.now();
  const elapsedSeconds = () => (performance.now() - began) / 1000;
  let count = 0;
  /** @param {string} channel */
  const keepPublishing = async (channel) => {
    while (elapsedSeconds() < job.seconds) {
      await publish(channel);
      count += eventsPerCall;
    }
  };
  await Promise.all(channels.map(keepPublishing));
  return count / elapsedSeconds();
}

for await (const line of createInterface(process.stdin)) console.log(`${await measure(JSON.parse(line))}`);
