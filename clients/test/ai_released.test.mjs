// During a deployment, pages and backends of a released npm package work with those of this one.
import { firstWithValues, released } from '../../tests/harness/released.mjs';
import { Site, message, start, toolCall, words } from './chat_site.mjs';
import { testNode } from './library.mjs';

const options = { only: (release) => release.supports('values') };

async function siteWithReleased(half, stage, release) {
  const folder = release.sources('clients/js/src');
  const modules = await Promise.all(['ai', 'server'].map((name) => import(`${folder}/${name}/index.mjs`)));
  const site = new Site(stage, await testNode(stage));
  site[half] = Object.assign({}, ...modules);
  return site;
}

for (const half of ['page', 'backend']) {
  released(
    `a chat works with the released ${half}: tools, a large chunk, a large prompt, a reload and a stop`,
    async (stage, release) => {
      const site = await siteWithReleased(half, stage, release);
      const { tab, response } = await site.streaming();
      response.say(words('x'.repeat(1_000_000)), toolCall('X'));
      response.stream.close();
      const second = await site.response(1);
      site.saved = second.request.messages;
      second.say(start('a'), { type: 'start-step' }, words('two'));
      second.stream.close();
      await tab.shows('q|one<1000000>Xtwo|ready');

      void tab.chat.sendMessage(message('user', 'y'.repeat(200_000), 'r'));
      const third = await site.response(2);
      site.saved = third.request.messages;
      third.say(start('b'), words('three'));
      await tab.shows('q|one<1000000>Xtwo|<200000>|three|streaming');
      const other = site.open([], site.transport({ load: site.load }));
      await other.shows('q|one<1000000>Xtwo|<200000>|three|streaming');
      await other.transport.stop('c');
      for (const each of [tab, other]) await each.shows('q|one<1000000>Xtwo|<200000>|three|ready');
    },
    options,
  );
}

released(
  'a released page shows an error for a chunk that is split, instead of omitting it',
  async (stage, release) => {
    const site = await siteWithReleased('page', stage, release);
    const { tab, response } = await site.streaming();
    response.say({ type: 'file', mediaType: 'image/png', url: 'x'.repeat(2e6) });
    response.stream.close();
    await tab.shows('q|one|error');
    await response.outcome;
  },
  { only: firstWithValues }, // Later pages reassemble the chunk.
);
