// Who is there: the list of a channel's clients, and their joins and leaves, on all nodes.
import assert from 'node:assert/strict';
import { assertProblem, call, publish } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { freePort } from '../../harness/node.mjs';
import { agree, as, changes, config, moves, names, room, total, watching } from '../../harness/presence.mjs';
import { assertCounter } from '../../harness/metrics.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

scenario('every node lists the clients of a channel, and announces joins and leaves', async (stage) => {
  const nodes = await stage.pair(config);
  await stage.subscribe(nodes[0], as('ann'));
  await agree(nodes, ['ann']);
  const watcher = await stage.subscribe(nodes[1], watching, { raw: true });
  const { event, data } = await watcher.next();
  assert.equal(event, 'clients');
  assert.deepEqual(
    JSON.parse(data).clients.map(({ client }) => client),
    ['ann'],
  );
  const [self] = await changes(watcher, 1);
  const guest = await stage.subscribe(nodes[0], `/subscribe/${room}`);
  const [joined] = await changes(watcher, 1);
  await agree(nodes, ['ann', self.slice(1), joined.slice(1)]);
  await publish(nodes[0], `/publish/${room}`, { data: 'hello' });
  assert.equal((await watcher.next()).data, '"hello"');
  guest.close();
  assert.deepEqual(await changes(watcher, 1), [`-${joined.slice(1)}`]);
});

scenario('reloading a page causes no leave, even if it reconnects to another node', async (stage) => {
  const nodes = await stage.pair(config);
  const watcher = await stage.subscribe(nodes[0], watching);
  const ann = await stage.subscribe(nodes[0], as('ann'));
  assert.equal((await changes(watcher, 2))[1], '+ann');
  await until('both list her', async () => (await names(nodes[1])).includes('ann'));
  ann.close();
  const again = await stage.subscribe(nodes[1], as('ann'));
  await stage.subscribe(nodes[1], as('bob'));
  assert.deepEqual(await changes(watcher, 1), ['+bob']);
  again.close();
  assert.deepEqual(await changes(watcher, 1), ['-ann']);
});

scenario('a client resumes joins and leaves like events', async (stage) => {
  const nodes = await stage.pair(config);
  const watcher = await stage.subscribe(nodes[0], watching);
  await moves(watcher, 1);
  const { id } = await stage.subscribe(nodes[0], as('ann')).then(() => watcher.next());
  watcher.close();
  await stage.subscribe(nodes[1], as('bob'));
  await until('bob is listed', async () => (await names(nodes[1])).includes('bob'));
  await linked(nodes);
  const returned = await stage.subscribe(nodes[1], watching, { lastEventId: id });
  const seen = await moves(returned, 2);
  assert.ok(seen.includes('+bob'), String(seen));
});

scenario('the clients of a killed node are removed from the list', async (stage) => {
  const nodes = await stage.pair(config);
  const watcher = await stage.subscribe(nodes[1], watching);
  await moves(watcher, 1);
  for (let i = 0; i < 50; i += 1) await stage.subscribe(nodes[0], as(`c${i}`));
  assert.equal((await moves(watcher, 50)).length, 50);
  await nodes[0].kill();
  const gone = await moves(watcher, 50, 25000);
  assert.ok(gone.every((move) => move.startsWith('-c')));
  assert.equal(await total(nodes[1]), 1);
});

scenario(
  "partitioned nodes announce the other side's leaves and rejoins, and then converge",
  async (stage) => {
    const ports = [await freePort(), await freePort()];
    const proxies = await Promise.all(ports.map((port) => Proxy.to({ port })));
    stage.defer(async () => proxies.forEach((proxy) => proxy.close()));
    const nodes = ports.map((port, i) =>
      stage.prepare({
        ...config,
        node: { name: `n${i}` },
        http: { port },
        hosts: { peers: [`127.0.0.1:${proxies[1 - i].port}`] },
      }),
    );
    await Promise.all(nodes.map((node) => node.start()));
    await linked(nodes);
    await stage.subscribe(nodes[0], as('ann'));
    const watcher = await stage.subscribe(nodes[1], as('bob'));
    await agree(nodes, ['ann', 'bob']);
    proxies.forEach((proxy) => proxy.cut());
    const alone = async () => (await Promise.all(nodes.map(names))).join() === 'ann,bob';
    await until('each is alone', alone, 20000);
    proxies.forEach((proxy) => proxy.restore());
    await agree(nodes, ['ann', 'bob'], 20000);
    assert.equal(watcher.ended, false);
  },
  { seconds: 60 },
);

scenario('above presence.events there is only the list, and a metric counts the omitted events', async (stage) => {
  const node = await stage.node({ presence: { channels: ['room/1'], events: 2 } });
  const watcher = await stage.subscribe(node, watching);
  for (const name of ['ann', 'bob', 'cid']) await stage.subscribe(node, as(name));
  await until('all are listed', async () => (await total(node)) === 4);
  assert.equal((await moves(watcher, 2))[1], '+ann');
  await assertCounter(node, 'sse_presence_untold_total', 2);
  await publish(node, `/publish/${room}`, { data: 'marker' });
  assert.equal((await watcher.next()).data, '"marker"');
});

scenario('only channels of presence.channels are listed, and only for those who may read them', async (stage) => {
  const node = await stage.node({ ...config, auth: 'open', open: { subscribe: ['room/2', 'news'], admin: ['*'] } });
  const status = async (path) => (await call(node, 'GET', path)).status;
  assert.equal(await status(`/channels/${room}/clients`), 401);
  assert.equal(await status('/channels/room%2F2/clients'), 200);
  for (const path of ['/channels/news/clients', '/subscribe/news?presence=true']) {
    const answer = await call(node, 'GET', path);
    assertProblem(answer, 404);
    assert.match(answer.json().detail, /presence\.channels/);
  }
  assert.equal(await status('/subscribe/room%2F2?presence=yes'), 400);
  assert.equal((await call(node, 'GET', '/channels')).json().channels.length, 0);
});
