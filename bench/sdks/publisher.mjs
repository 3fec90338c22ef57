// publisher.mjs http|sdk: the JavaScript publisher of ../publish_wait.mjs. Each line of its standard input is a job,
// for which it prints the publishes per second.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { createInterface } from 'node:readline';
import { Client } from '../../clients/js/src/server/index.mjs';

/** @typedef {{ url: string, waits: boolean, callers: number, seconds: number }} Job */
/** @typedef {(job: Job) => (channel: string) => Promise<unknown>} Connect Returns a function that publishes once. */

const data = 'x'.repeat(100);

/** @type {Connect} */
function withHttp({ url, waits }) {
  const options = { method: 'POST', headers: { 'content-type': 'text/plain' } };
  return async (channel) => {
    const sent = request(`${url}/publish/${channel}${waits ? '?wait=brief' : ''}`, options).end(data);
    const [response] = await once(sent, 'response');
    assert.equal(response.statusCode, 200);
    await once(response.resume(), 'end');
  };
}

/** @type {Connect} */
function withSdk({ url, waits }) {
  const client = new Client(url, { waitForPeers: waits, retryTimeout: 0 });
  return (channel) => client.publish(channel, data, { text: true });
}

/** @param {Job} job */
async function measure(job) {
  const publish = process.argv[2] === 'sdk' ? withSdk(job) : withHttp(job);
  const channels = Array.from({ length: job.callers }, (_, caller) => `c${caller}`);
  await Promise.all(channels.map(publish)); // opens the connections
  const began = performance.now();
  const elapsedSeconds = () => (performance.now() - began) / 1000;
  let count = 0;
  /** @param {string} channel */
  const keepPublishing = async (channel) => {
    while (elapsedSeconds() < job.seconds) {
      await publish(channel);
      count += 1;
    }
  };
  await Promise.all(channels.map(keepPublishing));
  return count / elapsedSeconds();
}

for await (const line of createInterface(process.stdin)) console.log(`${await measure(JSON.parse(line))}`);
