// backend.mjs URL RUNS: a busy backend with one client, for connection_scenes.mjs. Until its standard input ends, it
// writes RUNS runs, publishes numbers to `news`, and subscribes to them. It then prints a report as JSON.
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../js/src/server/index.mjs';

const [url, runCount] = process.argv.slice(2);
const intervalMs = 250;
// Long timeouts, so that a busy machine cannot make a call fail.
const client = new Client(url, { patience: 120 });
const writerTimeout = 120;

let isOver = false;
process.stdin.on('end', () => (isOver = true)).resume();

async function writeRun(channel) {
  let text = '';
  async function* words() {
    for (let n = 0; !isOver; n += 1) {
      text += `${n} `;
      yield `${n} `;
      await sleep(intervalMs);
    }
  }
  const error = await client.write(channel, words(), { writerTimeout }).then(() => undefined, String);
  return { channel, text, error };
}

async function publishNumbers() {
  let count = 0;
  for (; !isOver; count += 1) {
    await client.publish('news', count);
    await sleep(intervalMs);
  }
  await client.publish('news', 'last');
  return count;
}

async function receiveNumbers() {
  const numbers = [];
  for await (const { data } of client.subscribe('news', { lastEventId: 'earliest' })) {
    if (data === '"last"') return numbers;
    numbers.push(Number(data));
  }
}

// The application's own request also leaves a connection in the runtime's pool, which the SDK might reuse.
const protocol = await (await fetch(`${url}/readyz`)).text();
const writers = Array.from({ length: Number(runCount) }, (_, n) => writeRun(`run/${n}`));
const [published, received, ...runs] = await Promise.all([publishNumbers(), receiveNumbers(), ...writers]);
process.stdout.write(JSON.stringify({ protocol, published, received, runs }), () => process.exit());
