// Locates the sse-cluster executable.
const { spawnSync } = require('node:child_process');
const { readFileSync } = require('node:fs');
const { machine, type } = require('node:os');
const { join } = require('node:path');

/** @type {import('./types').findProgram} */
exports.findProgram = () => {
  if (process.env.SSE_BINARY) return process.env.SSE_BINARY;
  const program = join(__dirname, 'programs', `${process.platform}-${machine()}`, 'bin/sse-cluster');
  // Running the executable is the only reliable test of whether this system's libc is compatible.
  const { status, stderr, error } = spawnSync(program, ['--version'], { encoding: 'utf8' });
  if (status === 0) return program;
  if (error && !error.message.endsWith('ENOENT')) throw error;
  const advice = readFileSync(join(__dirname, 'no-build.txt'), 'utf8').trimEnd();
  throw new Error(`${stderr ?? ''}sse-cluster: no build for this ${type()} on ${machine()}.\n${advice}`);
};
