// When NATS rejects an event, the publisher receives the reason without waiting for `nats.timeout`.
import assert from 'node:assert/strict';
import { fill, noSmallDisk, post, smallDisk } from '../../harness/disk.mjs';
import { assertProblem } from '../../harness/http.mjs';
import { NatsServer, missing, natsNodes } from '../../harness/nats.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** Publishes until an event is rejected, and checks the duration of that request. */
async function assertPromptRejection(node, reason) {
  const { response, ms } = await until('an event is rejected', async () => {
    const began = performance.now();
    const response = await post(node, 'x'.repeat(50_000));
    return response.status !== 200 && { response, ms: performance.now() - began };
  });
  assert.match(assertProblem(response, 503).detail, reason);
  assert.ok(ms < 3000, `the response took ${ms} ms`);
}

scenario(
  'a full disk is reported within three seconds',
  async (stage) => {
    const store = smallDisk(stage, '24m');
    const server = await NatsServer.start(stage, '', { store });
    const [node] = await natsNodes(stage, server, 1, { nats: { max_bytes: '16MiB' } });
    fill(store);
    await assertPromptRejection(node, /no space left on device/);
  },
  { skip: missing || noSmallDisk },
);

scenario(
  'a missing permission is reported within three seconds',
  async (stage) => {
    const permissions = '{ publish: ["$JS.API.>", "$JS.FC.sse.>"], subscribe: "_INBOX.>" }';
    const users = `{ user: all, password: p }, { user: sse, password: p, permissions: ${permissions} }`;
    const server = await NatsServer.start(stage, `authorization { users: [${users}] }\n`);
    await natsNodes(stage, server, 1, { nats: { user: 'all', password: 'p' } });
    const [node] = await natsNodes(stage, server, 1, { nats: { user: 'sse', password: 'p' } });
    await assertPromptRejection(node, /Permissions Violation/);
  },
  { skip: missing },
);

scenario(
  'a full stream is reported within three seconds',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const config = { name: 'sse', subjects: ['sse.>'], max_msgs: 5, discard: 'new' };
    await server.request('$JS.API.STREAM.CREATE.sse', JSON.stringify(config));
    const [node] = await natsNodes(stage, server, 1);
    await assertPromptRejection(node, /maximum messages exceeded/);
  },
  { skip: missing },
);
