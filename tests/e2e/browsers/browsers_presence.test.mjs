// docs/examples/cursors.html: pages that show who is here, in Chromium.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());
const text = readFileSync(new URL('../../../docs/examples/cursors.html', import.meta.url));

/** The page's address, served from a port of its own. */
async function served(stage) {
  const server = http.createServer((request, response) => response.end(text));
  await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
  stage.defer(async () => server.close());
  return `http://127.0.0.1:${server.address().port}/`;
}

scenario(
  "pages show who is online, and each user's cursor",
  async (stage) => {
    const site = await served(stage);
    const cors = { enabled: true, origins: [site.slice(0, -1)] };
    const nodes = await stage.pair({ presence: { channels: ['room/*'] }, http: { cors } });
    const open = async (name, node) => {
      const page = await browsers.chromium.page();
      stage.defer(() => page.isClosed() || page.close());
      await page.goto(`${site}?name=${name}#http://127.0.0.1:${node.port}`);
      return page;
    };
    const names = (page) => page.$$eval('#here li', (items) => items.map((item) => item.textContent).join());
    const shows = (page, expected) =>
      until(`a page shows ${expected}`, async () => (await names(page)) === expected, 15000);
    const [ann, bob] = [await open('ann', nodes[0]), await open('bob', nodes[1])];
    for (const page of [ann, bob]) await shows(page, 'ann,bob');
    await ann.bringToFront();
    await ann.mouse.move(400, 300);
    const seen = () => bob.$$eval('.cursor:not([hidden])', (all) => all.map((one) => one.textContent).join() === 'ann');
    await until('the cursor of ann', seen);
    await ann.close();
    await shows(bob, 'bob');
    assert.equal(await bob.$$eval('.cursor', (all) => all.length), 1);
  },
  { seconds: 90 },
);
