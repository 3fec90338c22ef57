// Today's node opens the stores ENGINE-index of a release: `disk` with its channel index, and Redis with batches.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { noClock } from '../../harness/clock.mjs';
import { sql } from '../../harness/disk.mjs';
import { hubConfig } from '../../harness/mercure.mjs';
import { Redis } from '../../harness/redis.mjs';
import { keysOf, publishLines } from '../../harness/redis_batches.mjs';
import { withStoredData } from '../../harness/released.mjs';
import {
  assertEvents,
  assertRun,
  assertValues,
  headers,
  nextBlocks,
  sensors,
} from '../../harness/released_content.mjs';
import { clockAt, engines } from '../../harness/released_stores.mjs';
import { until } from '../../harness/wait.mjs';

const span = 64;

/** By transport. `readIndex(settings)` returns one string for each stored block, which changes with its bytes. */
const formats = {
  disk: {
    feature: 'disk-index',
    options: { index_span: span },
    readIndex: ({ path }) => sql(join(path, 'events.db'), 'SELECT hex(bytes) FROM index_block ORDER BY upto, part'),
  },
  redis: {
    feature: 'redis-batches',
    options: { index_span: span, batch: true },
    async readIndex({ servers: [address] }) {
      const server = new Redis(address.split(':')[1]);
      const hashOf = (key) => server.cli('eval', "return redis.sha1hex(redis.call('GET', KEYS[1]))", '1', key);
      return Promise.all((await keysOf(server, 'block')).map(hashOf));
    },
  },
};

/** A copy of the store: the configuration that opens it, and what the release has read from it. */
async function openStore(stage, release, engine) {
  const folder = join(release.stored(), `${engine}-index`);
  const file = `${folder}.json`;
  const settings = { ...(await engines[engine](stage, folder)), ...formats[engine].options };
  // With so little history in memory, subscribers read through the index.
  const config = { transport: engine, [engine]: settings, history: { max_events: 2 }, ...sensors };
  return { file, config, ...JSON.parse(readFileSync(file, 'utf8')) };
}

for (const [engine, { feature, readIndex }] of Object.entries(formats)) {
  const options = { only: (release) => release.supports(feature), seconds: 60 };

  withStoredData(
    `${engine}: today's node uses the stored index, extends it and restarts`,
    async (stage, release) => {
      const { config, events } = await openStore(stage, release, engine);
      const storedIndex = await readIndex(config[engine]);
      assert.ok(
        storedIndex.length > 1 && events.many.length > 2 * span,
        'expected a channel that spans several blocks',
      );
      const node = await stage.node(hubConfig(config));
      await assertEvents(stage, node, events);
      // A node that could not read the index would rebuild it, and serve the same events.
      assert.equal(await node.metric('sse_log_index_repairs_total'), 0);

      const lines = Array.from({ length: 2 * span }, (_, data) => ({ channel: 'many', data }));
      const ids = await publishLines(node, lines, headers);
      events.many.push(...ids.map((id, data) => `id: ${id}\ndata: ${data}`));
      await until('a new block is stored', async () => (await readIndex(config[engine])).length > storedIndex.length);
      await node.restart();
      await assertEvents(stage, node, events);

      const [last, ...missed] = events.many.slice(span);
      const resumed = await stage.subscribe(node, '/subscribe/many', {
        headers,
        lastEventId: last.match(/^id: (.*)/)[1],
      });
      assert.deepEqual(await nextBlocks(resumed, missed.length), missed);
      assert.equal(await node.metric('sse_log_index_repairs_total'), 0);
      assert.deepEqual((await readIndex(config[engine])).slice(0, storedIndex.length), storedIndex);
    },
    options,
  );

  withStoredData(
    `${engine}: today's node serves the values and the run of the indexed log`,
    async (stage, release) => {
      const { file, config, values, run } = await openStore(stage, release, engine);
      const node = await stage.node(config, clockAt(file));
      await assertValues(stage, node, values);
      await assertRun(stage, node, run);
    },
    { ...options, skip: noClock },
  );
}
