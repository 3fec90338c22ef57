// The live view of the console in Chromium: when events came, patterns, and who reads.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { ConsolePage } from '../../harness/console.mjs';
import { call, publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());
const on = { console: { enabled: true } };
const options = { seconds: 90 };
const slow = 15000;

scenario(
  'the live view lists the clients of a channel with presence',
  async (stage) => {
    const node = await stage.node({ ...on, presence: { channels: ['room/*'] } });
    await stage.subscribe(node, '/channel/room%2F1/client/ann');
    const shown = await ConsolePage.open(stage, node);
    await shown.follow('room/1');
    await shown.says('#here', /^2 clients present: .*ann/);
    await shown.follow('news');
    await shown.says('#here', /^$/);
    await shown.follow('a,b');
    await shown.says('#here', /^This is a single channel/);
    await until('it stays', () => shown.page.evaluate('poll.turn > 2'), slow);
    assert.match(await shown.text('#here'), /^This is a single channel/);
    shown.clean();
  },
  options,
);

scenario(
  'the live view shows when an event was published, also on a node that has copied it',
  async (stage) => {
    const a = await stage.node({ ...on, http: { port: await freePort() } });
    const peers = [`127.0.0.1:${a.port}`];
    await publish(a, '/publish/news', { data: 'old', id: 'mine' });
    const age = async () => (await call(a, 'GET', '/channels/news')).json().newest_seconds_ago;
    await until('the event is two seconds old', async () => (await age()) > 2);
    const opened = Date.now();
    const times = async ({ page }) => {
      const all = await page.$$eval('#log li', (rows) => rows.map((row) => row.querySelector('time')?.dateTime));
      return all.reverse().map((time) => time && Date.parse(time) - opened);
    };
    const shown = await ConsolePage.open(stage, a);
    await until('the old event', async () => (await shown.datas()).length === 1, slow);
    await publish(a, '/publish/news', { data: 'new', id: 'mine' });
    await until('the new event', async () => (await shown.datas()).length === 2, slow);
    const [old, fresh] = await times(shown);
    assert.ok(old < -1500 && old > -60_000, `${old} ms`);
    assert.ok(fresh > 0, `${fresh} ms`);
    await shown.says('#channels tr', /^news1(now|\d+ s ago)2/);
    const b = await stage.node({ ...on, node: { name: 'b' }, hosts: { peers } });
    await until('b has copied both', async () => (await b.status()).totals.events_kept === 2, slow);
    const copied = await ConsolePage.open(stage, b);
    await until('both events', async () => (await copied.datas()).length === 2, slow);
    const [copiedOld, copiedFresh] = await times(copied);
    assert.ok(copiedOld < -1500 && copiedFresh > 0, `${copiedOld} and ${copiedFresh} ms`);
    copied.clean();
    shown.clean();
  },
  options,
);

scenario(
  'an event that was stored before the node started has no time, but a new event does',
  async (stage) => {
    const path = mkdtempSync(join(tmpdir(), 'sse-e2e-'));
    stage.defer(() => rmSync(path, { recursive: true }));
    const node = await stage.node({ ...on, transport: 'disk', disk: { path } });
    await publish(node, '/publish/news', { data: 'old' });
    await node.restart();
    const shown = await ConsolePage.open(stage, node);
    const rows = () => shown.texts('#log li');
    await until('the old event', async () => (await rows()).length === 1, slow);
    await until('a pause', () => shown.page.evaluate('Date.now() - live.heard > kPause'), slow);
    await publish(node, '/publish/news', { data: 'new' });
    await until('the new event', async () => (await rows()).length === 2, slow);
    assert.deepEqual(
      (await rows()).map((text) => /\d\d:\d\d:\d\d/.test(text)),
      [true, false],
    );
    shown.clean();
  },
  options,
);

scenario(
  'a typed name with a star is a pattern, but a selected one is a channel',
  async (stage) => {
    const node = await stage.node(on);
    await publish(node, '/publish/news/*', { data: 'a channel of that name' });
    await publish(node, '/publish/news/eu', { data: 'fits' });
    const shown = await ConsolePage.open(stage, node);
    const datas = (...wanted) =>
      until(`${wanted}`, async () => (await shown.datas()).join() === wanted.map((data) => `"${data}"`).join(), slow);
    await shown.follow('news/*', 'last=20');
    await datas('a channel of that name', 'fits');
    await shown.press('#live-start');
    await datas('a channel of that name', 'fits');
    await shown.says('#here', /^Showing all channels that match this pattern\.$/);
    assert.equal((await shown.texts('#log time')).length, 2);
    await shown.page.select('#sort', 'name');
    // Until the next poll, the table begins with the channel that the page followed at first.
    await shown.says('#channels button', /^news\/\*$/);
    await shown.page.click('#channels button');
    await datas('a channel of that name');
    await shown.says('#here', /^$/);
    await shown.publish('news/*', 'to it');
    await shown.says('#publish-answer', / · 1 subscriber on this node · the \* is part of the channel name/);
    shown.clean();
  },
  options,
);
