// Who is there after a misfortune, with many clients: the lists of all nodes agree again in time.
import assert from 'node:assert/strict';
import http2 from 'node:http2';
import { freePort } from '../../harness/node.mjs';
import { config, room, total } from '../../harness/presence.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { pause, until } from '../../harness/wait.mjs';

const streamsOfOne = 250; // connection

/** Opens `count` streams, and calls `lost` once for each connection that breaks, with the number of its streams. */
function crowd(stage, node, count, lost = () => {}) {
  for (let left = count; left > 0; left -= streamsOfOne) {
    const streams = Math.min(left, streamsOfOne);
    const session = http2.connect(`http://127.0.0.1:${node.port}`);
    stage.defer(async () => session.destroy());
    session.on('error', () => {});
    session.on('close', () => lost(streams));
    for (let i = 0; i < streams; i += 1) {
      const stream = session.request({ ':path': `/subscribe/${room}`, accept: 'text/event-stream' });
      stream.on('error', () => {}).resume();
    }
  }
}

const all = (nodes, expected, ms) =>
  until(
    `every node lists ${expected} clients`,
    async () => (await Promise.all(nodes.map(total))).every((found) => found === expected),
    ms,
  );

async function cluster(stage, count) {
  const ports = await Promise.all(Array.from({ length: count }, () => freePort()));
  const peers = ports.map((port) => `127.0.0.1:${port}`);
  const nodes = ports.map((port, i) =>
    stage.prepare({ ...config, node: { name: `n${i}` }, http: { port }, hosts: { peers } }),
  );
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes);
  return nodes;
}

/** Seconds that `work` takes. */
async function timed(work) {
  const begun = Date.now();
  await work;
  return (Date.now() - begun) / 1000;
}

scenario(
  '1,000 clients of a killed node are gone from the list of the others after 15 s',
  async (stage) => {
    const nodes = await cluster(stage, 3);
    crowd(stage, nodes[0], 1000);
    crowd(stage, nodes[1], 10);
    await all(nodes, 1010, 20000);
    await nodes[0].kill();
    const seconds = await timed(all(nodes.slice(1), 10, 20000));
    console.log(`presence: 1,000 clients of a killed node are gone after ${seconds} s`);
    assert.ok(seconds <= 15);
  },
  { seconds: 120 },
);

scenario(
  '10,000 clients that reconnect at once are listed by all nodes',
  async (stage) => {
    const nodes = await cluster(stage, 3);
    let next = 0;
    let killed = false;
    const back = (streams) => killed && crowd(stage, nodes[1 + (next++ % 2)], streams);
    crowd(stage, nodes[0], 10_000, back);
    await all(nodes, 10_000, 60000);
    killed = true;
    await nodes[0].kill();
    const others = nodes.slice(1);
    // They have new ids: until the old ones are given up, both are listed.
    const seconds = await timed(all(others, 20_000, 60000).then(() => all(others, 10_000, 60000)));
    console.log(`presence: 10,000 clients are back on all lists after ${seconds} s`);
    assert.ok(seconds <= 30);
  },
  { seconds: 180 },
);

scenario(
  'after a partition of 60 s, both nodes list all clients again',
  async (stage) => {
    const ports = [await freePort(), await freePort()];
    const proxies = await Promise.all(ports.map((port) => Proxy.to({ port })));
    stage.defer(async () => proxies.forEach((proxy) => proxy.close()));
    const nodes = ports.map((port, i) => {
      const peers = [`127.0.0.1:${proxies[1 - i].port}`];
      return stage.prepare({ ...config, node: { name: `n${i}` }, http: { port }, hosts: { peers } });
    });
    await Promise.all(nodes.map((node) => node.start()));
    await linked(nodes);
    nodes.forEach((node, i) => crowd(stage, node, 100 + i));
    await all(nodes, 201, 20000);
    proxies.forEach((proxy) => proxy.cut());
    await until('each lists its own', async () => String(await Promise.all(nodes.map(total))) === '100,101', 20000);
    await pause(60000);
    proxies.forEach((proxy) => proxy.restore());
    const seconds = await timed(all(nodes, 201, 30000));
    console.log(`presence: the lists agree ${seconds} s after the network is back`);
    assert.ok(seconds <= 15);
  },
  { seconds: 180 },
);
