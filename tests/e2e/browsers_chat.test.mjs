// The chat of docs/streams.md: its route and its component, with the real AI SDK and React, in Chromium.
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { after } from 'node:test';
import { build } from 'esbuild';
import { browsers } from './support/clients.mjs';
import { isIn } from './support/growth.mjs';
import { freePort } from './support/node.mjs';
import { root } from './support/process.mjs';
import { scenario } from './support/stage.mjs';
import { Desk, code } from './support/streams_page.mjs';
import { until } from './support/wait.mjs';

after(() => browsers.chromium.quit());

/** What the page leaves to its reader. The model says each line of the standard input, and finishes at an empty one. */
const app = `
import { createInterface } from 'node:readline';
import { MockLanguageModelV3 } from 'ai/test';

export const chats = new Map();
export const saveChat = (id, messages) => chats.set(id, messages);

const input = createInterface({ input: process.stdin });
const finish = { type: 'finish', finishReason: { unified: 'stop' }, usage: { inputTokens: {}, outputTokens: {} } };
function speak(parts, signal) {
  const say = (delta) => {
    if (delta) return parts.enqueue({ type: 'text-delta', id: 't', delta });
    parts.enqueue({ type: 'text-end', id: 't' });
    parts.enqueue(finish);
    parts.close();
    input.off('line', say);
    signal.onabort = null;
  };
  signal.onabort = () => (console.log('aborted'), input.off('line', say), parts.error(signal.reason));
  input.on('line', say);
  parts.enqueue({ type: 'text-start', id: 't' });
  console.log('asked');
}
const answer = (signal) => new ReadableStream({ start: (parts) => speak(parts, signal) });
export const model = new MockLanguageModelV3({ doStream: async (call) => ({ stream: answer(call.abortSignal) }) });`;

/** What a framework would do. */
const server = `
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Readable, pipeline } from 'node:stream';
import { json } from 'node:stream/consumers';
import { chats } from './app.js';
import { POST } from './route.js';

createServer(async (request, response) => {
  if (request.url === '/main.js') return response.end(readFileSync('main.js'));
  if (request.url === '/api/chat') {
    const answer = await POST({ json: () => json(request) });
    return pipeline(Readable.fromWeb(answer.body), response, () => {});
  }
  const props = JSON.stringify({ id: request.url.slice(1), saved: chats.get(request.url.slice(1)) ?? [] });
  response.setHeader('content-type', 'text/html');
  response.end('<main></main><script>props = ' + props + '</script><script src="/main.js"></script>');
}).listen(process.argv[2], '127.0.0.1', () => console.log('listening'));`;

const main = `
import { createRoot } from 'react-dom/client';
import { Chat } from './chat.jsx';
createRoot(document.querySelector('main')).render(<Chat {...props} />);`;

/** A node, the backend, and a tab with the chat `c`, which never ran. */
class Chat {
  static async open(stage, route = (text) => text) {
    const site = await freePort();
    const node = await stage.node(JSON.parse(code('"cors"').replace('3000', site)));
    const desk = new Desk(stage, node, {
      'route.js': route(code('function POST', node)),
      'chat.jsx': code('function Chat', node),
      'package.json': '{"type": "module"}',
      'app.js': app,
      'server.js': server,
      'main.jsx': main,
    });
    symlinkSync(join(root, 'tests/e2e/node_modules'), join(desk.path, 'node_modules'));
    const backend = desk.type(`exec '${process.execPath}' server.js ${site}`);
    const bundle = { entryPoints: ['main.jsx'], outfile: 'main.js', bundle: true, minify: true, jsx: 'automatic' };
    const [page] = await Promise.all([browsers.chromium.page(), build({ ...bundle, absWorkingDir: desk.path })]);
    stage.defer(() => page.close());
    await until('the backend listens', () => backend.stdout.includes('listening') || backend.ended, 20000);
    assert.ok(!backend.ended, backend.output);
    const chat = Object.assign(new Chat(), { node, backend, page, url: `http://127.0.0.1:${site}/c` });
    assert.equal(await chat.load(), 204);
    await chat.shows([]);
    return chat;
  }

  /** Loads the page anew; the status that the node gives to its resume. */
  async load() {
    const resumes = (answer) => answer.url().includes('/subscribe/');
    const [answer] = await Promise.all([this.page.waitForResponse(resumes), this.page.goto(this.url)]);
    return answer.status();
  }

  /** Sends `text`, and lets the model say the `first` words. */
  async ask(text, first) {
    const before = this.backend.stdout.length;
    await this.page.type('input', `${text}\n`);
    await until('the model is asked', () => this.backend.stdout.includes('asked', before));
    this.say(first);
    await isIn(this.node, 'chat/c', 'growing');
  }

  say(...lines) {
    for (const line of lines) this.backend.child.stdin.write(`${line}\n`);
  }

  /** Waits until the page has just these texts: of messages, the error and the button. */
  async shows(texts) {
    let found;
    const look = (form) => [...form.querySelectorAll('p, [role=alert], button')].map((each) => each.textContent);
    await this.page.waitForSelector('form');
    const same = async () => String((found = await this.page.$eval('form', look))) === String(texts);
    await until('the texts', same).catch(() => assert.deepEqual(found, texts, this.backend.stderr));
  }
}

const options = { seconds: 90 };

scenario('useChat shows each answer whole and once, if the page is reloaded during it or after it', async (stage) => {
  const chat = await Chat.open(stage);
  await chat.ask('Count', 'one ');
  await chat.shows(['Count', 'one ', 'Stop']);
  assert.equal(await chat.load(), 200);
  await chat.shows(['Count', 'one ', 'Stop']);
  chat.say('two', '');
  await chat.shows(['Count', 'one two']);
  assert.equal(await chat.load(), 204);
  await chat.shows(['Count', 'one two']);

  await chat.ask('More', 'three ');
  assert.equal(await chat.load(), 200);
  await chat.shows(['Count', 'one two', 'More', 'three ', 'Stop']);
  chat.say('four', '');
  await chat.shows(['Count', 'one two', 'More', 'three four']);
}, options);

scenario('the stop button aborts the model and keeps its words, before a reload and after one', async (stage) => {
  const chat = await Chat.open(stage);
  const texts = [];
  for (const [i, question] of ['First', 'Reloaded'].entries()) {
    await chat.ask(question, 'one ');
    if (question === 'Reloaded') await chat.load();
    texts.push(question, 'one ');
    await chat.shows([...texts, 'Stop']);
    await chat.page.click('button');
    await until('the model is aborted', () => chat.backend.stdout.match(/aborted/g)?.length === i + 1);
    await chat.shows(texts);
  }
  assert.equal(await chat.load(), 204);
  await chat.shows(texts);
}, options);

scenario('a resumed answer whose writer is lost shows an error', async (stage) => {
  const chat = await Chat.open(stage, (route) => route.replace("'--new'", "'--new', '--writer-timeout', '1s'"));
  await chat.ask('Count', 'one ');
  await chat.load();
  await chat.shows(['Count', 'one ', 'Stop']);
  chat.backend.crash();
  await chat.shows(['Count', 'one ', 'The answer broke off.']);
  await isIn(chat.node, 'chat/c', 'lost');
}, options);
