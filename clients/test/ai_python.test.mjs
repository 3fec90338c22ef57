// Python's `write_answer` under FastAPI, read by the real ClusterTransport.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { folder } from '../../tests/harness/jwks.mjs';
import { freePort } from '../../tests/harness/node.mjs';
import { Program, root } from '../../tests/harness/process.mjs';
import { pythonFor } from '../../tests/harness/python.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { codeOf } from '../../tests/harness/streams_page.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { Site, message, start, toolCall } from './chat_site.mjs';
import { here, testNode } from './library.mjs';

const program = pythonFor(join(root, 'docs/examples/chat-fastapi'));

async function startBackend(stage) {
  const node = await testNode(stage);
  const site = new Site(stage, node);
  const DOCUMENTED = join(folder(stage), 'app.py');
  writeFileSync(DOCUMENTED, codeOf('docs/api-ai.md')('import write_answer_async', node));
  const port = await freePort();
  const env = { DOCUMENTED, SSE_NODE: site.node, PYTHONPATH: `${here}:${join(here, '../python/src')}` };
  const backend = new Program(['-m', 'uvicorn', 'chat_backend:app', '--port', `${port}`], { program, env });
  stage.defer(() => backend.signal('SIGKILL'));
  const url = `http://127.0.0.1:${port}`;
  const log = async () => (await fetch(`${url}/log`)).json();
  await until('the backend listens', () => backend.ended || log().catch(() => false), 60_000);
  assert.ok(!backend.ended, backend.output);
  let read = 0;
  /** Waits for the next entries of the backend's log, in any order. */
  const logs = async (...expected) => {
    await until(`the backend logs ${expected}`, async () => (await log()).length >= read + expected.length);
    assert.deepEqual((await log()).slice(read, (read += expected.length)).sort(), expected.sort());
  };
  return { site, url, logs };
}

async function checkChat({ site, url, logs }, kind) {
  const load = mock.fn(site.load);
  const transport = () => site.transport({ api: `${url}/write/${kind}`, fetch, load, channel: () => kind });
  const send = (tab, prompt, body) => void tab.chat.sendMessage(prompt, { body });
  site.saved = [];
  const options = { sendAutomaticallyWhen: undefined };
  const [tab, other] = [0, 1].map(() => site.open([], transport(), options));
  // A tab skips a response that ends before its first status request. It calls `load` after that request.
  await until('both tabs have loaded the messages', () => load.mock.callCount() >= 2);

  const image = { type: 'file', mediaType: 'image/png', url: '"€😀'.repeat(300_000) };
  send(tab, message('user', 'q'), { chunks: ['one \ud83d', null, '\ude00', image, ...toolCall('X')] });
  for (const each of [tab, other]) await each.shows('q|one 😀<1200000>X|ready');
  await logs('called', 'closed', 'done');
  assert.equal(other.chat.messages[1].id, tab.chat.messages[1].id);

  // The prompt is too large to be sent, and both tabs continue it.
  site.saved = structuredClone(tab.chat.messages);
  const previous = site.saved[1].id;
  for (const [digit, expected] of [
    ['1', ['called']],
    ['2', ['stopped']],
  ]) {
    const run = `${digit.repeat(20)}:continues:${previous}`;
    const body = JSON.stringify({ run, messages: site.saved, chunks: [' two'], endless: true });
    await fetch(`${url}/write/${kind}`, { method: 'POST', body });
    await logs(...expected);
  }
  for (const each of [tab, other]) await each.shows('q|one 😀<1200000>X two|streaming');
  await other.transport.stop('c');
  await logs('closed', 'stopped');

  await until('the tab has stopped', () => tab.chat.status === 'ready');
  site.saved = structuredClone(tab.chat.messages);
  send(tab, message('user', 'r'), { chunks: [start('b'), 'three', { type: 'error', errorText: 'no credit' }] });
  await tab.shows('q|one 😀<1200000>X two|r|three|error');
  assert.equal(tab.chat.error.message, 'no credit');
  await logs('called', 'closed', 'lost');
  for (const each of [tab, other]) each.leave();
}

scenario(
  'FastAPI serves useChat: the documented route, tools, large chunks, duplicates, a stop, a failure and mistakes',
  async (stage) => {
    const backend = await startBackend(stage);
    const { site, url } = backend;
    const tab = site.open([], site.transport({ api: `${url}/api/chat`, fetch, channel: (id) => `chat/${id}` }));
    tab.send('hello');
    await tab.shows('hello|You said: hello|ready');

    for (const kind of ['async', 'blocking']) await checkChat(backend, kind);

    const response = await fetch(`${url}/mistakes`, { method: 'POST', body: '{"messages":[]}' });
    const expected = [/got Request; .*json/, /the field `run`/, /use write_answer/, /got generator/, /got bytes/];
    for (const [index, text] of (await response.json()).entries()) assert.match(text, expected[index]);
  },
  { seconds: 120 },
);
