import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { Client } from 'sse-cluster/server';

const room = 'chat/lobby';
const events = new Client('http://127.0.0.1:3000/sse', { secret: process.env.JWT_SECRET, claims: { aud: 'events' } });
const banned = new Set(existsSync('bans.json') ? JSON.parse(readFileSync('bans.json', 'utf8')) : []);

/**
 * Names have only letters, so no user can be `sse-cluster:backend`.
 * @param {string} name
 */
const isName = (name) => /^[a-z]{1,20}$/.test(name);

/**
 * @param {import('node:http').IncomingMessage} request
 * @returns {Promise<[status: number, body: string, type?: string]>}
 */
async function handle({ method, url = '' }) {
  const [path, search] = url.split('?');
  const route = `${method} ${path}`;
  if (route === 'GET /') return [200, readFileSync('index.html', 'utf8'), 'text/html'];
  if (route === 'GET /internal/bans') return [200, JSON.stringify([...banned]), 'application/json'];

  // This demo believes the name in the URL. Read the user from your login session instead.
  const { user = '', member = '' } = Object.fromEntries(new URLSearchParams(search));
  if (!isName(user)) return [403, 'Choose a name of up to 20 lowercase letters.'];
  if (banned.has(user)) return [403, 'You are banned.'];

  if (route === 'GET /token') return [200, await events.token(user, { subscribe: room, publish: room, expires: 300 })];
  if (route === 'POST /ban') {
    if (user !== 'mod') return [403, 'Only the moderator can ban.'];
    if (!isName(member)) return [400, 'Expected the name of a member.'];
    writeFileSync('bans.json', JSON.stringify([...banned.add(member)]));
    await events.publish(room, `${member} was banned`, { event: 'notice', text: true });
    return [200, ''];
  }
  return [404, 'Not found.'];
}

createServer(async (request, response) => {
  try {
    const [status, body, type = 'text/plain'] = await handle(request);
    response.writeHead(status, { 'Content-Type': `${type}; charset=utf-8`, 'Cache-Control': 'no-store' }).end(body);
  } catch (error) {
    console.error(error);
    response.writeHead(500).end('The request failed.');
  }
}).listen(3000, '127.0.0.10');
