// Channel deletion: no kind of subscription delivers a deleted event, and an event stays while one channel has it.
import { ndjson, text } from '../../http.mjs';
import { HttpPublisher, HttpStream } from '../clients.mjs';
import { duringRelayFailure, isOldRelease, mayBeLost, mayBeReordered, spansNewEpoch } from '../excuses.mjs';
import { eventually, now, request } from '../world.mjs';

/**
 * Publishes to the channels `a`, `b` and `kept` of a new account, deletes the first two, and publishes to `b` again.
 * Requests are not retried. Some accounts use only one node, because the relay keeps that order even during failures.
 */
async function publishAndDelete(world, history, number) {
  const [a, b, kept] = ['a', 'b', 'kept'].map((name) => `account/${number}/${name}`);
  const lines = [
    { channel: a, text: `single ${number}` },
    { channels: [a, b], text: `several ${number}` },
    { channels: [a, kept], text: `kept ${number}` },
  ];
  const changesNodes = Boolean(world.balancer) || (number % 2 === 1 && !world.timeline.released);
  const account = { number, channels: [a, b, kept], changesNodes, began: now() };
  let index = number;
  const send = (...args) => request(world.endpoint(changesNodes ? index++ : index), ...args);
  const body = lines.map((line) => JSON.stringify(line)).join('\n');
  const published = await send('POST', '/publish', { body, headers: ndjson });
  if (published.status !== 200 || !published.json().results.every(({ id }) => id)) return;
  for (const channel of [a, b]) {
    if ((await send('DELETE', `/channel/${encodeURIComponent(channel)}`)).status !== 204) return;
  }
  const { status } = await send('POST', `/publish/${b}`, { body: `new ${number}`, headers: text });
  history.deleted.push({ ...account, isReused: status === 200, ended: now() });
}

/** Whether the requests of `account` must have taken effect in order. */
export const isDue = (timeline, account) =>
  !mayBeLost(timeline, account) && !(account.changesNodes && mayBeReordered(timeline, account));

const mayBeBehindGap = (timeline, account) =>
  spansNewEpoch(timeline, { began: account.began }) || duringRelayFailure(timeline, account);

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
    world.every(world.plan.defaults ? 700 : 1500, (number) => publishAndDelete(world, history, number));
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

  orderedOperations: ({ deleted }) => deleted.filter(({ changesNodes }) => changesNodes),

  *check({ deleted, readings }, timeline) {
    const due = deleted.filter((account) => isDue(timeline, account));
    for (const { node, by, events, gaps, complete } of readings) {
      const reader = `a reader on ${node} (by ${by})`;
      if (!complete) yield ['unreadable', `${reader} did not receive the newest event`];
      // A 0.2.0 node delivers a deleted event of several channels to pattern readers of NATS and Redis.
      const isKnownBug =
        isOldRelease(timeline, node) && by !== 'names' && ['nats', 'redis'].includes(timeline.transport);
      const forbidden = due.flatMap(({ number }) => [`single ${number}`, ...(isKnownBug ? [] : [`several ${number}`])]);
      const delivered = forbidden.find((data) => events.includes(data));
      if (delivered) yield ['deleted event delivered', `${reader} received "${delivered}"`];
      const retained = due.filter((account) => gaps === 0 || !mayBeBehindGap(timeline, account));
      const required = retained.flatMap(({ number, isReused }) => [
        `kept ${number}`,
        ...(isReused ? [`new ${number}`] : []),
      ]);
      const missing = required.find((data) => !events.includes(data));
      if (missing && complete && by === 'a pattern' && !timeline.evicts) {
        yield ['too much deleted', `${reader} did not receive "${missing}"`];
      }
    }
  },
};
