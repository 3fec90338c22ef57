// The load during an upgrade: events, runs and current values through one address, and the check that none is lost.
// SSE_UPGRADE_LOAD=10 multiplies the publishers, the readers, the runs and the stored data by ten.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { checkDelivery, describeFindings } from './delivery_checker.mjs';
import { root } from './process.mjs';
import { Reader } from './stream.mjs';
import { HttpClient, JavaScriptClient, PythonClient } from './upgrade_clients.mjs';
import { valuesOf } from './values.mjs';
import { pause, until } from './wait.mjs';

const scale = Number(process.env.SSE_UPGRADE_LOAD ?? 1);
const chunksPerShortRun = 10;

/**
 * What the nodes need for this load. Events and runs are never evicted, so any `gap` is a failure. The events of values
 * are evicted soon, so that a starting relay node has to copy the values themselves.
 */
export const loadConfig = {
  channels: [{ match: 'value/*', latest: true, history: { max_age: '2s' } }],
  history: { max_events: 1_000_000, max_bytes: '64MiB', max_age: '1h' },
  // One process runs the clients of all scenarios. On a busy machine, it can stall for many seconds between opening a
  // connection and sending the request.
  limits: { header_time: '2m' },
};

const numbers = (count) => Array.from({ length: count }, (_, i) => i);
const sum = (list) => list.reduce((total, one) => total + one, 0);
/** An ID begins with the event's own ID, which ends with the tag of the node that has accepted it. */
const originOf = ({ id }) => id?.split(/[-~]/)[1];
const textOf = (count) =>
  numbers(count)
    .map((i) => `${i},`)
    .join('');

/** The events that one reader has received. The data of an event is its channel and its number there. */
class Received {
  entries = [];

  constructor(name) {
    this.name = name;
  }

  add = ({ event, data }) => this.entries.push(event === 'gap' ? { gap: data } : { key: data });
}

function* valueProblems(actual, expected) {
  for (const channel of Object.keys({ ...actual, ...expected })) {
    if (actual[channel] !== expected[channel]) yield `has ${channel} = ${actual[channel]}, not ${expected[channel]}`;
  }
}

function* runProblems(run, { text, gaps, outcome }) {
  if (gaps.length > 0) yield `received the gap ${gaps[0]}`;
  if (outcome !== (run.isOpen ? undefined : 'done')) yield `has the outcome ${outcome}`;
  const written = textOf(run.chunks);
  if (run.isOpen ? text !== '' && written.startsWith(text) : text === written) return;
  const at = numbers(text.length).find((i) => text[i] !== written[i]) ?? text.length;
  yield `has "${text.slice(at, at + 40)}" at byte ${at}, not "${written.slice(at, at + 40)}"`;
}

function* named(name, problems) {
  for (const problem of problems) yield `${name} ${problem}`;
}

/** Most of the load comes from the clients of `release`, because nodes are upgraded before their clients. */
export class UpgradeLoad {
  /** How many events of each channel have been acknowledged. */
  #published = new Map();
  /** The tag of the node that accepted each event, by the event's data. */
  #origins = new Map();
  #values = {};
  /** The values that are never changed, once a check has found them on every node. */
  #settledValues = [];
  #valueChanges = 0;
  #runs = [];
  #readers = [];
  #valueReaders = [];
  #httpStreams = [];
  #failures = [];
  #state = 'running';
  #activeJobs = 0;
  #publishesBegun = 0;
  #publishesEnded = 0;
  #publishesDuringRestarts = 0;

