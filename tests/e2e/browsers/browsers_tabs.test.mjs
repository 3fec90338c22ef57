// Tabs of a site that share a stream by /events.js, in Chromium and WebKit.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers, usesBrowser } from '../../harness/clients.mjs';
import { publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Site } from '../../harness/tabs.mjs';
import { tabsCases } from '../../harness/tabs_cases.mjs';
import { noWebkit } from '../../harness/webkit.mjs';

after(() => Promise.all([browsers.chromium, browsers.webkit].map((each) => each.quit())));
tabsCases('chromium', browsers.chromium);

if (usesBrowser('webkit')) {
  scenario(
    "webkit: a tab opens its own stream with its user's client ID",
    async (stage) => {
      const node = await stage.node({ http: { cors: { enabled: true } } });
      const site = (await Site.open(stage, { options: "{ client: 'me', user: 'me' }" })).from(node.port);
      const tab = await site.tab(browsers.webkit);
      await publish(node, '/publish/news', { data: 1 });
      await publish(node, '/channel/news/client/me', { data: 2 });
      await publish(node, '/channel/news/client/other', { data: 3 });
      await publish(node, '/publish/news', { data: 4 });
      await tab.gets([1, 2, 4]);
      assert.equal((await node.status()).totals.subscribers, 1);
    },
    { seconds: 90, skip: noWebkit },
  );
}
