// A page that subscribes at one node of a Mercure hub and reads the subscription list from another. Nodes wait at most
// 200 ms for each other's lists, so this needs an idle machine.
import { once } from 'node:events';
import net from 'node:net';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { balancer, hub, hubConfig, listen, signed } from '../../harness/mercure.mjs';
import { watchRoom } from '../../harness/mercure_pages.mjs';
import { freePort } from '../../harness/ports.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

after(() => browsers.chromium.quit());

const tokenOf = (payload) => signed({ mercure: { publish: [], subscribe: ['*'], payload } });

/** Returns a port that leads to `port`, with a delay of 50 ms in each direction. */
async function slowLinkTo(stage, port) {
  function forward(from, to) {
    from.setNoDelay().on('data', (chunk) => pause(50).then(() => to.write(chunk)));
    from.on('error', () => {}).on('close', () => to.destroy());
  }
  const server = net.createServer((client) => {
    const target = net.connect(port, '127.0.0.1');
    forward(client, target);
    forward(target, client);
  });
  stage.defer(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server.address().port;
}

/** Starts three nodes. Only the link between the first and the last is slow. */
async function startHub(stage) {
  const [a, b, c] = [await freePort(), await freePort(), await freePort()];
  const start = (name, port, ...peers) => {
    const hosts = { peers: peers.map((peer) => `127.0.0.1:${peer}`) };
    return stage.node(hubConfig({ mercure: { subscriptions: true }, node: { name }, http: { port }, hosts }));
  };
  const [slowA, slowC] = [await slowLinkTo(stage, a), await slowLinkTo(stage, c)];
  const nodes = await Promise.all([start('a', a, b, slowC), start('b', b, a, c), start('c', c, b, slowA)]);
  await linked(nodes);
  return nodes;
}

scenario(
  'a page that has just missed the announcement of a member finds it in the list of a distant node',
  async (stage) => {
    const [a, b, c] = await startHub(stage);
    // The page's subscription waits here, so that it reaches its node right after the announcement.
    const gate = await Proxy.to(b);
    stage.defer(() => gate.close());
    let target;
    const route = ({ url }, response) => {
      target = url.startsWith(`${hub}/subscriptions`) ? c : gate;
      if (url.startsWith(hub)) return false;
      const cookie = `mercureAuthorization=${tokenOf('bob')}; HttpOnly; SameSite=Lax; Path=${hub}`;
      return response.writeHead(200, { 'content-type': 'text/html', 'set-cookie': cookie }).end('<h1>Room</h1>');
    };
    const port = await balancer(stage, () => [target], route);
    const query = new URLSearchParams({ match_urlpattern: `${hub}/subscriptions/exact/room/:id` });
    const announcements = await listen(stage, b, String(query), { token: tokenOf('observer') });
    const page = await browsers.chromium.page();
    stage.defer(() => page.close());

    for (let i = 0; i < 20; i += 1) {
      const name = `ann-${i}`;
      await page.goto(`http://127.0.0.1:${port}/`);
      const openGate = gate.queueConnections();
      await page.evaluate(watchRoom, hub);
      const joining = listen(stage, a, ['room'], { token: tokenOf(name) });
      await until(`${name} is announced`, () => announcements.datas.some((data) => JSON.parse(data).payload === name));
      openGate();
      await joining;
      await until(`the page shows ${name}`, () =>
        page.evaluate((one) => globalThis.names?.split(',').includes(one), name),
      );
    }
  },
  { seconds: 60 },
);
