import { Clock } from './clock.mjs';
import { Cluster } from './cluster.mjs';
import { Checker } from './checker.mjs';
import { Network } from './network.mjs';
import { Page } from './page.mjs';
import { tokenOf } from './users.mjs';

const STEPS = 70;
/** Enough time for a poll's timeout, the longest backoff, and a change of the leader tab. */
const RECOVERY_MS = 80_000;
const REST_MS = 10_000;
const DELIVERY_MS = 2000;
const CHANNELS = ['a', 'b/1', 'b/2', 'user-ann', 'user-bob'];
const LISTS = [
  ['a'],
  ['b/1'],
  ['b/*'],
  ['a', 'b/2'],
  ['user-ann'],
  ['user-bob'],
  ['a', 'user-ann'],
  ['run'],
  ['a', 'run'],
];

/** What may happen in a step, with its relative frequency. */
const HAPPENINGS = [
  [20, (simulation) => simulation.publish()],
  [5, (simulation) => simulation.writeRun()],
  [4, (simulation) => simulation.openTab()],
  [5, (simulation, page) => page && simulation.subscribe(page)],
  [2, (simulation) => simulation.unsubscribe()],
  [3, (simulation, page) => page && simulation.reload(page)],
  [1, (simulation, page) => page?.close()],
  [1, (simulation, page) => page?.crash()],
  [1, (simulation, page) => page?.freeze()],
  [1, (simulation, page) => page?.hang()],
  [2, (simulation) => simulation.clock.pick(simulation.pagesThatAre('frozen', 'hung'))?.wake()],
  [1, (simulation) => simulation.signIn(simulation.clock.pick(['ann', 'bob', undefined]))],
  [1, (simulation, page) => page && (page.hasNoToken = !page.hasNoToken)],
  [1, ({ browser }) => (browser.losesMessages = !browser.losesMessages)],
  [2, (simulation) => simulation.breakCluster()],
  [1, ({ network }) => network.answers.forEach((answer) => answer.die())],
  [1, ({ network }) => network.breakDown()],
].flatMap(([weight, happening]) => Array(weight).fill(happening));

/** One seeded simulation of a browser with several tabs, under faults. */
export class Simulation {
  findings = [];
  deliveries = 0;
  pages = [];
  /** The checker of each subscription, and the settings with which the page creates it. */
  #views = [];
  #Subscription;
  #hasOwnIds;

  constructor(seed, { PageSubscription, meetWithoutLocks }, isVerbose = false) {
    const clock = new Clock(seed, isVerbose);
    this.#Subscription = PageSubscription;
    const hasLog = seed % 4 === 0;
    this.#hasOwnIds = clock.oneIn(5) && !hasLog;
    const setting = {
      hasLog,
      history: clock.pick([Infinity, Infinity, 4]),
      maxChannels: clock.pick([100, 100, 100, 3]),
      lagMs: this.#hasOwnIds ? 0 : clock.pick([5, 500]),
      latencyMs: clock.pick([5, 100]),
      holds: clock.pick(['nothing', 'nothing', 'nothing', 'nothing', 'body', 'all']),
    };
    clock.log(setting);
    this.clock = clock;
    this.cluster = new Cluster(clock, setting);
    this.network = new Network(clock, this.cluster, setting);
    this.browser = { clock, network: this.network, locks: new Map(), channels: new Set(), names: 0 };
    if (seed % 8 === 6) this.browser.meetWithoutLocks = meetWithoutLocks;
    this.signIn('ann');
  }

  /** Frozen or hung tabs, missing tokens and dead streams are never repaired. The other tabs must work regardless. */
  async run() {
    const { clock } = this;
    for (let step = 0; step < STEPS; step += 1) {
      const happening = clock.pick(HAPPENINGS);
      const page = clock.pick(this.pagesThatAre('running'));
      clock.log('step', page?.pageName, String(happening));
      happening(this, page);
      await clock.run(2 + clock.below(clock.pick([10, 100, 1000, 4000])));
    }
    this.browser.losesMessages = false;
    await clock.run(RECOVERY_MS);
    await this.#expectRest();
    for (const channel of CHANNELS.slice(0, 4)) this.cluster.publish({ channels: [channel] });
    await clock.run(DELIVERY_MS);
    for (const { checker, credentials } of this.#views) {
      const hasNoToken = credentials === 'function' && checker.page.hasNoToken;
      if (checker.page.state === 'running' && !hasNoToken) checker.checkEnd();
    }
  }

