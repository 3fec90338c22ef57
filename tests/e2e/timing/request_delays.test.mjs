// How long one client's request delays the publishes of another client on the same event loop.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { range } from '../../harness/disk.mjs';
import { call, ndjson, requestTo, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { longNames, slowPatterns } from '../../harness/tenants.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** The limit for a request whose work is divided into time slices. */
const slicedLimitMs = 100;
/**
 * These requests have a step that is not divided, so their delay depends on the speed of the machine. Their limit is a
 * multiple of the baseline: the time that the same node takes to accept a batch of 20,000 events.
 */
const limitsInBaselines = {
  'a batch of 1 MiB': 2,
  'an append of 4 MiB': 2,
  'an append of 4 MiB of line breaks': 2,
  'a deletion': 2,
  'an event for 100 long names, among 40 slow patterns': 5,
  'the names of that event, for a reader of slow patterns': 5,
  'reading them as events': 5,
};
/** Slower batches must not raise those limits without bound. */
const maxBaselineMs = 150;

/** A publisher on a thread of its own, so that the test's own work does not count as a delay. */
const publisher = `
  const { parentPort, workerData: port } = require('node:worker_threads');
  const http = require('node:http');
  const { once } = require('node:events');
  const { scheduler } = require('node:timers/promises');
  const options = { port, host: '127.0.0.1', method: 'POST', path: '/publish/other' };
  let longest = 0;
  let wanted = false;
  parentPort.on('message', () => (wanted = true));
  (async () => {
    for (;;) {
      const began = performance.now();
      const [answer] = await once(http.request(options).end('{"data":1}'), 'response');
      await answer.toArray();
      if (answer.statusCode !== 200) throw new Error('a publish returned ' + answer.statusCode);
      longest = Math.max(longest, performance.now() - began);
      // Reporting only between publishes ensures that one that is still waiting is not missed.
      if (wanted) {
        parentPort.postMessage(longest);
        [longest, wanted] = [0, false];
      }
      await scheduler.wait(2);
    }
  })();`;

const linesOf = (count, channelOf) =>
  Array.from({ length: count }, (_, n) => `{"channel":"${channelOf(n)}","data":1}\n`).join('');
const queryOf = (count, each) => Array.from({ length: count }, (_, n) => each(n)).join('&');
const median = (values) => values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
const [longName] = JSON.parse(longNames('/s', 1)).channels;
const patient = { timeout: 60_000 };
const publishBatch = (node, body) => call(node, 'POST', '/publish', { body, headers: ndjson, ...patient });

/** Publishes a million events. Returns the median duration of a batch in ms. */
async function fill(node) {
  const durations = [];
  for (let i = 0; i < 45; i += 1) {
    const body = linesOf(20_000, (n) => `c${(i % 5) * 20_000 + n}/x${n % 500}`);
    const began = performance.now();
    await publishBatch(node, body);
    durations.push(performance.now() - began);
  }
  const oneChannel = linesOf(20_000, () => 'big');
  for (let i = 0; i < 5; i += 1) await publishBatch(node, oneChannel);
  await until('a million', async () => (await node.metric('sse_channel_events')) >= 1_000_000);
  return median(durations);
}

/** The expensive requests by name. Their order matters, because some read what an earlier one has published. */
function requestsTo(stage, node) {
  const batch = (body) => publishBatch(node, body);
  const poll = (query) => call(node, 'GET', `/events?${query}`, patient);
  const urlPattern = (n) => `match_urlpattern=${encodeURIComponent(`http://h/:a/x${n}`)}`;
  return {
    '255 patterns that begin with *': () => poll(queryOf(255, (n) => `match=*/x${n}`)),
    '255 patterns that all match': () => poll(queryOf(255, (n) => `match=c${n}*`)),
    '255 templates': () => poll(queryOf(255, (n) => `match_template=%7Ba%7D/x${n}`)),
    '255 URL patterns': () => poll(queryOf(255, urlPattern)),
    'the pattern *': () => poll('match=*&last_event_id=earliest'),
    'the last 100,000': () => poll('channel=big&last=100000'),
    'an unknown id': () => poll(`${queryOf(254, (n) => `channel=c${n}/x${n}`)}&channel=big&last_event_id=none`),
    'the list of channels': () => call(node, 'GET', '/channels', patient),
    'the status': () => call(node, 'GET', '/status', patient),
    'a batch of 1 MiB': () => batch(linesOf(30_000, (n) => `n${n}`)),
    'a batch for 12,800 channels, among 255 patterns': async () => {
      await stage.subscribe(node, `/subscribe?${queryOf(255, (n) => `match=m*x${n}*y`)}`);
      const lineOf = (n) => JSON.stringify({ channels: range(1, 100).map((each) => `m${n}/${each}`), data: 1 });
      return batch(range(1, 128).map(lineOf).join('\n'));
    },
    'an event for 100 long names, among 255 URL patterns': async () => {
      await stage.subscribe(node, `/subscribe?${queryOf(255, (n) => `match_urlpattern=/r/:a/x${n}`)}`);
      return batch(longNames('/r', 1));
    },
    'an event for 100 long names, among 40 slow patterns': async () => {
      await stage.subscribe(node, `/subscribe?${slowPatterns('/s')}`);
      return batch(longNames('/s', 1));
    },
    'the names of that event, for a reader of slow patterns': () =>
      poll(`${slowPatterns('/s')}&channel=${longName}&names=true&last_event_id=earliest`),
    'slow patterns that search 100 long names': () => poll(slowPatterns('/r')),
    'a body of 500,000 lines': () =>
      call(node, 'PUT', '/publish/run', { body: '1\n'.repeat(500_000), headers: ndjson, ...patient }),
    'an append of 4 MiB': () =>
      call(node, 'PUT', '/v1/stream/s', {
        body: `[${'1,'.repeat(2_000_000)}1]`,
        headers: { 'content-type': 'application/json' },
      }),
    'an append of 4 MiB of line breaks': () =>
      call(node, 'PUT', '/v1/stream/t', { body: '\n'.repeat(4 << 20), headers: text }),
    'reading them as events': async () => {
      const [answer] = await once(requestTo(node, { path: '/v1/stream/t?offset=-1&live=sse' }).end(), 'response');
      await once(answer, 'data');
      answer.destroy();
      return { status: answer.statusCode };
    },
    'a deletion': () => call(node, 'DELETE', '/channel/big', patient),
  };
}

/** Sends each request to a new node. Returns the delay that each one caused, as a share of its limit. */
async function measure(stage) {
  const history = { budget: '2GiB', max_events: 100_000, max_bytes: '64MiB' };
  const node = await stage.node({ http: { threads: 1 }, history, protocol: ['durable'] });
  const batchMs = await fill(node);
  console.log(`note: a batch of 20,000 events takes ${Math.round(batchMs)} ms`);
  const baseline = Math.min(batchMs, maxBaselineMs);

  const worker = new Worker(publisher, { eval: true, workerData: node.port });
  stage.defer(() => worker.terminate());
  const longest = async () => {
    worker.postMessage('');
    return (await once(worker, 'message'))[0];
  };

  const shares = {};
  for (const [name, send] of Object.entries(requestsTo(stage, node))) {
    await longest();
    const { status } = await send();
    await pause(200);
    const delay = await longest();
    const limit = name in limitsInBaselines ? limitsInBaselines[name] * baseline : slicedLimitMs;
    console.log(`note: ${name}: ${status}, the slowest publish took ${Math.round(delay)} of ${Math.round(limit)} ms`);
    assert.ok(status < 300 || status === 503, `${name}: ${status}`);
    shares[name] = delay / limit;
  }

  await worker.terminate();
  assert.equal((await node.stop()).code, 0);
  return shares;
}

scenario(
  "with a million events kept, no request delays another client's publish for long",
  async (stage) => {
    const rounds = [await measure(stage), await measure(stage), await measure(stage)];
    const tooSlow = Object.keys(rounds[0]).filter((name) => median(rounds.map((shares) => shares[name])) > 1);
    assert.deepEqual(tooSlow, []);
  },
  { seconds: 600 },
);
