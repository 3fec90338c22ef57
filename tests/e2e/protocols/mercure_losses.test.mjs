// Mercure has no `gap` event. A response header tells a client that resumes whether it has missed updates.
import assert from 'node:assert/strict';
import { onEachTransport, startCluster } from '../../harness/cluster.mjs';
import { call, stream } from '../../harness/http.mjs';
import { hub, hubConfig, legacyToken, listen, post, signed, withToken } from '../../harness/mercure.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports, transports } from '../../harness/transports.mjs';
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
const smallHub = { size: 1, config: hubConfig({ history: { max_events: 2 } }), retain: '1MiB' };

for (const transport of selectTransports({ persistent: true })) {
  scenario(
    `${transport.name}: the header is \`earliest\` if the event log has evicted an update that the client needs`,
    async (stage) => {
      const { nodes, storage } = await startCluster(stage, transport, smallHub);
      const [node] = nodes;
      const ids = await publishUpdates(node, 0, 5);
      assert.deepEqual(await resume(stage, node, 'a', ids[0]), { header: ids[0], first: 1 });

      ids.push(...(await publishUpdates(node, 6, 60)));
      await storage.evictedTo?.(smallHub.retain);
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
    { seconds: 120, skip: transport.skip },
  );
}

scenario('the client must reconnect if the event log is needed and cannot be read', async (stage) => {
  const {
    nodes: [node],
    server,
  } = await startCluster(stage, transports.redisBatches, smallHub);
  const ids = await publishUpdates(node, 0, 5);
  await server.kill();
  const headerAfter = async (id) => (await listen(stage, node, ['a'], { lastEventId: id })).headers;
  const rejected = await call(node, 'GET', `${hub}?topic=a`, { headers: { ...stream, 'last-event-id': ids[0] } });
  assert.deepEqual([rejected.status, rejected.headers['mercure-last-event-id']], [200, undefined]);
  assert.match(rejected.body, /^: log: storage is unavailable.*\nretry: \d+\n$/);
  assert.equal((await headerAfter(ids[4]))['mercure-last-event-id'], ids[4]);
});

onEachTransport(
  'a deleted private update stays hidden from a token without permissions, and so does its topic',
  async (stage, nodes) => {
    const send = async (fields) => (await post(nodes[0], publisher, fields)).body;
    const readOnEach = (token, options) =>
      Promise.all(nodes.map((node) => listen(stage, node, ['*'], { token, ...options })));
    const stranger = signed({ sub: 'anna' });
    const strangers = await readOnEach(stranger);
    const friends = await readOnEach(legacyToken([], ['diary']));
    const first = await send({ topic: 'news', data: 'first' });
    await send({ topic: 'diary', data: 'confidential', private: 'on' });
    for (const friend of friends) assert.deepEqual(await friend.take(2), ['first', 'confidential']);
    const headers = withToken(signed({ sse: { admin: ['*'] } }));
    assert.equal((await call(nodes[0], 'DELETE', '/channel/diary', { headers })).status, 204);
    await send({ topic: 'news', data: 'last' });

    for (const reader of strangers) assert.deepEqual(await reader.take(2), ['first', 'last']);
    const resumed = await readOnEach(stranger, { lastEventId: first });
    for (const reader of resumed) assert.deepEqual(await reader.take(1), ['last']);
    for (const reader of [...strangers, ...resumed]) {
      assert.doesNotMatch(JSON.stringify([reader.headers, reader.blocks]), /diary|confidential/);
    }
  },
  { size: 2, config: hubConfig({ mercure: { anonymous: false } }) },
);
