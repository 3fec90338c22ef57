// `chat.resumeStream()` after `chat.stop()`, and the result of `writeAnswer` when the next prompt follows at once.
import assert from 'node:assert/strict';
import { scenario } from '../../tests/harness/stage.mjs';
import { writeAnswer } from '../js/src/ai/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { Site, message, sdks, start, toolCall, words } from './chat_site.mjs';
import { testNode, urlOf } from './library.mjs';

const search = { toolCallId: 's', toolName: 'search', providerExecuted: true };
const searchBegins = { type: 'tool-input-available', input: {}, ...search };
const searchEnds = { type: 'tool-output-available', output: 'S', ...search };

/** Interrupts a tab while a provider's tool runs. `before` is the text that the tab already shows. */
async function resumeDuringSearch(tab, response, before) {
  response.say(searchBegins, words('…'));
  await tab.shows(`${before}…|streaming`);
  await tab.chat.stop();
  void tab.chat.resumeStream();
  await tab.shows(`${before}…|streaming`);
  response.say(searchEnds, { type: 'start-step' }, words('found'));
  response.stream.close();
  await tab.shows(`${before}S…found|ready`);
}

function openWithoutFollowing(site, messages = []) {
  const tab = site.open(messages);
  tab.leave();
  return tab;
}

const scenarios = {
  async "a response that is resumed during a provider's tool call appears once"(site) {
    const { tab, response } = await site.streaming();
    await resumeDuringSearch(tab, response, 'q|one');
  },

  async 'a resumed response appears once without follow'(site) {
    const { tab, response } = await site.streaming(openWithoutFollowing(site));
    await resumeDuringSearch(tab, response, 'q|one');
  },

  async 'a resumed response appears once if it has no message ID'(site) {
    const tab = site.open();
    tab.send('q');
    const response = await site.response(0);
    response.say(words('one'));
    await resumeDuringSearch(tab, response, 'q|one');
  },

  async 'a resumed continuation keeps the earlier parts of its message, and sends no request'(site) {
    const { tab, response } = await site.streaming();
    response.say(toolCall('X'));
    response.stream.close();
    const second = await site.response(1);
    second.say(start('a'), { type: 'start-step' }, words('two'));
    await resumeDuringSearch(tab, second, 'q|oneXtwo');
    assert.equal(site.responses.length, 2);
  },
};

for (const [version, sdk] of Object.entries(sdks)) {
  for (const [name, body] of Object.entries(scenarios)) {
    scenario(`AI SDK ${version}: ${name}`, async (stage) => body(new Site(stage, await testNode(stage), sdk)));
  }
}

scenario('AI SDK 7: an approved tool call receives its output after a resume without follow', async (stage) => {
  const site = new Site(stage, await testNode(stage));
  const asking = message('assistant', 'one', 'a');
  const approval = { id: 'p', approved: true };
  asking.parts.push({ type: 'tool-t', toolCallId: 'X', state: 'approval-responded', input: {}, approval });
  const messages = [message('user', 'q'), asking];
  await site.post('', { body: JSON.stringify({ messages }) });
  const response = await site.modelCall(0);
  response.say(start('a'), { type: 'tool-output-available', toolCallId: 'X', output: 'X' });
  const other = site.open(structuredClone(messages));
  await other.shows('q|oneX|streaming');
  const tab = openWithoutFollowing(site, messages);
  void tab.chat.resumeStream();
  await tab.shows('q|oneX|streaming');
});

for (const [expected, moment, isDue] of [
  ['done', 'after its last line was stored', (url) => url.includes('end=true')],
  ['stopped', 'before its lines were stored', (url) => url.includes('end=pause') && !url.includes('new=true')],
]) {
  scenario(`writeAnswer returns ${expected} if the next run replaces a response ${moment}`, async (stage) => {
    const node = urlOf(await testNode(stage));
    let replaced;
    const replaceFirst = async (url, init) => {
      if (isDue(url)) await (replaced ??= new Client(node).write('c', ['next'], { new: true }));
      return fetch(url, init);
    };
    const client = new Client(node, { fetch: replaceFirst });
    const source = () => ReadableStream.from([start('a'), ...words('één')]);
    assert.equal(await writeAnswer(client, 'c', { messages: [message('user', 'q')] }, source), expected);
    assert.ok(replaced);
  });
}
