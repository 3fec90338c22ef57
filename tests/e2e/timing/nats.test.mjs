// Outages of a real nats-server, many of them, and of the leader of three servers.
import assert from 'node:assert/strict';
import { leaderOf, missing, natsNodes, NatsServer, tooOld } from '../../harness/nats.mjs';
import { natsBehindTlsProxy, publishDuringStall, stalls } from '../../harness/nats_stalls.mjs';
import { makeHosts, missing as noHosts } from '../../harness/net.mjs';
import { scenario } from '../../harness/stage.mjs';
import { assertSame, finish, published, traffic } from '../../harness/traffic.mjs';
import { pause, stretched, until } from '../../harness/wait.mjs';

const rounds = Number(process.env.SSE_NATS_ROUNDS ?? 100);
const largeHistory = { history: { max_events: 100000, max_bytes: '256MiB' } };

scenario(
  `killing the server ${rounds} times under load loses nothing`,
  async (stage) => {
    const server = await NatsServer.start(stage);
    const nodes = await natsNodes(stage, server, 3, largeHistory);
    const { watchers, publishers } = await traffic(stage, nodes);
    for (let round = 1; round <= rounds; round += 1) {
      await published(publishers, publishers[0].acknowledged.length + 50);
      await server.kill();
      await pause(Math.random() * 300); // the outage
      await server.start();
    }
    await finish(watchers, publishers);
    assertSame(watchers, publishers);
    assert.deepEqual(
      watchers.map(({ moves }) => moves),
      [0, 0, 0],
    );
  },
  { skip: missing, seconds: 60 + rounds * 3 },
);

scenario(
  'a paused server that responds late causes no loss or duplicate',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const nodes = await natsNodes(stage, server, 3, largeHistory);
    const { watchers, publishers } = await traffic(stage, nodes);
    for (const seconds of [1, 5, 12]) {
      await published(publishers, publishers[0].acknowledged.length + 50);
      server.signal('SIGSTOP');
      await pause(seconds * 1000); // the outage
      server.signal('SIGCONT');
    }
    await published(publishers, publishers[0].acknowledged.length + 50);
    await finish(watchers, publishers);
    assertSame(watchers, publishers);
    assert.deepEqual(
      watchers.map(({ moves }) => moves),
      [0, 0, 0],
    );
  },
  { skip: missing, seconds: 90 },
);

const upToDate = (server) =>
  until(
    'all servers are up to date',
    async () => {
      // Without a leader several servers answer, or none.
      const { cluster } = await server
        .request('$JS.API.STREAM.INFO.sse')
        .then(JSON.parse)
        .catch(() => ({}));
      return cluster?.leader && cluster.replicas.length > 0 && cluster.replicas.every(({ current }) => current);
    },
    60000,
  );

scenario(
  'nodes leave a server that is partitioned from its cluster, and nothing is lost',
  async (stage) => {
    const servers = await NatsServer.cluster(stage, 3, { hosts: makeHosts(stage, 3) });
    const addresses = servers.map(({ address }) => address);
    const nodes = await natsNodes(stage, servers[0], 3, { ...largeHistory, nats: { servers: addresses } });
    const { watchers, publishers } = await traffic(stage, nodes);
    for (const isolated of servers) {
      await published(publishers, publishers[0].acknowledged.length + 50);
      const others = servers.filter((server) => server !== isolated);
      const cables = others.flatMap((other) => [
        [isolated.on, other.on],
        [other.on, isolated.on],
      ]);
      for (const [from, to] of cables) from.loseTo(to);
      const wanted = publishers.map((publisher) => publisher.acknowledged.length + 100);
      const goOn = () => publishers.every((publisher, i) => publisher.acknowledged.length >= wanted[i]);
      await until('all nodes go on', goOn, 20000);
      for (const [from, to] of cables) from.findAgain(to);
      await upToDate(others[0]);
    }
    await finish(watchers, publishers);
    assertSame(watchers, publishers);
  },
  { skip: tooOld || noHosts(), seconds: 240 },
);

scenario(
  'the loss of the leader of three servers loses nothing, and publishes continue',
  async (stage) => {
    const servers = await NatsServer.cluster(stage, 3);
    const addresses = servers.map(({ address }) => address);
    const nats = { servers: addresses, timeout: '20s' };
    const nodes = await natsNodes(stage, servers[0], 3, { ...largeHistory, nats });
    const { watchers, publishers } = await traffic(stage, nodes);
    const state = async (server) => JSON.parse(await server.request('$JS.API.STREAM.INFO.sse'));
    assert.equal((await state(servers[0])).config.num_replicas, 3);
    for (let round = 1; round <= Math.ceil(rounds / 20); round += 1) {
      await published(publishers, publishers[0].acknowledged.length + 50);
      const leader = await leaderOf(servers);
      await leader.kill();
      const wanted = publishers.map((publisher) => publisher.acknowledged.length + 50);
      const goOn = () => publishers.every((publisher, i) => publisher.acknowledged.length >= wanted[i]);
      await until('publishes go on with another leader', goOn, 60000);
      await leader.start();
      await upToDate(leader);
    }
    await finish(watchers, publishers);
    assertSame(watchers, publishers);
  },
  { skip: missing, seconds: 60 + rounds * 3 },
);

for (const [what, stall] of Object.entries(stalls)) {
  const rejectsInTime = async (stage) => {
    const { node, proxy } = await natsBehindTlsProxy(stage);
    proxy[stall]();
    const begun = Date.now();
    await publishDuringStall(node);
    assert.ok(Date.now() - begun < stretched(10_000), `rejected after ${Date.now() - begun} ms`);
  };
  scenario(`publishes time out promptly if a TLS connection ${what}`, rejectsInTime, { skip: missing, seconds: 60 });
}
