// The oldest and the newest Python that the SDK is tested with.
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { Program, root } from '../../../tests/harness/process.mjs';

const tools = join(root, 'scripts/tools');
const folder = join(import.meta.dirname, 'python');

/**
 * Installs this version of Python and the packages in python/requirements.txt if necessary. `skip` is the reason why it
 * is not available here, or false.
 * @param {'oldest' | 'newest'} version
 * @returns {{ name: string, skip: string | false, run: (args: string[], options?: object) => Program }}
 */
export function pythonVersion(version) {
  const name = `the ${version} Python`;
  const found = spawnSync(join(tools, 'find-python-version'), [version], { encoding: 'utf8' });
  if (found.status === 77) return { name, skip: found.stderr.trim(), run: undefined };
  if (found.status !== 0) throw new Error(`cannot get ${name}: ${found.stderr}`);
  const args = [join(folder, 'requirements.txt'), found.stdout.trim()];
  const program = join(execFileSync(join(tools, 'find-python'), args, { encoding: 'utf8' }).trim(), 'python');
  const PYTHONPATH = [join(root, 'clients/python/src'), join(root, 'packaging/python/src'), folder].join(':');
  const run = (args, { env, cwd } = {}) => new Program(args, { program, cwd, env: { PYTHONPATH, ...env } });
  return { name, skip: false, run };
}
