// Durable Streams: what takes too long for the short run.
import assert from 'node:assert/strict';
import { everywhere, keptStreams, officialSuite, pluginsOnEachPush } from '../../harness/durable.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const plugins = selectTransports().map(({ plugin }) => plugin);
officialSuite({ plugin: plugins.filter((plugin) => !pluginsOnEachPush.includes(plugin)) });

everywhere(
  'streams keep their state even if it precedes the events that a node loads at startup',
  async (stage, nodes) => {
    const [node] = nodes;
    for (const other of nodes.filter((each) => each !== node)) await other.stop();
    const assertKept = await keptStreams(node);
    const body = '{"channel":"other","data":1}\n'.repeat(1000);
    const taken = async () => (await call(node, 'POST', '/publish', { body, headers: ndjson })).status === 200;
    for (let events = 0; events < 220_000; events += 1000) await until('a batch is taken', taken);
    await node.restart();
    assert.equal((await call(node, 'GET', '/channels/closed')).status, 404, 'the node has not read the stream');
    await assertKept(node);
  },
  { where: { persistent: true }, seconds: 300 },
);
