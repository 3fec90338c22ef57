// How long a message takes from one user to another in the chat room, while a third user floods it.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { publisher, subscribe } from '../../../clients/js/src/index.mjs';
import { ChatRoom, flood, lobby } from '../../harness/chat_room.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

/** Returns the median and the 90th percentile of the delay in milliseconds. Every sender stays within the burst. */
async function measure(room, reader) {
  const delays = [];
  for (const user of 'abcdefghij') {
    const { publish } = publisher({ node: room.url, token: await room.token(user) });
    for (let i = 0; i < 5; i++) {
      const began = performance.now();
      const { promise: arrival, resolve } = Promise.withResolvers();
      reader.onmessage = ({ data }) => JSON.parse(data).user === user && resolve(performance.now());
      await publish(lobby, { text: 'Hello' });
      delays.push(Math.round((await arrival) - began));
      await pause(50);
    }
  }
  delays.sort((a, b) => a - b);
  return { median: delays[delays.length / 2], p90: delays[delays.length * 0.9] };
}

scenario(
  'a user who floods the chat room delays the messages of others by less than 100 ms',
  async (stage) => {
    const room = await ChatRoom.start(stage);
    const reader = subscribe(lobby, { node: room.url, token: await room.token('anna') });
    stage.defer(() => reader.close());
    await once(reader, 'open');
    const quiet = await measure(room, reader);
    const { statuses, stop } = flood(stage, room, await room.token('bob'));
    const flooded = await measure(room, reader);
    await stop();
    const result = JSON.stringify({ quiet, flooded, requests: Object.values(statuses).flat().length });
    console.log(result);
    assert.ok(statuses.message.includes(429));
    assert.ok(flooded.p90 < quiet.p90 + 100, result);
    reader.close();
    await room.stop();
  },
  { seconds: 120 },
);
