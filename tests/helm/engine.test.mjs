// The servers that come with the chart, run as its pods run them, and nodes that keep their events there.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publishAll } from '../harness/http.mjs';
import { freePort } from '../harness/node.mjs';
import { Program } from '../harness/process.mjs';
import { scenario } from '../harness/stage.mjs';
import { until } from '../harness/wait.mjs';
import { configOf, only, render } from './chart.mjs';

/** How each server is told to stay on this host. */
const here = {
  nats: (port) => ['--addr', '127.0.0.1', '--port', String(port)],
  redis: (port) => ['--bind', '127.0.0.1', '--port', String(port)],
};

/** True if a probe of the pod succeeds; `ports` has a free port for each of the pod's. */
async function succeeds({ httpGet, exec }, ports) {
  if (httpGet) {
    const answer = await fetch(`http://127.0.0.1:${ports.get(String(httpGet.port))}${httpGet.path}`).catch(() => {});
    return answer?.status === 200;
  }
  const [program, ...args] = exec.command.map((one) => one.replace('redis-cli', `redis-cli -p ${ports.get('6379')}`));
  return spawnSync(program, args).status === 0;
}

/** With its default, `appendfsync everysec`, Redis keeps acknowledged writes in memory while a sync is in progress. */
function hasWrittenFile(port) {
  const { stdout } = spawnSync('redis-cli', ['-p', String(port), 'info', 'persistence'], { encoding: 'utf8' });
  return /^aof_buffer_length:0\s/m.test(stdout);
}

for (const transport of ['nats', 'redis']) {
  const missing = spawnSync(`${transport}-server`, ['--version']).error && `no ${transport}-server is installed`;
  scenario(
    `${transport}: its pod's command and probes work, and it has the events after both were killed`,
    async (stage) => {
      const objects = render({ config: { transport }, engine: { enabled: true } });
      const { spec } = only(objects, 'StatefulSet', `my-sse-cluster-${transport}`).spec.template;
      const [
        {
          command,
          ports: [{ containerPort }],
          startupProbe,
          readinessProbe,
        },
      ] = spec.containers;
      const ports = new Map([
        [String(containerPort), await freePort()],
        ['8222', await freePort()],
      ]);
      const folder = mkdtempSync(join(tmpdir(), 'sse-engine-'));
      stage.defer(() => rmSync(folder, { recursive: true }));
      const [program, ...args] = command.map((one) => (one === '/data' ? folder : String(ports.get(one) ?? one)));
      const port = ports.get(String(containerPort));
      const run = async () => {
        const server = new Program([...args, ...here[transport](port)], { program });
        stage.defer(async () => (server.signal('SIGKILL'), server.exited));
        for (const probe of [startupProbe, readinessProbe]) await until('ready', () => succeeds(probe, ports));
        return server;
      };

      const server = await run();
      const options = { ...configOf(objects)[transport], servers: [`127.0.0.1:${port}`] };
      const start = async () => stage.node({ http: { port: await freePort() }, transport, [transport]: options });
      const first = await start();
      const [lastEventId] = await publishAll(first, '/publish/news', [1, 'kept']);
      if (transport === 'redis') await until('Redis has written its file', () => hasWrittenFile(port));
      await first.kill();
      server.signal('SIGKILL');
      await server.exited;
      await run();
      const reader = await stage.subscribe(await start(), '/subscribe/news', { lastEventId });
      assert.equal((await reader.next()).data, '"kept"');
    },
    { skip: missing },
  );
}
