// The Express route and the chat of docs/streams.md, built from the page. The chat runs in Chromium.
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { after, test } from 'node:test';
import express from 'express';
import OpenAI from 'openai';
import { resumableFetch } from '../js/src/fetch/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { browsers } from '../../tests/harness/clients.mjs';
import { GuideProject } from '../../tests/harness/guide_project.mjs';
import { root } from '../../tests/harness/process.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { code } from '../../tests/harness/streams_page.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { serve, urlOf } from './library.mjs';

/** Runs code from the guide with the variables of `scope`. */
const evaluate = (source, scope) => new Function(...Object.keys(scope), source)(...Object.values(scope));

after(() => browsers.chromium.quit());

scenario('the Express route ends its run after a success, an error and a stop', async (stage) => {
  const node = urlOf(await stage.node());
  const responses = [];
  const model = await serve(stage, (_, response) => responses.push(response));
  const openai = new OpenAI({ baseURL: urlOf(model), apiKey: 'unused', maxRetries: 0 });
  const app = express().use(express.json());
  const route = code('new PassThrough').replace(/^import .*/, '');
  evaluate(route, { app, openai, PassThrough, events: new Client(node) });
  const url = `${urlOf(await serve(stage, app))}/agent`;
  let channel;
  const resumable = resumableFetch({ node, onrun: (name) => (channel = name) });
  const start = async () => {
    const reply = await resumable(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' });
    return { reply, response: await until('the model is called', () => responses.pop()) };
  };

  const success = await start();
  success.response.end('data: {"n":1}\n\n');
  assert.match(await success.reply.text(), /data: {"n":1}\n\ndata: \[DONE]\n\n$/);

  const failure = await start();
  failure.response.writeHead(429).end();
  await assert.rejects(failure.reply.text(), { name: 'Lost', status: 429 });

  const stop = await start();
  await resumable.stop(channel);
  await assert.rejects(stop.reply.text(), { name: 'Stopped' });
  await until('the model is cancelled', () => stop.response.destroyed);
});

test('chat.mjs does not save the word that the model produces after a stop', async () => {
  const [source] = code('async function* generate').match(/^async function\* generate[^]*?^}/m);
  const turn = { prompt: 'one' };
  const words = evaluate(`return ${source}`, { setTimeout: async () => {} })(turn);
  const { value } = await words.next();
  await Promise.all([words.next(), words.return()]); // `respond` is waiting for the next word when a stop arrives
  assert.equal(turn.text, value.data);
});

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
