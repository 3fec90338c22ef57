// A starting node of a relay cluster waits for its peers' lists of clients before it serves.
import assert from 'node:assert/strict';
import net from 'node:net';
import { publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { agree, as, config, total } from '../../harness/presence.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** How long a node that is otherwise ready waits for the lists: presence::FirstLists::kTimeout. */
const timeoutMs = 1000;

/**
 * A TCP proxy to `node` that forwards its responses up to the index that `find(text)` first returns, and the rest after
 * `release()`. `reached` resolves when it starts to hold data back.
 */
async function holdBackFrom(stage, node, find) {
  const { promise: released, resolve: release } = Promise.withResolvers();
  const { promise: reached, resolve: reach } = Promise.withResolvers();
  const forward = async (server, client) => {
    for await (const chunk of server) {
      const at = find(chunk.toString('latin1'));
      client.write(at < 0 ? chunk : chunk.subarray(0, at));
      if (at < 0) continue;
      reach();
      await released;
      client.write(chunk.subarray(at));
    }
  };
  const proxy = net.createServer((client) => {
    const server = net.connect(node.port, '127.0.0.1');
    client.on('error', () => server.destroy()).pipe(server);
    forward(server, client).then(
      () => client.end(),
      () => client.destroy(),
    );
  });
  await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  stage.defer(() => void proxy.close());
  stage.defer(release);
  return { port: proxy.address().port, reached, release };
}

/** In quotes, the name is part of the join event, which is sent before the list. */
const listOfAnnabelle = (text) => text.search(/annabelle(?!")/);

/** A running node, and a function that prepares a second one which reaches it through a proxy. */
async function firstNode(stage) {
  const http = { port: await freePort() };
  const first = await stage.node({ ...config, hosts: { peers: [`127.0.0.1:${http.port}`] } });
  const cluster = { start_timeout: '30s' };
  const prepareSecond = ({ port }) =>
    stage.prepare({ ...config, http, cluster, hosts: { peers: [`127.0.0.1:${port}`] }, node: { name: 'n2' } });
  return { first, prepareSecond };
}

/** Asserts that `starting` resolves only after the timeout has passed since `since`, as a list is being held back. */
async function assertWaits(starting, since = Date.now()) {
  await starting;
  assert.ok(Date.now() - since >= timeoutMs, `it was ready after ${Date.now() - since} ms, without the list`);
}

scenario("a node is not ready while a peer's list of clients is on its way", async (stage) => {
  const { first, prepareSecond } = await firstNode(stage);
  await stage.subscribe(first, as('annabelle'));
  await agree([first], ['annabelle']);
  const proxy = await holdBackFrom(stage, first, listOfAnnabelle);
  const second = prepareSecond(proxy);
  await assertWaits(second.start());
  proxy.release();
  await agree([second], ['annabelle']);
});

scenario('the time that a node needs to copy the history does not shorten its wait for the list', async (stage) => {
  const { first, prepareSecond } = await firstNode(stage);
  await stage.subscribe(first, as('annabelle'));
  await agree([first], ['annabelle']);
  await publish(first, '/publish/c', { data: 'HISTORY' });
  const list = await holdBackFrom(stage, first, listOfAnnabelle);
  const history = await holdBackFrom(stage, list, (text) => text.search('HISTORY'));
  const second = prepareSecond(history);
  const starting = second.start();
  await history.reached;
  await pause(timeoutMs + 200);
  const released = Date.now();
  history.release();
  await assertWaits(starting, released);
  list.release();
  await agree([second], ['annabelle']);
});

scenario(
  'a list that needs several frames counts only when the last one has arrived',
  async (stage) => {
    const [clients, perFrame] = [4300, 4096];
    const { first, prepareSecond } = await firstNode(stage);
    for (let connected = 0; connected < clients;) {
      for (const last = connected + 100; connected < last; connected += 1) {
        const socket = net
          .connect(first.port, '127.0.0.1')
          .on('error', () => {})
          .resume();
        stage.defer(() => socket.destroy());
        socket.write(`GET ${as(`client${10000 + connected}`)} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      }
      await until('they are listed', async () => (await total(first)) === connected);
    }
    let seen = 0;
    const inSecondFrame = (text) =>
      [...text.matchAll(/(?<!")client1\d{4}/g)].find(() => (seen += 1) === perFrame + 100)?.index ?? -1;
    const proxy = await holdBackFrom(stage, first, inSecondFrame);
    const second = prepareSecond(proxy);
    await assertWaits(second.start());
    proxy.release();
    await until('the second node lists all', async () => (await total(second)) === clients);
  },
  { seconds: 60 },
);
