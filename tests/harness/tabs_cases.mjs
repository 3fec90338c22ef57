// What tabs that share a stream must live through; run for browsers that have several tabs of one user.
import assert from 'node:assert/strict';
import { publish, publishAll } from './http.mjs';
import { Signer } from './jwks.mjs';
import { freePort } from './node.mjs';
import { Proxy } from './proxy.mjs';
import { scenario } from './stage.mjs';
import { Site } from './tabs.mjs';
import { bearer, newToken, TokenFile } from './tokens.mjs';
import { pause, stretched, until } from './wait.mjs';

const cors = { http: { cors: { enabled: true } }, stream: { retry: '200ms' } };
const options = { seconds: 120 };
const secret = 'a secret of at least thirty-two bytes';
const byToken = "{ token: () => fetch('/token').then((answer) => answer.text()) }";
const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);
const subscribers = async (node) => (await node.status()).totals.subscribers;

export function tabsCases(name, browser) {
  const test = (what, body) => scenario(`${name}: ${what}`, body, options);

  test('eight tabs get every event once, over one stream', async (stage) => {
    const node = await stage.node(cors);
    const site = (await Site.open(stage)).from(node.port);
    const tabs = [];
    for (let i = 0; i < 8; i += 1) tabs.push(await site.tab(browser));
    await until('one stream', async () => (await subscribers(node)) === 1);
    await publishAll(node, '/publish/news', numbers(1, 50));
    await publish(node, '/publish/news', { data: 51, event: 'tick' });
    for (const tab of tabs) await tab.gets(numbers(1, 51));
    const [first, ...others] = await Promise.all(tabs.map((tab) => tab.seen()));
    assert.match(first.events[0].id, /^\d+-[0-9a-v]{8}$/);
    for (const { events } of others) assert.deepEqual(events, first.events);
  });

  test('when the tab that reads the stream is closed the others continue without loss', async (stage) => {
    const node = await stage.node(cors);
    const site = (await Site.open(stage)).from(node.port);
    const tabs = [];
    for (let i = 0; i < 4; i += 1) tabs.push(await site.tab(browser));
    let sent = 0;
    const send = async (count) => publishAll(node, '/publish/news', numbers(sent + 1, (sent += count)));
    await send(5);
    while (tabs.length > 1) {
      await Promise.all([tabs.shift().close(), send(40)]);
      for (const tab of tabs) await tab.gets(numbers(1, sent));
    }
    await until("only the last tab's stream is open", async () => (await subscribers(node)) === 1);
  });

  test('a reloaded tab resumes, whichever tab reads the stream', async (stage) => {
    const node = await stage.node(cors);
    const site = (await Site.open(stage)).from(node.port);
    const [reading, other] = [await site.tab(browser), await site.tab(browser)];
    await publishAll(node, '/publish/news', [1, 2]);
    for (const tab of [reading, other]) await tab.gets([1, 2]);
    for (const tab of [other, reading]) {
      await tab.leave();
      await publishAll(node, '/publish/news', [3, 4]);
      await tab.page.goto(site.origin);
      await tab.gets([3, 4]);
      await publish(node, '/publish/news', { data: 5 });
      await tab.gets([3, 4, 5]);
      // A tab that catches up with its own request can be ahead of the leader, which leaves next.
      if (tab === other) await reading.gets([1, 2, 3, 4, 5]);
    }
    await other.gets([3, 4, 5, 3, 4, 5]);
    await other.close();
    // Let the last tab take over first. Otherwise its request starts while the browser is unloading the page.
    await publish(node, '/publish/news', { data: 6 });
    await reading.gets([3, 4, 5, 6]);
    await reading.leave();
    await until('nobody reads', async () => (await subscribers(node)) === 0, 20000);
    await publish(node, '/publish/news', { data: 7 });
    await reading.page.goto(site.origin);
    await reading.gets([7]);
  });

  test('a reloaded tab with a client ID receives the direct messages that it missed', async (stage) => {
    const node = await stage.node(cors);
    const site = (await Site.open(stage, { options: "{ client: 'me' }" })).from(node.port);
    const [reading, other] = [await site.tab(browser), await site.tab(browser)];
    await other.leave();
    await publish(node, '/channel/news/client/me', { data: 1 });
    await reading.gets([1]);
    await other.page.goto(site.origin);
    await other.gets([1]);
    await publish(node, '/channel/news/client/me', { data: 2 });
    for (const tab of [reading, other]) await tab.gets([1, 2]);
  });

  test('every tab receives a gap', async (stage) => {
    const node = await stage.node({ ...cors, http: { ...cors.http, port: await freePort() } });
    const site = (await Site.open(stage)).from(node.port);
    const tabs = [await site.tab(browser), await site.tab(browser)];
    await publish(node, '/publish/news', { data: 1 });
    for (const tab of tabs) await tab.gets([1]);
    await node.restart();
    for (const tab of tabs) await tab.gets([1, 'gap']);
    const { events, errors } = await tabs[0].seen();
    assert.match(events[1].data, /^\{"channel":"news",.*"reason":"unknown-position"/);
    assert.ok(errors.length > 0, 'the break is told');
    await publish(node, '/publish/news', { data: 2 });
    for (const tab of tabs) await tab.gets([1, 'gap', 2]);
  });

  test('a broken stream resumes from its position', async (stage) => {
    const node = await stage.node(cors);
    const proxy = await Proxy.to(node);
    stage.defer(() => proxy.close());
    const site = (await Site.open(stage)).from(proxy.port);
    const tabs = [await site.tab(browser), await site.tab(browser)];
    await publish(node, '/publish/news', { data: 1 });
    for (const tab of tabs) await tab.gets([1]);
    proxy.cut();
    await until('it is told', async () => (await tabs[1].seen()).errors.length > 0, 20000);
    await publishAll(node, '/publish/news', [2, 3]);
    proxy.restore();
    for (const tab of tabs) await tab.gets([1, 2, 3]);
  });

  test('a tab takes over from an unresponsive one, and no event is missed', async (stage) => {
    const node = await stage.node(cors);
    const site = (await Site.open(stage)).from(node.port);
    const hanging = await site.tab(browser);
    const busy = hanging.page.evaluate(() => {
      for (const end = Date.now() + 10_000; Date.now() < end;);
    });
    const tab = await site.tab(browser);
    await publish(node, '/publish/news', { data: 1 });
    await tab.gets([1]);
    await busy;
    await hanging.gets([1]);
    await publish(node, '/publish/news', { data: 2 });
    for (const each of [tab, hanging]) await each.gets([1, 2]);
    await until('one stream', async () => (await subscribers(node)) === 1, 20000);
  });

  test('a token is sent as a header, and renewed when it is about to expire', async (stage) => {
    const jwt = await Signer.make('HS256', undefined, { secret });
    const make = (seconds) => jwt.token({ sub: '7', sse: { publish: ['*'], subscribe: ['*'] } }, seconds);
    const site = await Site.open(stage, { options: byToken });
    const node = await stage.node({
      ...cors,
      http: { cors: { enabled: true, origins: [site.origin] } },
      auth: ['jwt'],
      'auth.expiry_warning': '1m',
      jwt: { secret, leeway: '0s' },
    });
    const long = await make(600);
    // The first token is signed when the page requests it, because opening a tab can take longer than it lives.
    let end;
    const short = () => {
      const seconds = Math.ceil(stretched(6));
      end = Date.now() + 1000 * seconds;
      return make(seconds);
    };
    site.from(node.port).tokens = [short, long];
    const tab = await site.tab(browser, { opened: false });
    await until('it is told', async () => (await tab.got()).length === 1, 20000);
    await until('the first token is over', () => Date.now() > end + 1000, 40000);
    await publish(node, '/publish/news', { data: 'still' }, bearer(long));
    await until('the event', async () => (await tab.got()).at(-1) === '"still"', 20000);
    const { opens, errors, events } = await tab.seen();
    assert.deepEqual([opens, errors, events[0].type], [1, [], 'token-expiring']);
    assert.ok(!node.log.includes(long));
  });

  test('tokens with a lifetime below the expiry warning are not renewed in a loop', async (stage) => {
    const jwt = await Signer.make('HS256', undefined, { secret });
    const site = await Site.open(stage, { options: byToken });
    const http = { cors: { enabled: true, origins: [site.origin] } };
    const node = await stage.node({ ...cors, http, auth: ['jwt'], 'auth.expiry_warning': '1h', jwt: { secret } });
    site.from(node.port).tokens = [await jwt.token({ sub: '7', sse: { subscribe: ['*'] } }, 600)];
    const tab = await site.tab(browser);
    await until('it is told of the second token', async () => (await tab.got()).length === 2, 20000);
    await pause(1500);
    assert.equal(site.asked, 2);
  });

  test('a rejection is reported with its reason', async (stage) => {
    const site = await Site.open(stage, { options: "{ token: 'sse_bad' }" });
    const file = new TokenFile(stage, await newToken({ subscribe: '*' }));
    const node = await stage.node({ ...cors, auth: ['token', 'open'], token: { file: file.path } });
    const tab = await site.from(node.port).tab(browser, { opened: false });
    await until('the end', async () => (await tab.seen())?.state === 2, 20000);
    const { errors } = await tab.seen();
    assert.equal(errors.length, 1);
    assert.match(errors[0], /token/);
  });

  const without = {
    'without locks': "Object.defineProperty(navigator, 'locks', { value: undefined })",
    'where locks are refused':
      "LockManager.prototype.request = () => Promise.reject(new DOMException('sandboxed', 'SecurityError'))",
  };
  for (const [where, script] of Object.entries(without)) {
    test(`${where} each tab has a stream of its own`, async (stage) => ownStreams(stage, `<script>${script}</script>`));
  }

  async function ownStreams(stage, head) {
    const node = await stage.node(cors);
    const site = (await Site.open(stage, { head, channels: ['news', 'sport'] })).from(node.port);
    const tabs = [await site.tab(browser), await site.tab(browser)];
    assert.equal(await subscribers(node), 2);
    await publish(node, '/publish/news', { data: 1 });
    await publish(node, '/publish/sport', { data: 2 });
    for (const tab of tabs) await tab.gets([1, 2]);
  }
}
