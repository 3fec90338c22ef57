// The unit: what systemd says about it, and the service under a systemd of its own.
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { until } from '../harness/wait.mjs';
import { command, newer, node, packageTest, root, told } from './root.mjs';

const unit = '/lib/systemd/system/sse-cluster.service';
/** Tenths: 0 is nothing to reach, 100 everything; systemd calls less than 20 "OK". */
const exposure = 20;

packageTest('systemd takes the unit as it stands, and finds it exposed no more than 2.0', async (undo) => {
  const debian = root(undo, 'run');
  debian.install(node());
  const verified = debian.run(['systemd-analyze', 'verify', '--man=no', unit]);
  assert.equal(`${verified.status}${verified.output}`, '0');
  const words = ['systemd-analyze', 'security', '--offline=true', `--threshold=${exposure}`, '--no-pager', unit];
  const { status, output } = debian.run(words);
  assert.equal(status, 0, output);
  console.log(`note: ${output.match(/Overall exposure level.*/)[0]}`);
});

/** A container whose first process is the root's systemd; or why there can be none. */
async function boot(undo, debian) {
  if (!process.env.CONTAINERS_STORAGE_CONF) return { why: 'no podman' };
  const name = `sse-test-${randomBytes(4).toString('hex')}`;
  undo.push(() => command('podman', ['rm', '--force', '--time', '0', name]));
  const made = ['--systemd=always', '--network=none', '--cap-add=SYS_ADMIN', '--security-opt=seccomp=unconfined'];
  const ran = command('podman', [
    ...['run', '--detach', '--name', name, ...made, '--rootfs', debian.path, '/lib/systemd/systemd'],
  ]);
  if (ran.status !== 0) return { why: ran.output.trim() };
  const run = (...words) => command('podman', ['exec', name, ...words]);
  const up = () => /running|degraded/.test(run('systemctl', 'is-system-running').stdout);
  try {
    await until('systemd is up', up, 30000);
  } catch {
    return { why: 'systemd does not come up in a container' };
  }
  return { run };
}

const config = '/etc/sse-cluster/config.json';

/** The package in a root whose systemd runs; undefined where there can be none, and the test is skipped. */
async function service(undo, t) {
  const debian = root(undo, 'run');
  debian.install(node());
  const { run, why } = await boot(undo, debian);
  if (why) return void t.skip(`systemd does not run here: ${why}`);
  const log = (...words) => run('journalctl', '--no-pager', '--unit', 'sse-cluster', ...words).output;
  const good = (...words) => {
    const { status, output } = run(...words);
    assert.equal(status, 0, `${words.join(' ')}: ${output}\n${log()}`);
  };
  const configure = (value) => writeFileSync(debian.file(config), JSON.stringify(value));
  const show = (name) => run('systemctl', 'show', '--value', `--property=${name}`, 'sse-cluster').stdout.trim();
  await until('ready', () => run(...probe).status === 0, 60000).catch((error) => {
    throw new Error(`${error.message}\n${log()}`);
  });
  return { debian, run, log, good, configure, show };
}

const probe = ['sse-cluster', 'probe', 'http://127.0.0.1:8080/readyz'];
const local = { http: { address: '127.0.0.1' } };

packageTest('under systemd it runs sandboxed, reloads, drains, and stays down when misconfigured', async (undo, t) => {
  const made = await service(undo, t);
  if (!made) return;
  const { run, log, good, configure, show } = made;
  good('sse-cluster', 'probe', 'http://127.0.0.1:8080', '--round-trip', 'news');
  assert.match(log('--priority=warning'), /auth-open/);
  assert.doesNotMatch(log('--priority=warning'), / ready: ready/);

  // Gossip asks for the host's addresses and a token's keys come from files: both need what the sandbox must leave.
  configure({ ...local, discovery: ['hosts', 'gossip'], auth: ['jwt', 'open'], jwt: { secret: 'x'.repeat(32) } });
  good('systemctl', 'restart', 'sse-cluster');
  good(...probe);
  assert.match(log(), /plugin=discovery\/gossip/);
  good('systemctl', 'reload', 'sse-cluster');
  await until('it is reloaded', () => / reloaded: /.test(log()), 30000);

  configure({ http: { prot: 8080 } });
  assert.notEqual(run('systemctl', 'reload', 'sse-cluster').status, 0, 'who asks for the reload is told');
  assert.match(log(), /http\.port/);
  good(...probe);

  good('systemctl', 'stop', 'sse-cluster');
  assert.match(log(), /stopped/);
  assert.notEqual(run('systemctl', 'start', 'sse-cluster').status, 0, 'who starts it is told');
  await until('it has failed', () => show('ActiveState') === 'failed', 60000);
  assert.equal(show('ExecMainStatus'), '78');
  assert.equal(show('NRestarts'), '0');
});

packageTest('under systemd a node with transport disk keeps its events over a restart', async (undo, t) => {
  const made = await service(undo, t);
  if (!made) return;
  const { debian, run, good, configure } = made;
  configure({ ...local, discovery: ['hosts'], transport: 'disk' });
  good('systemctl', 'restart', 'sse-cluster');
  good('sse-cluster', 'publish', 'news', 'kept');
  good('systemctl', 'restart', 'sse-cluster');
  assert.match(run('timeout', '5', 'sse-cluster', 'subscribe', 'news', '--last', '1').output, /kept/);
  const folder = '/var/lib/sse-cluster';
  assert.equal(run('stat', '--format', '%a %U:%G', folder).stdout.trim(), '700 sse-cluster:sse-cluster');
  good('dpkg', '--remove', 'sse-cluster');
  assert.ok(existsSync(debian.file(folder, 'events.db')), 'removed is not purged');
  good('dpkg', '--purge', 'sse-cluster');
  assert.ok(!existsSync(debian.file(folder)));
});

packageTest('under systemd it comes up once a port is free that was taken for long', async (undo, t) => {
  const made = await service(undo, t);
  if (!made) return;
  const { run, good, show } = made;
  good('systemctl', 'stop', 'sse-cluster');
  good('systemd-run', '--unit=squatter', 'sse-cluster', 'start', '--http.address=127.0.0.1');
  await until('the port is taken', () => run(...probe).status === 0, 30000);
  assert.notEqual(run('systemctl', 'start', 'sse-cluster').status, 0, 'who starts it is told');
  // systemd gives up after five starts in ten seconds where nothing else is said.
  await until('it was tried often', () => Number(show('NRestarts')) > 6, 60000);
  good('systemctl', 'stop', 'squatter');
  await until('it runs', () => show('ActiveState') === 'active', 30000);
});

packageTest('an upgrade restarts the service, and leaves it alone where it would not start again', async (undo, t) => {
  const made = await service(undo, t);
  if (!made) return;
  const { debian, run, configure, show } = made;
  told('cp', [newer(undo), debian.file('newer.deb')]);
  const first = show('MainPID');
  configure({ ...local, gone: { option: 1 } });
  const refused = run('dpkg', '--install', '/newer.deb');
  assert.equal(refused.status, 0, refused.output);
  assert.match(refused.output, /gone.*\n.*was not restarted/);
  assert.equal(show('MainPID'), first);
  configure(local);
  const taken = run('dpkg', '--install', '/newer.deb');
  assert.equal(taken.status, 0, taken.output);
  assert.notEqual(show('MainPID'), first);
  assert.equal(run(...probe).status, 0, 'it is ready once dpkg is done');
});
