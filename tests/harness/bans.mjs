// A node with `jwt.deny_file`, and tokens for its users.
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { call, text } from './http.mjs';
import { folder } from './jwks.mjs';
import { secret, signed } from './mercure.mjs';
import { merge } from './node.mjs';
import { bearer } from './tokens.mjs';

/**
 * Returns a token that may publish and subscribe on every channel.
 * @param {string | number} sub
 * @param {object} [claims]
 */
export const tokenOf = (sub, claims) => signed({ sub, sse: { publish: ['*'], subscribe: ['*'] }, ...claims });

/**
 * Returns the status of a publish with this token.
 * @param {{ port: number }} node
 * @param {string} token
 */
export async function publishStatus(node, token) {
  return (await call(node, 'POST', '/publish/news', { body: 'x', headers: { ...text, ...bearer(token) } })).status;
}

/**
 * Returns a configuration that uses this deny file. Anyone may read the node's status and metrics.
 * @param {string} path
 * @param {object} [more]
 */
export function denyConfig(path, more = {}) {
  return merge({ auth: ['jwt', 'open'], open: { admin: ['*'] }, jwt: { secret, deny_file: path } }, more);
}

export class DenyFile {
  /**
   * @param {import('./stage.mjs').Stage} stage
   * @param {unknown[]} [rows]
   */
  constructor(stage, rows = []) {
    this.path = join(folder(stage), 'deny.json');
    this.write(rows);
  }

  /**
   * Replaces the file atomically.
   * @param {unknown[]} rows
   */
  write(rows) {
    writeFileSync(`${this.path}.new`, JSON.stringify(rows));
    renameSync(`${this.path}.new`, this.path);
  }
}

/**
 * Returns rows with identities of the length of a UUID, and a time.
 * @param {number} count
 */
export function manyRows(count) {
  return Array.from({ length: count }, (_, i) => ({ sub: String(i).padStart(36, 'u'), issued_before: 4_000_000_000 }));
}
