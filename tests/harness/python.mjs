// Python with the packages that a folder lists in its requirements.txt, installed once.
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { root } from './process.mjs';

/**
 * The path of an interpreter that has them. `folder` is a name in tests/interop, or a whole path.
 * Call it before the tests of a file start: an installation blocks the process, and so every server that they run in it.
 */
export function pythonFor(folder) {
  const list = resolve(root, 'tests/interop', folder, 'requirements.txt');
  return join(execFileSync(join(root, 'scripts/tools/find-python'), [list], { encoding: 'utf8' }).trim(), 'python');
}
