// An operator diagnoses late and missing events with the console, as docs/troubleshooting.md describes.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { startCluster } from '../../harness/cluster.mjs';
import { ConsolePage } from '../../harness/console.mjs';
import { call, publish, publishAll } from '../../harness/http.mjs';
import { secret, signed } from '../../harness/mercure.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { transports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());
const read = (path) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

test('the console, the API description and the troubleshooting page know every close reason', () => {
  const reasons = [...read('core/stream/close_reason.h').matchAll(/return "(.+)";/g)].map(([, reason]) => reason);
  assert.ok(reasons.length > 10);
  for (const reason of reasons) {
    assert.match(read('core/web/console/diagnosis.js'), new RegExp(`^  '?${reason}'?: `, 'm'));
    assert.ok(read('core/web/openapi.json').includes(`\`${reason}\``), reason);
    assert.ok(read('docs/troubleshooting.md').includes(`| \`${reason}\` |`), reason);
  }
});

scenario(
  'a user whose token expired and whose history was evicted meanwhile is explained after they have left',
  async (stage) => {
    const node = await stage.node({
      console: { enabled: true },
      auth: ['jwt', 'open'],
      jwt: { secret, leeway: 0 },
      open: { admin: ['*'], publish: ['*'], subscribe: ['news'] },
      history: { max_events: 1 },
      stream: { backlog_events: 1 },
    });
    const validFor = (seconds) => {
      const exp = Math.ceil(Date.now() / 1000) + seconds;
      return { headers: bearer(signed({ sub: 'ann', exp, sse: { subscribe: ['orders'] } })) };
    };
    const closed = async () => (await call(node, 'GET', '/users/ann')).json().nodes[0].closed;
    const start = (await call(node, 'GET', '/events?channel=news')).json().last_event_id;
    await publishAll(node, '/publish/orders', [1, 2, 3, 4, 5]);
    const expiring = validFor(3);
    await stage.subscribe(node, '/subscribe/orders', expiring);
    const shown = await ConsolePage.open(stage, node, { size: { width: 390, height: 844 } });
    await until('the token expires', async () => (await closed()).length === 1, 15_000);
    await until('it is rejected', async () => (await call(node, 'HEAD', '/subscribe/orders', expiring)).status === 401);
    await until('an eviction', async () => (await call(node, 'GET', '/channels/orders')).json().events < 5, 15_000);
    const reader = await stage.subscribe(node, `/subscribe/orders?last_event_id=${start}`, validFor(600));
    const gap = JSON.parse((await reader.next()).data);
    reader.close();
    await until('the user has left', async () => (await closed()).length === 2);

    await shown.says('#gaps', /^history: 1 gap/);
    await shown.put('#user', 'ann\n');
    await shown.says('#user-closed tr:first-child', new RegExp(`^orders.*after ${start}, up to .*1 gapclient`));
    await shown.says('#user-closed tr:last-child', /its credentials expired/);
    await shown.says('#user-refused', /^401: .*expired/);
    await shown.says('#user-gaps', new RegExp(`evicted.*orders.*after ${start}.*oldest available ${gap.oldest_id}`));
    assert.ok(await shown.page.evaluate('document.documentElement.scrollWidth <= innerWidth'));
    shown.clean();
  },
  { seconds: 60 },
);

scenario(
  'slow storage is named as the cause of a delay',
  async (stage) => {
    const config = { console: { enabled: true } };
    const { nodes, proxies } = await startCluster(stage, transports.redis, { size: 1, proxied: true, config });
    const shown = await ConsolePage.open(stage, nodes[0]);
    await shown.says('#delays-section:not([hidden]) #delay-lag', /s$/);
    const release = proxies[0].delay();
    await Promise.all([publish(nodes[0], '/publish/news', { data: 1 }), pause(2000).then(release)]);
    await shown.says('#delay-write[data-kind=bad]', /^[\d.]+ s$/);
    await shown.says('#delay-advice', /^Storage (is|was) slow/);
    shown.clean();
  },
  { seconds: 60 },
);
