// Tabs of a site whose pages subscribe by the module /events.js.
import http from 'node:http';
import { until } from './wait.mjs';

const slow = 20000;

/** What the pages note, in `seen`; `options` is text of a script, as it may hold functions. */
const page = (module, channels, options) => `<!doctype html><title>tab</title><script type="module">
  import { subscribe } from '${module}';
  const seen = (globalThis.seen = { opens: 0, errors: [], events: [], ends: [] });
  const source = (globalThis.source = subscribe(${JSON.stringify(channels)}, ${options}));
  source.onopen = () => (seen.opens += 1);
  source.onerror = ({ message }) => seen.errors.push(message);
  const note = ({ type, data, lastEventId }) => seen.events.push({ type, data, id: lastEventId });
  source.onmessage = source.ongap = source.ontokenexpiring = note;
  source.addEventListener('tick', note);
  source.onend = ({ reason = 'no reason' }) => seen.ends.push(reason);
</script>`;

export class Site {
  /**
   * A site on a port of its own. GET /token returns the next element of `tokens`, and repeats the last one. An element
   * may be a function that signs a token.
   */
  static async open(stage, { channels = 'news', options = '{}', head = '' } = {}) {
    const site = new Site();
    [site.stage, site.tokens, site.asked] = [stage, [], 0];
    const server = http.createServer(async (request, response) => {
      if (request.url === '/token') {
        site.asked += 1;
        const token = site.tokens.length > 1 ? site.tokens.shift() : site.tokens[0];
        return response.end(typeof token === 'function' ? await token() : token);
      }
      response.writeHead(200, { 'content-type': 'text/html' });
      if (request.url === '/blank') return response.end('<!doctype html><title>blank</title>');
      response.end(head + page(site.module, channels, options));
    });
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    stage.defer(() => (server.closeAllConnections(), server.close()));
    site.origin = `http://127.0.0.1:${server.address().port}`;
    return site;
  }

  /** Lets pages read the module from the node at `port`. */
  from(port) {
    this.module = `http://127.0.0.1:${port}/events.js`;
    return this;
  }

  /** A tab whose stream is open, in `browser`. */
  async tab(browser, { opened = true } = {}) {
    const tab = new Tab(await browser.page());
    this.stage.defer(() => tab.close());
    await tab.page.goto(this.origin);
    if (opened) await tab.opened();
    return tab;
  }
}

class Tab {
  #open = true;

  constructor(made) {
    this.page = made;
  }

  seen() {
    return this.page.evaluate(() => globalThis.seen && { ...globalThis.seen, state: globalThis.source.readyState });
  }

  opened() {
    return until('the tab has its stream', async () => (await this.seen())?.opens > 0, slow);
  }

  /** Names of what came that is no plain event, data of what is. */
  async got() {
    const { events } = (await this.seen()) ?? { events: [] };
    return events.map(({ type, data }) => (type === 'gap' ? type : data));
  }

  /** Waits until it got `wanted`, and says what it got instead. */
  async gets(wanted) {
    const all = async () => (await this.got()).join() === wanted.join();
    await until(`${wanted}`, all, slow).catch(async () => {
      throw new Error(`expected ${wanted.join()}, got ${(await this.got()).join()}`);
    });
  }

  /** Navigates to an empty page. The old page can outlive the navigation, so this also waits for its `pagehide`. */
  async leave() {
    await this.page.evaluate(() => {
      sessionStorage.removeItem('hasLeft');
      globalThis.addEventListener('pagehide', () => sessionStorage.setItem('hasLeft', 'true'));
    });
    await this.page.goto(new URL('/blank', this.page.url()).href);
    await until('the old page is hidden', () => this.page.evaluate(() => sessionStorage.getItem('hasLeft')), slow);
  }

  async reload() {
    await this.page.goto(this.page.url());
    await this.opened();
  }

  async close() {
    if (this.#open) await this.page.close();
    this.#open = false;
  }
}
