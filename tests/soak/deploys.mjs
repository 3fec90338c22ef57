// The soak test with deploys: three relay nodes with TLS and signed-in users are so full that two cannot hold all users.
// Each rolling restart therefore causes rejections, and leaves an imbalance for rebalancing.
import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setMemoryLimit } from '../harness/memory_pressure.mjs';
import { nameOf, processOf, startDeployment } from '../harness/overload/deployment.mjs';
import { MiB } from '../harness/overload/targets.mjs';
import { movedBy } from '../harness/rebalancing.mjs';
import { transports } from '../harness/transports.mjs';
import { pause, until } from '../harness/wait.mjs';
import { printRow, saveLogsOnExit } from './output.mjs';

const limit = 96 * MiB;
/** The share of the limit that the nodes use at first. History adds to it. */
const initialShare = 0.7;
const usersPerStep = 60;
/** The pause after each node's restart, as with `minReadySeconds`, and the pause after each rollout. */
const minReadyMs = 20_000;
const betweenRolloutsMs = 120_000;
/** Longer than the longest delay that a full node sends. */
const maxRetryMs = 90_000;
const stopTimeoutMs = 30_000;

const config = {
  node: { stop_with_parent: true },
  limits: { memory: `${limit / MiB}MiB` },
  stream: { rebalance: true },
  // The load balancer notices within the delay that a node is no longer ready.
  drain: { delay: '2s', window: '5s' },
};

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);
const percent = (bytes) => `${((100 * bytes) / limit).toFixed(1)}%`;

class Deploys {
  #deployment;
  #samplesFile;
  #began = performance.now();
  #userCount = 0;
  /** The streams that rebalancing has moved from processes that have since stopped. */
  #movedEarlier = 0;

  constructor(deployment, samplesFile) {
    this.#deployment = deployment;
    this.#samplesFile = samplesFile;
  }

  get #minute() {
    return (performance.now() - this.#began) / 60_000;
  }

  async run(minutes) {
    await this.#fill();
    writeFileSync(this.#samplesFile, '');
    printRow(['minute', 'after', ...this.#deployment.nodes.map(nameOf), 'waiting', 'rejections', 'moved']);
    await this.#sample('filling');
    do {
      for (const node of this.#deployment.nodes) await this.#restart(node);
      await pause(betweenRolloutsMs);
      await this.#sample('rebalancing');
    } while (this.#minute < minutes);
    return this.#findProblems();
  }

  async #fill() {
    const { backend, crowd, watchdog } = this.#deployment;
    const addUsers = async () => {
      this.#userCount = await crowd('arrive', usersPerStep);
      await backend('setUserCount', this.#userCount);
      return Object.values(await watchdog('report')).some(({ current }) => current.total >= initialShare * limit);
    };
    await until('users fill the nodes', addUsers, 120_000);
  }

  async #restart(node) {
    const { cluster, nodes, backend, crowd, watchdog } = this.#deployment;
    const name = nameOf(node);
    this.#movedEarlier += await movedBy(node);
    const stopped = node.stop(stopTimeoutMs);
    await until(`${name} is no longer ready`, async () => (await node.probe('/readyz')) !== 200);
    const others = nodes.filter((other) => other !== node).map(nameOf);
    await Promise.all([backend('remove', name), crowd('route', others)]);
    assert.equal((await stopped).code, 0, `the exit status of ${name}`);

    await cluster.start();
    await watchdog('follow', processOf(node));
    await Promise.all([backend('add', name), crowd('route', nodes.map(nameOf))]);
    await pause(minReadyMs);
    await this.#sample(`restart of ${name}`);
  }

  /** Prints and saves the state of the cluster. Throws if a node has exceeded its limit or has crashed. */
  async #sample(after) {
    const { nodes, crowd, watchdog } = this.#deployment;
    const [usage, users] = await Promise.all([watchdog('report'), crowd('report')]);
    for (const node of nodes) {
      const { killed, peak } = usage[nameOf(node)];
      assert.ok(!killed, `${nameOf(node)} exceeded its memory limit and was killed: ${JSON.stringify(peak)}`);
      node.failIfEnded();
    }
    const movedNow = await Promise.all(nodes.map(movedBy));
    const totals = {
      waiting: this.#userCount - sum(Object.values(users).map(({ connected }) => connected)),
      rejections: sum(Object.values(users).map(({ outcomes }) => outcomes.memory ?? 0)),
      moved: this.#movedEarlier + sum(movedNow),
    };
    const sample = { minute: this.#minute, after, usage, users, ...totals };
    appendFileSync(this.#samplesFile, `${JSON.stringify(sample)}\n`);
    const loads = nodes.map(nameOf).map((name) => `${users[name].connected} ${percent(usage[name].current.total)}`);
    printRow([sample.minute.toFixed(1), after, ...loads, ...Object.values(totals)]);
    return sample;
  }

  /** History keeps a share of the memory, so some users may no longer fit. Their deliveries must be checked too. */
  async #makeRoomForAll() {
    const { nodes, watchdog } = this.#deployment;
    await watchdog('setLimit', 2 * limit);
    for (const node of nodes) await setMemoryLimit(node, 2 * limit);
  }

  /** Rejected users may still be waiting to reconnect. */
  async #checkDeliveries(publishes) {
    const deadline = performance.now() + maxRetryMs;
    for (;;) {
      await pause(5000);
      const result = await this.#deployment.crowd('checkMoved', publishes);
      if (result.problems.length === 0 || performance.now() > deadline) return result;
    }
  }

  async #findProblems() {
    const { backend } = this.#deployment;
    await backend('stop');
    const { usage, users, rejections, moved } = await this.#sample('the end');
    await this.#makeRoomForAll();
    const publishes = await backend('publishes');
    const { problems, counts } = await this.#checkDeliveries(publishes);
    const peak = Math.max(...Object.values(usage).map((node) => node.peak.total));
    console.log(`\n${this.#userCount} users, ${publishes.length} publishes. Highest memory usage: ${percent(peak)}.`);
    console.log(`Received: ${JSON.stringify(counts)}`);

    const failures = publishes.flatMap(({ failure }) => failure ?? []);
    if (failures.length > 0) problems.push(`${failures.length} publishes failed, such as ${failures[0]}`);
    // An EventSource does not reconnect after an error status.
    const outcomes = new Set(Object.values(users).flatMap((node) => Object.keys(node.outcomes)));
    problems.push(
      ...[...outcomes].filter((name) => name.startsWith('status')).map((name) => `a user received ${name}`),
    );
    if (rejections === 0) problems.push('no node was full enough to reject a user');
    if (moved === 0) problems.push('rebalancing moved no stream');
    return problems;
  }
}

/** Returns the reasons why the test has failed, if any. The last rollout may continue after `minutes`. */
export async function soakWithDeploys(stage, { minutes, output }) {
  const lifetimeSeconds = Math.ceil(60 * (minutes + 20));
  const deployment = await startDeployment(stage, transports.relay, { size: 3, limit, config, lifetimeSeconds });
  saveLogsOnExit(deployment.nodes, output);
  return new Deploys(deployment, join(output, 'samples.jsonl')).run(minutes);
}