  async #expectRest() {
    const { requests } = this.network;
    await this.clock.run(REST_MS);
    if (this.network.requests > requests) this.findings.push('the tabs do not come to rest');
  }

  pagesThatAre(...states) {
    return this.pages.filter(({ state }) => states.includes(state));
  }

  /** Publishers number their own IDs per channel, so events of different channels can have the same ID. */
  publish() {
    const { clock, cluster } = this;
    if (clock.oneIn(8)) return cluster.publish({ channels: ['a', 'user-ann'], restricted: clock.oneIn(2) });
    const channel = clock.pick(CHANNELS);
    const count = cluster.events.filter(({ channels }) => channels[0] === channel).length;
    cluster.publish({ channels: [channel], id: this.#hasOwnIds ? `own-${count}` : undefined });
  }

  writeRun() {
    if (this.cluster.events.some(({ isEnd }) => isEnd)) return;
    this.cluster.publish({ channels: ['run'], isEnd: this.clock.oneIn(8) });
  }

  signIn(name) {
    this.browser.cookie = name ? tokenOf(name) : '';
    for (const { checker, credentials } of this.#views) {
      if (credentials === 'cookie' || credentials === 'function') checker.noteToken(this.browser.cookie);
    }
  }

  breakCluster() {
    const { cluster, clock } = this;
    if (cluster.hasLog && !clock.oneIn(3)) cluster.rollBack(1 + clock.below(12));
    else cluster.kill(clock.below(3));
  }

  openTab() {
    this.pages.push(new Page(this.browser));
    this.subscribe(this.pages.at(-1));
  }

  /** Skips a second subscription of a page to the same channels, because both would save to one storage key. */
  subscribe(page) {
    const wanted = this.clock.pick(LISTS);
    if (this.#views.some(({ checker }) => checker.page === page && checker.wanted === wanted)) return;
    const credentials = this.clock.pick(['cookie', 'cookie', 'function', 'function', 'text', 'expiring']);
    const state = this.clock.pick([undefined, undefined, undefined, 'with id', 'without id']);
    this.#views.push({ checker: new Checker(this, wanted, Boolean(state)), credentials, state });
    this.#start(this.#views.at(-1), page);
  }

  unsubscribe() {
    const view = this.clock.pick(this.#views.filter(({ checker }) => checker.page.state === 'running'));
    view?.checker.subscription.close();
    this.#views = this.#views.filter((each) => each !== view);
  }

  reload(page) {
    const next = new Page(this.browser, page.stored);
    page.close();
    this.pages.push(next);
    for (const view of this.#views.filter(({ checker }) => checker.page === page)) this.#start(view, next);
  }

  #start({ checker, credentials, state }, page) {
    const { clock, browser } = this;
    const token = {
      function: async () => (page.hasNoToken ? Promise.reject(new Error('no token')) : browser.cookie),
      text: tokenOf(clock.pick(['ann', 'bob'])),
      expiring: tokenOf('ann', clock.now + 1 + clock.below(20_000)),
    }[credentials];
    clock.log(page.pageName, 'subscribes', checker.wanted, credentials, state);
    checker.users = [];
    checker.noteToken(typeof token === 'string' ? token : browser.cookie);
    const channels = checker.wanted.map((name) => (name.endsWith('*') ? { match: name } : name));
    const load = state && (() => this.#load(checker, page, state === 'with id'));
    checker.watch(new this.#Subscription(page, channels, { token, load }), page);
  }

  #load(checker, page, hasId) {
    const node = this.clock.pick(this.cluster.nodes);
    const lastEventId = hasId ? node.idAt(node.journal.length) : undefined;
    this.clock.log(page.pageName, 'loads', checker.wanted, lastEventId);
    checker.noteState(hasId ? node.journal : this.cluster.events, !hasId);
    return new Promise((resolve) => {
      page.after(this.clock.below(300), () => {
        this.clock.hasPromises = true;
        resolve({ lastEventId });
      });
    });
  }
}
