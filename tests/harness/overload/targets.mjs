// How the child processes of an overload test address the nodes.
import { createSecureContext } from 'node:tls';

/** @typedef {{ name: string, address: string, port: number, tls: object }} Target Works with `requestTo` and `call`. */

export const MiB = 1 << 20;
export const sharedChannel = 'news';
export const privateChannel = (userId) => `user/${userId}`;

/**
 * All connections share one TLS context, because creating it costs more than a handshake. They use X25519, as browsers
 * do. Some builds of Node.js prefer P-384, which costs several times as much.
 * @param {{ nodes: { name: string, port: number }[], ca: string }} setup
 * @param {string} [token] Sent with every request.
 * @returns {Target[]}
 */
export function targetsOf({ nodes, ca }, token) {
  const tls = { secureContext: createSecureContext({ ca, ecdhCurve: 'X25519' }) };
  const credentials = token && { authorization: `Bearer ${token}` };
  return nodes.map(({ name, port }) => ({ name, address: '127.0.0.1', port, tls, credentials }));
}
