// Helpers for pages that read the subscription lists of a Mercure hub.
import { call } from './http.mjs';
import { legacyToken } from './mercure.mjs';
import { bearer } from './tokens.mjs';
import { until } from './wait.mjs';

/** In a page: keeps the names of those who are in the room, as the hub's list and updates tell them. */
export function watchRoom(hubPath) {
  const members = new Map();
  const note = ({ subscriber, active, payload }) => {
    if (active) members.set(subscriber, payload);
    else members.delete(subscriber);
    globalThis.names = [...members.values()].toSorted().join();
  };
  const query = new URLSearchParams({ match: 'room', match_urlpattern: `${hubPath}/subscriptions/exact/room/:id` });
  const events = new EventSource(`${hubPath}?${query}`);
  events.addEventListener('mercure', ({ data }) => note(JSON.parse(data)));
  events.onopen = async () => {
    const list = await fetch(`${hubPath}/subscriptions/exact/room`);
    (await list.json()).subscriptions.forEach(note);
  };
}

/**
 * Delays the page's requests for a subscription list until every node has at least `count` entries in that list.
 * Nodes wait at most 200 ms for each other's lists, and a browser on the same machine can stall a node for longer.
 */
export async function delayListsUntilReplicated(page, nodes, count) {
  const headers = bearer(legacyToken([], ['*']));
  await page.exposeFunction('waitForReplication', async (path) => {
    for (const node of nodes) {
      const listed = async () => (await call(node, 'GET', path, { headers })).json().subscriptions.length;
      await until(`${path} is replicated`, async () => (await listed()) >= count);
    }
  });
  await page.evaluate(() => {
    const send = fetch;
    globalThis.fetch = async (url, init) => {
      const { pathname } = new URL(url, globalThis.location.href);
      if (pathname.includes('/subscriptions/')) await globalThis.waitForReplication(pathname);
      return send(url, init);
    };
  });
}
