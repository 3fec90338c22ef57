// `transport: nats` with a server that is reachable but rejects events. Publishers and operators see the reason.
import assert from 'node:assert/strict';
import { fill, noSmallDisk, post, smallDisk } from '../../harness/disk.mjs';
import { assertProblem, call, publish } from '../../harness/http.mjs';
import { missing, natsNodes, NatsServer, prepareNode } from '../../harness/nats.mjs';
import { NatsProxy } from '../../harness/nats_proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { stopsWarning, startUnready, warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const lost = /^nats-lost$/;

/** Publishes until the server refuses an event; the publisher's answer. */
async function refusal(node, data = 'x'.repeat(50_000)) {
  let answer;
  await until('an event is refused', async () => {
    answer = await post(node, data);
    return answer.status !== 200;
  });
  return assertProblem(answer, 503).detail;
}

/** The warning goes by itself, and events are stored. */
async function recovers(node) {
  await stopsWarning(node, lost);
  await publish(node, '/publish/c', { data: 'last' });
}

scenario(
  'a full disk of the server is reported, until there is room',
  async (stage) => {
    const store = smallDisk(stage, '24m');
    const server = await NatsServer.start(stage, '', { store });
    const [node] = await natsNodes(stage, server, 1, { nats: { max_bytes: '16MiB' } });
    const reader = await stage.subscribe(node, '/subscribe/c');
    const empty = fill(store);
    assert.match(await refusal(node), /no space left on device/);
    assert.match((await warns(node, lost)).text, /no space left on device/);
    empty();
    await recovers(node);
    await until('the event arrives', () => reader.events.at(-1)?.data === '"last"');
    // The server may have used up a number for what it refused.
    const got = reader.events.filter(({ event }) => event !== 'gap');
    assert.equal(got.length, await node.metric('sse_api_published_total'));
  },
  { skip: missing || noSmallDisk },
);

scenario(
  'if the stream does not fit on the disk, the warning names the size option',
  async (stage) => {
    const server = await NatsServer.start(stage, '', { store: smallDisk(stage, '24m') });
    const node = await prepareNode(stage, server);
    await startUnready(node);
    assert.match((await warns(node, lost)).text, /insufficient storage.* See nats\.max_bytes/);
  },
  { skip: missing || noSmallDisk },
);

scenario(
  'a missing publish permission is reported until it is granted',
  async (stage) => {
    const api = '"$JS.API.>", "$JS.FC.sse.>"';
    const settings = (rights) =>
      `authorization { users: [
         { user: all, password: right }
         { user: sse, password: right, permissions: { publish: [${rights}], subscribe: "_INBOX.>" } }] }\n`;
    const server = await NatsServer.start(stage, settings(api));
    const [other] = await natsNodes(stage, server, 1, { nats: { user: 'all', password: 'right' } });
    const [node] = await natsNodes(stage, server, 1, { nats: { user: 'sse', password: 'right' } });
    const expected = /Permissions Violation for Publish to "sse\.c\.c"/;
    const detail = await refusal(node, 1);
    assert.match(detail, expected);
    assert.doesNotMatch(detail, /may be stored/);
    assert.match((await warns(node, lost)).text, expected);
    await publish(other, '/publish/c', { data: 2 });
    server.configure(settings(`"sse.>", ${api}`));
    server.signal('SIGHUP');
    await recovers(node);
  },
  { skip: missing },
);

scenario(
  'a stream that is full and keeps its old events is reported, until there is room',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const config = { name: 'sse', subjects: ['sse.>'], max_msgs: 5, discard: 'new' };
    await server.request('$JS.API.STREAM.CREATE.sse', JSON.stringify(config));
    const [node] = await natsNodes(stage, server, 1);
    assert.match(await refusal(node, 1), /maximum messages exceeded/);
    assert.match((await warns(node, lost)).text, /maximum messages exceeded/);
    await server.request('$JS.API.STREAM.PURGE.sse');
    await recovers(node);
  },
  { skip: missing },
);

scenario(
  'an earlier rejection is not reported as the cause of an outage',
  async (stage) => {
    const rights = 'publish: ["sse.>", "$JS.API.>", "$JS.FC.>"], subscribe: "_INBOX.>"';
    const server = await NatsServer.start(
      stage,
      `authorization { users: [{ user: sse, password: right, permissions: { ${rights} } }] }\n`,
    );
    const config = { presence: { channels: ['room'] }, nats: { user: 'sse', password: 'right' } };
    const nodes = await natsNodes(stage, server, 2, config);
    for (const node of nodes) await warns(node, /^nats-presence-refused$/);
    const reason = (node) => until('a reason', () => /.*nats-lost.*/.exec(node.log)?.[0]);
    server.signal('SIGSTOP');
    assert.match(await reason(nodes[0]), /not responding/);
    assert.doesNotMatch(await reason(nodes[0]), /Permissions/);
    server.signal('SIGCONT');
    for (const node of nodes) await stopsWarning(node, lost);
    const told = nodes[1].log.length;
    await server.kill();
    const line = await until('a reason', () => /.*nats-lost.*/.exec(nodes[1].log.slice(told))?.[0]);
    assert.match(line, /Connection Closed/);
  },
  { skip: missing, seconds: 60 },
);

const lookupErrors = [
  { code: 503, err_code: 10008, description: 'JetStream system temporarily unavailable' },
  { code: 404, err_code: 10059, description: 'stream not found' },
];

for (const error of lookupErrors) {
  scenario(
    `a reused key is compared with its original event after the lookup has failed with "${error.description}"`,
    async (stage) => {
      const server = await NatsServer.start(stage);
      const proxy = await NatsProxy.start(stage, server);
      const [node] = await natsNodes(stage, server, 1, { nats: { servers: [proxy.address], timeout: '20s' } });
      const send = (body) =>
        call(node, 'POST', '/publish/c', { body, headers: { 'idempotency-key': 'k' }, timeout: 25_000 });
      const { id } = (await send('original')).json();

      let failuresLeft = 0;
      proxy.onFrame = (frame, forward) => {
        if (failuresLeft === 0 || !frame.includes('stream_msg_get_response')) return forward(frame);
        failuresLeft -= 1;
        const [, subject, subscription] = frame.split(' ');
        const payload = JSON.stringify({ error });
        return forward(`MSG ${subject} ${subscription} ${payload.length}\r\n${payload}\r\n`);
      };
      const sendWithFailedLookup = async (body) => {
        failuresLeft = 1;
        const response = await send(body);
        assert.equal(failuresLeft, 0);
        return response;
      };
      assertProblem(await sendWithFailedLookup('different'), 422);
      assert.equal((await sendWithFailedLookup('original')).json().id, id);
    },
    { seconds: 60, skip: missing },
  );
}
