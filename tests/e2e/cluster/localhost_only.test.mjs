// Clusters confined to one host: gossip on the loopback interface, and the three-node sample configuration.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { Program, root } from '../../harness/process.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** Whether somebody listens there. */
const answers = (address, port) =>
  new Promise((resolve) => {
    const socket = net.connect(port, address, () => socket.end(() => resolve(true)));
    socket.on('error', () => resolve(false));
  });

scenario('gossip follows a loopback HTTP address unless it has its own address', async (stage) => {
  const port = await freePort();
  const node = await stage.node({ discovery: ['gossip'], gossip: { port } });
  await node.logged(new RegExp(`gossip-started.*127\\.0\\.0\\.1:${port}`));
  assert.equal(await answers('127.0.0.1', port), true);
  assert.equal(await answers('127.0.0.2', port), false);
  await node.stop();
  const told = await stage.node({ discovery: ['gossip'], gossip: { port, advertise: '127.0.0.2' } });
  await told.logged(/gossip-started/);
  assert.equal(await answers('127.0.0.2', port), true);
});

scenario(
  'the sample files of three nodes on one host form a cluster',
  async (stage) => {
    const files = ['a', 'b', 'c'].map((name) => JSON.parse(readFileSync(join(root, `config/local-${name}.json`))));
    const ports = new Map();
    for (const { http, gossip } of files) {
      assert.equal(http.address, '127.0.0.1');
      for (const port of [http.port, gossip.port]) ports.set(port, await freePort());
    }
    assert.equal(ports.size, 6, 'each has ports of its own');
    const moved = (host) => host.replace(/\d+$/, (port) => ports.get(Number(port)));
    const nodes = files.map(({ http, gossip, ...config }) =>
      stage.prepare({
        ...config,
        http: { ...http, port: ports.get(http.port) },
        gossip: { ...gossip, port: ports.get(gossip.port), hosts: gossip.hosts.map(moved) },
      }),
    );
    await Promise.all(nodes.map((node) => node.start()));
    await linked(nodes, foundByGossip);
    const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/news')));
    await publish(nodes[0], '/publish/news', { data: 'x' });
    for (const reader of readers) assert.equal((await reader.next()).data, '"x"');
  },
  { seconds: 60 },
);

for (const transport of ['nats', 'redis']) {
  scenario(`scripts/engine runs ${transport} for the node of its sample file, on loopback only`, async (stage) => {
    const folder = mkdtempSync(join(tmpdir(), 'sse-engine-'));
    stage.defer(() => rmSync(folder, { recursive: true }));
    const port = await freePort();
    const args = [transport, String(port), folder];
    const engine = new Program(args, { program: join(root, 'scripts/engine'), env: { PATH: process.env.PATH } });
    stage.defer(async () => (engine.signal('SIGTERM'), engine.exited));
    await until(`it listens: ${engine.output}`, () => answers('127.0.0.1', port));
    assert.equal(await answers('127.0.0.2', port), false);
    const sample = JSON.parse(readFileSync(join(root, `config/${transport}.json`)));
    const http = { port: await freePort() };
    const node = await stage.node({ ...sample, http, [transport]: { servers: [`127.0.0.1:${port}`] } });
    const reader = await stage.subscribe(node, '/subscribe/news');
    await publish(node, '/publish/news', { data: 'x' });
    assert.equal((await reader.next()).data, '"x"');
  });
}
