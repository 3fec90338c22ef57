// Next.js replaces `fetch` with one that may read a request's whole body to compute a cache key.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { freePort } from '../../../tests/harness/node.mjs';
import { Program, root } from '../../../tests/harness/process.mjs';
import { shown } from '../../../tests/harness/runs.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { until } from '../../../tests/harness/wait.mjs';
import { serve, urlOf } from '../library.mjs';
import { compareRoute, startModel } from '../routes/compare.mjs';
import { Project } from './project.mjs';
import { modules } from './runtimes.mjs';

const files = {
  'next.config.mjs': 'export default { turbopack: { root: import.meta.dirname } };',
  'app/layout.js': 'export default function Layout({ children }) { return <html><body>{children}</body></html>; }',
  'app/respond.js': `
    import { after } from 'next/server';
    import { Client } from 'sse-cluster/server';

    // The source ends only when the test allows it.
    async function* words() {
      yield 'first ';
      while ((await (await fetch(process.env.GATE_URL, { method: 'POST', cache: 'no-store' })).text()) !== 'open') {
        await new Promise((resolve) => setTimeout(resolve, 200));
      }
      yield 'last';
    }

    export function respond(channel) {
      const client = new Client(process.env.NODE_URL);
      after(() => client.write(channel, words(), { writerTimeout: 120 }));
    }`,
  'app/route/route.js': `
    import { respond } from '../respond.js';

    export function POST() {
      respond('route');
      return new Response(null, { status: 202 });
    }`,
  'app/[mode]/chat/completions/route.js': `
    import { after } from 'next/server';
    import { Client } from 'sse-cluster/server';

    async function chat(request) {
      const upstream = await fetch(process.env.MODEL_URL, { method: 'POST', body: await request.text() });
      if (!upstream.ok) return upstream;
      const stream = new ReadableStream({
        async start(controller) {
          for await (const chunk of upstream.body) controller.enqueue(chunk);
          controller.close();
        },
      });
      return new Response(stream, { headers: { 'Content-Type': 'text/event-stream' } });
    }

    export async function POST(request, { params }) {
      if ((await params).mode === 'direct') return chat(request);
      return new Client(process.env.NODE_URL).respond('runs/', await chat(request), { waitUntil: after });
    }`,
  'app/page.js': `
    import { respond } from './respond.js';

    async function action() {
      'use server';
      respond('action');
    }

    export default async function Page({ searchParams }) {
      if ((await searchParams).write) respond('page');
      return <form action={action}><button>Send</button></form>;
    }`,
};

/** The request that starts the run of each channel. */
const requests = {
  route: (url) => fetch(`${url}/route`, { method: 'POST' }),
  page: (url) => fetch(`${url}/?write=1`),
  async action(url) {
    const [field] = (await (await fetch(url)).text()).match(/\$ACTION_ID_\w+/);
    const body = new FormData();
    body.set(field, '');
    return fetch(url, { method: 'POST', body, headers: { origin: url } });
  },
};

const next = [process.execPath, 'node_modules/next/dist/bin/next'];
const quiet = { NEXT_TELEMETRY_DISABLED: '1' };

async function createApp(stage) {
  const project = new Project(stage, files, join(root, 'build'));
  await project.install();
  // Turbopack does not follow symbolic links out of the project.
  execFileSync('cp', ['--archive', '--link', '--force', `${modules}/.`, join(project.path, 'node_modules')]);
  return project;
}

/** Starts `next dev` or `next start`, and returns the process with its `url`. */
async function startServer(stage, project, command, env) {
  const port = await freePort();
  const args = [...next, command, '--hostname', '127.0.0.1', '--port', String(port)];
  const server = new Program(args, { program: 'setsid', cwd: project.path, env: { ...quiet, ...env } });
  stage.defer(() => {
    if (!server.ended) process.kill(-server.child.pid, 'SIGKILL'); // It has child processes.
    return server.exited;
  });
  await until('Next.js is ready', () => /Ready in/.test(server.output) || server.ended, 60_000);
  assert.ok(!server.ended, server.output);
  return Object.assign(server, { url: urlOf({ port }) });
}

for (const [mode, command] of Object.entries({ development: 'dev', production: 'start' })) {
  scenario(
    `Next.js in ${mode}: a run streams from a route, a page and a Server Action, and respond keeps a route's behavior`,
    async (stage) => {
      const node = await stage.node();
      let gate;
      const gateUrl = urlOf(await serve(stage, (_, response) => response.end(gate)));
      const project = await createApp(stage);
      if (command === 'start') await project.run([...next, 'build'], quiet);
      const model = await startModel(stage, 10 << 20);
      const env = { NODE_URL: urlOf(node), GATE_URL: gateUrl, MODEL_URL: model.url };
      const server = await startServer(stage, project, command, env);

      for (const [channel, request] of Object.entries(requests)) {
        gate = 'closed';
        const reader = await stage.subscribe(node, `/subscribe/${channel}`);
        const response = await request(server.url);
        await response.text();
        assert.ok(response.ok, server.output);
        await until(
          `${channel}: the first chunk arrives before the source ends`,
          () => reader.events.length > 0,
          20_000,
        );
        gate = 'open';
        await reader.end(30_000);
        assert.equal(shown(reader).join(''), 'first last[done]', server.output);
      }
      await compareRoute(server.url, node, model);
    },
    { seconds: 280 },
  );
}
