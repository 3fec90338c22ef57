// Plain channels and patterns: each reader receives every acknowledged event or a gap, and new events reach everyone.
import { subscribe } from '../../../../clients/js/src/index.mjs';
import { HttpPublisher, HttpStream, JavaScriptSdk, PythonSdk } from '../clients.mjs';
import { mayBeLost, mayBeLostSilently } from '../excuses.mjs';
import { eventually, now, recorded } from '../world.mjs';

/** Each publisher has a channel of its own, and one request at a time. */
const publishers = { 'news/javascript': JavaScriptSdk, 'news/python': PythonSdk, 'news/http': HttpPublisher };
const names = Object.keys(publishers);
const pattern = 'news/*';

function publish(history, publisher, channel, more) {
  const write = { channel, data: `event ${history.writes.length}`, ...more };
  history.writes.push(write);
  return recorded(write, () => publisher.publish(channel, write.data));
}

/** Adds a reader to the history, and returns the function that records its events. */
function addReader(history, name) {
  const received = [];
  history.readers.push({ name, received });
  return ({ event, data }) => received.push(event === 'gap' ? { gap: data, at: now() } : { data, at: now() });
}

async function startReaders(world, history) {
  const pages = world.nodes.flatMap((node) =>
    Object.entries({ names, pattern: { match: pattern } }).map(([by, selection]) => {
      const record = addReader(history, `the page on ${node.name} (by ${by})`);
      const page = subscribe(selection, { node: node.url });
      page.onmessage = page.ongap = ({ type, data }) => record({ event: type, data });
      return page;
    }),
  );
  await eventually('the pages are open', () => pages.every((page) => page.readyState === 1));
  const first = await eventually('a publish succeeds', () => new HttpPublisher(world, 0).publish('start', 'start'));
  const lastEventId = first.json().id;
  for (const sdk of [new JavaScriptSdk(world, 1), new PythonSdk(world, 2)]) {
    const record = addReader(history, `the ${sdk.name} SDK`);
    // An SDK gives up if its first connection fails, which an early fault can cause.
    eventually('the SDK subscribes', () => sdk.subscribe(pattern, { match: true, lastEventId }, record), Infinity);
  }
  const path = `/subscribe?${names.map((name) => `channel=${name}`).join('&')}`;
  const record = addReader(history, 'the HTTP reader');
  const stream = new HttpStream(path, () => world.pick(world.nodes), record, lastEventId);
  world.every(2000, async () => stream.reconnect());
}

/** With an event log, the gap has to come before any later event of the channel. The relay has no such order. */
function isCoveredByGap(write, received, writesByData, { transport }) {
  for (const { gap, data, at } of received) {
    if (gap && at >= write.began) return true;
    const other = writesByData.get(data);
    if (transport !== 'relay' && other?.channel === write.channel && other.began > write.ended) return false;
  }
  return false;
}

/** With an event log, events arrive once and in order between two gaps, and each gap has a cause. */
function* checkOrder({ name, received }, writesByData, timeline) {
  const newest = new Map();
  for (const { gap, data, at } of received) {
    if (gap) newest.clear();
    if (gap && !timeline.evicts && !timeline.losses.some(({ from }) => from <= at)) {
      yield ['needless gap', `${name} received ${gap}`];
    }
    const write = writesByData.get(data);
    if (!write?.acknowledged || mayBeLost(timeline, write)) continue;
    const previous = newest.get(write.channel);
    if (previous?.began >= write.began) yield ['order', `${name} received ${data} after ${previous.data}`];
    newest.set(write.channel, write);
  }
}

export const channels = {
  name: 'channels',

  async start(world) {
    const history = { writes: [], readers: [] };
    await startReaders(world, history);
    for (const [channel, Publisher] of Object.entries(publishers)) {
      world.every(500, (number) => publish(history, new Publisher(world, number >> 2), channel), 1);
    }
    return history;
  },

  async observe(world, history) {
    await publish(history, new JavaScriptSdk(world, history.writes.length), names[0], { afterRecovery: true });
  },

  *check({ writes, readers }, timeline) {
    const writesByData = new Map(writes.map((write) => [write.data, write]));
    const due = writes.filter((one) => one.acknowledged && !one.afterRecovery && !mayBeLostSilently(timeline, one));
    for (const reader of readers) {
      const { name, received } = reader;
      const seen = new Set(received.map(({ data }) => data));
      const isLost = (write) => !seen.has(write.data) && !isCoveredByGap(write, received, writesByData, timeline);
      const lost = due.filter(isLost);
      if (lost.length > 0) yield ['lost without a gap', `${name} lacks ${lost.length} events, first ${lost[0].data}`];
      if (!writes.some(({ afterRecovery, data }) => afterRecovery && seen.has(data))) {
        yield ['no new events', `${name} has received no event that was published after the recovery`];
      }
      if (timeline.transport !== 'relay') yield* checkOrder(reader, writesByData, timeline);
    }
  },
};
