// The overload scenario: three nodes are at 80% of their memory limit, one is killed, and then twice as many users
// arrive as fit on the other two.
import assert from 'node:assert/strict';
import { isSanitizedBuild } from '../process.mjs';
import { scenario } from '../stage.mjs';
import { pause, until } from '../wait.mjs';
import { measureBaseline } from './baseline.mjs';
import { nameOf, startDeployment } from './deployment.mjs';
import { MiB, sharedChannel } from './targets.mjs';

/** The extra loads, as their descriptions and their files in `loads/`. */
const loads = [
  { name: 'stalled readers', file: 'stalled_readers' },
  { name: 'slow uploads', file: 'slow_uploads' },
  { name: 'slow polls', file: 'slow_polls' },
  { name: 'large runs', file: 'large_runs' },
  {
    name: 'a growing table of values',
    file: 'growing_values',
    config: { channels: [{ match: 'table/*', latest: true }] },
  },
];

/** The shares of the limit at which an extra load opens its requests, and at which a node is killed. */
const openShare = 0.6;
const fullShare = 0.8;
/** Each survivor must serve this share of the users that a node without a limit holds before it is killed. */
const minShareOfBaseline = 0.7;
/** After the users have left, each survivor must admit this share of their number again. */
const minShareAfterRecovery = 0.5;
const usersPerStep = 20;

/** Sanitizers keep freed memory. */
const sanitized = isSanitizedBuild && 'another suite runs it, with another build';

const percent = (share) => `${(100 * share).toFixed(1)}%`;
const inMiB = (usage) => Object.entries(usage).map(([part, bytes]) => `${part} ${(bytes / MiB).toFixed(1)}`);

/** Waits until `findProblems` returns an empty list, and reports the last list if it never does. */
async function untilNoProblems(what, findProblems, ms) {
  let problems = [];
  try {
    await until(what, async () => (problems = await findProblems()).length === 0, ms);
  } catch (error) {
    throw new Error([error.message, ...problems].join('\n'), { cause: error });
  }
}

class Overload {
  #deployment;
  #setup;
  #victim;
  #survivors;
  #load;
  /** The crowd's report at the end of the overload. */
  #served;

  constructor(deployment, setup) {
    this.#deployment = deployment;
    this.#setup = setup;
    [this.#victim, ...this.#survivors] = deployment.nodes;
  }

  get #survivorNames() {
    return this.#survivors.map(nameOf);
  }

