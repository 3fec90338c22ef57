// Runs an object in its own process, so that the parts of an overload test do not share an event loop.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { pause } from '../wait.mjs';

/**
 * Constructs the default export of `module` with `setup` in a new process, which ends with the stage.
 * @param {import('../stage.mjs').Stage} stage @param {URL} module
 * @param {{ lifetimeSeconds: number }} setup A child that its test has failed to stop exits after its lifetime.
 * @returns {Promise<(method: string, ...args: unknown[]) => Promise<any>>} Calls a method of that object.
 */
export async function startChild(stage, module, setup) {
  const child = fork(import.meta.filename, { execArgv: [], serialization: 'advanced', stdio: [0, 2, 2, 'ipc'] });
  const exited = once(child, 'exit');
  stage.defer(() => child.kill('SIGKILL') && exited);

  const pending = new Map();
  let lastId = 0;
  child.on('message', ({ id, result, error }) => {
    const { resolve, reject } = pending.get(id);
    pending.delete(id);
    if (error) reject(error);
    else resolve(result);
  });
  child.on('close', (code, signal) => {
    for (const { reject } of pending.values()) reject(new Error(`${module} exited with ${code ?? signal}`));
  });
  const invoke = (method, ...args) =>
    new Promise((resolve, reject) => {
      lastId += 1;
      pending.set(lastId, { resolve, reject });
      child.send({ id: lastId, method, args }, (error) => error && reject(error));
    });
  await invoke('constructor', module.href, setup);
  return invoke;
}

function serveParent() {
  let object;
  process.on('disconnect', () => process.exit());
  process.on('message', async ({ id, method, args }) => {
    try {
      if (method !== 'constructor') return process.send({ id, result: await object[method](...args) });
      pause(1000 * args[1].lifetimeSeconds).then(() => process.exit(1));
      const { default: Class } = await import(args[0]);
      object = new Class(args[1]);
      process.send({ id });
    } catch (error) {
      process.send({ id, error });
    }
  });
}

if (process.argv[1] === import.meta.filename) serveParent();
