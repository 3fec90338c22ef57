// Export files written by a test, and empty clusters to import them into.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from './disk.mjs';
import { freePort } from './node.mjs';
import { run } from './process.mjs';

/** The text of an export file, as docs/internals/formats.md describes it. */
export function exportText(records, valueGroups = [], more = {}) {
  const header = { type: 'header', format: 'sse-cluster-export', version: 1, value_groups: valueGroups, ...more };
  const lines = [header, ...records].map((record) => `${JSON.stringify(record)}\n`).join('');
  const sha256 = createHash('sha256').update(lines).digest('hex');
  return `${lines}${JSON.stringify({ type: 'trailer', records: records.length, sha256 })}\n`;
}

/** Saves `text` in a folder of the test, and returns the path. */
export function saved(stage, text) {
  const path = join(folder(stage), 'backup.ndjson');
  writeFileSync(path, text);
  return path;
}

/** A node that has not been started, with a port that it keeps when it restarts. */
export async function prepared(stage, config, options) {
  return stage.prepare({ ...config, http: { port: await freePort(), ...config.http } }, options);
}

/** Runs `sse-cluster import` with the configuration of `node`. */
export const importInto = (node, path, flags = [], options = {}) =>
  run(['import', path, '-c', node.file, ...flags], { deadline: 120_000, ...options });
