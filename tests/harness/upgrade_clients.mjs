// The clients of an upgrade under load, behind one interface: those of a release, today's, and plain HTTP.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { HttpStream } from './chaos/clients.mjs';
import { call, text } from './http.mjs';
import { Program } from './process.mjs';
import { applied } from './values.mjs';
import { pause, until } from './wait.mjs';

/** Longer than the defaults, because a restart can take long on a busy machine. Idempotency keys last 120 seconds. */
const retrySeconds = 100;
const writerTimeout = 60;

const urlOf = ({ address, port }) => `http://${address}:${port}`;

/** Publishes with idempotency keys, and reads as an `EventSource` does. `front` is the cluster's one address. */
export class HttpClient {
  name = 'http';
  retries = 0;
  #closed = false;

  constructor(stage, front) {
    Object.assign(this, { stage, front });
    stage.defer(() => (this.#closed = true));
  }

  /** Returns the event's ID. */
  publish(channel, data, key) {
    return this.#send('POST', channel, data, key);
  }

  remove(channel) {
    return this.#send('DELETE', channel);
  }

  /** Returns an object whose `connections` counts the requests so far. */
  subscribe(query, lastEventId, onEvent) {
    const counter = { connections: 0 };
    const connect = () => ((counter.connections += 1), this.front);
    const stream = new HttpStream(`/subscribe?${query}`, connect, onEvent, lastEventId);
    this.stage.defer(() => stream.close());
    return counter;
  }

  /** Returns a function that returns the reader's values. `onCurrent(values)` is called for each `current` event. */
  watchValues(match, onCurrent) {
    let map = {};
    this.subscribe(`match=${match}&latest=true`, undefined, (block) => {
      map = applied(map, block);
      if (block.event === 'current') onCurrent(map);
    });
    return () => map;
  }

  async #send(method, channel, body, key = crypto.randomUUID()) {
    const headers = { ...text, 'idempotency-key': key };
    for (const began = Date.now(); ; this.retries += 1) {
      const failed = ({ message }) => ({ status: 502, body: message });
      const response = await call(this.front, method, `/publish/${channel}`, { body, headers }).catch(failed);
      if (response.status === 200) return response.json().id;
      const mayRetry = response.status >= 502 && response.status <= 504 && Date.now() - began < 1000 * retrySeconds;
      assert.ok(mayRetry && !this.#closed, `${method} ${channel}: ${response.status} ${response.body}`);
      await pause(100);
    }
  }
}

/** The server SDK and the browser client in a folder `clients`. */
export class JavaScriptClient {
  /** The number of `PUT` requests for each run, by channel. */
  puts = new Map();
  #closed = new AbortController();

  static async load(stage, front, name, clients) {
    const load = (file) => import(pathToFileURL(join(clients, 'js/src', file)));
    return new JavaScriptClient(stage, front, name, await load('server/index.mjs'), await load('index.mjs'));
  }

  constructor(stage, front, name, { Client }, browser) {
    Object.assign(this, { stage, name, browser, url: urlOf(front) });
    this.sdk = new Client(this.url, { patience: retrySeconds, fetch: (...args) => this.#fetch(...args) });
    stage.defer(() => this.#closed.abort());
  }

  publish(channel, data) {
    return this.sdk.publish(channel, data, { text: true });
  }

  remove(channel) {
    return this.sdk.remove(channel);
  }

  /** Writes the run "0,1,2,…" for as long as `hasMore(count)` is true. */
  write(channel, hasMore, intervalMs) {
    const { signal } = this.#closed;
    async function* chunks() {
      for (let count = 0; hasMore(count) && !signal.aborted; count += 1) {
        yield `${count},`;
        await pause(intervalMs);
      }
    }
    return this.sdk.write(channel, chunks(), { writerTimeout });
  }

  /** Calls `onEvent({ event, data, ended })` until the subscription ends. */
  async subscribe(channel, options, onEvent) {
    const signal = AbortSignal.any([this.#closed.signal]);
    for await (const event of this.sdk.subscribe(channel, { ...options, signal })) onEvent(event);
  }

  /** Subscribes with the browser client, and waits until the subscription is open. */
  async openPage(channels, onEvent) {
    const page = this.browser.subscribe(channels, { node: this.url });
    this.stage.defer(() => page.close());
    page.onmessage = page.ongap = ({ type, data }) => onEvent({ event: type, data });
    await until('the page is open', () => page.readyState === 1);
  }

  /** Returns a function that returns the values that the browser client has. */
  watchValues(match) {
    const map = this.browser.values({ match, node: this.url });
    this.stage.defer(() => map.close());
    return () => Object.fromEntries(map);
  }

  #fetch(url, options) {
    // An SDK does not retry this status, so no call outlives a test that has failed.
    if (this.#closed.signal.aborted) return Response.json({ detail: 'the test is over' }, { status: 400 });
    if (options.method === 'PUT') {
      const channel = decodeURIComponent(new URL(url).pathname.slice('/publish/'.length));
      this.puts.set(channel, (this.puts.get(channel) ?? 0) + 1);
    }
    return fetch(url, options);
  }
}

/** The Python SDK in a folder `clients`. It runs in a child process, with the driver of the chaos test. */
export class PythonClient {
  #calls = [];

  constructor(stage, front, name, clients, interpreter) {
    this.name = name;
    const args = [join(import.meta.dirname, 'chaos/sdk.py'), String(retrySeconds), urlOf(front)];
    const env = { PYTHONPATH: join(clients, 'python/src'), PYTHONDONTWRITEBYTECODE: '1' };
    this.program = new Program(args, { program: interpreter, env });
    createInterface({ input: this.program.child.stdout }).on('line', (line) => this.#receive(JSON.parse(line)));
    this.exited = this.program.exited.then(() => new Error(`the Python process has exited: ${this.program.stderr}`));
    stage.defer(() => (this.program.signal('SIGKILL'), this.exited));
  }

  publish(channel, data) {
    return this.#call({ method: 'publish', channel, text: data });
  }

  remove(channel) {
    return this.#call({ method: 'remove', channel });
  }

  /** Like `JavaScriptClient.write`, but `hasMore` is evaluated in advance. */
  write(channel, hasMore, intervalMs) {
    let count = 0;
    while (hasMore(count)) count += 1;
    return this.#call({ method: 'write', channel, run: 'python', count, intervalMs, writerTimeout });
  }

  subscribe(channel, options, onEvent) {
    return this.#call({ method: 'subscribe', channel, ...options }, onEvent);
  }

  #call(message, onEvent) {
    return new Promise((resolve, reject) => {
      const id = this.#calls.push({ resolve, reject, onEvent }) - 1;
      this.program.child.stdin.write(`${JSON.stringify({ id, first: 0, ...message })}\n`);
      this.exited.then(reject);
    });
  }

  #receive({ id, event, error }) {
    const { resolve, reject, onEvent } = this.#calls[id];
    if (event) return onEvent(event);
    return error ? reject(Object.assign(new Error(), error)) : resolve();
  }
}
