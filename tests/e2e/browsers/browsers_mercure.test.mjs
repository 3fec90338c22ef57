// Pages that read a Mercure hub by its cookie, and Turbo Streams.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { after } from 'node:test';
import { join } from 'node:path';
import { browsers, usesBrowser } from '../../harness/clients.mjs';
import { balancer, hub, hubConfig, hubNodes, legacyToken, post, signed } from '../../harness/mercure.mjs';
import { delayListsUntilReplicated, watchRoom } from '../../harness/mercure_pages.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

after(() => Promise.all([browsers.chromium, browsers.firefox].map((each) => each.quit())));

const turbo = readFileSync(join(root, 'tests/node_modules/@hotwired/turbo/dist/turbo.es2017-umd.js'), 'utf8');

/** The origin of a page that sets the cookie of Mercure 0, as Symfony does. */
async function site(stage, html) {
  const cookie = `mercureAuthorization=${legacyToken([], ['private'])}; HttpOnly; SameSite=Lax; Path=${hub}`;
  const server = http.createServer((request, response) => {
    const script = request.url === '/turbo.js';
    response.writeHead(200, { 'content-type': script ? 'text/javascript' : 'text/html', 'set-cookie': cookie });
    response.end(script ? turbo : html());
  });
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  stage.defer(() => (server.closeAllConnections(), server.close()));
  return `http://127.0.0.1:${server.address().port}`;
}

const publisher = legacyToken(['*'], []);
const privately = (node, data) =>
  post(node, publisher, [
    ['topic', 'private'],
    ['private', 'on'],
    ['data', data],
  ]);

for (const name of ['chromium', 'firefox'].filter(usesBrowser)) {
  scenario(
    `a page in ${name} reads private updates with its cookie, and Turbo changes the page`,
    async (stage) => {
      let node;
      const source = () => `http://127.0.0.1:${node.port}${hub}?topic=private`;
      const origin = await site(stage, () => `<script src="/turbo.js"></script><ul id="list"></ul>`);
      node = await stage.node(hubConfig({ http: { cors: { enabled: true, origins: [origin] } } }));
      const page = await browsers[name].page();
      stage.defer(() => page.close());
      await page.goto(origin);
      await page.evaluate((url) => {
        globalThis.seen = [];
        const events = new EventSource(url, { withCredentials: true });
        events.onmessage = ({ data }) => globalThis.seen.push(data);
        globalThis.Turbo.connectStreamSource(events);
      }, source());
      await until('it is open', async () => (await node.status()).totals.subscribers === 1, 15000);
      const stream = '<turbo-stream action="append" target="list"><template><li>new</li></template></turbo-stream>';
      assert.equal((await privately(node, stream)).status, 200);
      await until('the event', () => page.evaluate(() => globalThis.seen.length === 1));
      await until('the element', () => page.evaluate(() => document.querySelector('#list li')?.textContent === 'new'));
    },
    { seconds: 60 },
  );
}

scenario(
  'pages list who is in a room, whichever of three nodes the load balancer chooses',
  async (stage) => {
    const topics = ['room', `${hub}/subscriptions/exact/room/{id}`, `${hub}/subscriptions/exact/room`];
    const token = (payload) => signed({ mercure: { publish: [], subscribe: topics, payload } });
    const page = (request, response) => {
      const name = new URL(request.url, 'http://x').searchParams.get('name');
      if (!name) return false;
      const cookie = `mercureAuthorization=${token(name)}; HttpOnly; SameSite=Lax; Path=${hub}`;
      return response.writeHead(200, { 'content-type': 'text/html', 'set-cookie': cookie }).end('<h1>Room</h1>');
    };
    const nodes = await hubNodes(stage, 3, hubConfig({ mercure: { subscriptions: true } }));
    const port = await balancer(stage, () => nodes, page);
    const enter = async (name, memberCount) => {
      const opened = await browsers.chromium.page();
      stage.defer(() => opened.isClosed() || opened.close());
      await opened.goto(`http://127.0.0.1:${port}/?name=${name}`);
      await delayListsUntilReplicated(opened, nodes, memberCount);
      await opened.evaluate(watchRoom, hub);
      return opened;
    };
    const shows = (at, names) =>
      until(`a page shows ${names}`, () => at.evaluate((all) => globalThis.names === all, names), 15000);
    const ann = await enter('ann', 1);
    await shows(ann, 'ann');
    const bob = await enter('bob', 2);
    for (const each of [ann, bob]) await shows(each, 'ann,bob');
    await bob.close();
    await shows(ann, 'ann');
  },
  { seconds: 60 },
);
