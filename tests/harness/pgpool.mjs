// Pgpool-II in front of a test's PostgreSQL servers.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from './ports.mjs';
import { asServerUser, loopback, serverFolder } from './postgres_server.mjs';
import { Program } from './process.mjs';
import { until } from './wait.mjs';

/**
 * Starts a pooler that sends every statement that it considers a read to `replica`.
 * @param {import('./stage.mjs').Stage} stage @param {{ port: number }} primary @param {{ port: number }} replica
 */
export async function startPgpool(stage, primary, replica) {
  const folder = serverFolder(stage);
  const port = await freePort();
  const settings = {
    backend_clustering_mode: 'streaming_replication',
    backend_hostname0: loopback.address,
    backend_port0: primary.port,
    backend_weight0: 0,
    backend_hostname1: loopback.address,
    backend_port1: replica.port,
    backend_weight1: 1,
    sr_check_user: 'postgres',
    num_init_children: 12,
    listen_addresses: loopback.address,
    port,
    pcp_listen_addresses: '',
    pool_passwd: '',
    // Version 4.4 renamed the first of these to the second. Unknown settings are ignored.
    socket_dir: folder,
    unix_socket_directories: folder,
    pcp_socket_dir: folder,
    logdir: folder,
    pid_file_name: join(folder, 'pid'),
  };
  const [config, adminUsers] = [join(folder, 'pgpool.conf'), join(folder, 'pcp.conf')];
  const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
  writeFileSync(config, lines.join(''));
  writeFileSync(adminUsers, '');
  const program = new Program(['-n', '-f', config, '-F', adminUsers], {
    program: '/usr/sbin/pgpool',
    prefix: asServerUser,
    cwd: folder,
  });
  stage.defer(() => {
    program.signal('SIGQUIT');
    return program.exited;
  });
  const hasStarted = () => {
    assert.ok(!program.ended, `Pgpool-II has exited:\n${program.output}`);
    return program.output.includes('successfully started');
  };
  await until('Pgpool-II has started', hasStarted, 30_000);
  return { port };
}
