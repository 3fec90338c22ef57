// The console in a browser: a page that notes what it should never do.
import assert from 'node:assert/strict';
import { browsers } from './clients.mjs';
import { until } from './wait.mjs';

const slow = 15000;

export class ConsolePage {
  errors = [];
  foreign = [];
  requests = [];

  /**
   * The console of `node`; `at` is another origin or port that leads there, `size` the window's. With `seen` the page
   * takes itself for visible while other pages of the browser are in front: hidden, it would have no stream.
   */
  static async open(stage, node, options = {}) {
    const { at = node.port, size = { width: 1280, height: 900 }, by = browsers.chromium, seen = false } = options;
    const origin = typeof at === 'number' ? `http://127.0.0.1:${at}` : at;
    const made = new ConsolePage();
    made.page = await by.page();
    stage.defer(() => made.page.close());
    // Puppeteer also turns the screen, by a command that Firefox 140 does not know.
    if (by !== browsers.firefox) await made.page.setViewport(size);
    if (seen) {
      await made.page.evaluateOnNewDocument(() => Object.defineProperty(document, 'hidden', { get: () => false }));
    }
    made.#watch(origin);
    await made.page.goto(`${origin}/console`);
    // The first poll changes the layout, and subscribes to whatever the channel field holds, even while a test types.
    // A `seen` page is in the background, and gets no keys or clicks.
    if (!seen) await until('the first poll ends', () => made.page.evaluate('poll.turn > 0'), slow);
    return made;
  }

  #watch(origin) {
    this.page.on('console', (message) => {
      if (['error', 'warn'].includes(message.type())) this.errors.push(message.text());
    });
    this.page.on('pageerror', (error) => this.errors.push(String(error)));
    this.page.on('dialog', (dialog) => (this.errors.push('a dialog'), dialog.dismiss()));
    this.page.on('request', (request) => {
      const url = request.url();
      this.requests.push({ url, path: url.slice(origin.length), headers: request.headers() });
      if (!url.startsWith(`${origin}/`) && !url.startsWith('data:')) this.foreign.push(url);
    });
  }

  /** Text of the first element that fits, without what surrounds it; empty where there is none. */
  text(selector) {
    return this.page.evaluate((found) => document.querySelector(found)?.textContent.trim() ?? '', selector);
  }

  /** Texts of all of them. */
  texts(selector) {
    return this.page.evaluate((found) => [...document.querySelectorAll(found)].map((one) => one.textContent), selector);
  }

  /** Waits until the text of `selector` fits `pattern`. */
  async says(selector, pattern) {
    let last;
    try {
      await until(selector, async () => pattern.test((last = await this.text(selector))), slow);
    } catch {
      assert.match(last, pattern, selector);
    }
  }

  /** Replaces what a field holds. */
  async put(selector, text) {
    await this.page.$eval(selector, (field) => (field.value = ''));
    await this.page.type(selector, text);
  }

  /** Activates a button with the keyboard. A click can miss when a live table above it changes its height. */
  async press(selector) {
    await this.page.focus(selector);
    await this.page.keyboard.press('Enter');
  }

  async follow(channel, from = '') {
    await this.put('#live-channel', channel);
    await this.page.select('#live-from', from);
    await this.press('#live-start');
    await this.says('#live-state', /^open$/);
  }

  async publish(channel, data, { event = '', type = 'text' } = {}) {
    await this.put('#publish-channel', channel);
    await this.put('#publish-event', event);
    await this.put('#publish-data', data);
    await this.page.select('#publish-type', type);
    await this.press('#publish-form button');
  }

  /** Data of the live view, oldest first. */
  async datas() {
    return (await this.texts('#log pre')).reverse();
  }

  /** What is to hold of every page at the end of a test. */
  clean() {
    assert.deepEqual(this.errors, []);
    assert.deepEqual(this.foreign, []);
  }
}
