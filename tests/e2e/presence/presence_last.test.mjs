// `last=N` in a channel with presence.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, publish } from '../../harness/http.mjs';
import { as, changes, config, room, watching, watchingAs } from '../../harness/presence.mjs';
import { until } from '../../harness/wait.mjs';

const messages = ['1', '2', '3', '4', '5', '6'];
const brief = ({ event, data }) => (/^(client|gap)/.test(event ?? '') ? event : data);

const lastOfAll = async (node, count) =>
  (await call(node, 'GET', `/events?match=*&last=${count}`)).json().events.map(brief);

/** After each message, a visitor joins. */
async function chat(stage, node) {
  const host = await stage.subscribe(node, watchingAs('host'), { raw: true });
  await changes(host, 1);
  for (const message of messages) {
    await publish(node, `/publish/${room}`, { data: Number(message) });
    await stage.subscribe(node, as(`visitor-${message}`));
    await changes(host, 1);
  }
}

async function assertReplay(stage, node) {
  const expected = ['clients', ...messages.slice(-4)];
  const poll = async (query) =>
    (await call(node, 'GET', `/events?${query}&presence=true&last=4`)).json().events.map(brief);
  assert.deepEqual(await poll(`channel=${room}`), expected);
  assert.deepEqual(await poll(`channel=${room}&match=*`), expected);
  for (const count of [1, 5, 6, 7, 100]) assert.deepEqual(await lastOfAll(node, count), messages.slice(-count));
  const reader = await stage.subscribe(node, `${watching}&last=4`, { raw: true });
  for (const event of expected) assert.equal(brief(await reader.next()), event);
  await stage.subscribe(node, as('newcomer'));
  await until('a new join', () =>
    reader.events.some(({ event, data }) => event === 'client-joined' && /newcomer/.test(data)),
  );
  assert.doesNotMatch(JSON.stringify(reader.events.filter(({ event }) => event !== 'clients')), /visitor|"gap"/);
}

onEachTransport(
  'last=N neither counts nor replays old joins',
  async (stage, [node]) => {
    await chat(stage, node);
    await assertReplay(stage, node);
  },
  { config, size: 1, where: { persistent: false } },
);

onEachTransport(
  'last=N skips old joins when the messages are read from the event log',
  async (stage, [node]) => {
    await chat(stage, node);
    const inMemory = async () => (await call(node, 'GET', `/channels/${room}`)).json().events;
    await until('the messages have left memory', async () => (await inMemory()) <= 2);
    await assertReplay(stage, node);

    // Ten times as many joins as requested messages now follow the last message.
    const host = await stage.subscribe(node, watchingAs('second-host'), { raw: true });
    for (let index = 0; index < 40; index++) {
      await stage.subscribe(node, as(`crowd-${index}`));
      await changes(host, 1);
    }
    assert.deepEqual(await lastOfAll(node, 4), messages.slice(-4));
  },
  {
    config: { ...config, history: { max_events: 1 }, stream: { backlog_events: 1 } },
    size: 1,
    where: { persistent: true },
  },
);
