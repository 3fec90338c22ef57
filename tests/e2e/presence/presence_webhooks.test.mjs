// Presence webhooks for joins and leaves, verified with Pusher's own library.
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { describe } from 'node:test';
import Pusher from 'pusher';
import { startCluster } from '../../harness/cluster.mjs';
import { agree, as, config } from '../../harness/presence.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { selectTransports, transports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

const credentials = { key: 'my-key', secret: 'my-secret' };
const pusher = new Pusher({ appId: '1', cluster: 'none', ...credentials });
const signs = { channel_occupied: '[', channel_vacated: ']', member_added: '+', member_removed: '-' };

/** An endpoint. `answer(response)` says whether it has taken a request; `told` has what it took, as "+ann". */
async function endpoint(stage) {
  const hook = { told: [], requests: 0, open: 0, mostOpen: 0, invalid: 0, answer: (response) => response.end() };
  hook.vacated = [];
  const server = createServer(async (request, response) => {
    hook.mostOpen = Math.max(hook.mostOpen, (hook.open += 1));
    response.on('close', () => (hook.open -= 1));
    const rawBody = Buffer.concat(await request.toArray().catch(() => [])).toString();
    const webhook = pusher.webhook({ headers: request.headers, rawBody });
    hook.requests += 1;
    hook.time = webhook.getTime();
    if (!webhook.isValid() || Math.abs(webhook.getTime() - Date.now()) > 120000) return void (hook.invalid += 1);
    if (!(await hook.answer(response))) return;
    for (const { name, channel, user_id: user = '' } of webhook.getEvents()) {
      if (channel === 'room/1') hook.told.push(signs[name] + user);
      if (name === 'channel_vacated') hook.vacated.push(channel);
    }
  });
  await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
  stage.defer(() => (server.closeAllConnections(), server.close(), assert.equal(hook.invalid, 0)));
  const url = `http://127.0.0.1:${server.address().port}/hook`;
  hook.config = (more, options) => ({
    presence: { ...config.presence, ...more, hook: { url, ...credentials, ...options } },
  });
  hook.hears = (sign, ms = 15000) => until(`${sign} is told`, () => hook.told.includes(sign), ms);
  return hook;
}

/** Who is there, for a receiver that accepts repeats. */
function present(told) {
  const here = new Set();
  for (const each of told) here[each[0] === '+' ? 'add' : 'delete'](each.slice(1));
  return [...here].sort();
}

const three = async (stage, transport, config) => (await startCluster(stage, transport, { config })).nodes;

/** The node with the lowest tag comes first. */
const byTag = (nodes) => nodes.toSorted((a, b) => (tagOf(a) < tagOf(b) ? -1 : 1));
const tagOf = (node) => [...node.log.matchAll(/"listening".*"tag" ?: ?"(\w+)"/g)].at(-1)[1];

