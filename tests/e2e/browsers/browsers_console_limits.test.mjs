// The console in Chromium: its limits, the other port, and whether everybody can use it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { ConsolePage } from '../../harness/console.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());
const on = { console: { enabled: true } };
const options = { seconds: 90 };
const slow = 15000;

/** Lets the page believe that nobody sees it, or that somebody does again. */
const hide = (shown, hidden) =>
  shown.page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true });
    document.dispatchEvent(new Event('visibilitychange'));
  }, hidden);

/** Publishes `lines` events to `channel` as batches. */
async function flood(node, channel, lines) {
  for (let n = 0; n < lines; n += 1000) {
    const batch = Array.from({ length: 1000 }, (_, i) => JSON.stringify({ channel, data: n + i }));
    assert.equal((await call(node, 'POST', '/publish', { body: batch.join('\n'), headers: ndjson })).status, 200);
  }
}

scenario(
  'a flood, a long event and a long stay do not fill the page',
  async (stage) => {
    const node = await stage.node({
      ...on,
      limits: { body: '2MiB' },
      history: { max_events: 20000, max_bytes: '64MiB' },
      stream: { backlog_events: 20000, backlog_bytes: '64MiB' },
    });
    const shown = await ConsolePage.open(stage, node);
    await shown.follow('flood');
    await flood(node, 'flood', 10000);
    await publish(node, '/publish/flood', { data: 'x'.repeat(1000000) });
    await shown.says('#live-count', /^10,001 events, the last 200 shown$/);
    const [rows, longest] = await shown.page.evaluate(() => [
      document.querySelectorAll('#log li').length,
      Math.max(...[...document.querySelectorAll('#log pre')].map((one) => one.textContent.length)),
    ]);
    assert.equal(rows, 200);
    assert.ok(longest < 5000, `${longest} characters`);
    assert.match(await shown.text('#log li:first-child pre'), /^"x+… \(truncated\)$/);
    assert.equal(await shown.text('#log li:nth-child(2) pre'), '9999');
    const points = await shown.page.evaluate(() => {
      for (let n = 0; n < 1000; n += 1) charts.subscribers.add([n]);
      return charts.subscribers.figure.querySelector('.first').getAttribute('d').split('L').length;
    });
    assert.equal(points, 150);
    shown.clean();
  },
  options,
);

scenario(
  'an answer of another shape is told and the page goes on',
  async (stage) => {
    const shown = await ConsolePage.open(stage, await stage.node(on));
    await shown.says('#ready', /^ready$/);
    await shown.page.evaluate(() => {
      globalThis.whole = showStatus;
      globalThis.showStatus = () => whole({});
    });
    await shown.says('#banner', /^unexpected response: .*; retrying$/);
    await shown.page.evaluate(() => (globalThis.showStatus = whole));
    await shown.says('#banner', /^$/);
    shown.clean();
  },
  options,
);

scenario(
  'a gap is told as one',
  async (stage) => {
    const node = await stage.node({ ...on, stream: { retry: '200ms' }, http: { port: await freePort() } });
    const shown = await ConsolePage.open(stage, node);
    await shown.follow('news');
    await publish(node, '/publish/news', { data: 1 });
    await until('the event', async () => (await shown.datas()).length === 1, slow);
    await node.restart();
    await shown.says('#log .gap', /^gap: events were lost.*unknown-position/);
    await shown.says('#live-state', /^open$/);
    await shown.says('#ready', /^ready$/);
    await shown.says('#banner', /^$/);
  },
  options,
);

scenario(
  'channels come by pages and by what their names start with',
  async (stage) => {
    const node = await stage.node(on);
    const names = [...Array.from({ length: 30 }, (_, i) => `a-${String(i).padStart(2, '0')}`), 'b', 'news', 'é', '一二'];
    for (const name of names) await publish(node, `/publish/${encodeURIComponent(name)}`, { data: 1 });
    const shown = await ConsolePage.open(stage, node);
    await shown.page.select('#sort', 'name');
    const listed = () => shown.texts('#channels button');
    const list = (wanted) =>
      until(`${wanted}`, async () => (await listed()).join() === wanted.join(), slow).catch(async () =>
        assert.deepEqual(await listed(), wanted),
      );
    await list(names.slice(0, 25));
    await shown.page.click('#next');
    await list(names.slice(25));
    await shown.page.click('#first');
    await list(names.slice(0, 25));
    for (const [prefix, wanted] of [
      ['a-1', names.slice(10, 20)],
      ['a-29', ['a-29']],
      ['b', ['b']],
      ['é', ['é']],
      ['一二', ['一二']],
      ['c', []],
    ]) {
      await shown.put('#filter', prefix);
      await list(wanted);
    }
    await shown.says('#channels-empty', /^No channel has this prefix\.$/);
    shown.clean();
  },
  options,
);

scenario(
  'at the first visit the channel news is running, and one click publishes to it',
  async (stage) => {
    const node = await stage.node(on);
    await publish(node, '/publish/news', { data: 'before' });
    const shown = await ConsolePage.open(stage, node);
    await shown.says('#live-state', /^open$/);
    await shown.press('#publish-form button');
    await until('both events', async () => (await shown.datas()).join() === '"before",hello', slow);
    shown.clean();
  },
  options,
);

scenario(
  'on a phone a tap on a channel leads to its events',
  async (stage) => {
    const node = await stage.node(on);
    await publish(node, '/publish/orders', { data: 'an order' });
    const size = { width: 390, height: 844, isMobile: true, hasTouch: true };
    const shown = await ConsolePage.open(stage, node, { size });
    const inView = () =>
      shown.page.evaluate(() => {
        const { top, bottom } = document.querySelector('#log li')?.getBoundingClientRect() ?? {};
        return top >= 0 && bottom <= innerHeight;
      });
    await shown.says('#channels tr:nth-child(2)', /^orders/);
    assert.equal(await inView(), false);
    await shown.page.tap('#channels tr:nth-child(2) button');
    await until('its events', async () => (await shown.datas()).join() === '"an order"', slow);
    await until('they are in view', inView, slow);
  },
  options,
);

scenario(
  'a hidden page has no stream, and misses nothing',
  async (stage) => {
    const node = await stage.node(on);
    const shown = await ConsolePage.open(stage, node);
    await shown.says('#live-state', /^open$/);
    await publish(node, '/publish/news', { data: 1 });
    await until('the event', async () => (await shown.datas()).join() === '1', slow);
    await hide(shown, true);
    await until('the stream ended', async () => (await node.status()).totals.subscribers === 0, slow);
    await publish(node, '/publish/news', { data: 2 });
    await hide(shown, false);
    await until('what was missed', async () => (await shown.datas()).join() === '1,2', slow);
    await shown.press('#live-stop');
    await shown.says('#live-state', /^stopped$/);
    for (const hidden of [true, false]) await hide(shown, hidden);
    await shown.says('#live-state', /^stopped$/);
    shown.clean();
  },
  options,
);

scenario(
  'a hidden page asks for nothing',
  async (stage) => {
    const shown = await ConsolePage.open(stage, await stage.node(on));
    const asked = () => shown.requests.filter(({ path }) => path.startsWith('/status')).length;
    await until('it asks every two seconds', () => asked() >= 3, slow);
    await hide(shown, true);
    await until('its last turn is over', () => shown.page.evaluate(() => !poll.running), slow);
    const before = asked();
    await shown.page.evaluate(() => poll.run());
    await shown.page.evaluate(() => fetch('livez'));
    await until('what it asks now is seen', () => shown.requests.at(-1).path === '/livez', slow);
    assert.equal(asked(), before);
    await hide(shown, false);
    await until('it asks again at once', () => asked() > before, slow);
    shown.clean();
  },
  options,
);

scenario(
  'on admin.port there are no streams and no form',
  async (stage) => {
    const admin = await freePort();
    const node = await stage.node({ ...on, admin: { port: admin } });
    const shown = await ConsolePage.open(stage, node, { at: admin });
    await shown.says('#ready', /^ready$/);
    const visible = (id) => shown.page.$eval(id, (one) => one.checkVisibility());
    assert.deepEqual([await visible('#client'), await visible('#no-client')], [false, true]);
    assert.equal(await shown.page.$eval('#own-console', ({ href }) => href), `http://127.0.0.1:${node.port}/console`);
    await publish(node, '/publish/news', { data: 1 });
    await until('a name that is no button', () => shown.page.$('#channels button:disabled'), slow);
    shown.clean();
  },
  options,
);

scenario(
  'the token form fits the window and does not cover its button, at any width',
  async (stage) => {
    const shown = await ConsolePage.open(stage, await stage.node(on));
    await shown.says('#ready', /^ready$/);
    await shown.page.click('#access summary');
    const boxOf = (selector) => shown.page.$eval(selector, (element) => element.getBoundingClientRect().toJSON());
    for (let width = 320; width <= 1280; width += 80) {
      await shown.page.setViewport({ width, height: 900 });
      await until('the page is resized', () => shown.page.evaluate(`innerWidth === ${width}`), slow);
      const [button, form] = [await boxOf('#access summary'), await boxOf('#access-form')];
      assert.ok(form.left >= 0 && form.right <= width, `${form.left} to ${form.right} of ${width} px`);
      assert.ok(form.top >= button.bottom + 4, `no room for the button's focus ring at ${width} px`);
    }
  },
  options,
);

scenario(
  'axe finds nothing, dark and light, wide and narrow',
  async (stage) => {
    const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
    const [node, other] = await stage.pair(on);
    await publish(node, '/publish/news', { data: 'text' });
    await call(node, 'GET', '/nowhere');
    await other.kill();
    for (const scheme of ['light', 'dark']) {
      for (const width of [1280, 360]) {
        const shown = await ConsolePage.open(stage, node, { size: { width, height: 900 } });
        await shown.page.emulateMediaFeatures([{ name: 'prefers-color-scheme', value: scheme }]);
        await shown.follow('news', 'last=20');
        await shown.says('#nodes tr:nth-child(2)', /broken./);
        await shown.page.evaluate(() => live.take({ id: '1', type: 'gap', data: '{}' }));
        await shown.publish('news', '');
        await shown.says('#publish-answer', /./);
        await shown.page.$$eval('details', (all) => all.forEach((details) => (details.open = true)));
        await shown.page.evaluate(axe);
        const { violations, passes } = await shown.page.evaluate(() => axe.run());
        assert.ok(passes.length > 20, `${passes.length} rules`);
        const told = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target).join(' ')}`);
        assert.deepEqual(told, [], `${scheme}, ${width} wide`);
        const cut = await shown.page.evaluate(() =>
          [document.documentElement, ...document.querySelectorAll('.table')]
            .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth)
            .map(({ className, scrollWidth, clientWidth }) => `${className}: ${scrollWidth} of ${clientWidth}`),
        );
        assert.deepEqual(cut, [], `${width} wide`);
        shown.clean();
      }
    }
  },
  options,
);
