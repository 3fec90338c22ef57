// Streams that maintain a list of clients from presence events, as a page does.
import { isDeepStrictEqual } from 'node:util';
import { agree, as, shownAfter, watchingAs } from './presence.mjs';
import { until } from './wait.mjs';

/** Waits until the list on `page` has exactly these clients. */
export const shows = (page, clients, ms) =>
  until(`the page shows ${clients}`, () => isDeepStrictEqual(shownAfter(page.events), clients.toSorted()), ms);

/**
 * Opens a page on the first node, lets clients join and leave on the last one, and resumes a second page there from
 * before those changes. Returns both pages once they show all clients.
 */
export async function openAndResumePages(stage, nodes) {
  const other = nodes.at(-1);
  const page = await stage.subscribe(nodes[0], watchingAs('page'));
  const named = (name) => page.events.filter(({ event }) => event === name);
  await shows(page, ['page']);
  const { id } = await until('the page has joined', () => named('client-joined')[0]);

  const joining = ['quote"d', 'user0', 'user1', 'user2', 'user3', 'user4'];
  await Promise.all(joining.map((name) => stage.subscribe(other, as(encodeURIComponent(name)))));
  (await stage.subscribe(other, '/subscribe/room%2F1')).close();
  await until('the guest has left', () => named('client-left').length === 1);
  await agree(nodes, ['page', ...joining]);

  const pages = [page, await stage.subscribe(other, watchingAs('back'), { lastEventId: id })];
  const clients = ['page', ...joining, 'back'];
  for (const each of pages) await shows(each, clients);
  return { pages, clients };
}
