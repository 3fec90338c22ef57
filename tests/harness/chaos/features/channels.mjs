// Plain channels and patterns: each reader receives every acknowledged event or a gap, and new events reach everyone.
import { subscribe } from '../../../../clients/js/src/index.mjs';
import { checkDelivery } from '../../delivery_checker.mjs';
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

/** The findings of the delivery checker that no fault justifies, and the names under which they are reported. */
const violations = {
  lost: 'lost without a gap',
  lateGap: 'lost without a gap',
  duplicate: 'order',
  outOfOrder: 'order',
  unpublished: 'never published',
};

/** With an event log, the events of a channel arrive once and in order between two gaps. The relay has no such order. */
function* checkEvents({ name, received }, writes, timeline) {
  const hasLog = timeline.transport !== 'relay';
  const published = writes.map((write) => ({
    ...write,
    key: write.data,
    sequence: hasLog ? write.channel : undefined,
    beganAt: write.began,
    // Publishers retry, so the first attempt may have stored the event long before its acknowledgment.
    storedAt: write.began,
  }));
  const entries = received.map(({ data, ...entry }) => ({ key: data, ...entry }));
  const findings = checkDelivery(published, entries, {
    mayBeMissing: (write) => write.afterRecovery || mayBeLostSilently(timeline, write),
    mayRepeat: (write) => !hasLog || !write.acknowledged || mayBeLost(timeline, write),
    startsReplay: ({ gap }) => Boolean(gap),
  });
  for (const { kind, detail } of findings) {
    if (kind in violations) yield [violations[kind], `${name}: ${kind}: ${detail}`];
  }
}

/** With an event log, only eviction or a fault that destroys writes may cause a gap. */
function* checkGapCauses({ name, received }, { transport, evicts, losses }) {
  if (transport === 'relay' || evicts) return;
  for (const { gap, at } of received) {
    if (gap && !losses.some(({ from }) => from <= at)) yield ['needless gap', `${name} received ${gap}`];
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
    for (const reader of readers) {
      const { name, received } = reader;
      const seen = new Set(received.map(({ data }) => data));
      if (!writes.some(({ afterRecovery, data }) => afterRecovery && seen.has(data))) {
        yield ['no new events', `${name} has received no event that was published after the recovery`];
      }
      yield* checkEvents(reader, writes, timeline);
      yield* checkGapCauses(reader, timeline);
    }
  },
};