describe('presence.hook', { concurrency: 8 }, () => {
  scenario(
    'a channel is occupied, members join and leave, and it is vacated 5 s later',
    async (stage) => {
      const hook = await endpoint(stage);
      const node = await stage.node(hook.config());
      const ann = await stage.subscribe(node, as('ann'));
      await stage.subscribe(node, '/subscribe/unlisted');
      (await stage.subscribe(node, as('b%22%C3%B6b'))).close();
      ann.close();
      await agree([node], ['ann', 'b"öb']);
      const reloaded = await stage.subscribe(node, as('ann'), { lastEventId: ann.blocks[0].id });
      await hook.hears('-b"öb');
      const closed = Date.now();
      reloaded.close();
      await hook.hears('-ann');
      await hook.hears(']');
      assert.ok(Date.now() - closed > 9500, 'the client leaves after 5 s, and the channel is vacated 5 s later');
      assert.deepEqual(hook.told, ['[', '+ann', '+b"öb', '-b"öb', '-ann', ']']);
    },
    { seconds: 60 },
  );

  scenario('a briefly empty channel stays occupied, and a large channel sends no member events', async (stage) => {
    const hook = await endpoint(stage);
    const node = await stage.node(hook.config({ events: 2 }));
    (await stage.subscribe(node, '/subscribe/room%2F1')).close();
    await until('it has left', () => hook.told.length === 3);
    for (const name of ['ann', 'bob', 'cid']) await stage.subscribe(node, as(name));
    // Webhooks are sent in order, and this channel becomes empty later than the first one did.
    (await stage.subscribe(node, '/subscribe/room%2Fmarker')).close();
    await until('the marker channel is vacated', () => hook.vacated.includes('room/marker'), 15000);
    assert.deepEqual(
      hook.told.map((each) => each.replace(/\w{8}\..*/, 'x')),
      ['[', '+x', '-x', '+ann', '+bob'],
    );
  });

  scenario(
    'a failing, silent or slow endpoint receives all events in order, one request at a time',
    async (stage) => {
      const hook = await endpoint(stage);
      const node = await stage.node(hook.config({}, { timeout: '1s' }));
      const answers = [
        (response) => void response.writeHead(500).end(),
        (response) => void response.writeHead(302, { location: '/' }).end(),
        (response) => void response.socket.end('no HTTP\r\n\r\n'),
        () => {},
      ];
      hook.answer = (response) =>
        (answers.shift() ?? (() => pause(100).then(() => response.writeHead(204).end())))(response);
      const names = Array.from({ length: 150 }, (_, i) => `c${i}`);
      const warned = warns(node, /presence-hook-failing/);
      for (const name of names) await stage.subscribe(node, as(name));
      await warned;
      await hook.hears('+c149', 30000);
      assert.deepEqual([...new Set(hook.told)], ['[', ...names.map((name) => `+${name}`)]);
      assert.equal(hook.mostOpen, 1);
      await stopsWarning(node, /presence-hook-failing/);
      assert.ok((await node.metric('sse_presence_hook_failures_total')) >= 4);
    },
    { seconds: 60 },
  );

  for (const transport of selectTransports({ plugin: ['relay', 'redis'] })) {
    scenario(
      `${transport.name}: one node sends, and the next one resends when it is killed`,
      async (stage) => {
        const hook = await endpoint(stage);
        const nodes = byTag(await three(stage, transport, hook.config()));
        await pause(1200); // until then a node cannot tell whether its peers know what it knows
        const clients = ['ann', 'bob', 'cid'];
        for (const [i, name] of clients.entries()) {
          await stage.subscribe(nodes[i], as(name));
          await agree(nodes, clients.slice(0, i + 1)); // joins on different nodes have no order of their own
        }
        await hook.hears('+cid');
        hook.answer = (response) => void response.writeHead(503).end();
        await stage.subscribe(nodes[2], as('dan'));
        await warns(nodes[0], /presence-hook-failing/);
        assert.deepEqual(hook.told, ['[', '+ann', '+bob', '+cid']);
        await nodes[0].kill();
        hook.answer = (response) => response.end();
        await hook.hears('-ann', 40000);
        assert.deepEqual(present(hook.told), ['bob', 'cid', 'dan']);
        assert.equal(await nodes[2].metric('sse_presence_hook_changes_total'), 0);
      },
      { seconds: 90 },
    );
  }

  scenario(
    "a killed node's clients are reported as removed, whichever epoch its successor has",
    async (stage) => {
      const hook = await endpoint(stage);
      const nodes = byTag(await three(stage, transports.relay, hook.config()));
      await stage.subscribe(nodes[2], as('ann'));
      await agree(nodes, ['ann']);
      await nodes[2].kill();
      await nodes[2].start();
      await stage.subscribe(nodes[2], as('bob'));
      await hook.hears('-ann', 30000);
      await hook.hears('+bob');
      assert.deepEqual(present(hook.told), ['bob']);
    },
    { seconds: 60 },
  );

  scenario('a retried request has the time of the retry', async (stage) => {
    const hook = await endpoint(stage);
    const node = await stage.node(hook.config());
    const rejectedAt = [];
    hook.answer = (response) => {
      if (rejectedAt.length === 2) return response.end();
      rejectedAt.push(Date.now());
      return void response.writeHead(503).end();
    };
    await stage.subscribe(node, as('ann'));
    await hook.hears('+ann');
    assert.ok(hook.time > rejectedAt[1], `${rejectedAt[1] - hook.time} ms before the last rejection`);
  });

  scenario('missing options are reported at startup', async () => {
    const url = ['--presence.hook.url', 'http://127.0.0.1:9/hook'];
    const secret = ['--presence.hook.secret', 's'];
    for (const [args, problem] of [
      [url, /presence\.hook\.secret: required/],
      [[...url, ...secret], /no channel has presence/],
      [['--presence.hook.url', 'ftp://x', ...secret], /expected an http or https URL/],
    ]) {
      const { code, output } = await run(['check', ...args]);
      assert.notEqual(code, 0);
      assert.match(output, problem);
    }
  });
});
