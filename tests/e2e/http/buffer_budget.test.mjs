// Unfinished requests and unsent responses share one budget, whatever the protocol and the number of event loops.
import assert from 'node:assert/strict';
import net from 'node:net';
import { call, ndjson, publish, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { limitedCount } from '../../harness/memory_pressure.mjs';
import { isSanitizedBuild } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { many, peakMemory } from '../../harness/tenants.mjs';
import { until } from '../../harness/wait.mjs';

/**
 * This limit gives a budget of 32 MiB. Each test asks the node to buffer at least ten times as much. A sanitizer's own
 * memory would fill such a node, so it gets a higher limit, and with that the largest budget of 128 MiB.
 */
const limits = { memory: isSanitizedBuild ? '4GiB' : '256MiB' };
const budgetMiB = 32;
const clients = 400;
const large = Buffer.alloc(900_000, 'x');
const slow = { seconds: 90 };

/** Returns a function that checks how much the node has grown, with room for the allocator and the connections. */
function watchGrowth(node) {
  const before = peakMemory(node);
  return () => {
    const growth = Math.round(peakMemory(node) - before);
    assert.ok(isSanitizedBuild || growth <= 2.5 * budgetMiB, `the node grew by ${growth} MiB`);
  };
}

/** Sends `parts` on a new connection that does not read. */
function sendWithoutReading(stage, node, ...parts) {
  const socket = net.connect(node.port, node.address).on('error', () => {});
  stage.defer(() => socket.destroy());
  socket.once('readable', () => {});
  for (const part of parts) socket.write(part);
  return socket;
}

const untilDropped = (node, count) =>
  until(`${count} buffers are dropped`, async () => (await limitedCount(node, 'buffer dropped')) >= count, 60_000);

async function assertBudgetIsReturned(node, connections) {
  for (const connection of connections) connection.destroy();
  await until('nothing is buffered', async () => (await node.metric('sse_memory_buffered_bytes')) === 0, 20_000);
}

const unfinishedBodies = {
  'HTTP/1.1': (stage, node) => {
    const head = `POST /publish/c HTTP/1.1\r\nHost: h\r\nContent-Length: ${large.length + 1}\r\n\r\n`;
    return Array.from({ length: clients }, () => sendWithoutReading(stage, node, head, large));
  },
  'chunked HTTP/1.1': (stage, node) => {
    const head = `POST /publish HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n${large.length.toString(16)}\r\n`;
    return Array.from({ length: clients }, () => sendWithoutReading(stage, node, head, large));
  },
  'HTTP/2': (stage, node) =>
    many(clients / 2, async () => {
      const session = await connect(stage, node);
      for (let i = 0; i < 2; i++) {
        const upload = session.request({ ':method': 'POST', ':path': '/publish/c' });
        upload.on('error', () => {}).write(large);
      }
      return session;
    }),
};

for (const [protocol, open] of Object.entries(unfinishedBodies)) {
  const body = async (stage) => {
    const node = await stage.node({ limits });
    const assertGrowth = watchGrowth(node);
    const connections = await open(stage, node);
    await untilDropped(node, 20);
    await publish(node, '/publish/news', { data: 'a small publish does not wait' });
    assertGrowth();
    await assertBudgetIsReturned(node, connections);
    assert.equal((await call(node, 'POST', '/publish/c', { headers: text, body: large })).status, 200);
  };
  scenario(`unfinished bodies stay within the budget, with ${protocol}`, body, slow);
}

scenario(
  'a burst of large publishes that exceeds the budget is accepted in turns',
  async (stage) => {
    const node = await stage.node({ limits });
    const options = { headers: text, body: large, timeout: 30_000 };
    const sessions = await many(50, () => connect(stage, node));
    const responses = await Promise.all([
      ...sessions.map(() => call(node, 'POST', '/publish/c', options)),
      ...sessions.map((session) => request(session, 'POST', '/publish/c', options)),
    ]);
    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([200]));
    await assertBudgetIsReturned(node, sessions);
  },
  slow,
);

for (const threads of [1, 32]) {
  const body = async (stage) => {
    const node = await stage.node({ limits, http: { threads } });
    const start = (await call(node, 'GET', '/events?channel=c')).json().last_event_id;
    const line = `${JSON.stringify({ channel: 'c', data: 'x'.repeat(950) })}\n`;
    assert.equal((await call(node, 'POST', '/publish', { headers: ndjson, body: line.repeat(900) })).status, 200);
    const pathFrom = (position) => `/events?channel=c&last_event_id=${encodeURIComponent(position)}`;
    const assertGrowth = watchGrowth(node);
    const poll = `GET ${pathFrom(start)} HTTP/1.1\r\nHost: h\r\n\r\n`;
    const sockets = Array.from({ length: clients }, () => sendWithoutReading(stage, node, poll));
    await until('all polls are handled', () => sockets.every((one) => one.bytesRead > 0 || one.destroyed), 30_000);

    // Responses are shorter now, but a client that reads them still receives every event.
    let [position, received] = [start, 0];
    while (received < 900) {
      const response = (await call(node, 'GET', pathFrom(position))).json();
      assert.ok(response.events.length > 0 && response.events.every(({ event }) => event !== 'gap'));
      [position, received] = [response.last_event_id, received + response.events.length];
    }
    assert.equal(received, 900);
    assertGrowth();
    await assertBudgetIsReturned(node, sockets);
  };
  scenario(`polls that are not read stay within the budget, with http.threads ${threads}`, body, slow);
}

scenario(
  'readers of values that stop reading stay within the budget, with 32 event loops',
  async (stage) => {
    const node = await stage.node({ limits, http: { threads: 32 }, channels: [{ match: 'table/*', latest: true }] });
    for (let row = 0; row < 40; row++) await publish(node, `/publish/table/${row}`, { data: 'x'.repeat(200_000) });
    const assertGrowth = watchGrowth(node);
    const paths = ['/subscribe?match=table/*&latest=true', '/values?match=table/*'];
    const sockets = Array.from({ length: clients }, (_, i) =>
      sendWithoutReading(stage, node, `GET ${paths[i % 2]} HTTP/1.1\r\nHost: h\r\n\r\n`),
    );
    await until('all readers are served', () => sockets.every((one) => one.bytesRead > 0 || one.destroyed), 30_000);
    const reader = await stage.subscribe(node, paths[0]);
    await until('a reader that keeps up receives all values', () => reader.datas.length >= 40, 30_000);
    assertGrowth();
    await assertBudgetIsReturned(node, sockets);
  },
  slow,
);