  /**
   * Stores some history and starts the load. `hasOneOrder` is false for the relay, which orders only the events that
   * one node has accepted (docs/failures.md, "Relay"). With the interpreter `python`, the Python SDK takes part.
   */
  static async start(stage, front, release, { hasOneOrder, python }) {
    const load = Object.assign(new UpgradeLoad(), { stage, hasOneOrder, http: new HttpClient(stage, front) });
    const clients = release.sources('clients');
    load.released = await JavaScriptClient.load(stage, front, 'released-js', clients);
    load.current = await JavaScriptClient.load(stage, front, 'current-js', join(root, 'clients'));
    load.releasedSdks = [load.released];
    if (python) load.releasedSdks.push(new PythonClient(stage, front, 'released-py', clients, python));
    stage.defer(() => (load.#state = 'stopped'));
    await load.#start();
    return load;
  }

  get summary() {
    return {
      events: sum([...this.#published.values()]),
      eventsDuringRestarts: this.#publishesDuringRestarts,
      values: Object.keys(this.#values).length,
      valueChanges: this.#valueChanges,
      runs: this.#runs.length,
      chunks: sum(this.#runs.map((run) => run.chunks)),
      streams: this.#readers.length + this.#valueReaders.length,
      httpReconnects: sum(this.#httpStreams.map(({ connections }) => connections - 1)),
      httpRetries: this.http.retries,
    };
  }

  /** Waits until each publisher has had more events acknowledged. */
  async progress() {
    const before = [...this.#published].filter(([channel]) => channel.startsWith('news/live-'));
    const hasGrown = ([channel, count]) => this.#published.get(channel) >= count + 3;
    await this.#until('every publisher makes progress', () => before.every(hasGrown));
  }

  /**
   * Runs `restartAll`, which must restart every node inside `duringRestart`, and asserts that the load has spanned it:
   * events were published meanwhile, each HTTP stream has reconnected, and an open run has been resumed.
   */
  async across(restartAll) {
    const run = this.#startRun(this.released);
    await this.#until('the run has begun', () => run.readers.every(({ text }) => text !== ''));
    const counts = () => [this.released.puts.get(run.channel), ...this.#httpStreams.map((one) => one.connections)];
    const [before, publishes] = [counts(), this.#publishesDuringRestarts];
    await restartAll();
    assert.ok(this.#publishesDuringRestarts > publishes, 'no event was published during the restarts');
    await this.#until('the run and all streams have reconnected', () => counts().every((now, i) => now > before[i]));
    await this.progress();
    run.mustEnd = true;
  }

  /** Publishes an event, runs `restart`, and retries the event as if the first response had been lost. */
  async duringRestart(restart) {
    const [channel, key] = ['news/retried', crypto.randomUUID()];
    const data = `${channel} ${this.#published.get(channel)}`;
    const id = await this.http.publish(channel, data, key);
    this.#published.set(channel, this.#published.get(channel) + 1);
    const ended = this.#publishesEnded;
    const restarted = restart().then(() => (this.#publishesDuringRestarts += this.#publishesBegun - ended));
    // A key expires after two minutes, so the retry cannot wait for the end of a long rollout.
    await Promise.race([restarted, delay(90_000, undefined, { ref: false })]);
    assert.equal(await this.http.publish(channel, data, key), id, 'the retry');
    await restarted;
  }

  /** Today's SDK writes a run, which needs upgraded nodes. The run stays open until `action` has finished. */
  async withCurrentWriter(action) {
    const run = this.#startRun(this.current);
    await this.#until("today's SDK has begun a run", () => run.readers.every(({ text }) => text !== ''));
    await action();
    run.mustEnd = true;
  }

  /**
   * Pauses the publishers, and checks what the open readers have received and what each of `nodes` serves to a new
   * reader. Streams and the longest run stay open, unless this is the `last` check.
   */
  async check(step, nodes, { last = false } = {}) {
    this.#state = 'paused';
    if (last) for (const run of this.#runs) run.mustEnd = true;
    const hasEnded = (run) => !run.isOpen || !run.mustEnd;
    await this.#until('all requests have ended', () => this.#activeJobs === 0 && this.#runs.every(hasEnded));
    await this.#converges(`${step}: open readers`, () => this.#openReaderProblems());
    for (const [i, node] of nodes.entries()) await this.#checkNode(`${step}: node ${i + 1}`, node);
    this.#settledValues = Object.keys(this.#values).filter((channel) => channel.startsWith('value/stored/'));
    if (!last) this.#state = 'running';
  }

  async #start() {
    const clients = [this.http, this.current, ...this.releasedSdks];
    const publishersOf = (client) => numbers(scale).map((i) => ({ client, name: `${client.name}-${i}` }));
    const publishers = clients.flatMap(publishersOf);
    for (const name of ['stored', 'retried', ...publishers.map(({ name }) => `live-${name}`)]) {
      this.#published.set(`news/${name}`, 0);
    }
    await this.#startReaders(await this.http.publish('start', 'start'));
    await this.#store();
    this.#startValueReaders();
    this.#startRun(this.released);
    for (const publisher of publishers) {
      this.#repeat(150, (number) => this.#publish(publisher, number));
      this.#repeat(400, (number) => this.#changeValues(publisher, number));
    }
    for (const sdk of this.releasedSdks) {
      for (let i = 0; i < scale; i += 1) this.#repeat(100, () => this.#startRun(sdk, chunksPerShortRun).written);
    }
    await this.progress();
  }

  /** Events and values that are never written again, so that no later write can hide their loss. */
  async #store() {
    const events = numbers(500 * scale).map((i) => ({ channel: 'news/stored', text: `news/stored ${i}` }));
    const values = numbers(200 * scale).map((i) => ({ channel: `value/stored/${i}`, text: `stored ${i}` }));
    await this.released.sdk.publishMany([...events, ...values]);
    this.#published.set('news/stored', events.length);
    for (const { channel, text } of values) this.#values[channel] = text;
  }

  get #byName() {
    return [...this.#published.keys()].map((channel) => `channel=${channel}`).join('&');
  }

  async #startReaders(lastEventId) {
    const reader = (name) => this.#readers[this.#readers.push(new Received(name)) - 1].add;
    for (const query of numbers(2 * scale).flatMap(() => [this.#byName, 'match=news/*'])) {
      const add = reader(`the HTTP stream ${this.#readers.length} (${query.split('=')[0]})`);
      const onEvent = (block) => (this.#origins.set(block.data, originOf(block)), add(block));
      this.#httpStreams.push(this.http.subscribe(query, lastEventId, onEvent));
    }
    for (const sdk of [this.current, ...this.releasedSdks]) {
      this.#watch(sdk.subscribe('news/*', { match: true, lastEventId }, reader(`the SDK ${sdk.name}`)));
    }
    await this.released.openPage({ match: 'news/*' }, reader('the released page'));
    await this.current.openPage([...this.#published.keys()], reader("today's page"));
  }

  #startValueReaders() {
    const onCurrent = (map) => {
      const lost = this.#settledValues.filter((channel) => map[channel] !== this.#values[channel]);
      if (lost.length > 0) this.#failures.push(new Error(`a reader was current without ${lost.length} stored values`));
    };
    for (const client of [this.released, this.current, ...numbers(2 * scale).map(() => this.http)]) {
      this.#valueReaders.push({ name: client.name, read: client.watchValues('value/*', onCurrent) });
    }
  }

  async #publish({ client, name }, number) {
    const channel = `news/live-${name}`;
    this.#publishesBegun += 1;
    await client.publish(channel, `${channel} ${number}`);
    this.#publishesEnded += 1;
    this.#published.set(channel, number + 1);
  }

  /** Adds a value, and may change or remove an older one, which another version has often stored. */
  async #changeValues({ client, name }, number) {
    const change = async (index, data) => {
      const channel = `value/${name}/${index}`;
      await (data === undefined ? client.remove(channel) : client.publish(channel, data));
      if (data === undefined) delete this.#values[channel];
      else this.#values[channel] = data;
      this.#valueChanges += 1;
    };
    await change(number, 'added');
    if (number % 6 === 0) await change(number / 2, 'changed');
    if (number % 6 === 2) await change(number / 2, undefined);
  }

  /** Starts a run and its readers. Without a `length`, the run stays open until its `mustEnd` is set. */
  #startRun(sdk, length) {
    const run = { channel: `run/${this.#runs.length}-${sdk.name}`, chunks: 0, isOpen: true, mustEnd: Boolean(length) };
    this.#runs.push(run);
    const hasMore = (count) => {
      run.chunks = (length ? count < length : !run.mustEnd) ? count + 1 : count;
      return run.chunks > count;
    };
    run.written = sdk.write(run.channel, hasMore, 200).then(() => (run.isOpen = false));
    this.#watch(run.written);
    const sdks = [this.current, ...this.releasedSdks];
    run.readers = (length ? [sdks[this.#runs.length % sdks.length]] : sdks).map((one) => this.#readRun(one, run));
    return run;
  }

  #readRun(sdk, { channel }) {
    const reader = { name: sdk.name, text: '', gaps: [] };
    const onEvent = ({ event, data, ended }) => {
      if (ended) reader.outcome = ended;
      else if (event === 'gap') reader.gaps.push(data);
      else reader.text += data;
    };
    this.#watch(sdk.subscribe(channel, {}, onEvent));
    return reader;
  }

  #eventProblems({ name, entries }) {
    const writes = [...this.#published].flatMap(([channel, count]) =>
      numbers(count).map((number) => {
        const key = `${channel} ${number}`;
        const sequence = this.hasOneOrder ? channel : `${channel} via ${this.#origins.get(key)}`;
        return { key, sequence, acknowledged: true };
      }),
    );
    return named(`${name}:`, describeFindings(checkDelivery(writes, entries)));
  }

  *#openReaderProblems() {
    for (const reader of this.#readers) yield* this.#eventProblems(reader);
    for (const { name, read } of this.#valueReaders) yield* named(name, valueProblems(read(), this.#values));
    for (const run of this.#runs) {
      for (const reader of run.readers) yield* named(`${reader.name} on ${run.channel}`, runProblems(run, reader));
    }
  }

  /** A new reader on `node` receives the whole history, every run from its beginning, and all values. */
  async #checkNode(step, node) {
    const stream = new Reader(node, `/subscribe?${this.#byName}`, { lastEventId: 'earliest' });
    this.stage.defer(() => stream.close());
    await stream.opened;
    const history = new Received('a new stream');
    await this.#converges(step, () => {
      stream.events.splice(0).forEach(history.add);
      return this.#eventProblems(history);
    });
    stream.close();
    await this.#converges(step, async () => valueProblems(await valuesOf(node, 'match=value/*'), this.#values));
    const client = await JavaScriptClient.load(this.stage, node, 'a new reader', join(root, 'clients'));
    const runs = this.#runs.map((run) => [run, this.#readRun(client, run)]);
    await this.#converges(step, () => runs.flatMap(([run, one]) => [...named(run.channel, runProblems(run, one))]));
  }

  /** Waits until `problemsOf()` yields nothing, and fails with the first problems otherwise. */
  async #converges(step, problemsOf) {
    let problems;
    const isClean = async () => (problems = [...(await problemsOf())]).length === 0 || pause(200);
    await this.#until(step, isClean, 20_000).catch((error) => {
      throw new Error([error.message, ...(problems ?? []).slice(0, 12)].join('\n'), { cause: error });
    });
  }

  /** Calls `job(number)` again and again, one call at a time, while the load is running. */
  #repeat(intervalMs, job) {
    const loop = async () => {
      for (let number = 0; this.#state !== 'stopped'; await pause(intervalMs)) {
        if (this.#state !== 'running') continue;
        this.#activeJobs += 1;
        await job(number++);
        this.#activeJobs -= 1;
      }
    };
    this.#watch(loop());
  }

  /** No call of a client may fail. */
  #watch(promise) {
    promise.catch((error) => this.#failures.push(error));
  }

  #until(what, probe, ms = 60_000) {
    return until(what, () => (this.#failures.length > 0 ? Promise.reject(this.#failures[0]) : probe()), ms);
  }
}
