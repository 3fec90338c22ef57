// The backend of board.html. Run these commands in two shells, and open http://localhost:8000 in several windows:
//   sse-cluster start --presence.channels people --http.cors.enabled true
//   node board.mjs
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const { NODE = 'http://localhost:8080', PORT = 8000 } = process.env;
const page = readFileSync(new URL('board.html', import.meta.url), 'utf8').replace('http://localhost:8080', NODE);
// Each list is a channel: `board` contains the items, and `item/0` contains the comments on the first item.
/** @type {Map<string, string[]>} */
const lists = new Map([['board', []]]);
/** @type {string | undefined} */
let lastEventId;
let queue = Promise.resolve();

/**
 * Updates the list and `lastEventId` together, so a page that loads both neither misses nor repeats an entry.
 * @param {string} channel
 * @param {string} text
 */
async function add(channel, text) {
  const published = await fetch(`${NODE}/publish/${channel}`, { method: 'POST', body: text });
  if (!published.ok) throw new Error(await published.text());
  lastEventId = (await published.json()).id;
  const list = lists.get(channel) ?? [];
  list.push(text);
  if (channel === 'board') lists.set(`item/${list.length - 1}`, []);
}

const server = createServer(async (request, response) => {
  const { pathname } = new URL(request.url ?? '/', 'http://localhost');
  if (pathname === '/') return response.writeHead(200, { 'Content-Type': 'text/html; charset=utf-8' }).end(page);
  const channel = pathname.slice(1);
  try {
    const text = Buffer.concat(await request.toArray()).toString();
    await (queue = queue.catch(() => {}).then(() => (text && lists.has(channel) ? add(channel, text) : undefined)));
    if (!lists.has(channel)) return response.writeHead(404).end();
    response.writeHead(200, { 'Content-Type': 'application/json', 'Cache-Control': 'no-store' });
    response.end(JSON.stringify({ texts: lists.get(channel), lastEventId }));
  } catch (error) {
    response.writeHead(502, { 'Content-Type': 'text/plain' }).end(/** @type {Error} */ (error).message);
  }
});
server.listen(Number(PORT), 'localhost', () => {
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  console.log(`http://localhost:${port}`);
});
