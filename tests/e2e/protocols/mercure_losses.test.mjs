// Mercure has no `gap` event. A response header tells a client that resumes whether it has missed updates.
import assert from 'node:assert/strict';
import { diskNode } from '../../harness/disk.mjs';
import { hubConfig, legacyToken, listen, post } from '../../harness/mercure.mjs';
import { missing as noNats, natsNodes, NatsServer } from '../../harness/nats.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const publisher = legacyToken(['*'], []);
const padding = 'x'.repeat(50_000);

/** Publishes the updates `from` to `to`, whose data starts with their number. Returns their IDs. */
async function publishUpdates(node, from, to) {
  const ids = [];
  for (let number = from; number <= to; number += 1) {
    const response = await post(node, publisher, { topic: 'a', data: `${number} ${padding}` });
    assert.equal(response.status, 200, response.body);
    ids.push(response.body);
  }
  return ids;
}

/** Resumes after `id`. Returns the response header, and the number of the first update. */
async function resume(stage, node, topic, id) {
  const reader = await listen(stage, node, `topic=${topic}`, { lastEventId: id });
  const [data] = await reader.take(1);
  reader.close();
  return { header: reader.headers['mercure-last-event-id'], first: parseInt(data) };
}

/** A node keeps two updates in memory, and about twenty in its event log. */
const smallHub = (transport) => hubConfig({ history: { max_events: 2 }, ...transport });

const startNode = {
  disk: (stage) => diskNode(stage, smallHub({ disk: { max_size: '1MiB' } })),
  async redis(stage) {
    const { address } = await redisServer(stage);
    return (await redisNodes(stage, 1, smallHub({ redis: { servers: [address], max_bytes: '1MiB' } })))[0];
  },
  async nats(stage) {
    const server = await NatsServer.start(stage);
    return (await natsNodes(stage, server, 1, smallHub({ nats: { max_bytes: '1MiB' } })))[0];
  },
};

for (const [transport, start] of Object.entries(startNode)) {
  scenario(
    `${transport}: the header is \`earliest\` if the event log has evicted an update that the client needs`,
    async (stage) => {
      const node = await start(stage);
      const ids = await publishUpdates(node, 0, 5);
      assert.deepEqual(await resume(stage, node, 'a', ids[0]), { header: ids[0], first: 1 });

      ids.push(...(await publishUpdates(node, 6, 60)));
      const hasEvicted = async () => (await resume(stage, node, 'a', ids[0])).first > 1;
      await until('the log has evicted updates', hasEvicted, 30_000);
      for (const when of ['before a restart', 'after a restart']) {
        for (const topic of ['a', '*']) {
          for (const [number, id] of ids.slice(0, -1).entries()) {
            const { header, first } = await resume(stage, node, topic, id);
            assert.equal(header, first === number + 1 ? id : 'earliest', `${topic} after update ${number}, ${when}`);
          }
        }
        await node.stop();
        await node.start();
      }
    },
    { seconds: 120, skip: transport === 'nats' && noNats },
  );
}

scenario('the header is `earliest` if the event log is needed and cannot be read', async (stage) => {
  const server = await redisServer(stage);
  const [node] = await redisNodes(stage, 1, smallHub({ redis: { servers: [server.address] } }));
  const ids = await publishUpdates(node, 0, 5);
  await server.kill();
  const headerAfter = async (id) => (await listen(stage, node, ['a'], { lastEventId: id })).headers;
  assert.equal((await headerAfter(ids[0]))['mercure-last-event-id'], 'earliest');
  assert.equal((await headerAfter(ids[4]))['mercure-last-event-id'], ids[4]);
});
