// Nodes that use one outbox without being connected to each other receive only some of its events, and warn about that.
import assert from 'node:assert/strict';
import { after, before, describe } from 'node:test';
import { startCluster } from '../../harness/cluster.mjs';
import { Postgres, cluster, readerOf, reading } from '../../harness/postgres.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { released } from '../../harness/released.mjs';
import { Stage, scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** @typedef {import('../../harness/node.mjs').Node} Node */

const shared = new Stage();
/** @type {Postgres} */
let server;
const limit = { seconds: 120 };

/** Long enough for the three inspections after which a node warns. */
const detectionMs = 13_000;

/** @param {Node} node */
const splitWarning = async (node) => (await node.status()).warnings.find(({ id }) => id === 'postgres-split');

/** @param {Node} node @param {RegExp} text */
async function assertWarns(node, text) {
  assert.match((await until('the node warns', () => splitWarning(node), 40_000)).text, text);
  assert.equal(await node.metric('sse_postgres_split'), 1);
  await node.logged(/postgres-split/);
}

/** @param {Node[]} nodes */
async function assertNoWarning(nodes) {
  await pause(detectionMs);
  for (const node of nodes) assert.doesNotMatch(node.log, /postgres-split/);
}

/** Starts a node that has its own storage. @param {Stage} stage @param {object} config */
async function separateNode(stage, transport, config) {
  return (await startCluster(stage, transport, { size: 0 })).addNode({ config });
}

describe('nodes that share an outbox', { concurrency: true }, () => {
  before(async () => {
    server = await Postgres.begin(shared);
  });
  after(() => shared.close());

  for (const transport of selectTransports({ plugin: ['relay', 'disk', 'redis'] })) {
    const unconnected = async (/** @type {Stage} */ stage) => {
      const database = await server.database();
      const first = await separateNode(stage, transport, reading(database, { node: { name: 'first' } }));
      await readerOf([first]);
      const second = await separateNode(stage, transport, reading(database, { node: { name: 'second' } }));
      await assertWarns(second, /^node "first" .* this node/);
      await assertWarns(first, /^node "first" .* another node/);
      await database.query("SELECT sse_publish('c', 'still read')");
      await database.emptied();

      await first.stop();
      await until('the warning ends', async () => !(await splitWarning(second)), 30_000);
      assert.equal(await second.metric('sse_postgres_split'), 0);
      assert.doesNotMatch(second.log, /postgres-restored|postgres-away/);
    };
    scenario(`${transport.name}: two unconnected nodes both warn until one of them stops`, unconnected, limit);
  }

  for (const transport of selectTransports({ clustered: true })) {
    const connected = async (/** @type {Stage} */ stage) => {
      const { nodes } = await cluster(stage, transport, await server.database());
      await (await readerOf(nodes)).restart();
      await assertNoWarning(nodes);
      const crashed = await readerOf(nodes);
      await crashed.kill();
      await crashed.start();
      await readerOf(nodes, 30_000);
      await assertNoWarning(nodes);
    };
    const options = { ...limit, skip: transport.skip };
    scenario(`${transport.name}: a cluster does not warn when its reader restarts or crashes`, connected, options);
  }

  const withValues = { ...limit, only: (release) => release.supports('values') };

  released(
    'a node does not warn about a released reader in its cluster, which can also take over its lease',
    async (stage, release) => {
      const database = await server.database();
      const redis = { servers: [(await redisServer(stage)).address], batch: false };
      const config = (/** @type {string} */ name) => reading(database, { node: { name }, transport: 'redis', redis });
      const node = await stage.node(config('new'));
      await readerOf([node]);
      const old = await stage.node(config('old'), release.options);
      await node.kill();
      await readerOf([old], 30_000);
      await node.start();
      const pair = await stage.pair(reading(await server.database()), release.options);
      await pair[0].restart();
      await assertNoWarning([node, pair[0]]);
    },
    withValues,
  );

  released(
    'a relay node warns about an unconnected released reader, which keeps reading',
    async (stage, release) => {
      const database = await server.database();
      const old = await stage.node(reading(database, { node: { name: 'old' } }), release.options);
      await readerOf([old]);
      await assertWarns(await stage.node(reading(database)), /^node "old" reads the outbox/);
      const subscriber = await stage.subscribe(old, '/subscribe/c');
      await database.query("SELECT sse_publish('c', 'x')");
      assert.equal((await subscriber.next()).data, 'x');
    },
    withValues,
  );
});
