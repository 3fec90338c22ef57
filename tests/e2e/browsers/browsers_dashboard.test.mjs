// A dashboard with many `values()` widgets and notifications, in Chromium over HTTP/1.1.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { call, publish } from '../../harness/http.mjs';
import { root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const WIDGETS = 20;
const TABS = 10;
const { chromium } = browsers;
const config = { http: { cors: { enabled: true } }, channels: [{ match: 'kpi/*', latest: true }] };
const test = (what, body) => scenario(what, body, { seconds: 180 });
const holds = (page, condition) => until(condition, () => page.evaluate(condition), 30000);
const hasStreams = (node, count) =>
  until(`${count} streams`, async () => (await node.status()).totals.subscribers === count, 30000);
after(() => chromium.quit());

const plainDashboard = `
  import { subscribe, values } from './clients/js/src/index.mjs';
  const maps = Array.from({ length: ${WIDGETS} }, (_, n) => values('kpi/' + n, { node }));
  window.shown = () => maps.map((map) => (map.current ? [...map.values()].join() : '?')).join('');
  window.notes = subscribe('notes', { node });
  notes.onmessage = ({ data }) => (window.note = data);`;

const reactDashboard = `
  import { StrictMode } from 'react';
  import { createRoot } from 'react-dom/client';
  import { useValues } from './clients/js/src/react.mjs';
  function Widget({ channel }) {
    const { values, current, errorCode } = useValues(channel, { node, token: () => '' });
    return errorCode ?? (current ? values.get(channel) : '?');
  }
  const root = createRoot(document.body);
  window.show = (channels) =>
    root.render(<StrictMode>{channels.map((channel) => <Widget key={channel} channel={channel} />)}</StrictMode>);`;

const vueDashboard = `
  import { effect, reactive, ref, triggerRef } from '@vue/reactivity';
  import { subscribe, values } from './clients/js/src/index.mjs';
  window.kpis = ref(values('kpi/0', { node }));
  kpis.value.onchange = () => triggerRef(kpis);
  effect(() => (document.body.textContent = kpis.value.get('kpi/0')));
  window.state = reactive({ kpis: values('kpi/1', { node }), notes: subscribe('notes', { node }) });
  state.notes.addEventListener('message', () => (window.lastId = state.notes.lastEventId));`;

const setAll = (node, data) =>
  Promise.all(Array.from({ length: WIDGETS }, (_, n) => publish(node, `/publish/kpi/${n}`, { data })));

/** Starts a node, and opens a page of another origin that runs `script`. */
async function open(stage, script, host = '127.0.0.1') {
  const node = await stage.node(config);
  await setAll(node, 1);
  const modules = join(root, 'tests/node_modules');
  const stdin = { contents: `const node = 'http://${host}:${node.port}';${script}`, loader: 'jsx', resolveDir: root };
  const how = { stdin, bundle: true, write: false, jsx: 'automatic', logLevel: 'error', nodePaths: [modules] };
  const [bundle] = createRequire(modules)('esbuild').buildSync(how).outputFiles;
  const server = http.createServer(({ url }, response) => {
    if (url === '/page.js') return response.writeHead(200, { 'content-type': 'text/javascript' }).end(bundle.text);
    const body = url === '/' ? '<body><script src="/page.js"></script>' : 'another page';
    response.writeHead(200, { 'content-type': 'text/html' }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stage.defer(() => server.close().closeAllConnections());
  const page = await chromium.page();
  stage.defer(() => page.close());
  await page.goto(`http://${host}:${server.address().port}/`);
  return { node, page };
}

async function openTab(stage, first) {
  const tab = await chromium.page();
  stage.defer(() => tab.isClosed() || tab.close());
  await tab.goto(first.url());
  return tab;
}

/** A frame has its own copy of the client, as a tab does. Unlike tabs, all frames are visible at once. */
async function openFrame(stage, first) {
  const element = await first.evaluateHandle(
    `new Promise((resolve) => {
      const frame = Object.assign(document.createElement('iframe'), { src: '/', onload: () => resolve(frame) });
      document.body.append(frame);
    })`,
  );
  const frame = await element.contentFrame();
  return { evaluate: (script) => frame.evaluate(script), close: () => element.evaluate((each) => each.remove()) };
}

const sites = [
  { where: 'ten tabs on plain HTTP, which has no Web Locks', host: 'dashboard.test', openView: openTab },
  { where: 'ten frames that are all visible', host: '127.0.0.1', openView: openFrame },
];

for (const { where, host, openView } of sites) {
  test(`20 widgets and notifications work in ${where}`, async (stage) => {
    const { node, page } = await open(stage, plainDashboard, host);
    assert.equal(await page.evaluate("'locks' in navigator"), host === '127.0.0.1');
    const views = [page];
    const allShow = async (condition) => {
      for (const view of views) await holds(view, condition);
    };
    while (views.length < TABS) views.push(await openView(stage, page));
    await allShow(`notes.readyState === 1 && shown() === '${'1'.repeat(WIDGETS)}'`);
    await hasStreams(node, 4);
    await setAll(node, 2);
    await call(node, 'DELETE', '/publish/kpi/0');
    await publish(node, '/publish/notes', { data: 1 });
    await allShow(`window.note === '1' && shown() === '${'2'.repeat(WIDGETS - 1)}'`);
    // The first one has been reading the notifications for all, and the last three have been streaming values.
    await views.shift().evaluate('notes.close()');
    for (const view of views.splice(-3)) await view.close();
    await setAll(node, 3);
    await publish(node, '/publish/notes', { data: 2 });
    await allShow(`note === '2' && shown() === '${'3'.repeat(WIDGETS)}'`);
  });
}

test('a dashboard leaves no stream in the back/forward cache, and is current when it returns', async (stage) => {
  const { node, page } = await open(stage, plainDashboard, 'dashboard.test');
  await holds(page, `notes.readyState === 1 && shown() === '${'1'.repeat(WIDGETS)}'`);
  await page.goto(`${page.url()}away`);
  await hasStreams(node, 0);
  await setAll(node, 2);
  await call(node, 'DELETE', '/publish/kpi/0');
  await publish(node, '/publish/notes', { data: 1 });
  await page.goBack();
  // A busy browser may evict the page from that cache. It is then loaded again, with the same result.
  await holds(page, `window.note === '1' && shown() === '${'2'.repeat(WIDGETS - 1)}'`);
});

test("React's widgets share a stream, although each has its own token function and one is rejected", async (stage) => {
  const { node, page } = await open(stage, reactDashboard);
  const channels = Array.from({ length: WIDGETS }, (_, n) => `kpi/${n}`);
  const show = (list) => page.evaluate(`show(${JSON.stringify(list)})`);
  const shows = (text) => holds(page, `/^${text}$/.test(document.body.textContent)`);
  await show(channels.slice(10));
  await shows('1{10}');
  await show([...channels, 'not-latest']);
  await shows('1{20}[a-z-]+');
  await hasStreams(node, 1);
  await show(channels.slice(0, 5));
  await setAll(node, 2);
  await shows('2{5}');
  await show([]);
  await hasStreams(node, 0);
});

test("maps and subscriptions work inside Vue's ref and reactive", async (stage) => {
  const { node, page } = await open(stage, vueDashboard);
  await holds(page, "document.body.textContent === '1' && state.kpis.current && state.notes.readyState === 1");
  await setAll(node, 2);
  await publish(node, '/publish/notes', { data: 1 });
  await holds(page, "document.body.textContent === '2' && state.kpis.get('kpi/1') === '2' && window.lastId");
  await page.evaluate('kpis.value.close(); state.kpis.close(); state.notes.close()');
  await hasStreams(node, 0);
});
