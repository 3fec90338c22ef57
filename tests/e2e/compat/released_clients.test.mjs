// The Python and JavaScript clients of each release, taken from git's history, against today's node.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { libraryOf, python, urlOf } from '../../../clients/test/library.mjs';
import { scenes } from '../../../clients/test/scenes.mjs';
import { publishAll } from '../../harness/http.mjs';
import { Program } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { released } from '../../harness/released.mjs';
import { Put, stop } from '../../harness/runs.mjs';
import { post, tenantNode, tokenOf, user } from '../../harness/tenants.mjs';
import { latest, remove, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const extracted = new Map();

/** The folder `clients` of a release, extracted once. */
function clientsOf(release) {
  if (!extracted.has(release)) extracted.set(release, release.sources('clients'));
  return extracted.get(release);
}

/** Options of a test for the releases that have `path`. */
const needs = (path) => ({
  only: (release) => release.sourceHash(path),
  seconds: 60,
});

const pythonJob = (mode) => (clients, file) =>
  python([join(clients, 'test/job.py'), mode, file], { env: { PYTHONPATH: join(clients, 'python/src') } });
const nodeJob = (clients, file) => new Program([join(clients, 'test/main.mjs'), file], { program: process.execPath });

/** Each server SDK: where its sources are, and how the release's own driver runs one call of it. */
const serverSdks = {
  'Python, sync': ['clients/python', pythonJob('sync')],
  'Python, async': ['clients/python', pythonJob('async')],
  'JavaScript server SDK': ['clients/js/src/server', nodeJob],
};

/** Scenarios of clients/test that together use every request of the SDKs. They must need no newer client feature. */
const titles = [
  'a token has only its own permissions',
  'a publish whose response is lost is delivered once',
  'a batch beyond limits.body arrives in order, except for its invalid line',
  'a run goes on when its node is killed',
  'a stop that comes first stops the run of its name, and a new run stops the one before',
  'a source that fails ends its run as lost at once, after its chunks',
  'objects become events',
  'a reader ends with its run, and text stays text',
  'a pattern that cannot replay all retained events has one gap, also after a reconnect',
  'values returns what was published and not removed',
];

describe('server SDKs', { concurrency: 3 }, () => {
  for (const [name, [path, start]] of Object.entries(serverSdks)) {
    for (const title of titles) {
      released(
        `${name}: ${title}`,
        async (stage, release) => {
          assert.ok(scenes[title], 'clients/test has no scenario with this title; update `titles`');
          await scenes[title](
            stage,
            libraryOf(stage, (file) => start(clientsOf(release), file)),
            name,
          );
        },
        needs(path),
      );
    }
  }
});

/** A scenario `body(stage, module)` for the browser client, which runs in Node.js as it does in clients/js/test. */
function withBrowserClient(name, body) {
  const load = (release) => import(pathToFileURL(join(clientsOf(release), 'js/src/index.mjs')));
  const options = needs('clients/js/src/index.mjs');
  released(`browser client: ${name}`, async (stage, release) => body(stage, await load(release)), options);
}

async function becomes(actual, expected) {
  await until('the expected state', () => isDeepStrictEqual(actual(), expected)).catch(() => {});
  assert.deepEqual(actual(), expected);
}

/** Waits until `subscription` is open, and returns a list that collects its events. */
async function eventsOf(stage, subscription) {
  stage.defer(() => subscription.close());
  const events = [];
  subscription.onmessage = ({ channel, data }) => events.push(`${channel} ${data}`);
  subscription.ongap = () => events.push('gap');
  await until('the subscription is open', () => subscription.readyState === 1);
  return events;
}

async function proxiedNode(stage, config) {
  const node = await stage.node({ stream: { retry: '100ms' }, ...config });
  const proxy = await Proxy.to(node);
  stage.defer(() => proxy.close());
  return { node, proxy };
}

withBrowserClient('a subscription to a channel and a pattern resumes', async (stage, { subscribe }) => {
  const { node, proxy } = await proxiedNode(stage);
  const events = await eventsOf(stage, subscribe(['news', { match: 'orders/*' }], { node: urlOf(proxy) }));
  await publishAll(node, '/publish/news', [1]);
  await becomes(() => events, ['news 1']);
  proxy.cut();
  await publishAll(node, '/publish/orders/7', [2, 3]);
  proxy.restore();
  await becomes(() => events, ['news 1', 'orders/7 2', 'orders/7 3']);
});

withBrowserClient('a token grants its channels and no others', async (stage, { subscribe }) => {
  const node = await tenantNode(stage);
  const options = { node: urlOf(node), token: await tokenOf({ sub: 'ann', sse: { subscribe: ['news'] } }) };
  const allowed = subscribe('news', options);
  const events = await eventsOf(stage, allowed);
  await post(node, await user('backend', { publish: ['*'] }), '/publish/news', 'hello');
  await becomes(() => events, ['news hello']);
  allowed.close();
  const denied = subscribe('other', options);
  stage.defer(() => denied.close());
  await assert.rejects(denied.finished, /other/);
});

withBrowserClient('a run is delivered with the reason of its end', async (stage, { subscribe }) => {
  const node = await stage.node();
  for (const reason of ['done', 'stopped']) {
    const subscription = subscribe(reason, { node: urlOf(node) });
    const events = await eventsOf(stage, subscription);
    const writer = new Put(stage, node, `/publish/${reason}`).write('chunk');
    await becomes(() => events, [`${reason} chunk`]);
    await (reason === 'done' ? writer.end() : stop(node, reason));
    assert.equal(await subscription.finished, reason);
  }
});

withBrowserClient('current values follow changes and removals, also after a reconnect', async (stage, { values }) => {
  const { node, proxy } = await proxiedNode(stage, latest);
  await set(node, 's/1', '1');
  const map = values({ match: 's/*', node: urlOf(proxy) });
  stage.defer(() => map.close());
  await map.ready;
  assert.deepEqual([...map], [['s/1', '1']]);
  await set(node, 's/2', '2');
  await becomes(() => Object.fromEntries(map), { 's/1': '1', 's/2': '2' });
  proxy.cut();
  await remove(node, 's/1');
  await set(node, 's/2', 'changed');
  proxy.restore();
  await becomes(() => [map.current, Object.fromEntries(map)], [true, { 's/2': 'changed' }]);
});
