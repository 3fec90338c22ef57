// Follows docs/publish-from-browsers.md, with two users in Chromium.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { GuideProject } from '../../harness/guide_project.mjs';
import { scenario } from '../../harness/stage.mjs';

after(() => browsers.chromium.quit());

scenario(
  'the chat of docs/publish-from-browsers.md shows the real sender, and the reason for a rejection',
  async (stage) => {
    const guide = await GuideProject.create(stage, 'docs/publish-from-browsers.md');
    await guide.shell(guide.code('openssl rand').replace('mkdir chat && cd chat', ''));
    await guide.startNode();
    await guide.startSite();
    const [anna, bob] = (await guide.shell(guide.code('token jwt'))).trim().split('\n');

    /** Opens a user's page, and returns functions that send a message and wait for a text. */
    const open = async (/** @type {string} */ url) => {
      const page = await browsers.chromium.page();
      stage.defer(() => page.close());
      await page.goto(url);
      return {
        send: (/** @type {string} */ text) =>
          page.evaluate(`document.forms[0].text.value = '${text}'; document.forms[0].requestSubmit()`),
        shows: (/** @type {string} */ text) =>
          page.waitForFunction(`document.body.innerText.includes(${JSON.stringify(text)})`, { polling: 100 }),
        page,
      };
    };
    const annas = await open(anna);
    const bobs = await open(bob);
    await annas.send('Hello');
    await bobs.shows('anna: Hello');
    await bobs.page.evaluate(guide.code("user: 'anna'"));
    await annas.shows(guide.expected);
    await bobs.send('');
    await bobs.shows(guide.code('data/text: expected at least'));
    assert.equal(await annas.page.evaluate("document.querySelector('ul').innerText.trim()"), guide.expected);
  },
  { seconds: 120 },
);
