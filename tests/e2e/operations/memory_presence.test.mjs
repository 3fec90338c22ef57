// Every node stores the presence lists of the whole cluster. They keep to the memory limit of the smallest node.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { startCluster } from '../../harness/cluster.mjs';
import { call, ndjson, stream } from '../../harness/http.mjs';
import { connect, subscribe } from '../../harness/http2.mjs';
import { MiB, limitedCount, setMemoryLimit } from '../../harness/memory_pressure.mjs';
import { isSanitized } from '../../harness/request_costs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { transports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const config = { presence: { channels: ['room/*'], events: 0 }, http2: { max_streams: 10_000 } };
const limit = 128 * MiB;
const rooms = Array.from({ length: 60 }, (_, room) => `channel=room/${String(room).padStart(100, '0')}`);
const path = `/subscribe?${rooms.join('&')}`;

/** Opens streams at the node until it lists this many clients. */
async function fillLists(stage, node, clients) {
  const session = await connect(stage, node);
  while ((await node.metric('sse_presence_clients')) < clients) {
    await Promise.all(Array.from({ length: 50 }, () => subscribe(session, path)));
  }
}

/** Starts a node with the small limit. `peak()` returns the most resident memory that it has been seen to have. */
async function spawnSmall(stage, cluster) {
  const peers = cluster.transport.persistent ? {} : { hosts: { peers: [`127.0.0.1:${cluster.nodes[0].port}`] } };
  const node = await cluster.prepareNode({ config: { limits: { memory: limit }, ...peers } });
  node.spawn();
  node.findPort();
  let peak = 0;
  const read = () => {
    const { pid, exitCode, signalCode } = node.program.child;
    if (exitCode !== null || signalCode !== null) return peak;
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    peak = Math.max(peak, 1024 * Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0));
    return peak;
  };
  const timer = setInterval(read, 5);
  stage.defer(() => clearInterval(timer));
  return { node, peak: read };
}

scenario(
  'a large node admits no more clients to presence than its smallest peer can store',
  async (stage) => {
    const { nodes } = await startCluster(stage, transports.relay, { size: 2, config });
    const [large, small] = nodes;
    if (isSanitized(small)) return;
    await setMemoryLimit(small, limit);
    await stage.subscribe(large, '/channel/room%2Fnew/client/ann');

    const session = await connect(stage, large);
    for (let streams = 0; (await limitedCount(large, 'join rejected')) === 0; streams += 50) {
      assert.ok(streams < 6000, 'expected the lists to be full by now');
      await Promise.all(Array.from({ length: 50 }, () => subscribe(session, path)));
    }
    const clients = await large.metric('sse_presence_clients');
    assert.ok(clients > 100_000, `expected room for 100,000 clients, got ${clients}`);
    await until('the peer has all clients', async () => (await small.metric('sse_presence_clients')) >= clients);
    assert.ok((await small.metric('sse_memory_used_bytes')) < limit);

    for (const node of nodes) {
      const rejected = await call(node, 'GET', '/subscribe/room/new', { headers: stream });
      assert.match(rejected.body, /^: presence: the lists of clients fill .*\nretry: \d+\n$/);
      await stage.subscribe(node, '/subscribe/news');
    }
    const returning = await stage.subscribe(small, '/channel/room%2Fnew/client/ann?presence=true');
    assert.equal((await returning.next()).event, 'clients', 'a client that is still listed can reconnect');

    session.destroy();
    await until('the clients have left', async () => (await small.metric('sse_presence_clients')) === 1);
    await stage.subscribe(large, '/subscribe/room/new');
    await until('a new client has joined', async () => (await small.metric('sse_presence_clients')) === 2);
  },
  { seconds: 180 },
);

for (const transport of [transports.relay, transports.redis]) {
  scenario(
    `${transport.name}: a new node that is too small for the lists exits before it exceeds its limit`,
    async (stage) => {
      const cluster = await startCluster(stage, transport, { size: 1, config });
      const [large] = cluster.nodes;
      if (isSanitized(large)) return;
      await fillLists(stage, large, 240_000);

      const { node: small, peak } = await spawnSmall(stage, cluster);
      await until('the node exits or exceeds its limit', () => small.program.ended || peak() > limit, 60_000);
      assert.ok(peak() < limit, `expected a peak below ${limit} bytes, got ${peak()}`);
      await small.logged(/presence-too-large/);
      assert.equal((await small.program.exited).code, 1);

      // The small node may have been ready before the lists arrived. Its limit must not outlast it.
      const isAdmitted = () => stage.subscribe(large, '/subscribe/room/new').then(Boolean, () => false);
      await until('the large node admits clients', isAdmitted, 20_000);
      await large.kill(); // announcing all the leaves would take seconds
    },
    { seconds: 180, skip: transport.skip },
  );

  scenario(
    `${transport.name}: a new node evicts history to make room for lists that fill half of its memory`,
    async (stage) => {
      const cluster = await startCluster(stage, transport, { size: 1, config });
      const [large] = cluster.nodes;
      if (isSanitized(large)) return;
      for (let batch = 0; batch < 220; batch++) {
        const line = (_, user) => JSON.stringify({ channel: `user/${user}`, data: 'x'.repeat(1000) });
        const body = Array.from({ length: 500 }, line).join('\n');
        assert.equal((await call(large, 'POST', '/publish', { body, headers: ndjson })).status, 200);
      }
      await fillLists(stage, large, 114_000);

      const { node: small, peak } = await spawnSmall(stage, cluster);
      await until('the node is ready', async () => (await small.probe('/readyz')) === 200, 30_000);
      await until('it has all clients', async () => (await small.metric('sse_presence_clients')) >= 114_000, 30_000);
      assert.ok(peak() < limit, `expected a peak below ${limit} bytes, got ${peak()}`);
      await large.kill();
    },
    { seconds: 180, skip: transport.skip },
  );
}
