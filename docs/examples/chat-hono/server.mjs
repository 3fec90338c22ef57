// A chat whose answers outlive reloads and restarts of nodes. Run it by: scripts/example chat-hono
import { serve } from '@hono/node-server';
import { convertToModelMessages, generateId, streamText } from 'ai';
import { build } from 'esbuild';
import { Hono } from 'hono';
import { getSignedCookie, setSignedCookie } from 'hono/cookie';
import { writeAnswer } from 'sse-cluster/ai';
import { Client } from 'sse-cluster/server';
import { model } from './model.mjs';

const { SSE_NODE, JWT_SECRET, SESSION_SECRET, PORT } = process.env;
const events = new Client(SSE_NODE, { secret: JWT_SECRET });
const chats = new Map(); // stands in for your database
const app = new Hono();

const bundle = await build({
  entryPoints: ['page.jsx'],
  bundle: true,
  minify: true,
  format: 'esm',
  jsx: 'automatic',
  preserveSymlinks: true,
  write: false,
});
app.get('/page.js', (c) => c.body(bundle.outputFiles[0].text, 200, { 'content-type': 'text/javascript' }));
app.get('/', (c) =>
  c.html(`<!doctype html><title>Chat</title><script type="module" src="/page.js"></script>
    <main style="font: 1rem/1.5 system-ui; max-width: 40rem; margin: 2rem auto"></main>`),
);

// Stands in for your login: it believes any name.
app.post('/login', async (c) => {
  const { text } = await c.req.parseBody();
  if (/^[a-z]{1,32}$/i.test(text))
    await setSignedCookie(c, 'user', text, SESSION_SECRET, { httpOnly: true, sameSite: 'Lax' });
  return c.redirect('/');
});

app.use('/api/*', async (c, next) => {
  c.set('user', await getSignedCookie(c, SESSION_SECRET, 'user'));
  return c.var.user ? next() : c.json({}, 401);
});

app.get('/api/chat/:id', async (c) => {
  const { user } = c.var;
  const token = await events.token(user, { subscribe: `chat/${user}/*`, end: `chat/${user}/*` });
  return c.json({
    node: SSE_NODE,
    user,
    token,
    messages: chats.get(`chat/${user}/${c.req.param('id')}`)?.messages ?? [],
  });
});

app.post('/api/chat', async (c) => {
  const request = await c.req.json();
  const channel = `chat/${c.var.user}/${request.id}`;
  const saved = { messages: request.messages };
  chats.set(channel, saved);
  const save = ({ messages }) => void (saved.messages = messages); // never over those of a later question
  const messages = await convertToModelMessages(request.messages);
  const options = { originalMessages: request.messages, generateMessageId: generateId, onFinish: save };
  const answer = (abortSignal) => streamText({ model, messages, abortSignal }).toUIMessageStream(options);
  writeAnswer(events, channel, request, answer).catch(console.error);
  return c.body(null, 202);
});

serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) });
