// A chat whose responses survive reloads and node restarts. To run it: scripts/example chat-hono
import { serve } from '@hono/node-server';
import { convertToModelMessages, generateId, streamText } from 'ai';
import { build } from 'esbuild';
import { Hono } from 'hono';
import { getSignedCookie, setSignedCookie } from 'hono/cookie';
import { writeAnswer } from 'sse-cluster/ai';
import { Client } from 'sse-cluster/server';
import { model } from './model.mjs';
import { loadMessages, savePrompt, saveResponse } from './store.mjs';

const { SSE_NODE, JWT_SECRET, SESSION_SECRET, PORT } = /** @type {Record<string, string>} */ (process.env);
const events = new Client(SSE_NODE, { secret: JWT_SECRET });
/** @type {Hono<{ Variables: { user: string } }>} */
const app = new Hono();

// Bundle and serve the React page.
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

// Mock login that accepts any name. `c` is Hono's request context.
app.post('/login', async (c) => {
  const { text } = await c.req.parseBody();
  if (typeof text === 'string' && /^[a-z]{1,32}$/i.test(text))
    await setSignedCookie(c, 'user', text, SESSION_SECRET, { httpOnly: true, sameSite: 'Lax' });
  return c.redirect('/');
});

app.use('/api/*', async (c, next) => {
  const user = await getSignedCookie(c, SESSION_SECRET, 'user');
  if (!user) return c.json({}, 401);
  c.set('user', user);
  return next();
});

// Returns a token that lets this user read and stop their own chats.
app.get('/api/token', async (c) => {
  const { user } = c.var;
  return c.json({ token: await events.token(user, { subscribe: `chat/${user}/*`, end: `chat/${user}/*` }) });
});

app.get('/api/chat/:id', (c) => {
  const { user } = c.var;
  return c.json({ node: SSE_NODE, user, messages: loadMessages(`chat/${user}/${c.req.param('id')}`) });
});

// Starts the LLM response in the background and returns 202 without waiting for it.
app.post('/api/chat', async (c) => {
  /** @type {import('sse-cluster/ai').ChatRequest & { id: string }} */
  const request = await c.req.json();
  const channel = `chat/${c.var.user}/${request.id}`;
  const prompt = request.messages.at(-1);
  if (!prompt) return c.json({}, 400);
  if (prompt.role === 'user') savePrompt(channel, prompt);
  /** @param {AbortSignal} abortSignal */
  const callModel = async (abortSignal) => {
    // Several tabs may have sent the same tool results, but only one request gets here.
    const history = prompt.role === 'assistant' ? savePrompt(channel, prompt) : loadMessages(channel);
    return streamText({ model, messages: await convertToModelMessages(history), abortSignal }).toUIMessageStream({
      originalMessages: history,
      generateMessageId: generateId,
      onFinish: ({ responseMessage }) => saveResponse(channel, prompt, responseMessage),
    });
  };
  writeAnswer(events, channel, request, callModel).catch(console.error);
  return c.body(null, 202);
});

serve({ fetch: app.fetch, hostname: '127.0.0.1', port: Number(PORT) });
