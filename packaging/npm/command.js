#!/usr/bin/env node
// The sse-cluster command: runs the executable, forwards signals to it, and exits with its status.
const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { findProgram } = require('./program.js');

/** @param {string[]} words */
function run(words) {
  // SIGKILL cannot be forwarded.
  const tie = ['start', 'dev'].includes(words[0]) ? { SSE_CLUSTER_NODE_STOP_WITH_PARENT: 'true' } : {};
  // SSE_BINARY may point to this script, which would then start itself again.
  const env = { ...tie, ...process.env, SSE_BINARY: undefined };
  const child = spawn(findProgram(), words, { stdio: 'inherit', env });
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, (signal) => child.kill(signal));
  const { npm_command: command, npm_lifecycle_script: script = '' } = process.env;
  if (command === 'exec' && /^["']?sse-cluster[^&]*$/.test(script)) whenOrphaned(() => child.kill());
  child.on('error', fail);
  child.on('exit', (status, signal) => process.exit(signal ? 128 + constants.signals[signal] : status));
}

/**
 * npx runs this script through sh, and sends signals to that shell. Debian's sh exits without forwarding them.
 * @param {() => void} then
 */
function whenOrphaned(then) {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    then();
  }, 200);
}

/** @param {unknown} error */
function fail(error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

try {
  run(process.argv.slice(2));
} catch (error) {
  fail(error);
}
