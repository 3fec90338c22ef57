// The chat of docs/streams.md, built from the page, in Chromium.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../tests/harness/clients.mjs';
import { GuideProject } from '../../tests/harness/guide_project.mjs';
import { root } from '../../tests/harness/process.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';

after(() => browsers.chromium.quit());

for (const command of ['node chat.mjs', 'uvicorn chat:app']) {
  scenario(
    `${command}: a second tab follows the response, and the text is saved`,
    async (stage) => {
      const guide = await GuideProject.create(stage, 'docs/streams.md');
      guide.install('sse-cluster', '.');
      for (const name of ['express', 'eventsource-parser']) guide.install(name, `clients/test/node_modules/${name}`);
      await guide.installPython('clients/test/requirements.txt');
      await guide.shell(guide.code('npx esbuild').replace('npx ', `${root}/tests/node_modules/.bin/`));
      await guide.startNode('sse-cluster dev --http.cors');
      await guide.startSite(guide.code(command));

      const second = await guide.open();
      const first = await browsers.chromium.page();
      stage.defer(() => first.close());
      await first.goto(guide.site);
      await first.type('input', 'one two three\n');
      const expected = 'one two three: You said: one two three';
      await second.shows(expected);
      const saved = async () => (await (await fetch(`${guide.site}/chat`)).json())[0];
      assert.equal(await until('the text is saved', async () => (await saved()).text), 'You said: one two three ');
      await (await guide.open()).shows(expected);
    },
    { seconds: 180 },
  );
}
