// Two tenants of one node, who sign in by JSON Web Tokens.
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { call, text } from './http.mjs';
import { Signer } from './jwks.mjs';
import { merge } from './node.mjs';
import { bearer } from './tokens.mjs';

export const secret = 'a secret that both tenants of these tests are signed with';
const signer = await Signer.make('HS256', undefined, { secret });

// Some tokens are created once for a whole test file, whose time limit is 100 minutes with ThreadSanitizer.
export const tokenOf = (claims) => signer.token(claims, 2 * 3600);
/** The headers of a user who has these rights. */
export const user = async (sub, sse) => bearer(await tokenOf({ sub, sse }));
const tenant = (name) => user(name, { publish: [`${name}/*`], subscribe: [`${name}/*`], admin: [`${name}/*`] });
/** Ann has all rights below `ann/`, and Bob below `bob/`. */
export const [ann, bob, operator] = await Promise.all([tenant('ann'), tenant('bob'), user('op', { admin: ['*'] })]);

/** A node for them, which also serves Durable Streams. */
export const tenantNode = (stage, config = {}, options = {}) =>
  stage.node(merge({ auth: ['jwt'], jwt: { secret }, protocol: ['durable'] }, config), options);

export const post = (node, who, path, body = 'x') => call(node, 'POST', path, { body, headers: { ...text, ...who } });

/** How often the node has counted that `limit` was reached. */
export async function reached(node, limit) {
  const { body } = await call(node, 'GET', '/metrics', { headers: operator });
  const row = body.split('\n').find((line) => line.startsWith(`sse_api_limited_total{limit="${limit}"}`));
  return Number(row.split(' ').at(-1));
}

/** The most memory that the node's process has had, in MiB. */
export function peakMemory(node) {
  const status = readFileSync(`/proc/${node.program.child.pid}/status`, 'utf8');
  return Number(status.match(/VmHWM:\s+(\d+)/)[1]) / 1024;
}

/** The results of `work(0)` to `work(count - 1)`, of which `width` run at a time. */
export async function many(count, work, width = 32) {
  const results = [];
  let next = 0;
  const worker = async () => {
    for (let n = next++; n < count; n = next++) results[n] = await work(n);
  };
  await Promise.all(Array.from({ length: width }, worker));
  return results;
}

/** The line of an event for 100 new channels, whose names are long and begin with `folder`. */
export function longNames(folder, data) {
  const randomOf = (n) => createHash('shake256', { outputLength: 120 }).update(`${data} ${n}`).digest('hex');
  return JSON.stringify({ channels: Array.from({ length: 100 }, (_, n) => `${folder}/${randomOf(n)}`), data });
}

/** The query of 40 patterns, each of which takes long to find that such a name does not fit. */
export const slowPatterns = (folder) =>
  Array.from({ length: 40 }, (_, n) => `match_urlpattern=${folder}/(.*[0-7].{200}x${n})`).join('&');
