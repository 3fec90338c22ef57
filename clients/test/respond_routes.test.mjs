// Routes of web frameworks behave the same with and without `respond`. runtimes/next.test.mjs covers Next.js.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '../js/src/server/index.mjs';
import { freePort } from '../../tests/harness/node.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { here, python, serve, urlOf } from './library.mjs';
import { compareRoute, startModel } from './routes/compare.mjs';
import { expressApp, honoApp } from './routes/node_apps.mjs';

const imageBytes = process.env.SSE_WHOLE ? 10 << 20 : 1 << 20;
const options = { seconds: 280 };

scenario(
  'routes of FastAPI, Starlette, sse-starlette and Django are unchanged by respond',
  async (stage) => {
    const [node, model, port] = await Promise.all([stage.node(), startModel(stage, imageBytes), freePort()]);
    const env = {
      PYTHONPATH: join(here, '../python/src'),
      NODE_URL: urlOf(node),
      MODEL_URL: model.url,
      OTEL_SDK_DISABLED: 'true',
    };
    const args = ['-m', 'uvicorn', 'python_apps:app', '--port', `${port}`, '--timeout-keep-alive', '300'];
    const server = python(args, { cwd: join(here, 'routes'), env });
    stage.defer(() => server.signal('SIGKILL'));
    await until('the backend listens', () => server.ended || server.output.includes('running on'), 90_000);
    assert.ok(!server.ended, server.output);
    for (const framework of ['fastapi', 'starlette', 'sse-starlette', 'django']) {
      await compareRoute(`${urlOf({ port })}/${framework}`, node, model, { hidesErrors: framework === 'fastapi' });
    }
  },
  options,
);

for (const [name, createApp] of Object.entries({ Express: expressApp, Hono: honoApp })) {
  scenario(
    `a route of ${name} is unchanged by respond`,
    async (stage) => {
      const [node, model] = await Promise.all([stage.node(), startModel(stage, imageBytes)]);
      await compareRoute(urlOf(await serve(stage, createApp(new Client(urlOf(node)), model.url))), node, model);
    },
    options,
  );
}
