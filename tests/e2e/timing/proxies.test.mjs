// How much later than on a direct stream an event arrives through each proxy of docs/proxies.md.
import assert from 'node:assert/strict';
import { documented } from '../../harness/documented.mjs';
import { missing, missingOf } from '../../harness/fronts.mjs';
import { agentFor, requestTo, stream as accept, text } from '../../harness/http.mjs';
import { connect, subscribe } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** When each event of `stream` arrived. One event is one chunk, as the next comes later. */
function arrivals(stream) {
  const times = [];
  stream.on('data', (chunk) => `${chunk}`.includes('data: x') && times.push(performance.now()));
  return times;
}

/** The same of a new stream of HTTP/1.1. */
function streamOf(stage, where) {
  return new Promise((done, fail) => {
    const request = requestTo(where, { path: '/subscribe/c', agent: false, headers: accept });
    stage.defer(() => request.destroy());
    request.on('error', fail).on('response', (response) => done(arrivals(response.on('error', () => {}))));
    request.end();
  });
}

function post(where, agent) {
  return new Promise((done, fail) => {
    const request = requestTo(where, { method: 'POST', path: '/publish/c', agent, headers: text });
    request.on('error', fail).on('response', (response) => response.on('end', done).resume());
    request.end('x');
  });
}

/** The median and the worst of `times`, in ms. */
const summary = (times) => {
  const sorted = [...times].sort((a, b) => a - b);
  return { median: sorted[Math.floor(sorted.length / 2)], worst: sorted.at(-1) };
};
const shown = ({ median, worst }) => `median ${median.toFixed(2)} ms, worst ${worst.toFixed(2)} ms`;

/**
 * Publishes `count` events with pauses. The median of how much later each arrived through `name` than on a direct
 * stream, which a busy machine delays as well, by kind of connection.
 */
async function added(stage, name, count, changes) {
  const node = await stage.node();
  const front = await documented(stage, name, [node], changes);
  const direct = await streamOf(stage, node);
  const ways = {
    'HTTP/1.1': await streamOf(stage, front.plain),
    'HTTP/1.1 with TLS': await streamOf(stage, front),
    'HTTP/2': arrivals((await subscribe(await connect(stage, front), '/subscribe/c')).stream),
  };
  const agent = agentFor(node);
  stage.defer(() => agent.destroy());
  const begun = [];
  while (begun.length < count) {
    begun.push(performance.now());
    await post(node, agent);
    const all = [direct, ...Object.values(ways)];
    await until('the event is everywhere', () => all.every((times) => times.length >= begun.length));
    await pause(20); // events that follow each other at once would push each other through
  }
  const since = (times, from) => summary(times.map((time, i) => time - from[i]));
  const alone = since(direct, begun);
  console.log(`direct: ${shown(alone)}`);
  return Object.fromEntries(
    Object.entries(ways).map(([way, times]) => {
      const [whole, more] = [since(times, begun), since(times, direct)];
      const ratio = (whole.median / alone.median).toFixed(2);
      console.log(`${name}, ${way}: ${shown(whole)}, ${ratio} times the direct median; added: ${shown(more)}`);
      return [way, more.median];
    }),
  );
}

const proxies = [
  ['nginx', missing],
  ['haproxy', missing],
];
for (const name of ['caddy', 'traefik', 'envoy']) proxies.push([name, missingOf(name)]);
for (const [name, skip] of proxies) {
  scenario(
    `${name} adds less than 20 ms to an event`,
    async (stage) => {
      const medians = await added(stage, name, 100);
      assert.ok(
        Object.values(medians).every((median) => median < 20),
        JSON.stringify(medians),
      );
    },
    { skip, seconds: 60 },
  );
}

scenario(
  'haproxy without http-no-delay delays each event on a port without TLS',
  async (stage) => {
    const medians = await added(stage, 'haproxy', 10, [['  option http-no-delay\n', '']]);
    assert.ok(medians['HTTP/1.1'] > 20, JSON.stringify(medians));
  },
  { skip: missing },
);
