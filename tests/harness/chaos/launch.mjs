// Starts a chaos run in a process of its own, and collects its result.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { missing as noProxy } from '../fronts.mjs';
import { missing as noPostgres } from '../postgres_server.mjs';
import { root } from '../process.mjs';
import { pythonFor } from '../python.mjs';
import { releaseBuild } from './schedule.mjs';

/**
 * Private networks, mounts and process IDs let runs use the same addresses and keep their files in memory. Nothing of a
 * run outlives its launcher, even if that is killed.
 */
const namespaces = ['--pdeathsig', 'KILL', 'unshare', '--net', '--ipc', '--pid', '--mount-proc', '--kill-child'];
const setup = 'mount -t tmpfs tmpfs /run && mkdir /run/tmp && ip link set lo up && TMPDIR=/run/tmp exec "$@"';
const isolated = (...command) => [...namespaces, 'sh', '-c', setup, 'sh', ...command];

let nats = process.env.SSE_NATS_SERVER ? { program: process.env.SSE_NATS_SERVER } : undefined;

/** Returns the `program` of a recent NATS server, or why it is `missing`. The first call may download it. */
function findNats() {
  if (nats) return nats;
  const { status, stdout, stderr, error } = spawnSync(join(root, 'scripts/tools/find-nats'), { encoding: 'utf8' });
  if (status === 0) nats = { program: stdout.trim() };
  else nats = { missing: `no suitable NATS server: ${error?.message ?? stderr.trim().replaceAll('\n', '; ')}` };
  return nats;
}

/** Why `plan` cannot run on this machine, or false. */
export function cannotRun(plan) {
  const { status, stderr, error } = spawnSync('setpriv', isolated('ip', 'netns', 'add', 'probe'), { encoding: 'utf8' });
  if (status !== 0) return `network namespaces are not permitted here: ${error?.message ?? stderr.trim()}`;
  if (plan.linkDelayMs && !existsSync('/dev/net/tun')) return 'there is no /dev/net/tun here';
  if (plan.defaults && noProxy) return noProxy;
  if (plan.transport === 'postgres') return noPostgres;
  return plan.transport === 'nats' && (findNats().missing ?? false);
}

let python;

/**
 * @param {import('./schedule.mjs').Plan} plan
 * @param {number} deadlineMs How long the cluster and its clients may take to converge after the recovery.
 * @returns {Promise<{ findings: object[], folder: string, seconds?: number, cpuSeconds?: number, coverage?: object }>}
 *   `folder` has the logs and the history if there are findings.
 */
export async function launch(plan, deadlineMs = 60_000) {
  // Both may need downloads, which are impossible inside the namespaces.
  python ??= pythonFor(join(root, 'clients/test'));
  const natsServer = plan.transport === 'nats' ? findNats().program : undefined;
  const folder = join(root, 'build/logs/chaos', plan.name.replaceAll(':', '-'));
  rmSync(folder, { recursive: true, force: true });
  const build = plan.released && releaseBuild();
  const releaseOptions = build && { program: build.program, env: { PLUGINS_PATH: build.pluginFolder } };
  const job = JSON.stringify({ plan, folder, python, releaseOptions, deadlineMs });
  // Optimizing compilers and helper threads cost more CPU time than they save in so short a run.
  const node = [process.execPath, '--no-opt', '--liftoff-only', '--single-threaded-gc'];
  const child = spawn('setpriv', isolated(...node, join(import.meta.dirname, 'run.mjs'), job), {
    env: { ...process.env, SSE_NATS_SERVER: natsServer },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  try {
    return { folder, ...JSON.parse(stdout) };
  } catch {
    return { folder, findings: [{ kind: 'did not finish', detail: stdout + stderr }] };
  }
}

/** One line for each kind of finding, with its first example. */
export function summarize({ findings, folder }) {
  const lines = [...Map.groupBy(findings, ({ kind }) => kind)].map(
    ([kind, all]) => `    ${kind} (${all.length}): ${all[0].detail.slice(0, 300)}`,
  );
  return [...lines, `    logs and history: ${folder}`].join('\n');
}
