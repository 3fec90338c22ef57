// Runs the commands `export` and `delete` against every transport.
import assert from 'node:assert/strict';
import { startCluster } from './cluster.mjs';
import { Program, run } from './process.mjs';
import { scenario } from './stage.mjs';
import { transports, withPacks } from './transports.mjs';
import { until } from './wait.mjs';

/** @import { Stage } from './stage.mjs' */
/** @import { Node } from './node.mjs' */
/** @import { Transport } from './transports.mjs' */
/** @typedef {{ type: string, channels: string[], data?: string, [field: string]: unknown }} ExportRecord */

/** Exports and imports depend on the stored format. */
const formats = [...Object.values(transports), withPacks(transports.nats)];
const serverSettings = { redis: [] };

/**
 * By name: starts the storage, and returns the configuration of a node that uses it.
 * @type {Record<string, (stage: Stage) => Promise<object>>}
 */
export const storages = Object.fromEntries(
  formats.map((transport) => [
    transport.name,
    async (stage) => (await startCluster(stage, transport, { size: 0, serverSettings })).config,
  ]),
);

/**
 * Defines a scenario for each kind of storage, with a running node.
 * @param {string} name
 * @param {(stage: Stage, node: Node) => Promise<void>} body
 * @param {{ config?: object, only?: (transport: Transport) => boolean }} [options]
 */
export function onEachStorage(name, body, { config = {}, only = () => true } = {}) {
  for (const transport of formats.filter(only)) {
    /** @param {Stage} stage */
    const play = async (stage) => {
      const { nodes } = await startCluster(stage, transport, { size: 1, config, serverSettings });
      await body(stage, nodes[0]);
    };
    scenario(`${transport.name}: ${name}`, play, { seconds: 120, skip: transport.skip });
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
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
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
