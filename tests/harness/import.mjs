// Export files written by a test, and empty clusters to import them into.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from './disk.mjs';
import { NatsServer } from './nats.mjs';
import { freePort } from './node.mjs';
import { run } from './process.mjs';
import { redisServer } from './redis.mjs';

/** The text of an export file, as docs/formats.md describes it. */
export function exportText(records, valueGroups = []) {
  const header = { type: 'header', format: 'sse-cluster-export', version: 1, value_groups: valueGroups };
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

const redis = (batch) => async (stage) => {
  const server = await redisServer(stage, []);
  return { transport: 'redis', redis: { servers: [server.address], batch } };
};
const nats = (pack) => async (stage) => {
  const server = await NatsServer.start(stage);
  return { transport: 'nats', nats: { servers: [server.address], pack } };
};

/** For each kind of persistent storage, a function that creates an unused one and returns a node's options for it. */
export const storages = {
  disk: async (stage) => ({ transport: 'disk', disk: { path: folder(stage) } }),
  redis: redis(false),
  'redis with batches': redis(true),
  nats: nats(false),
  'nats with packs': nats(true),
};

/** A node that has not been started, with a port that it keeps when it restarts. */
export async function prepared(stage, config, options) {
  return stage.prepare({ ...config, http: { port: await freePort(), ...config.http } }, options);
}

/** Runs `sse-cluster import` with the configuration of `node`. */
export const importInto = (node, path, flags = [], options = {}) =>
  run(['import', path, '-c', node.file, ...flags], { deadline: 120_000, ...options });
