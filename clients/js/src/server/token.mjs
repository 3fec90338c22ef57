import { typeOf } from './arguments.mjs';
/** @import { TokenOptions } from './index.mjs' */

const kDefaultLifetime = 3600;
const kYear = 365 * 86_400;
const encoder = new TextEncoder();

/**
 * Returns the claims of a token. Throws a `TypeError` for an invalid user or lifetime.
 * @param {unknown} user
 * @param {TokenOptions} options
 */
export function claimsOf(user, { expires, expiresIn, claims, ...permissions }) {
  if (expires !== undefined && expiresIn !== undefined) {
    throw new TypeError('token: expected either expires or expiresIn, got both');
  }
  const lifetime = expiresIn === undefined ? lifetimeOf('expires', expires) : lifetimeOf('expiresIn', expiresIn);
  const sse = Object.fromEntries(Object.entries(permissions).map(([name, value]) => [name, [value ?? []].flat()]));
  return { ...claims, sub: identityOf(user), exp: Math.ceil(Date.now() / 1000 + lifetime), sse };
}

/**
 * Adds `iat` unless the claims have it, so that `jwt.deny_file` can tell old tokens from new ones. It is rounded down,
 * because some JWT libraries reject a token that was issued in the future.
 * @param {Record<string, unknown>} claims
 */
export function withIssueTime(claims) {
  return { ...claims, iat: claims.iat ?? Math.floor(Date.now() / 1000) };
}

/**
 * A value without a string form of its own would give many users one identity, such as `undefined`.
 * @param {any} user
 */
function identityOf(user) {
  const isObject = typeOf(user) === 'an object' && typeof user.toString === 'function';
  const isId = isObject || typeof user === 'string' || typeof user === 'bigint' || Number.isFinite(user);
  const identity = isId ? `${user}` : '';
  if (identity && !identity.startsWith('[object ')) return identity;
  const found = typeof user === 'string' || typeof user === 'number' ? `"${user}"` : typeOf(user);
  throw new TypeError(`token: expected the user's ID, such as user.id, as the first argument, got ${found}`);
}

/**
 * @param {string} name
 * @param {unknown} seconds
 */
function lifetimeOf(name, seconds = kDefaultLifetime) {
  const expected = `${name}: expected the token's lifetime as a number of seconds, such as 3600`;
  if (typeof seconds !== 'number') throw new TypeError(`${expected}, got ${typeOf(seconds)}`);
  if (!Number.isFinite(seconds)) throw new TypeError(`${expected}, got ${seconds}`);
  // Detect a timestamp that was passed as a lifetime. Only numbers near the current Unix time, in seconds or
  // milliseconds, are rejected, because a lifetime of 100 years can be intended.
  const isTimestamp = [seconds, seconds / 1000].some((time) => Math.abs(time - Date.now() / 1000) < 5 * kYear);
  if (isTimestamp) throw new TypeError(`${expected}, got the timestamp ${seconds}`);
  return seconds;
}

/**
 * Returns a JSON Web Token, signed with HS256.
 * @param {object} claims
 * @param {string} secret
 */
export async function signToken(claims, secret) {
  const parts = [{ alg: 'HS256', typ: 'JWT' }, claims].map((part) => base64url(encoder.encode(JSON.stringify(part))));
  const hmac = { name: 'HMAC', hash: 'SHA-256' };
  const key = await crypto.subtle.importKey('raw', encoder.encode(secret), hmac, false, ['sign']);
  const signature = await crypto.subtle.sign(hmac, key, encoder.encode(parts.join('.')));
  return [...parts, base64url(new Uint8Array(signature))].join('.');
}

/** @param {Uint8Array} bytes */
function base64url(bytes) {
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}
