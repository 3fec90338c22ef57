// ClusterTransport with the chats of both AI SDKs. tests/e2e/browsers tests it in real pages, under faults.
import assert from 'node:assert/strict';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { ClusterTransport } from '../js/src/ai/index.mjs';
import { Site, message, sdks, start, toolCall, words } from './chat_site.mjs';
import { testNode } from './library.mjs';

const scenarios = {
  async 'a chat that is left and opened again shows its response'(site) {
    const { tab, response } = await site.streaming();
    tab.leave();
    const again = site.open([message('user', 'q')], tab.transport);
    response.say(words('two'));
    response.stream.close();
    await again.shows('q|onetwo|ready');
  },

  async 'a stop at the moment of the prompt stops its response'(site) {
    const tab = site.open();
    tab.send('q');
    await tab.transport.stop('c');
    assert.equal(await (await site.response(0)).outcome, 'stopped');
    await tab.shows('q|ready');
  },

  async 'a stop after a tool result sends nothing more'(site) {
    const { tab, response } = await site.streaming();
    response.say(toolCall('X'));
    await tab.shows('q|oneX|streaming');
    await tab.transport.stop('c');
    await tab.shows('q|oneX|ready');
    assert.equal(site.responses.length, 1);
  },

  async 'a page that loads while a response continues after a tool call keeps its parts, and runs the next tool'(site) {
    const { tab, response } = await site.streaming();
    response.say(toolCall('X'));
    response.stream.close();
    const second = await site.response(1);
    const saved = structuredClone(tab.chat.messages);
    second.say(start('a'), words('two'));
    await tab.shows('q|oneXtwo|streaming');
    tab.leave();
    second.say(toolCall('Y'));
    await site.open(saved).shows('q|oneXtwoY|streaming');
  },

  async "a tab whose prompt has failed shows another tab's response"(site) {
    const tab = site.open();
    site.isDown = true;
    tab.send('mine');
    await tab.shows('mine|error');
    site.isDown = false;
    site.open().send('q');
    const response = await site.response(0);
    response.say(start('a'), words('one'));
    // A response that ends before the tab's first status request would count as older than the tab.
    await tab.shows('mine|q|one|streaming');
    response.stream.close();
    await tab.shows('mine|q|one|ready');
  },

  async 'of two tabs that send at once, both show the response that has won'(site) {
    const tabs = [site.open(), site.open()];
    // A tab whose stream opens after both prompts hears only of the last one.
    await until('the tabs listen', () => site.areListening(tabs));
    for (const [i, tab] of tabs.entries()) tab.send(`q${i}`);
    await site.response(1);
    const winner = await Promise.race(site.responses.map(({ outcome }, i) => outcome.then(() => 1 - i)));
    site.responses[winner].say(start('a'), words('one'));
    site.responses[winner].stream.close();
    await tabs[winner].shows(`q${winner}|one|ready`);
    await tabs[1 - winner].shows(`q${1 - winner}|q${winner}|one|ready`);
  },

  async 'a tab that has missed a response which is gone loads the saved messages'(site) {
    const load = async () => [message('user', 'q'), message('assistant', 'one')];
    const tab = site.open([], new ClusterTransport({ node: site.node, channel: (id) => id, load }));
    await site.client.publish('c/answers', 'gone', { text: true });
    await tab.shows('q|one|ready');
  },

  async 'a long response that is saved is not shown again'(site) {
    const { tab, response } = await site.streaming();
    tab.leave();
    for (let n = 0; n < 30; n += 1) response.say(words('x'.repeat(100_000)));
    response.stream.close();
    await response.outcome;
    const later = site.open([message('user', 'q'), message('assistant', 'saved')]);
    await later.settled();
    await later.shows('q|saved|ready');
  },

  async 'a response that has ended changes no messages that are deleted, or that continue'(site) {
    const { tab, response } = await site.streaming();
    response.stream.error(new Error('the model fails'));
    await tab.shows('q|one|error');
    const later = site.open([message('user', 'q'), message('user', 'r')]);
    await site.open([message('user', 'q')]).shows('q|one|error');
    await later.settled();
    await later.shows('q|r|ready');
    tab.send('s');
    (await site.response(1)).stream.close();
    await site.responses[1].outcome;
    const emptied = site.open();
    await emptied.settled();
    await emptied.shows('ready');
  },

  async 'three tabs that continue after a tool call cause one model call'(site) {
    const others = [site.open(), site.open()];
    const { tab, response } = await site.streaming();
    for (const other of others) await other.shows('q|one|streaming');
    // As in a queue, no tab learns that another one has continued.
    const release = site.hold();
    response.say(toolCall('X'));
    response.stream.close();
    await site.response(3);
    release();
    const second = await site.modelCall(1);
    second.say(start('a'), { type: 'start-step' }, words('two'));
    second.stream.close();
    for (const each of [tab, ...others]) await each.shows('q|oneXtwo|ready');
    const outcomes = await Promise.all(site.responses.map(({ outcome }) => outcome));
    assert.deepEqual(outcomes.sort(), ['done', 'done', 'stopped', 'stopped']);
    assert.equal(site.responses.filter(({ isModelCalled }) => isModelCalled).length, 2);
  },

  async 'a continuation that has failed can be retried and regenerated at once'(site) {
    const { tab, response } = await site.streaming();
    response.say(toolCall('X'));
    response.stream.close();
    (await site.modelCall(1)).stream.error(new Error('the model fails'));
    await tab.shows('q|oneX|error');
    void tab.chat.sendMessage();
    (await site.modelCall(2)).stream.error(new Error('the model fails again'));
    await site.responses[2].outcome;
    await tab.shows('q|oneX|error');
    void tab.chat.regenerate();
    (await site.modelCall(3)).say(start('b'), words('again'));
    await tab.shows('q|again|streaming');
  },

  async 'another tab keeps a large tool result when the response continues'(site) {
    const other = site.open([], site.transport({ load: site.load }), { sendAutomaticallyWhen: undefined });
    const onToolCall = () => void tab.chat.addToolOutput({ tool: 't', toolCallId: 'X', output: 'x'.repeat(1e6) });
    const tab = site.open([], undefined, { onToolCall });
    const { response } = await site.streaming(tab);
    await other.shows('q|one|streaming');
    const release = site.hold();
    response.say(toolCall('X'));
    response.stream.close();
    const second = await site.response(1);
    site.saved = second.request.messages;
    release();
    second.say(start('a'), { type: 'start-step' }, words('two'));
    for (const each of [tab, other]) await each.shows('q|one<1000000>two|streaming');
  },

  async 'a response that begins after startTimeout replaces the error'(site) {
    const tab = site.open([], site.transport({ startTimeout: 0.1 }));
    const release = site.hold();
    tab.send('q');
    await tab.shows('q|error');
    assert.match(tab.chat.error.message, /no response has begun in c within 0.1 s; .* startTimeout/);
    release();
    site.responses[0].say(start('a'), words('one'));
    await tab.shows('q|one|streaming');
  },

  async 'the Back button shows the saved messages, whether or not the node has the last response'(site) {
    site.saved = [message('user', 'q'), message('assistant', 'saved')];
    const tab = site.open([], site.transport({ load: site.load }));
    await tab.shows('q|saved|ready');
    void tab.chat.regenerate();
    (await site.response(0)).stream.close();
    await site.responses[0].outcome;
    const stale = site.saved;
    site.saved = [message('user', 'q'), message('assistant', 'regenerated')];
    await site.open(stale, site.transport({ load: site.load })).shows('q|regenerated|ready');
  },
};

for (const [version, sdk] of Object.entries(sdks)) {
  for (const [name, body] of Object.entries(scenarios)) {
    scenario(`AI SDK ${version}: ${name}`, async (stage) => body(new Site(stage, await testNode(stage), sdk)));
  }
}
