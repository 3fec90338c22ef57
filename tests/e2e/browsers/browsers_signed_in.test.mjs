// docs/signed-in-user.md, typed as it stands there but for the ports, in Chromium.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { GuideProject, languages } from '../../harness/guide_project.mjs';
import { call } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());

/** A window with cookies of its own in which `name` has logged in. */
async function loggedIn(stage, url, name) {
  const other = await browsers.chromium.page();
  const context = await other.browser().createBrowserContext();
  stage.defer(() => Promise.all([other.close(), context.close()]));
  const page = await context.newPage();
  await page.goto(url);
  await page.type('input', name);
  await Promise.all([page.waitForNavigation(), page.click('form button')]);
  return page;
}

for (const [language, prepare] of Object.entries(languages)) {
  scenario(
    `with a ${language} backend, a notification reaches both windows of its user only`,
    async (stage) => {
      const guide = await GuideProject.create(stage, 'docs/signed-in-user.md');
      await guide.shell(guide.code('openssl rand').replace(/^mkdir .*/, ''));
      await guide.startNode();
      await guide.startSite(await prepare(guide, 'server'));

      const windows = [];
      for (const name of ['anna', 'anna', 'bob']) windows.push(await loggedIn(stage, guide.site, name));
      const [laptop, phone, bob] = windows;
      const { token } = await bob.evaluate(async () => (await fetch('/me')).json());
      const read = (channel) => call(guide.node, 'GET', `/subscribe/${channel}?last=1`, { headers: bearer(token) });
      assert.equal((await read('user-anna')).status, 403);

      const shown = (page) => page.$$eval('#events li', (lines) => lines.map((line) => line.textContent));
      await until(
        'an order shows in both windows',
        async () => {
          await laptop.click('#order');
          return (await shown(laptop)).length > 0 && (await shown(phone)).length > 0;
        },
        15000,
      );
      assert.deepEqual([...new Set(await shown(phone))], [guide.expected]);
      assert.deepEqual(await shown(bob), []);
    },
    { seconds: 180 },
  );
}
