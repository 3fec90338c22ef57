// `sse-cluster dev`, and a node that another program has started.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deliversEvent, startDev } from '../../harness/dev.mjs';
import { folder } from '../../harness/jwks.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, binary, run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

async function allowedOrigin({ url }) {
  const reply = await fetch(`${url}/events?channel=news&wait=0s`, { headers: { origin: 'http://localhost:5173' } });
  return reply.headers.get('access-control-allow-origin');
}

scenario('the commands that dev prints work unchanged', async (stage) => {
  const { program } = await startDev(stage, ['dev']);
  const [subscribe, publish, page] = program.stdout.match(/(?<=^ {2}).+/gm);
  const reader = new Program(['-c', `exec ${subscribe}`], { program: 'sh' });
  stage.defer(() => reader.signal('SIGKILL'));
  await until('the stream is open', () => reader.stdout.includes('id: '));
  await run(['-c', publish], { program: 'sh' });
  await until('the event comes', () => reader.stdout.includes('data: hello\n'));
  assert.equal((await fetch(page)).status, 200);
  program.signal('SIGINT');
  assert.equal((await program.exited).code, 0, program.output);
});

scenario('dev mentions the Authorization header only if its commands need credentials', async (stage) => {
  const guarded = await startDev(stage, ['dev', '--auth', 'jwt', '--jwt.secret', 's'.repeat(32)]);
  assert.match(guarded.program.stdout, /Authorization: Bearer/);
  assert.doesNotMatch((await startDev(stage, ['dev'])).program.stdout, /Authorization/);
});

scenario('dev opens one loopback port that any origin may read, also after a reload', async (stage) => {
  const node = await startDev(stage, ['dev']);
  const { stdout } = await run(['-Hlntup'], { program: 'ss' });
  const own = stdout.split('\n').filter((line) => line.includes(`pid=${node.program.child.pid},`));
  assert.deepEqual([...new Set(own.map((line) => line.split(/\s+/)[4]))], [`127.0.0.1:${node.port}`]);
  node.program.signal('SIGHUP');
  await node.logged(/reloaded/);
  assert.doesNotMatch(node.program.stderr, /reload-needs-restart/);
  assert.equal(await allowedOrigin(node), '*');
});

scenario('variables and a file override the defaults of dev', async (stage) => {
  const file = join(folder(stage), 'node.json');
  writeFileSync(file, '{"console": {"enabled": false}}');
  const env = { HTTP_ADDRESS: '127.0.0.2', HTTP_PORT: await freePort(), HTTP_CORS_ENABLED: 'false' };
  const node = await startDev(stage, ['dev', file], { env });
  assert.equal(node.url, `http://127.0.0.2:${env.HTTP_PORT}`);
  assert.equal(await allowedOrigin(node), null);
  assert.equal((await fetch(`${node.url}/console`)).status, 404);
  assert.doesNotMatch(node.program.stdout, /console/);
});

scenario("with an admin port, dev prints the console's URL on that port", async (stage) => {
  const { program } = await startDev(stage, ['dev', `--admin.port=${await freePort()}`]);
  assert.equal((await fetch(program.stdout.match(/\S+console/)[0])).status, 200);
});

scenario('dev prints no example commands if its port is in use', async (stage) => {
  const { port } = await stage.node();
  const { code, stdout, stderr } = await run(['dev'], { env: { HTTP_PORT: port } });
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, new RegExp(`${port}`));
});

scenario('a node outlives its parent, unless it has node.stop_with_parent', async (stage) => {
  const prefix = ['sh', '-c', '"$@" & wait', 'sh'];
  const free = await startDev(stage, ['dev'], { prefix });
  const tied = await startDev(stage, ['dev', '--node.stop_with_parent'], { prefix });
  free.program.signal('SIGKILL');
  await pause(1500);
  for (const node of [free, tied]) await deliversEvent(stage, node);
  tied.program.signal('SIGKILL');
  await tied.logged(/parent-ended[^]*stopped: stopped/);
});

scenario('a signal that the parent forwards does not count as a second signal, but a later one does', async (stage) => {
  const prefix = ['sh', '-c', `"$@" & trap 'kill $!' INT; while kill -0 $!; do wait; done`, 'sh'];
  const node = await startDev(stage, ['dev', '--drain.delay', '5m'], { prefix });
  node.signalGroup('SIGINT');
  await node.logged(/draining/);
  await pause(1200);
  await deliversEvent(stage, node);
  node.program.signal('SIGINT');
  await node.program.exited;
});

scenario('dev stops when its terminal is closed, but not under nohup', async (stage) => {
  const inTerminal = async (line) => {
    const cwd = folder(stage);
    const port = await freePort();
    const args = ['-qc', `echo $$ >pid; exec ${line} 2>log`, '/dev/null'];
    const terminal = new Program(args, { program: 'script', cwd, env: { HTTP_PORT: port, PROGRAM: binary } });
    const answers = () => fetch(`http://127.0.0.1:${port}/readyz`).catch(() => false);
    const read = (name) => readFileSync(join(cwd, name), 'utf8');
    await until('the node answers', answers);
    const pid = read('pid').trim();
    stage.defer(async () => (await answers()) && process.kill(pid, 'SIGKILL'));
    terminal.signal('SIGKILL');
    return { answers, log: () => read('log') };
  };
  const lasting = [await inTerminal('nohup "$PROGRAM" dev'), await inTerminal('"$PROGRAM" start --discovery hosts')];
  await pause(1500);
  const node = await inTerminal('"$PROGRAM" dev');
  await until('it has stopped', () => /terminal-closed[^]*stopped: stopped/.test(node.log()));
  for (const { answers, log } of lasting) assert.ok((await answers()).ok, log());
});

scenario('the forwarded signal may come first, as when systemd stops a launcher and then its child', async (stage) => {
  const prefix = ['sh', '-c', `"$@" & trap 'kill $!; sleep 0.05; sh -c "kill $!"' INT; wait; wait`, 'sh'];
  const node = await startDev(stage, ['dev', '--drain.delay', '1s'], { prefix });
  node.program.signal('SIGINT');
  await node.logged(/stopped: stopped/);
});
