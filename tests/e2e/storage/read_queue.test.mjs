// Reads of the event log take turns between users, and are dropped when their clients disconnect.
import assert from 'node:assert/strict';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { describe } from 'node:test';
import { startCluster } from '../../harness/cluster.mjs';
import { publishAll } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { transports } from '../../harness/transports.mjs';
import { headersOf, usersConfig } from '../../harness/users.mjs';
import { until } from '../../harness/wait.mjs';

/** The throttled log serves 160 reads per second, also during the second that a node needs to notice a closed poll. */
const requests = 800;

/** Starts a node that has only the newest of three events in memory. */
async function start(stage, config) {
  const setup = { size: 1, proxied: true, config: { ...config, history: { max_events: 1 } } };
  const {
    nodes: [node],
    proxies: [proxy],
  } = await startCluster(stage, transports.redisBatches, setup);
  if (config.auth) node.credentials = await headersOf('operator');
  const [first] = await publishAll(node, '/publish/news', [1, 2, 3]);
  await until('events are evicted', async () => (await node.metric('sse_channel_events')) === 1);
  return { node, proxy, first };
}

function send(stage, node, path, headers = {}) {
  const lines = Object.entries({ host: 'localhost', ...headers }).map(([name, value]) => `${name}: ${value}\r\n`);
  const socket = net.connect(node.port, '127.0.0.1').on('error', () => {});
  stage.defer(() => socket.destroy());
  socket.write(`GET ${path} HTTP/1.1\r\n${lines.join('')}\r\n`);
  return socket;
}

const authenticated = { config: usersConfig, ann: await headersOf('ann'), bob: await headersOf('bob') };
const anonymous = {
  config: { http: { trusted_proxies: ['127.0.0.1'] } },
  ann: { 'x-forwarded-for': '192.0.2.1' },
  bob: { 'x-forwarded-for': '192.0.2.2' },
};

// One case at a time, because each must finish within the five seconds for which a read may wait.
describe('the read queue', () => {
  for (const [name, path, { config, ann, bob }] of [
    ['streams', '/subscribe/news?last_event_id=ID', authenticated],
    ['anonymous streams', '/subscribe/news?last_event_id=ID', anonymous],
    ['streams with last=N', '/subscribe/news?last=3', authenticated],
    ['polls', '/events?channel=news&last_event_id=ID', authenticated],
    ['long polls', '/events?channel=news&last_event_id=ID&wait=60s', authenticated],
    ['polls with last=N', '/events?channel=news&last=3', authenticated],
  ]) {
    scenario(
      `Ann overtakes Bob's ${name}, whose reads are dropped when he disconnects`,
      async (stage) => {
        const { node, proxy, first } = await start(stage, config);
        const reads = () => node.metric('sse_log_pages_total');
        proxy.throttle(() => 100);
        const sockets = Array.from({ length: requests }, () =>
          send(stage, node, path.replace('ID', first), bob).resume(),
        );
        await until(
          'the requests have arrived',
          async () => (await node.metric('sse_server_requests_total')) > requests,
        );

        const reader = await stage.subscribe(node, '/subscribe/news', { lastEventId: first, headers: ann });
        assert.deepEqual(await reader.take(2, 40_000), ['2', '3']);
        assert.ok((await reads()) < requests * 0.75, "Ann has waited behind Bob's reads");
        assert.ok((await node.status()).delays.queued_reads > 0);

        for (const socket of sockets) socket.destroy();
        await until('the queue is empty', async () => (await node.metric('sse_log_queue_length')) === 0);
        assert.ok((await node.metric('sse_log_queue_dropped_total{queue="reads",reason="closed"}')) > requests / 4);
        assert.equal(await node.metric('sse_log_pages_failed_total'), 0);
      },
      { seconds: 60 },
    );
  }
});

scenario('a poll still reads the log for a client that has closed only its sending side', async (stage) => {
  const { node } = await start(stage, {});
  const response = await text(send(stage, node, '/events?channel=news&last=3').end());
  assert.match(response, /^HTTP\/1.1 200.*"data":"1".*"data":"3"/s);
});
