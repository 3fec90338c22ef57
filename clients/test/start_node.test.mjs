// startNode() and the command of the package for npm, from their sources. tests/packages has the packed files.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { startNode } from '../../packaging/npm/index.js';
import { startDev } from '../../tests/harness/dev.mjs';
import { folder } from '../../tests/harness/jwks.mjs';
import { binary, root, run } from '../../tests/harness/process.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { testNode } from './library.mjs';

const sources = join(root, 'packaging/npm');
const byNode = { program: process.execPath, env: { SSE_BINARY: binary } };
const isGone = async (url) => !(await fetch(url).catch(() => false));

scenario('twenty concurrent nodes each get their own port, and can be stopped', async (stage) => {
  const nodes = await Promise.all(Array.from({ length: 20 }, () => testNode(stage)));
  assert.equal(new Set(nodes.map(({ url }) => url)).size, 20);
  await stage.subscribe(nodes[0], '/subscribe/news');
  await Promise.all([nodes[0], ...nodes].map(({ stop }) => stop()));
  for (const { url, log } of nodes) {
    assert.match(log, /stopped: stopped/);
    assert.ok(await isGone(url));
  }
});

scenario("nested and dotted options apply, and the application's variables do not", async (stage) => {
  process.env.AUTH = 'of the application';
  stage.defer(() => delete process.env.AUTH);
  const options = { node: { name: 'mine' }, 'log.level': 'error', drain: { window: '1s' }, 'http.port': undefined };
  const { url } = await testNode(stage, options);
  assert.equal((await (await fetch(`${url}/status`)).json()).node.name, 'mine');
  assert.doesNotMatch(url, /:8080/);
});

test('the error for a node that does not become ready contains its log', async () => {
  await assert.rejects(startNode({ history: { max_event: 2 } }), /status 78[^]*did you mean history\.max_events/);
  const waiting = { 'hosts.peers': ['127.0.0.1:1'], 'cluster.start_timeout': '1m', 'drain.flush': '0s' };
  await assert.rejects(startNode(waiting, { timeout: 500 }), /not ready after 500 ms/);
});

for (const [how, code] of Object.entries({ ends: '', 'is killed': 'process.kill(process.pid, "SIGKILL")' })) {
  test(`a node that nobody stops ends when the test's process ${how}`, async () => {
    const script = `require('.').startNode().then(({ url }) => { console.log(url); ${code} })`;
    const { stdout, output } = await run(['-e', script], { ...byNode, cwd: sources });
    assert.match(stdout, /^http/, output);
    await until('the node is gone', () => isGone(stdout.trim()));
  });
}

scenario('the command forwards signals, and ends as the program does', async (stage) => {
  const command = join(sources, 'command.js');
  const node = await startDev(stage, [command, 'dev'], byNode);
  node.program.signal('SIGHUP');
  await node.logged(/reloaded/);
  node.program.signal('SIGTERM');
  assert.equal((await node.program.exited).code, 0);
  assert.equal((await run([command, 'check', '--nothing'], byNode)).code, 78);

  const orphan = await startDev(stage, [command, 'dev'], byNode);
  orphan.program.signal('SIGKILL');
  await orphan.logged(/stopped: stopped/);
});

scenario('its node can reload', async (stage) => {
  const watched = join(folder(stage), 'keys');
  const node = await testNode(stage, { 'reload.watch': [watched] });
  writeFileSync(watched, 'new');
  await until('it has reloaded', () => node.log.includes('reloaded'));
});

test('the command does not start itself recursively if SSE_BINARY names it', async () => {
  const command = join(sources, 'command.js');
  const env = { SSE_BINARY: 'printenv' };
  assert.equal((await run([command, 'SSE_BINARY'], { ...byNode, env })).output, '');
});
