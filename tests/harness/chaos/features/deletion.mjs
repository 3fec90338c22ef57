// Channel deletion: no kind of subscription delivers a deleted event, and an event stays while one channel has it.
import { ndjson } from '../../http.mjs';
import { HttpPublisher, HttpStream } from '../clients.mjs';
import { isReleased, mayBeLost } from '../excuses.mjs';
import { eventually, now, request } from '../world.mjs';

/**
 * Publishes to the channels `a`, `b` and `kept` of a new account, and deletes the first two. All requests go to one
 * node and are not retried, because the relay orders only the requests of one node.
 */
async function publishAndDelete(world, history, number) {
  const [a, b, kept] = ['a', 'b', 'kept'].map((name) => `account/${number}/${name}`);
  const lines = [
    { channel: a, text: `single ${number}` },
    { channels: [a, b], text: `several ${number}` },
    { channels: [a, kept], text: `kept ${number}` },
  ];
  const account = { number, channels: [a, b, kept], began: now() };
  const node = world.node(number);
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  const published = await request(node, 'POST', '/publish', { body, headers: ndjson });
  if (published.status !== 200 || !published.json().results.every(({ id }) => id)) return;
  for (const channel of [a, b]) {
    if ((await request(node, 'DELETE', `/channel/${encodeURIComponent(channel)}`)).status !== 204) return;
  }
  history.deleted.push({ ...account, ended: now() });
}

/** Reads everything that the node has, up to the event `marker`. */
async function readAll(node, query, marker) {
  const reading = { node: node.name, events: [], gaps: 0 };
  const onEvent = ({ event, data }) => (event === 'gap' ? (reading.gaps += 1) : reading.events.push(data));
  const stream = new HttpStream(`/subscribe?${query}`, () => node, onEvent);
  reading.complete = await eventually('the marker arrives', () => reading.events.includes(marker), 3000).catch(
    () => false,
  );
  stream.close();
  return reading;
}

export const deletion = {
  name: 'deletion',

  async start(world) {
    const history = { deleted: [], readings: [] };
    world.every(2000, (number) => publishAndDelete(world, history, number));
    return history;
  },

  async observe(world, history) {
    if (history.readings.length > 0 && [...deletion.check(history, world.timeline)].length === 0) return;
    const marker = `marker ${now()}`;
    await new HttpPublisher(world, 0).publish('account/marker', marker).catch(() => {});
    const channels = [...history.deleted.slice(-10).flatMap((account) => account.channels), 'account/marker'];
    const names = channels.map((channel) => `channel=${channel}`).join('&');
    const queries = {
      'a pattern': 'match=account/*&last_event_id=earliest',
      'a pattern with last': 'match=account/*&last=1000',
      names: `${names}&last_event_id=earliest`,
    };
    const read = (node) =>
      Object.entries(queries).map(async ([by, query]) => ({ by, ...(await readAll(node, query, marker)) }));
    history.readings = await Promise.all(world.nodes.flatMap(read));
  },

  *check({ deleted, readings }, timeline) {
    const due = deleted.filter((account) => !mayBeLost(timeline, account));
    for (const { node, by, events, gaps, complete } of readings) {
      const reader = `a reader on ${node} (by ${by})`;
      if (!complete) yield ['unreadable', `${reader} did not receive the newest event`];
      // The released node delivers a deleted event of several channels to pattern readers of NATS and Redis.
      const isKnownBug = isReleased(timeline, node) && by !== 'names' && ['nats', 'redis'].includes(timeline.transport);
      const forbidden = due.flatMap(({ number }) => [`single ${number}`, ...(isKnownBug ? [] : [`several ${number}`])]);
      const delivered = forbidden.find((data) => events.includes(data));
      if (delivered) yield ['deleted event delivered', `${reader} received "${delivered}"`];
      const missing = due.find(({ number }) => !events.includes(`kept ${number}`));
      if (missing && complete && gaps === 0 && by === 'a pattern' && !timeline.evicts) {
        yield ['too much deleted', `${reader} did not receive "kept ${missing.number}"`];
      }
    }
  },
};
