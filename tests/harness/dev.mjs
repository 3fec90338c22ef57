// `sse-cluster dev`, also by way of another command such as npx.
import assert from 'node:assert/strict';
import { Program } from './process.mjs';
import { until } from './wait.mjs';

/** Runs a command in a process group of its own, until it says that its node is ready. */
export async function startDev(stage, args, { env, prefix = [], ...options } = {}) {
  const program = new Program(args, { prefix: ['setsid', ...prefix], env: { HTTP_PORT: '0', ...env }, ...options });
  const signalGroup = (name) => process.kill(-program.child.pid, name);
  stage.defer(() => {
    try {
      if (!program.ended) signalGroup('SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error; // else it has ended just now
    }
  });
  await until('the node is ready', () => program.stdout.includes('Ctrl-C') || program.ended, 60_000);
  assert.ok(!program.ended, program.output);
  const [, url, address, port] = program.stdout.match(/^Ready\. The node is at (http:\/\/(.+):(\d+))$/m);
  const logged = (pattern) => until(`the log has ${pattern}`, () => pattern.test(program.stderr));
  return { program, url, address, port: Number(port), signalGroup, logged };
}

/** Publishes an event, and waits until a subscriber has it. */
export async function deliversEvent(stage, node) {
  const reader = await stage.subscribe(node, '/subscribe/news');
  await fetch(`${node.url}/publish/news`, { method: 'POST', body: 'hello' });
  await until('the event comes', () => reader.events.some(({ data }) => data === 'hello'));
}
