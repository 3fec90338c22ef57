import { Clock } from './clock.mjs';
import { Network } from './network.mjs';
import { Page } from './page.mjs';
import { tokenOf } from './users.mjs';
import { ValueChecker } from './value_checker.mjs';
import { ValueCluster } from './value_cluster.mjs';

const STEPS = 80;
/** The deadline of a request, and the longest backoff. */
const RECOVERY_MS = 60_000;
const REST_MS = 10_000;
/** A node's lag, and the poll of a hidden tab. */
const DELIVERY_MS = 10_000;
const MAX_STREAMS = 3;
const CHANNELS = ['a', 'b/1', 'b/2', 'b/3', 'user-ann', 'user-bob'];
const LISTS = [['a'], ['b/1'], ['b/*'], ['a', 'b/2'], ['b/*', 'b/3'], ['user-ann'], ['a', 'user-bob'], ['not-latest']];

/** What may happen in a step, with its relative frequency. */
const ACTIONS = [
  [20, ({ cluster, clock }) => cluster.change(clock.pick(CHANNELS), clock.oneIn(4))],
  [3, (simulation) => simulation.openTab()],
  [12, (simulation, page) => page && simulation.addWidget(page)],
  [4, (simulation) => simulation.removeWidget()],
  [3, (simulation, page) => page?.setHidden(!page.isHidden())],
  [1, (simulation, page) => page?.close()],
  [1, (simulation, page) => page?.crash()],
  [1, (simulation, page) => page?.freeze()],
  [1, (simulation, page) => page?.hang()],
  [3, (simulation) => simulation.clock.pick(simulation.pagesThatAre('frozen', 'hung'))?.wake()],
  [2, ({ cluster, clock }) => cluster.kill(clock.below(3))],
  [2, ({ cluster }) => cluster.forgetRemovals()],
  [1, ({ network }) => network.answers.forEach((answer) => answer.die())],
  [1, ({ network }) => network.breakDown()],
].flatMap(([weight, action]) => Array(weight).fill(action));

/** One seeded simulation of tabs whose widgets call `values()`, under faults. */
export class ValueSimulation {
  findings = [];
  deliveries = 0;
  pages = [];
  #checkers = [];
  #Values;

  constructor(seed, { PageValues }, isVerbose = false) {
    const clock = new Clock(seed, isVerbose);
    const setting = {
      maxChannels: clock.pick([100, 100, 100, 3]),
      lagMs: clock.pick([5, 1000]),
      latencyMs: clock.pick([5, 100]),
      holds: clock.pick(['nothing', 'nothing', 'nothing', 'nothing', 'body', 'all']),
    };
    clock.log(setting);
    this.#Values = PageValues;
    this.clock = clock;
    this.cluster = new ValueCluster(clock, setting);
    this.network = new Network(clock, this.cluster, setting);
    this.browser = { clock, network: this.network, channels: new Set(), names: 0, cookie: tokenOf('ann') };
  }

  async run() {
    const { clock } = this;
    for (let step = 0; step < STEPS; step += 1) {
      const action = clock.pick(ACTIONS);
      const page = clock.pick(this.pagesThatAre('running'));
      clock.log('step', page?.pageName, String(action));
      action(this, page);
      await clock.run(clock.below(clock.pick([10, 100, 1000, 4000])));
    }
    for (const page of this.pagesThatAre('hung')) page.wake();
    await clock.run(RECOVERY_MS);
    this.#checkWidgets();
    await this.#expectRest();
    for (const channel of CHANNELS) this.cluster.change(channel, clock.oneIn(4));
    await clock.run(DELIVERY_MS);
    this.#checkWidgets();
  }

  pagesThatAre(...states) {
    return this.pages.filter(({ state }) => states.includes(state));
  }

  openTab() {
    this.pages.push(new Page(this.browser));
    for (let count = this.clock.below(4); count >= 0; count -= 1) this.addWidget(this.pages.at(-1));
  }

  addWidget(page) {
    const { clock } = this;
    const wanted = clock.pick(LISTS);
    const name = clock.pick(['ann', 'ann', 'bob']);
    const credentials = clock.pick(['cookie', 'cookie', 'text', 'expiring', 'function', 'function', 'stuck']);
    const token = {
      text: tokenOf(name),
      expiring: tokenOf(name, clock.now + 1 + clock.below(20_000)),
      function: async () => tokenOf(name, clock.now < 30_000 ? clock.now + 10_000 : undefined),
      stuck: () => (name === 'ann' ? new Promise(() => {}) : Promise.reject(new Error('signed out'))),
    }[credentials];
    clock.log(page.pageName, 'reads', wanted, credentials, name);
    const channels = wanted.map((each) => (each.endsWith('*') ? { match: each } : each));
    const map = new this.#Values(page, channels, { token });
    // A call that never gets a token is there only to get in the way of the others.
    if (credentials === 'stuck') return;
    const sent = credentials === 'function' ? tokenOf(name) : (token ?? this.browser.cookie);
    this.#checkers.push(new ValueChecker(this, { page, wanted, token: sent, map }));
  }

  removeWidget() {
    const checker = this.clock.pick(this.#checkers.filter(({ page }) => page.state === 'running'));
    checker?.map.close();
    this.#checkers = this.#checkers.filter((each) => each !== checker);
  }

  #checkWidgets() {
    for (const checker of this.#checkers) if (checker.page.state === 'running') checker.checkEnd();
  }

  async #expectRest() {
    const { requests } = this.network;
    await this.clock.run(REST_MS);
    if (this.network.requests > requests) this.findings.push('the tabs do not come to rest');
    const { length } = this.cluster.streams;
    if (length > MAX_STREAMS) this.findings.push(`too many streams: ${length}`);
  }
}
