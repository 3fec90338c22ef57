/** One load of a page in a tab. It serves as the client's platform layer, replacing src/browser.mjs. */
export class Page {
  groups = new Map();
  routes = new Map();
  valueHubs = new Map();
  /** 'running'; 'hung', as in an alert(); 'frozen', where messages still come; 'gone'. */
  state = 'running';
  #browser;
  #isHidden = false;
  #postponed = [];
  #watchers = new Set();
  #cleanups = new Set();

  /** `browser`: the clock, network, cookie, locks and channels of all tabs. `stored`: this tab's sessionStorage. */
  constructor(browser, stored = new Map()) {
    this.#browser = browser;
    this.stored = stored;
    this.storage = { get: (key) => stored.get(key) ?? '', set: (key, value) => stored.set(key, value) };
    this.pageName = this.uniqueName();
  }

  // Lifecycle events and faults.

  hang() {
    this.state = 'hung';
  }

  setHidden(isHidden) {
    this.#isHidden = isHidden;
    this.#notify('visibility');
  }

  freeze() {
    this.#notify('frozen');
    this.state = 'frozen';
  }

  wake() {
    const wasFrozen = this.state === 'frozen';
    this.state = 'running';
    if (wasFrozen) this.#notify('resumed');
    for (const call of this.#postponed.splice(0)) this.run(call);
  }

  close() {
    this.freeze();
    this.crash();
  }

  crash() {
    this.state = 'gone';
    for (const cleanup of this.#cleanups) cleanup();
  }

  run(call) {
    if (this.state !== 'running') return void this.#postponed.push(call);
    if (this.valueHubs.size > 0) this.#browser.clock.hasPromises = true; // values() calls the page in microtasks
    call();
  }

  #notify(change) {
    for (const watcher of [...this.#watchers]) watcher(change);
  }

  // The platform.

  now() {
    return this.#browser.clock.now;
  }

  isHidden() {
    return this.#isHidden;
  }

  uniqueName() {
    this.#browser.names += 1;
    return `n${this.#browser.names}`;
  }

  baseUrl() {
    return 'http://node/';
  }

  after(ms, call) {
    let isCancelled = false;
    this.#browser.clock.hasPromises = true; // a connection sets its deadline, and then awaits its token
    this.#browser.clock.after(ms, () => isCancelled || this.run(() => isCancelled || call()));
    return () => (isCancelled = true);
  }

  request(url, { method = 'GET', headers }, receiver) {
    const { network, cookie, clock } = this.#browser;
    if (this.state === 'gone') return () => {};
    clock.log(this.pageName, method, url.href);
    const abort = network.request(url, method, headers.Authorization ?? cookie, receiver, (call) => this.run(call));
    this.#cleanups.add(abort);
    return abort;
  }

  watchPage(watcher) {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** With `browser.meetWithoutLocks`, the site uses plain HTTP. */
  meetTabs(name, onMessage) {
    if (this.#browser.meetWithoutLocks) return this.#browser.meetWithoutLocks(this, name, onMessage);
    const requestTurn = (steal, onOutcome) => this.#requestLock(name, steal, onOutcome);
    return { ...this.openChannel(name, onMessage), requestTurn };
  }

  /** Browsers lose no messages. Feeds must survive a loss all the same, but a queue of tabs need not. */
  openChannel(name, onMessage) {
    const { clock, channels } = this.#browser;
    const wire = clock.wire(10);
    const receive = (message) => {
      const call = () => channels.has(own) && onMessage(message);
      wire(() => (this.state === 'frozen' ? call() : this.run(call)));
    };
    const own = { name, receive };
    const post = (message) => {
      clock.log(this.pageName, 'posts', message);
      for (const other of channels) {
        const isLost = this.#browser.losesMessages && !('rank' in message) && clock.oneIn(4);
        if (other !== own && other.name === name && !isLost) other.receive(message);
      }
    };
    const close = () => channels.delete(own);
    channels.add(own);
    this.#cleanups.add(close);
    return { post, close };
  }

  /** The first tab in the queue holds the lock. */
  #requestLock(name, steal, onOutcome) {
    const { clock, locks } = this.#browser;
    const line = locks.get(name) ?? [];
    let isReleased = false;
    const notify = (outcome) => clock.after(1, () => this.run(() => isReleased || onOutcome(outcome)));
    const release = () => {
      isReleased = true;
      const place = line.indexOf(notify);
      if (place >= 0) line.splice(place, 1);
      if (place === 0) line[0]?.('granted');
    };
    locks.set(name, line);
    if (steal) line.splice(0, 1, notify)[0]?.('ousted');
    else line.push(notify);
    if (line[0] === notify) notify('granted');
    this.#cleanups.add(release);
    return release;
  }
}
