const encoder = new TextEncoder();

/**
 * A JSON Web Token, signed by HS256.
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
