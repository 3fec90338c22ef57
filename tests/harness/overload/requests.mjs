// Requests for the backend and the extra loads, which record failures instead of throwing them.
import { requestTo } from '../http.mjs';
import { alarm } from '../wait.mjs';

const timeoutMs = 30_000;

/**
 * Sends one request without retries, on a new connection unless `agent` is given.
 * @param {import('./targets.mjs').Target} target
 * @returns {Promise<{ status: number, body: string }>} After a network error, `status` is 0 and `body` describes it.
 */
export function send(target, method, path, { headers, body, agent = false } = {}) {
  return new Promise((resolve) => {
    const fail = (error) => resolve({ status: 0, body: error.message });
    const request = requestTo(target, { method, path, headers, agent }).on('error', fail);
    const disarm = alarm(() => request.destroy(new Error('timeout')), timeoutMs);
    request.on('close', disarm).on('response', (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk) => (text += chunk));
      response.on('error', fail).on('end', () => resolve({ status: response.statusCode, body: text }));
    });
    request.end(body);
  });
}

/**
 * Sends a GET request on a new connection, and does not read the body of its response.
 * @returns {Promise<import('node:http').IncomingMessage | undefined>} Undefined after a network error.
 */
export function getWithoutReading(target, path) {
  return new Promise((resolve) => {
    const request = requestTo(target, { path, agent: false, headers: { connection: 'keep-alive' } });
    request.on('error', () => resolve(undefined));
    request.on('response', (response) => resolve(response.on('error', () => {})));
    request.end();
  });
}