  /** Fails as soon as a survivor exits, because all later failures would only be consequences of that. */
  async run() {
    const exit = Promise.race(this.#survivors.map((node) => node.program.exited));
    try {
      await Promise.race([this.#runPhases(), exit.then(() => assert.fail('a survivor has exited'))]);
    } finally {
      await this.#printNotes();
      await this.#assertNotKilled();
    }
  }

  async #runPhases() {
    const { backend, startLoad } = this.#deployment;
    const { load, holdSeconds } = this.#setup;
    const idle = await this.#victimUsage();
    if (load) {
      await this.#fill(openShare);
      this.#load = await startLoad(load.file, this.#survivors);
      await this.#load('prepare');
    }
    await this.#fill(fullShare);
    const usersPerNode = await this.#estimateCapacity(idle);
    const deliveredBeforeKill = await this.#awaitDeliveries();

    await this.#load?.('start');
    await this.#killVictim();
    await this.#arrive(2 * usersPerNode * this.#survivors.length);
    await this.#awaitLoadEffect();
    await this.#hold(holdSeconds);

    await this.#awaitDeliveries({ deliveredBeforeKill });
    await this.#assertServed();
    await this.#recover();
    await backend('stop');
    await this.#assertBackendServed();
  }

  async #arrive(count, options) {
    const { backend, crowd } = this.#deployment;
    await backend('setUserCount', await crowd('arrive', count, options));
  }

  /** Adds users until each node has reached `share` of its limit. */
  async #fill(share) {
    const { watchdog, crowd } = this.#deployment;
    const filling = new Set(this.#deployment.nodes.map(nameOf));
    const addUsers = async () => {
      const usage = await watchdog('report');
      const shareOf = (name) => usage[name].current.total / this.#setup.limit;
      for (const name of filling) {
        if (shareOf(name) >= share) filling.delete(name);
      }
      if (filling.size === 0) return [];
      await crowd('route', [...filling]);
      await this.#arrive(usersPerStep * filling.size);
      return [...filling].map((name) => `${name} is at ${percent(shareOf(name))}`);
    };
    await untilNoProblems(`users fill the nodes to ${percent(share)}`, addUsers, 60_000);
  }

  async #victimUsage() {
    return (await this.#deployment.watchdog('report'))[nameOf(this.#victim)].current.total;
  }

  /** Extrapolates the number of users with which a node would reach its limit, from the node without extra load. */
  async #estimateCapacity(idle) {
    const used = await this.#victimUsage();
    const { connected } = (await this.#deployment.crowd('report'))[nameOf(this.#victim)];
    assert.ok(connected > 0, `the limit is too small, because an idle node uses ${idle} bytes`);
    return Math.ceil((connected * (this.#setup.limit - idle)) / (used - idle));
  }

  /** Waits until the victim's users have tried to resume, so that they do not queue behind the new users. */
  async #killVictim() {
    const { backend, crowd } = this.#deployment;
    await this.#assertNotKilled();
    await Promise.all([backend('remove', nameOf(this.#victim)), crowd('route', this.#survivorNames)]);
    const attempts = (report) =>
      Object.values(report)
        .flatMap(({ outcomes }) => Object.values(outcomes))
        .reduce((sum, count) => sum + count, 0);
    const before = await crowd('report');
    await this.#victim.kill();
    const expected = attempts(before) + before[nameOf(this.#victim)].connected;
    await until("the victim's users reconnect", async () => attempts(await crowd('report')) >= expected, 60_000);
  }

  async #loadReports() {
    const { backend, watchdog } = this.#deployment;
    const [metrics, usage] = await Promise.all([backend('peakMetrics'), watchdog('report')]);
    const reportOn = async (name) => {
      const node = { metrics: metrics[name], maxQueued: usage[name].maxQueued };
      return { name, ...(await this.#load('report', name, node)) };
    };
    return this.#load ? Promise.all(this.#survivorNames.map(reportOn)) : [];
  }

  async #awaitLoadEffect() {
    const ineffective = async () =>
      (await this.#loadReports()).filter(({ tookEffect }) => !tookEffect).map((report) => JSON.stringify(report));
    await untilNoProblems('the extra load takes effect', ineffective, 60_000);
  }

  /** Keeps the nodes overloaded for `seconds`, and at least until another event has been sent to all users. */
  async #hold(seconds) {
    const since = Date.now();
    await pause(1000 * seconds);
    const isNewAndShared = ({ channel, acknowledged, beganAt }) =>
      channel === sharedChannel && acknowledged && beganAt > since;
    const published = async () => (await this.#deployment.backend('publishes')).some(isNewAndShared);
    await until('the backend publishes to the shared channel', published, 30_000);
  }

  /**
   * Waits until the connected users have all events that are acknowledged now, and returns the keys of those events.
   * After the kill, pass the result of the last call before it: the relay may lose the victim's later events.
   */
  async #awaitDeliveries({ deliveredBeforeKill } = {}) {
    const { backend, crowd } = this.#deployment;
    const { persistent } = this.#setup.transport;
    const killed = deliveredBeforeKill && nameOf(this.#victim);
    const mayBeLost = ({ node, key }) => !persistent && node === killed && !deliveredBeforeKill.has(key);
    const publishes = (await backend('publishes')).map((publish) =>
      mayBeLost(publish) ? { ...publish, acknowledged: false } : publish,
    );
    const check = () => crowd('check', publishes, { killed, persistent });
    await untilNoProblems('the connected users receive every event', check, 20_000);
    return new Set(publishes.filter(({ acknowledged }) => acknowledged).map(({ key }) => key));
  }

  async #assertServed() {
    const { baseline } = this.#setup;
    this.#served = await this.#deployment.crowd('report');
    for (const name of this.#survivorNames) {
      const { connected, outcomes } = this.#served[name];
      assert.ok(outcomes.memory > 0, `${name} has rejected users for lack of memory: ${JSON.stringify(outcomes)}`);
      // An EventSource does not reconnect after an error status.
      const statuses = Object.keys(outcomes).filter((outcome) => outcome.startsWith('status'));
      assert.deepEqual(statuses, [], `${name} rejects users only temporarily`);
      if (baseline === undefined) continue;
      assert.ok(connected >= minShareOfBaseline * baseline, `${name} serves ${connected} users, of ${baseline}`);
    }
  }

  /** The new users do not retry, because the delay after a rejection can be a minute. */
  async #recover() {
    const { crowd } = this.#deployment;
    await Promise.all([crowd('leave'), this.#load?.('stop')]);
    const addUsers = async () => {
      const report = await crowd('report');
      const wanted = (name) => Math.ceil(minShareAfterRecovery * this.#served[name].connected);
      const lacking = this.#survivorNames.filter((name) => report[name].connected < wanted(name));
      if (lacking.length === 0) return [];
      await crowd('route', lacking);
      await this.#arrive(usersPerStep * lacking.length, { retry: false });
      return lacking.map((name) => `${name} has admitted ${report[name].connected} of ${wanted(name)} users`);
    };
    await untilNoProblems('the nodes admit users again', addUsers, 30_000);
  }

  async #assertBackendServed() {
    const { backend } = this.#deployment;
    const onSurvivor = ({ node }) => this.#survivorNames.includes(node);
    const failures = (await backend('publishes')).filter(onSurvivor).flatMap(({ failure }) => failure ?? []);
    assert.equal(failures.length, 0, `${failures.length} publishes failed:\n${failures.slice(0, 5).join('\n')}`);
    assert.deepEqual((await backend('failedProbes')).filter(onSurvivor), [], '/readyz always returns 200');
  }

  async #assertNotKilled() {
    for (const [name, { killed, peak }] of Object.entries(await this.#deployment.watchdog('report'))) {
      assert.ok(!killed, `${name} exceeded its memory limit and was killed; in MiB: ${inMiB(peak).join(', ')}`);
    }
  }

  async #printNotes() {
    const { watchdog, backend, crowd } = this.#deployment;
    const { title, limit, baseline } = this.#setup;
    const [usage, publishes, metrics] = await Promise.all([
      watchdog('report'),
      backend('publishes'),
      backend('peakMetrics'),
    ]);
    const served = this.#served ?? (await crowd('report'));
    const loadReports = await this.#loadReports();
    for (const name of this.#survivorNames) {
      const { peak } = usage[name];
      const own = publishes.filter(({ node }) => node === name);
      const slowest = own.reduce((max, { ms = 0 }) => Math.max(max, ms), 0);
      const failed = own.filter(({ failure }) => failure).length;
      console.log(
        `note: ${title}: ${name} peaked at ${percent(peak.total / limit)} of ${limit / MiB} MiB;`,
        `${served[name].connected} users${baseline ? ` (${baseline} without a limit)` : ''};`,
        `${failed} of ${own.length} publishes failed, the slowest took ${slowest} ms`,
      );
      const memoryMetrics = Object.entries(metrics[name]).filter(([series]) => series.startsWith('sse_memory_'));
      console.log(`  peak in MiB: ${inMiB(peak).join(', ')}`);
      console.log(`  users: ${JSON.stringify(served[name])}`);
      console.log(`  largest metrics: ${memoryMetrics.map((entry) => entry.join(' ')).join(', ')}`);
      if (this.#load) console.log(`  load: ${JSON.stringify(loadReports.find((each) => each.name === name).counts)}`);
    }
  }
}

/**
 * Defines one test.
 * @param {import('../transports.mjs').Transport} transport
 * @param {object} setup
 * @param {number} setup.limitMiB
 * @param {number} setup.holdSeconds How long the overload continues after the last user has arrived.
 * @param {(typeof loads)[number]} [setup.load]
 * @param {boolean} [setup.compare] Also compares the number of users with that of a node without a limit.
 */
export function overloadScenario(transport, { limitMiB, holdSeconds, load, compare = false }) {
  const title = `${transport.name}, ${load?.name ?? 'users only'}`;
  const limit = limitMiB * MiB;
  const run = async (stage) => {
    const baseline = compare ? await measureBaseline(stage, transport, limit) : undefined;
    // A release without this option ignores the variable, so the test can show that such a node is killed.
    const process = { env: { LIMITS_MEMORY: `${limitMiB}MiB` } };
    const deployment = await startDeployment(stage, transport, { size: 3, limit, config: load?.config, process });
    await new Overload(deployment, { title, transport, limit, holdSeconds, load, baseline }).run();
  };
  const name = `${title}: full nodes stay below their memory limit, and keep serving their users and the backend`;
  scenario(name, run, { seconds: 300, skip: sanitized || transport.skip });
}

/** Defines one test with users only, and one for each kind of load that also needs memory. */
export function largeOverloadScenarios(transport) {
  const setup = { limitMiB: 96, holdSeconds: 10 };
  overloadScenario(transport, { ...setup, compare: true });
  for (const load of loads) overloadScenario(transport, { ...setup, load });
}
