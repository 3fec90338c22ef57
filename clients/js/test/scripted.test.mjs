// Races that need an exact order of responses. The test plays the node, on the platform of the simulation.
import assert from 'node:assert/strict';
import test from 'node:test';
import { PageSubscription } from '../src/subscription.mjs';
import { PageValues } from '../src/values.mjs';
import { Clock } from './simulation/clock.mjs';
import { Page } from './simulation/page.mjs';

const head = { status: 200, headers: new Map([['Content-Type', 'text/event-stream']]) };
const idOf = (number) => `${number}-eeeeeee0`;
const opening = (number) => `id: ${idOf(number)}\n\n`;
const current = (number) => `: current ${idOf(number)}\n`;
const list = (...clients) => `: channel room\nevent: clients\ndata: ${JSON.stringify(clients)}\n\n`;
const joined = (number, client) =>
  `: channel room\n: identity ${idOf(number)}\nid: ${idOf(number)}\nevent: client-joined\ndata: ${client}\n\n`;

/** `requests` has the requests that the page has made and not aborted. */
function scriptedPage() {
  const clock = new Clock(1);
  const requests = [];
  const request = (url, method, token, receiver) => {
    const entry = { send: (text) => receiver.onText(text, head) };
    requests.push(entry);
    return () => requests.includes(entry) && requests.splice(requests.indexOf(entry), 1);
  };
  const page = new Page({ clock, network: { request }, locks: new Map(), channels: new Set(), names: 0 });
  return { clock, page, requests };
}

/** A page with a shared stream, and a second subscription that is catching up with a request of its own. */
async function pageThatCatchesUp() {
  const { clock, page, requests } = scriptedPage();
  new PageSubscription(page, 'room', { presence: true });
  await clock.run(100);
  requests[0].send(opening(1) + list() + current(1));
  const late = new PageSubscription(page, 'room', { presence: true, resume: false });
  await clock.run(100);
  assert.equal(requests.length, 2);
  return { clock, page, requests, late };
}

/** Returns each list of clients that the page has had, after the shared stream has sent a list that is out of date. */
async function listsAfterRace(ownOpening) {
  const { clock, page, requests, late } = await pageThatCatchesUp();
  const lists = [];
  late.onclients = ({ data }) => lists.push(JSON.parse(data));
  late.onclientjoined = ({ data }) => lists.push([...lists.at(-1), data]);
  // Another channel makes the leader open a new stream, which begins with a list.
  new PageSubscription(page, 'news', {});
  await clock.run(100);
  const [own, shared] = requests;
  shared.send(opening(1) + list() + current(1) + joined(2, 'ann'));
  own.send(ownOpening + list('ann') + current(2));
  return lists;
}

test('a presence list that is older than the position of a subscription is not applied', async () => {
  assert.deepEqual(await listsAfterRace(opening(2)), [['ann']]);
});

test('an older presence list from another relay node is followed by the joins that it lacks', async () => {
  assert.deepEqual((await listsAfterRace('id: 7-fffffff0\n\n')).at(-1), ['ann']);
});

const message = (number) => `: channel room\n: identity ${idOf(number)}\nid: ${idOf(number)}\ndata: ${number}\n\n`;
function hole(after, number) {
  const data = JSON.stringify({ channel: 'room', last_event_id: idOf(after), reason: 'peer-hole', oldest_id: null });
  return `id: ${idOf(number)}\nevent: gap\ndata: ${data}\n\n`;
}

/** Returns what a subscription receives if the shared stream reports a hole while its own stream sends `first`. */
async function eventsAroundSharedHole(first, second) {
  const { clock, requests, late } = await pageThatCatchesUp();
  const received = [];
  late.onmessage = ({ data }) => received.push(data);
  late.ongap = () => received.push('gap');
  const [shared, own] = requests;
  shared.send(hole(1, 5) + message(6));
  own.send(first);
  await clock.run(100);
  requests[0].send(opening(6) + current(6) + message(7));
  await clock.run(100);
  if (second) requests[1]?.send(second);
  return received;
}

test('a subscription that began after a hole does not receive its gap from the shared stream', async () => {
  assert.deepEqual(await eventsAroundSharedHole(opening(5) + message(6) + current(6)), ['6', '7']);
});

test('a subscription receives one gap for a hole that both of its streams report', async () => {
  const own = opening(1) + hole(1, 5) + message(6) + current(6);
  assert.deepEqual(await eventsAroundSharedHole(own), ['gap', '6', '7']);
});

test('a subscription that is ahead of the shared stream but has not passed the hole receives the gap', async () => {
  const rest = opening(2) + hole(2, 5) + message(6) + current(6);
  assert.deepEqual(await eventsAroundSharedHole(opening(1) + message(2) + current(2), rest), ['2', 'gap', '6', '7']);
});

test('a subscription receives a gap if the shared stream skips an event that the log has lost', async () => {
  const { clock, requests, late } = await pageThatCatchesUp();
  const received = [];
  late.onmessage = ({ data }) => received.push(data);
  late.ongap = () => received.push('gap');
  requests[1].send(opening(1) + message(2) + current(2));
  // The shared stream never had event 2, so its node hides the hole in the run.
  requests[0].send(message(6));
  await clock.run(100);
  requests[1]?.send(opening(2) + hole(2, 5) + message(6) + current(6));
  assert.deepEqual(received, ['2', 'gap', '6']);
});

test('a frozen page closes the request of a subscription that is catching up, and repeats it later', async () => {
  const { clock, page, requests, late } = await pageThatCatchesUp();
  page.freeze();
  assert.equal(requests.length, 0);
  page.wake();
  await clock.run(100);
  requests[0].send(opening(1) + list() + current(1));
  await clock.run(100);
  requests.at(-1).send(opening(1) + list() + current(1));
  assert.equal(late.readyState, 1);
});

test('a request that never gets a connection recommends HTTP/2', async () => {
  const { clock, page } = scriptedPage();
  const errors = [];
  new PageValues(page, ['a'], {}).onerror = ({ message }) => errors.push(message);
  new PageSubscription(page, 'a', {}).onerror = ({ message }) => errors.push(message);
  await clock.run(21_000);
  assert.equal(errors.filter((message) => /six connections.*HTTP\/2/.test(message)).length, 2);
});

/** Opens five tabs whose polls succeed, and returns how many streams of values they have requested. */
async function valueStreamsOfFiveTabs(node, statusText) {
  const clock = new Clock(1);
  const streams = new Set();
  const request = (url, method, token, receiver) => {
    const response = { status: 200, statusText, headers: new Map() };
    const body = JSON.stringify({ reset: true, values: {}, last_event_id: '1.0.1-eeeeeee0' });
    if (url.pathname === '/subscribe') streams.add(receiver);
    else clock.after(1, () => (receiver.onHead?.(response), receiver.onText(body), receiver.onEnd(response)));
    return () => streams.delete(receiver);
  };
  const browser = { clock, network: { request }, locks: new Map(), channels: new Set(), names: 0 };
  for (let tab = 0; tab < 5; tab += 1) new PageValues(new Page(browser), ['a'], { node });
  await clock.run(500);
  return streams.size;
}

test('only three tabs stream values over HTTP/1.1, and all of them over HTTP/2', async () => {
  assert.equal(await valueStreamsOfFiveTabs('https://node/', 'OK'), 3);
  assert.equal(await valueStreamsOfFiveTabs('http://node/', ''), 3);
  assert.equal(await valueStreamsOfFiveTabs('https://node/', ''), 5);
});
