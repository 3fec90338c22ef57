// The differential test of `respond`. A backend serves one route twice, at BASE/direct/chat/completions and at
// BASE/resumable/chat/completions, and clients must see no difference. The route calls a mock model.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { json } from 'node:stream/consumers';
import { EventSourceParserStream } from 'eventsource-parser/stream';
import OpenAI from 'openai';
import { resumableFetch } from '../../js/src/fetch/index.mjs';
import { serve, urlOf } from '../library.mjs';

const tokens = ['Grüße', ' 🙂\n\n', 'data: "x"'];
const digest = (text) => (text.length < 1000 ? text : createHash('sha256').update(text).digest('hex'));

/** Starts a model in OpenAI's format. The request's `model` selects what it does. */
export async function startModel(stage, imageBytes) {
  const model = { image: randomBytes(imageBytes).toString('base64'), calls: 0 };
  const address = await serve(stage, async (request, response) => {
    const { model: behavior } = await json(request);
    model.calls += 1;
    if (behavior === 'limited') {
      response.writeHead(429, { 'content-type': 'application/json', 'retry-after': '7' });
      return response.end('{"error":{"message":"the quota of a private account"}}');
    }
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    for (const content of behavior === 'large' ? tokens.with(1, model.image) : tokens) {
      response.write(`data: ${JSON.stringify({ type: 'chunk', choices: [{ index: 0, delta: { content } }] })}\n\n`);
    }
    // A reset discards unread data, so the model fails only when the client has its tokens.
    model.onDelivered = () => behavior === 'broken' && response.destroy();
    if (behavior !== 'broken') response.end('data: [DONE]\n\n');
  });
  return Object.assign(model, { url: urlOf(address) });
}

const readers = {
  async *parser(baseURL, send, request) {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(request) };
    const response = await send(`${baseURL}/chat/completions`, init);
    if (!response.ok) throw Object.assign(new Error(), { status: response.status, headers: response.headers });
    const events = response.body.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream());
    for await (const { event = 'message', data } of events) yield `${event} ${data}`;
  },
  async *openai(baseURL, send, request) {
    const client = new OpenAI({ baseURL, fetch: send, apiKey: 'unused', maxRetries: 0 });
    for await (const chunk of await client.chat.completions.create(request)) yield chunk.choices[0].delta.content;
  },
};

async function outcomeOf(items, model) {
  const received = [];
  try {
    for await (const item of items) if (received.push(digest(item)) === tokens.length) model.onDelivered();
    return { received, end: 'complete' };
  } catch (error) {
    if (!error.status) return { received, end: 'failed' };
    return { received, end: `${error.constructor.name} ${error.status} ${error.headers?.get('retry-after')}` };
  }
}

/**
 * Compares both forms of the route at `base`, with both readers and each behavior of the model. `hidesErrors` is for a
 * framework that ends its own response normally when the generator raises. `respond` must still report that failure.
 */
export async function compareRoute(base, node, model, { hidesErrors = false } = {}) {
  const expected = {
    success: { received: tokens, end: 'complete' },
    limited: { received: [], end: 'RateLimitError 429 7' },
    broken: { received: tokens, end: 'failed' },
    large: { received: tokens.with(1, digest(model.image)), end: 'complete' },
  };
  for (const behavior of Object.keys(expected)) {
    for (const [name, read] of Object.entries(readers)) {
      const request = { model: behavior, messages: [], stream: true };
      const [calls, runs] = [model.calls, []];
      const send = resumableFetch({ node: urlOf(node), onrun: (channel) => runs.push(channel) });
      const direct = await outcomeOf(read(`${base}/direct`, fetch, request), model);
      const resumed = await outcomeOf(read(`${base}/resumable`, send, request), model);
      if (hidesErrors && behavior === 'broken') direct.end = 'failed';
      const where = { base, behavior, name };
      if (name === 'openai') assert.deepEqual({ where, ...direct }, { where, ...expected[behavior] });
      assert.ok(direct.received.length >= expected[behavior].received.length);
      assert.deepEqual({ where, ...resumed }, { where, ...direct });
      assert.deepEqual([model.calls - calls, runs.length], [2, behavior === 'limited' ? 0 : 1]);
    }
  }
}
