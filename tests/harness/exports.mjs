// Runs the commands `export` and `delete` against every transport.
import assert from 'node:assert/strict';
import { folder } from './disk.mjs';
import { NatsServer, missing as noNats } from './nats.mjs';
import { Program, run } from './process.mjs';
import { redisServer } from './redis.mjs';
import { scenario } from './stage.mjs';
import { until } from './wait.mjs';

/** @import { Stage } from './stage.mjs' */
/** @import { Node } from './node.mjs' */
/** @typedef {{ type: string, channels: string[], data?: string, [field: string]: unknown }} ExportRecord */

/** @type {(options: object) => (stage: Stage) => Promise<object>} */
const onRedis = (options) => async (stage) => ({
  transport: 'redis',
  redis: { servers: [(await redisServer(stage, [])).address], ...options },
});

/** @type {(options: object) => (stage: Stage) => Promise<object>} */
const onNats = (options) => async (stage) => ({
  transport: 'nats',
  nats: { servers: [(await NatsServer.start(stage)).address], ...options },
});

/**
 * By name: starts the storage, and returns the configuration of a node that uses it.
 * @type {Record<string, (stage: Stage) => Promise<object>>}
 */
export const storages = {
  relay: async () => ({}),
  disk: async (stage) => ({ transport: 'disk', disk: { path: folder(stage) } }),
  redis: onRedis({ batch: false }),
  'redis with batches': onRedis({ batch: true }),
  nats: onNats({ pack: false }),
  'nats with packs': onNats({ pack: true }),
};

/**
 * Defines a scenario for each kind of storage, with a running node.
 * @param {string} name
 * @param {(stage: Stage, node: Node) => Promise<void>} body
 * @param {{ config?: object, only?: string[] }} [options]
 */
export function onEachStorage(name, body, { config = {}, only = Object.keys(storages) } = {}) {
  for (const storage of only) {
    /** @param {Stage} stage */
    const play = async (stage) => body(stage, await stage.node({ ...config, ...(await storages[storage](stage)) }));
    scenario(`${storage}: ${name}`, play, { seconds: 120, skip: storage.startsWith('nats') && noNats });
  }
}

/** @param {{ port: number }} node */
export const urlOf = (node) => `http://127.0.0.1:${node.port}`;

/**
 * Parses an export file, without its header and trailer.
 * @param {string} text
 * @returns {ExportRecord[]}
 */
export function recordsOf(text) {
  const lines = text.trimEnd().split('\n').map((line) => JSON.parse(line));
  assert.deepEqual([lines[0].type, lines.at(-1).type], ['header', 'trailer']);
  return lines.slice(1, -1);
}

/**
 * Exports to standard output, which must succeed.
 * @param {{ port: number }} node
 * @param {...string} flags
 */
export async function exported(node, ...flags) {
  const { code, stdout, stderr } = await run(['export', '-', urlOf(node), ...flags], { deadline: 60_000 });
  assert.equal(code, 0, stderr);
  return { records: recordsOf(stdout), text: stdout, stderr };
}

/**
 * Starts an export that blocks while it writes its first page, until `finish` is called. The node must store more than
 * one page.
 * @param {Stage} stage
 * @param {Node} node
 */
export async function pausedExport(stage, node) {
  const program = new Program(['export', '-', urlOf(node)]);
  stage.defer(() => program.signal('SIGKILL'));
  let paused = true;
  program.child.stdout.on('data', () => {
    // On a busy machine, the first pages may be too small to fill the pipe.
    if (paused && program.stdout.length > 200_000) program.child.stdout.pause();
  });
  await until('the export has begun', () => program.stdout.length > 200_000, 30_000);
  const finish = async () => {
    paused = false;
    program.child.stdout.resume();
    const { code } = await program.exited;
    return { code, stdout: program.stdout, stderr: program.stderr };
  };
  return { finish };
}
