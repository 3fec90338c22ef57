// Runs in Chromium, through /events.js and the console.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { ConsolePage } from '../../harness/console.mjs';
import { gzipConfig, packed } from '../../harness/gzip.mjs';
import { call, publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Site } from '../../harness/tabs.mjs';
import { pause, until } from '../../harness/wait.mjs';
import { Writer } from '../../harness/writer.mjs';

after(() => browsers.chromium.quit());
const config = { http: { cors: { enabled: true } }, stream: { retry: '50ms' }, console: { enabled: true } };
const lines = ['--format', 'lines'];
const test = (what, body) => scenario(what, body, { seconds: 90 });
const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => from + i);

async function closed(tab, ends) {
  await until('the subscription is closed', async () => (await tab.seen())?.state === 2, 20000);
  const seen = await tab.seen();
  assert.deepEqual([seen.ends, seen.errors], [ends, []]);
}

test('tabs receive a whole run and its end, whenever they are opened, and share one stream', async (stage) => {
  const node = await stage.node(config);
  const site = (await Site.open(stage)).from(node.port);
  const tabs = [await site.tab(browsers.chromium), await site.tab(browsers.chromium)];
  const writer = await Writer.begun(stage, node, 'news', lines);
  await writer.write(`${numbers(1, 1200).join('\n')}\n`); // more than a tab keeps for others
  await tabs[0].gets(numbers(1, 1200));
  tabs.push(await site.tab(browsers.chromium));
  await tabs[2].gets(numbers(1, 1200));
  await publish(node, '/publish/news', { event: 'end', data: 'mine' });
  await until('one stream', async () => (await node.status()).totals.subscribers === 1);
  assert.equal(await writer.finish('1201\n'), 0);
  tabs.push(await site.tab(browsers.chromium));
  for (const tab of tabs) {
    await closed(tab, ['no reason', 'done']);
    await tab.gets(numbers(1, 1201));
  }
});

test('a reloaded page can read a run from its beginning, and stops reconnecting after a stop', async (stage) => {
  const node = await stage.node(config);
  const site = (await Site.open(stage, { options: '{ resume: false }' })).from(node.port);
  const writer = await Writer.begun(stage, node, 'news', lines);
  const tab = await site.tab(browsers.chromium);
  await writer.write('1\n');
  await tab.gets([1]);
  await tab.reload();
  await tab.gets([1]);
  const asked = [];
  tab.page.on('request', (request) => asked.push(request.url()));
  await call(node, 'POST', '/publish/news?end=stopped');
  await closed(tab, ['stopped']);
  await pause(300); // several times `retry`
  assert.deepEqual(
    asked.filter((url) => url.includes('/subscribe')),
    [],
  );
});

test('a subscription of two channels reports each end, and closes with the last', async (stage) => {
  const node = await stage.node(config);
  const site = (await Site.open(stage, { channels: ['a', 'b'] })).from(node.port);
  const [a, b] = [await Writer.begun(stage, node, 'a', lines), await Writer.begun(stage, node, 'b', lines)];
  const tabs = [await site.tab(browsers.chromium), await site.tab(browsers.chromium)];
  await a.finish('1\n');
  await b.write('2\n');
  for (const tab of tabs) await tab.gets([1, 2]);
  b.signal('SIGTERM');
  for (const tab of tabs) await closed(tab, ['done', 'stopped']);
});

test('a tab sees the end of a channel in gzip', async (stage) => {
  const node = await stage.node(gzipConfig(stage, config.stream, config));
  const tab = await (await Site.open(stage)).from(node.port).tab(browsers.chromium);
  const writer = await Writer.begun(stage, node, 'news', lines);
  await writer.write('1\n');
  await tab.gets([1]);
  await writer.finish('2\n');
  await closed(tab, ['done']);
  await tab.gets([1, 2]);
  assert.ok((await packed(node)).compressed >= 3);
});

test('the console shows who writes a channel and why it ended, and its live view stops there', async (stage) => {
  const node = await stage.node(config);
  const channel = '<img src=x>';
  const writer = await Writer.begun(stage, node, channel, [...lines, '--writer-timeout', '1s']);
  await writer.write('<b>one</b>\n');
  const shown = await ConsolePage.open(stage, node);
  await shown.page.select('#sort', 'name');
  await shown.page.select('#live-as', 'events');
  await shown.says('#channels td', /^<img src=x>streaming · written from 127\.0\.0\.1 on n1$/);
  await shown.page.click('#channels button');
  await shown.says('#log pre', /^<b>one<\/b>$/);
  writer.signal('SIGKILL');
  await shown.says('#live-state', /^ended: lost$/);
  await shown.says('#channels .growth', /^ended: lost$/);
  assert.deepEqual(await shown.texts('#log b'), ['end: lost', 'message']);
  assert.equal(await shown.text('#live-start'), 'Start');
  assert.equal(shown.requests.filter(({ path }) => path.startsWith('/subscribe?channel=%3C')).length, 1);
  shown.clean();
});
