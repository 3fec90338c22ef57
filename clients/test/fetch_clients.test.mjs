// Real LLM clients read through `resumableFetch`. With SSE_WHOLE=1, each transport has 25 node kills instead of two.
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { resumableFetch } from '../js/src/fetch/index.mjs';
import { Client } from '../js/src/server/index.mjs';
import { onEachTransport } from '../../tests/harness/cluster.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { pause, until } from '../../tests/harness/wait.mjs';
import { serve, testNode, urlOf } from './library.mjs';
import { llmClients } from './llm_clients.mjs';

const kills = process.env.SSE_WHOLE ? 25 : 2;

/** Starts a backend with one route, and counts its `calls`. */
async function startBackend(stage, route) {
  const backend = { calls: 0 };
  const address = await serve(stage, async (_, response) => {
    backend.calls += 1;
    const reply = await route();
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(await reply.text());
  });
  return Object.assign(backend, { url: urlOf(address) });
}

/** A mock model that keeps generating either its text or its tool call's input, until `isDone` is set. */
class Model {
  expected = { text: '', tool: 'save', input: [] };
  isDone = false;

  constructor(longPart) {
    this.longPart = longPart;
  }

  async *#words(part) {
    for (let n = 0; n < 3 || (part === this.longPart && !this.isDone); n += 1) {
      yield `${n} é😀\n`;
      await pause(20);
    }
  }

  async *text() {
    for await (const word of this.#words('text')) {
      this.expected.text += word;
      yield word;
    }
  }

  async *input() {
    for await (const word of this.#words('input')) {
      yield (this.expected.input.push(word) === 1 ? '[' : ',') + JSON.stringify(word);
    }
    yield ']';
  }
}

/** Returns once the client is in the middle of a response. The returned function completes and checks it. */
async function startResponse(stage, name, { readerUrls, writerUrls, longPart }) {
  const { blocks, read } = llmClients[name];
  const model = new Model(longPart);
  stage.defer(() => (model.isDone = true));
  const source = () => blocks(model.text(), model.input());
  const backend = await startBackend(stage, () =>
    new Client(writerUrls).respond('runs/', source, { writerTimeout: 60 }),
  );
  let channel;
  let deltas = 0;
  const fetch = resumableFetch({ node: readerUrls, onrun: (named) => (channel = named) });
  const result = read(backend.url, fetch, () => (deltas += 1));
  const receives = (count) => Promise.race([result, until(`${name} reads on`, () => deltas >= count, 30_000)]);
  await receives(8);
  return async () => {
    await receives(deltas + 8);
    model.isDone = true;
    assert.deepEqual(await result, model.expected, name);
    const resume = (_, init) => fetch.resume(channel, init);
    assert.deepEqual(await read(backend.url, resume, () => {}), model.expected, `${name}, after a reload`);
    assert.equal(backend.calls, 1, name);
  };
}

onEachTransport(
  `each client receives the exact text and tool call from one backend call, across ${kills} node kills`,
  async (stage, nodes, cluster) => {
    for (let round = 0; round < kills; round += 1) {
      const [victim, second, third] = nodes.map((_, i) => nodes[(round + i) % nodes.length]);
      // The readers always lose their node. In two of three rounds the writers do too.
      const writers = [[victim, third], [third], [victim, second]][round % 3];
      const setup = {
        readerUrls: [victim, second, third].map(urlOf),
        writerUrls: writers.map(urlOf),
        longPart: round % 2 ? 'text' : 'input',
      };
      const checks = await Promise.all(Object.keys(llmClients).map((name) => startResponse(stage, name, setup)));
      await victim.kill();
      await Promise.all(checks.map((check) => check()));
      await cluster.start();
    }
  },
  { where: { plugin: ['relay', 'redis'] }, seconds: 30 * kills },
);

for (const [name, { blocks, read }] of Object.entries(llmClients)) {
  scenario(`${name} reports a failed model, and does not call the backend again`, async (stage) => {
    const log = mock.method(console, 'error', () => {});
    stage.defer(() => log.mock.restore());
    const node = await testNode(stage);
    function* failing() {
      yield 'Hello';
      throw new RangeError('overloaded');
    }
    const backend = await startBackend(stage, () => new Client(node.url).respond('runs/', blocks(failing(), [])));
    const reading = read(backend.url, resumableFetch({ node: node.url }), () => {});
    await assert.rejects(reading, /the source has failed: RangeError|Stream response body read failed/);
    assert.equal(backend.calls, 1);
    await until('the backend logs the error', () =>
      log.mock.calls.some((call) => call.arguments[2] instanceof RangeError),
    );
  });
}
