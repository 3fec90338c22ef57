// After a deploy, all users resume from the event log at once. The default limits must let every one of them catch up.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import { onEachTransport } from '../../harness/cluster.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { headersOf, usersConfig } from '../../harness/users.mjs';
import { pause } from '../../harness/wait.mjs';

const users = 12_000;
const streamsPerConnection = 100;

async function publishBatch(node, count, eventOf) {
  const body = Array.from({ length: count }, (_, i) => `${JSON.stringify(eventOf(i))}\n`).join('');
  const response = await call(node, 'POST', '/publish', { body, headers: ndjson, timeout: 60_000 });
  assert.equal(response.status, 200, response.body.slice(0, 300));
}

/** Reconnects like an EventSource until an event arrives. Returns the text of the last stream. */
async function resume(session, headers) {
  for (;;) {
    let text = '';
    for await (const chunk of session
      .request({ ...headers, accept: 'text/event-stream' })
      .iterator({ destroyOnReturn: false })) {
      text += chunk;
      if (/^(data: "missed"|event: gap)$/m.test(text)) return text;
    }
    await pause(Number(text.match(/^retry: (\d+)/m)[1]));
  }
}

onEachTransport(
  `${users} users resume at once on a restarted node`,
  async (stage, [node]) => {
    node.credentials = await headersOf('backend');
    const id = await publish(node, '/publish/other', { data: 0 });
    for (let from = 0; from < users; from += 1000) {
      await publishBatch(node, 1000, (i) => ({ channel: `user-${from + i}`, data: 'missed' }));
    }
    // More events than a node reads at startup.
    for (let i = 0; i < 210; i++) await publishBatch(node, 1000, () => ({ channel: 'other', data: 1 }));
    await node.restart();

    const credentials = await Promise.all(Array.from({ length: users }, (_, i) => headersOf(`user-${i}`)));
    const sessions = Array.from({ length: users / streamsPerConnection }, () =>
      http2.connect(`http://127.0.0.1:${node.port}`),
    );
    stage.defer(() => sessions.forEach((session) => session.destroy()));
    const began = performance.now();
    const streams = await Promise.all(
      credentials.map((headers, i) =>
        resume(sessions[i % sessions.length], { ...headers, ':path': `/subscribe/user-${i}`, 'last-event-id': id }),
      ),
    );

    assert.equal(streams.filter((text) => text.includes('event: gap')).length, 0);
    const reads = await node.metric('sse_log_pages_total');
    assert.ok(reads >= users, `only ${reads} reads of the log`);
    for (const queue of ['reads', 'recoveries']) {
      assert.equal(await node.metric(`sse_log_queue_dropped_total{queue="${queue}",reason="full"}`), 0);
    }
    const retries = await node.metric('sse_api_streams_deferred_total');
    console.log(`${Math.round(performance.now() - began)} ms, ${reads} reads, ${retries} retries`);
  },
  { size: 1, config: usersConfig, where: { persistent: true }, seconds: 300 },
);
