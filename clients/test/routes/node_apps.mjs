// The Express and Hono routes of compare.mjs. Each function returns a request listener.
import { PassThrough } from 'node:stream';
import { getRequestListener } from '@hono/node-server';
import express from 'express';
import { Hono } from 'hono';
import { streamSSE } from 'hono/streaming';
import OpenAI from 'openai';

const onError = () => {};

export function expressApp(events, modelUrl) {
  const openai = new OpenAI({ baseURL: modelUrl, apiKey: 'unused', maxRetries: 0 });
  const app = express().use(express.json());

  app.post('/:mode/chat/completions', async (req, res) => {
    const completion = await openai.chat.completions.create(req.body);
    res.set({ 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-cache' });
    const out = req.params.mode === 'direct' ? res : new PassThrough();
    if (out !== res) await events.respond('runs/', out, { sendTo: res, onError });
    try {
      for await (const chunk of completion) out.write(`data: ${JSON.stringify(chunk)}\n\n`);
      out.end('data: [DONE]\n\n');
    } catch (error) {
      out.destroy(error);
    }
  });

  return app.use((error, req, res, next) => {
    if (!error.status) return next(error);
    res.status(error.status).set('Retry-After', error.headers.get('retry-after')).json({ error: error.error });
  });
}

export function honoApp(events, modelUrl) {
  const openai = new OpenAI({ baseURL: modelUrl, apiKey: 'unused', maxRetries: 0 });

  async function chat(c) {
    const completion = await openai.chat.completions.create(await c.req.json()).catch((error) => error);
    if (completion instanceof Error) {
      return c.json({ error: completion.error }, completion.status, {
        'Retry-After': completion.headers.get('retry-after'),
      });
    }
    let id = 0;
    const write = async (stream) => {
      for await (const chunk of completion) {
        await stream.writeSSE({ event: 'token', data: JSON.stringify(chunk, null, 2), id: String(id++) });
      }
    };
    return streamSSE(c, write, (_, stream) => stream.writeSSE({ data: '{"error":{"message":"failed"}}' }));
  }

  const app = new Hono()
    .post('/direct/chat/completions', chat)
    .post('/resumable/chat/completions', async (c) => events.respond('runs/', await chat(c), { onError }));
  return getRequestListener(app.fetch);
}
