// Writers and readers of runs.
import assert from 'node:assert/strict';
import { call, requestTo } from './http.mjs';
import { freePort } from './node.mjs';
import { Proxy } from './proxy.mjs';
import { linked } from './stage.mjs';
import { Reader } from './stream.mjs';
import { hosts } from './syncs.mjs';
import { until, within } from './wait.mjs';

export const key = (name = 'k') => ({ 'idempotency-key': name });

/** A PUT whose body is written piece by piece. */
export class Put {
  #answer;

  constructor(stage, node, path, headers = {}) {
    this.request = requestTo(node, { method: 'PUT', path, headers, agent: false });
    stage.defer(() => this.request.destroy());
    this.#answer = new Promise((resolve) => {
      this.request.on('error', () => resolve({ status: 0 }));
      this.request.on('response', (response) => {
        let body = '';
        response.on('data', (chunk) => (body += chunk));
        response.on('end', () => resolve({ ...JSON.parse(body), status: response.statusCode }));
        response.on('error', () => resolve({ status: 0 }));
      });
    }).then((answer) => (this.answered = answer));
    this.request.setNoDelay(true);
    this.request.flushHeaders();
  }

  write(bytes) {
    this.request.write(bytes);
    return this;
  }

  /** The members of the answer, and its status; 0: the connection broke. */
  answer(ms) {
    return within(`the answer to ${this.request.path}`, this.#answer, ms);
  }

  end(bytes) {
    this.request.end(bytes);
    return this.answer();
  }

  break() {
    this.request.destroy();
  }
}

/** The answer to a PUT of a whole body, as `Put.answer` gives it. */
export async function put(node, path, body, headers = {}) {
  const answer = await call(node, 'PUT', path, { body, headers, timeout: 20000 });
  return { ...answer.json(), status: answer.status };
}

export const stop = (node, channel, end = 'stopped') => call(node, 'POST', `/publish/${channel}?end=${end}`);

/** The state of the run on `channel` as `node` reports it; empty if no run has started there. */
export async function runStateOf(node, channel) {
  return (await call(node, 'GET', `/channels/${channel}`)).json().growth ?? {};
}

/** Waits until `node` has so many bytes of the channel's newest body. */
export const has = (node, channel, bytes) =>
  until(`${channel} has ${bytes} bytes`, async () => (await runStateOf(node, channel)).bytes >= bytes);

export const isIn = (node, channel, state) =>
  until(`${channel} is ${state}`, async () => (await runStateOf(node, channel)).state === state);

/** The reason in the comment of a real end. */
export const reasonOf = (block) => block.raw.match(/^: ended (\w+)$/m)?.[1];

/** Events in short: the data, `gap`, or the reason of an end in brackets. */
export const shown = ({ events }) =>
  events.map((block) => (reasonOf(block) ? `[${reasonOf(block)}]` : block.event === 'gap' ? 'gap' : block.data));

/** All that a stream gives until the node ends it. */
export async function readAll(stage, node, path, options) {
  const reader = await stage.subscribe(node, path, options);
  await reader.end(20000);
  return reader;
}

/** Reads as an EventSource does until it gets 204, at the nodes that `choose` gives. `hop()` breaks its stream. */
export class Follower {
  events = [];
  #closed = false;

  constructor(stage, path, choose) {
    stage.defer(() => ((this.#closed = true), this.hop()));
    this.done = this.#run(path, choose);
  }

  async #run(path, choose) {
    for (let lastEventId; !this.#closed;) {
      const reader = (this.reader = new Reader(choose(), path, { lastEventId }));
      await until('a stream ends', () => reader.ended, 120000);
      if (reader.status === 204) return;
      // A block without its empty line was cut off.
      const whole = reader.blocks.filter((block) => block.data === undefined || reader.events.includes(block));
      lastEventId = whole.findLast(({ id }) => id !== undefined)?.id ?? lastEventId;
      this.events.push(...reader.events);
    }
  }

  hop() {
    this.reader.close();
  }
}

/** `count` relay nodes a, b, …. `ways[i]` is the proxy by which node `i` reads a. `options` are those of each node. */
export async function relayNodes(stage, count, config = {}, options = []) {
  const ports = [];
  while (ports.length < count) ports.push(await freePort());
  const ways = await Promise.all(ports.map(() => Proxy.to({ port: ports[0] })));
  stage.defer(() => ways.forEach((way) => way.close()));
  const nodes = ports.map((port, i) => {
    const known = hosts(i === 0 ? port : ways[i].port, ...ports.slice(1));
    return stage.prepare({ ...config, node: { name: 'abc'[i] }, http: { port }, hosts: known }, options[i]);
  });
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes);
  return { nodes, ways };
}

/** Asserts an error's status, and its code (if `expected` is a string) or its detail (if it is a pattern). */
export function assertRefused(answer, status, expected) {
  assert.equal(answer.status, status, JSON.stringify(answer));
  if (typeof expected === 'string') assert.equal(answer.code, expected);
  else assert.match(answer.detail, expected);
}
