// The clients of a soak test. They retry as real clients do, so a stall of the machine only delays them.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import http2 from 'node:http2';
import { call, ndjson, requestTo } from '../harness/http.mjs';
import { parseBlock } from '../harness/stream.mjs';
import { pause, within } from '../harness/wait.mjs';

/** How long any step may take before it counts as a failure. */
export const timeoutMs = 60_000;

/** Sends a request with a new idempotency key, and retries it until it succeeds. Throws if it is rejected. */
export async function send(node, method, path, { body, headers } = {}) {
  const options = { body, headers: { 'idempotency-key': randomUUID(), ...headers }, timeout: timeoutMs };
  for (const began = Date.now(); ; await pause(500)) {
    const response = await call(node, method, path, options).catch((error) => ({ status: 0, body: error.message }));
    if ([200, 204].includes(response.status)) return response;
    const isTemporary = [0, 207, 408, 503].includes(response.status) && Date.now() - began < timeoutMs;
    assert.ok(isTemporary, `${method} ${path} on ${node.name}: ${response.status} ${response.body}`);
  }
}

/** The data of the events numbered `first` to `first + count - 1`. Sizes vary, so that the heap can fragment. */
export const payloads = (first, count) =>
  Array.from({ length: count }, (_, i) => `${first + i} ${'x'.repeat(20 + Math.floor(300 * Math.random()))}`);

/** Publishes `texts` in one batch. `channelOf(index)` names the channel of each. */
export function publishBatch(node, channelOf, texts) {
  const body = texts.map((text, i) => JSON.stringify({ channel: channelOf(i), text })).join('\n');
  return send(node, 'POST', '/publish', { body, headers: ndjson });
}

const connectHttp2 = (node) => http2.connect(`http://${node.address}:${node.port}`).on('error', () => {});
const sharedSessions = new Map();

/** One HTTP/2 connection to each node stays open, so that memory that it keeps for closed streams shows as growth. */
function sharedSession(node) {
  const session = sharedSessions.get(node);
  if (!session || session.closed || session.destroyed) sharedSessions.set(node, connectHttp2(node));
  return sharedSessions.get(node);
}

export function closeSharedSessions() {
  for (const session of sharedSessions.values()) session.destroy();
}

function openHttp1(node, path, headers, onResponse, reset) {
  const request = requestTo(node, { path, headers, agent: false });
  request.on('response', (response) =>
    onResponse(
      response.statusCode,
      response.on('error', () => {}),
    ),
  );
  const canReset = () => reset && request.socket?.readyState === 'open';
  const close = () => (canReset() ? request.socket.resetAndDestroy() : request.destroy());
  return { request: request.end(), close };
}

function openHttp2(node, path, headers, onResponse, shared) {
  const session = shared ? sharedSession(node) : connectHttp2(node);
  const request = session.request({ ':path': path, ...node.credentials, ...headers });
  request.on('response', (head) => onResponse(head[':status'], request));
  if (!shared) request.on('close', () => session.destroy());
  return { request, close: () => (shared ? request.close(http2.constants.NGHTTP2_CANCEL) : session.destroy()) };
}

/** The ways to open a stream, and to close it. */
export const connections = {
  http1: (...args) => openHttp1(...args, false),
  http1Reset: (...args) => openHttp1(...args, true),
  http2Shared: (...args) => openHttp2(...args, true),
  http2Own: (...args) => openHttp2(...args, false),
};

/** A subscriber that resumes like an EventSource. It emits `block` for each block, and keeps none of them. */
export class Subscriber extends EventEmitter {
  gaps = 0;
  /** Every numbered event below this number has arrived. */
  contiguous = 0;
  /** The highest number that has arrived. */
  highest = -1;
  /** How the run ended, if the channel has one. */
  outcome;
  #closed = false;
  #connection;
  #failure;

  constructor(node, path, { connection = connections.http1, credentials } = {}) {
    super();
    Object.assign(this, { node, path, connection, credentials });
    this.connect();
  }

  /** Opens a stream on `this.node`, which resumes after the last ID. */
  connect() {
    const headers = { accept: 'text/event-stream', pragma: 'no-cache', ...this.credentials };
    if (this.lastId) headers['last-event-id'] = this.lastId;
    const current = this.connection(this.node, this.path, headers, (status, body) => this.#read(current, status, body));
    this.#connection = current;
    const reconnect = () => this.#connection === current && !this.#closed && !this.outcome && this.connect();
    current.request.on('error', () => {}).on('close', () => setTimeout(reconnect, 500));
  }

  disconnect() {
    this.#connection?.close();
    this.#connection = undefined;
  }

  close() {
    this.#closed = true;
    this.disconnect();
  }

  #read(connection, status, body) {
    if (![200, 429, 503].includes(status)) this.#fail(`status ${status}`);
    let rest = '';
    body.setEncoding('utf8').on('data', (chunk) => {
      if (status !== 200 || this.#connection !== connection) return;
      const blocks = (rest + chunk).split('\n\n');
      rest = blocks.pop();
      for (const raw of blocks) this.#receive(parseBlock(raw));
      this.emit('change');
    });
  }

  #receive(block) {
    if (block.id !== undefined) this.lastId = block.id;
    if (block.event === 'gap') this.gaps += 1;
    if (block.event === 'end') this.outcome = block.raw.match(/^: ended (\w+)/m)?.[1];
    if (block.event === undefined && block.data !== undefined) {
      const number = Number.parseInt(block.data);
      if (number === this.contiguous) this.contiguous += 1;
      this.highest = Math.max(this.highest, number);
    }
    this.emit('block', block);
  }

  #fail(reason) {
    this.#failure = reason;
    this.close();
    this.emit('change');
  }

  /** Waits until `condition` holds. It is evaluated whenever data arrives, because polling would cost too much CPU. */
  async until(what, condition) {
    const wait = async () => {
      while (!condition()) {
        assert.ok(!this.#failure, `${this.path} on ${this.node.name}: ${this.#failure}`);
        await once(this, 'change');
      }
    };
    await within(`${this.path} on ${this.node.name}: ${what}`, wait(), timeoutMs);
  }

  opened() {
    return this.until('the stream opens', () => this.lastId);
  }

  /** Waits for the events numbered below `count`. Throws if one is missing and there was no gap. */
  async received(count) {
    await this.until(`event ${count - 1} or a gap arrives`, () => this.highest >= count - 1 || this.gaps > 0);
    const missing = `${this.path} on ${this.node.name}: event ${this.contiguous} is missing, and there was no gap`;
    assert.ok(this.contiguous >= count || this.gaps > 0, missing);
  }
}
