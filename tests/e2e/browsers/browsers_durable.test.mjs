// Durable Streams in Chromium, from a page of another origin.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { join } from 'node:path';
import { build } from 'esbuild';
import { browsers } from '../../harness/clients.mjs';
import { durable, expect } from '../../harness/durable.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Site } from '../../harness/tabs.mjs';
import { ann, tenantNode } from '../../harness/tenants.mjs';

after(() => browsers.chromium.quit());

/** Runs in the page. */
async function useClient(url) {
  const { DurableStream, IdempotentProducer, stream } = globalThis.client;
  const handle = await DurableStream.create({ url, contentType: 'application/json', ttlSeconds: 60 });
  await handle.append('1');
  const read = async (live) => {
    const items = [];
    for await (const item of (await stream({ url, live })).jsonStream()) items.push(item);
    return items;
  };
  const readers = ['sse', 'long-poll'].map(read);
  const producer = new IdempotentProducer(handle, 'page');
  producer.append('2');
  await producer.close('3');
  const items = await Promise.all(readers);
  const { headers } = await fetch(url, { method: 'HEAD' });
  const etag = (await fetch(url)).headers.get('etag');
  const again = await fetch(url, { headers: { 'if-none-match': etag } });
  await handle.delete();
  const seen = [headers.get('stream-ttl'), headers.get('stream-closed'), again.status, (await fetch(url)).status];
  return { items, seen };
}

scenario(
  'a page writes, reads and deletes a stream with the official client',
  async (stage) => {
    const site = await Site.open(stage);
    const node = await stage.node(durable({ http: { cors: { enabled: true, origins: [site.origin] } } }));
    const { page } = await site.tab(browsers.chromium, { opened: false });
    const contents = "globalThis.client = require('@durable-streams/client')";
    const stdin = { contents, resolveDir: join(root, 'tests') };
    await page.addScriptTag({ content: (await build({ stdin, bundle: true, write: false })).outputFiles[0].text });
    const url = `http://127.0.0.1:${node.port}/v1/stream/s`;
    const found = await page.evaluate(useClient, url);
    assert.deepEqual(found, {
      items: [
        [1, 2, 3],
        [1, 2, 3],
      ],
      seen: ['60', 'true', 304, 404],
    });

    const stranger = (await (await Site.open(stage)).tab(browsers.chromium, { opened: false })).page;
    await expect(201, node, 'PUT', 's', 'mine');
    await stranger.evaluate(
      (to) => fetch(to, { method: 'POST', mode: 'no-cors', body: 'forged' }).catch(() => {}),
      url,
    );
    assert.equal((await expect(200, node, 'GET', 's')).body, 'mine');
  },
  { seconds: 90 },
);

scenario(
  'a stream of HTML runs no script',
  async (stage) => {
    const node = await stage.node(durable());
    const html = '<title>still</title><script>document.title = "ran"</script>';
    await expect(201, node, 'PUT', 'page', html, { 'content-type': 'text/html' });
    const page = await browsers.chromium.page();
    stage.defer(() => page.close());
    await page.goto(`http://127.0.0.1:${node.port}/v1/stream/page`);
    assert.equal(await page.title(), 'still');
  },
  { seconds: 90 },
);

scenario('only a listed origin embeds a stream that a cookie lets it read', async (stage) => {
  const [listed, foreign] = [await Site.open(stage), await Site.open(stage)];
  const node = await tenantNode(stage, { http: { cors: { enabled: true, origins: [listed.origin] } } });
  await expect(201, node, 'PUT', 'ann/script', 'globalThis.ran = true', { ...ann, 'content-type': 'text/javascript' });
  const embeds = async (site, query = '') => {
    const { page } = await site.tab(browsers.chromium, { opened: false });
    await page.evaluate((cookie) => (document.cookie = cookie), `access_token=${ann.authorization.slice(7)}`);
    await page.addScriptTag({ url: `http://127.0.0.1:${node.port}/v1/stream/ann/script${query}` }).catch(() => {});
    return page.evaluate(() => globalThis.ran === true);
  };
  assert.equal(await embeds(foreign), false);
  assert.equal(await embeds(listed), true);
  assert.equal(await embeds(foreign), false, 'nor out of the cache');
  assert.equal(await embeds(foreign, `?access_token=${ann.authorization.slice(7)}`), true);
});
