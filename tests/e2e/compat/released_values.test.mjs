// Today's node opens the second store of a release, ENGINE-values, which holds current values and a packed run.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { noClock } from '../../harness/clock.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { missing as noNats } from '../../harness/nats.mjs';
import { Redis } from '../../harness/redis.mjs';
import { withStoredData } from '../../harness/released.mjs';
import { assertRun, assertValues, sensors } from '../../harness/released_content.mjs';
import { clockAt, engines } from '../../harness/released_stores.mjs';
import { put, readAll, shown } from '../../harness/runs.mjs';
import { remove, set } from '../../harness/values.mjs';

/** A copy of the store: its folder, the configuration that opens it, and what the release has read from it. */
async function storeOf(stage, release, engine, prepare = () => {}) {
  const folder = join(release.stored(), `${engine}-values`);
  const { values, run } = JSON.parse(readFileSync(`${folder}.json`));
  assert.ok(Object.keys(values).length > 1 && run.length > 256, 'expected values, and a run of several packs');
  prepare(folder);
  const settings = { ...(await engines[engine](stage, folder)), ...(engine !== 'disk' && { pack: true }) };
  const config = { transport: engine, [engine]: settings, ...sensors };
  return { folder, config, values, run };
}

/** By transport: deletes the event log and keeps the saved values, either from the files or from the server. */
const logDeletion = {
  disk: { inFiles: (folder) => rmSync(join(folder, 'events.db')) },
  nats: {
    inFiles(folder) {
      const streams = join(folder, 'jetstream/$G/streams');
      const logs = readdirSync(streams).filter((name) => name !== 'sse-values');
      assert.equal(logs.length, 1);
      rmSync(join(streams, logs[0]), { recursive: true });
    },
  },
  redis: {
    async inServer({ servers: [address] }) {
      const server = new Redis(address.split(':')[1]);
      const keys = (await server.cli('keys', '*')).split('\n');
      await server.cli('del', ...keys.filter((key) => !key.startsWith('{sse}:values')));
    },
  },
};

for (const engine of Object.keys(engines)) {
  const options = {
    only: (release) => release.supports('values'),
    skip: engine === 'nats' && noNats,
  };

  withStoredData(
    `${engine}: today's node serves the stored values, changes them and restarts`,
    async (stage, release) => {
      const { config, values } = await storeOf(stage, release, engine);
      const node = await stage.node(config);
      await assertValues(stage, node, values);
      await set(node, 'sensors/0', 'changed');
      await set(node, 'sensors/new', 'added');
      await remove(node, 'sensors/1');
      const changed = { ...values, 'sensors/0': 'changed', 'sensors/new': 'added' };
      delete changed['sensors/1'];
      await assertValues(stage, node, changed);
      await assertValues(stage, await node.restart(), changed);
    },
    options,
  );

  // The log is complete, so the test above would also pass if the node ignored the saved values.
  withStoredData(
    `${engine}: today's node reads the saved values without the event log`,
    async (stage, release) => {
      const { inFiles, inServer } = logDeletion[engine];
      const { config, values } = await storeOf(stage, release, engine, inFiles);
      await inServer?.(config[engine]);
      const node = await stage.node(config);
      assert.equal((await call(node, 'GET', '/channels/packed')).json().events ?? 0, 0);
      await assertValues(stage, node, values);
    },
    options,
  );

  withStoredData(
    `${engine}: today's node serves the packed run, writes another one and restarts`,
    async (stage, release) => {
      const { folder, config, run } = await storeOf(stage, release, engine);
      const node = await stage.node(config, clockAt(`${folder}.json`));
      await assertRun(stage, node, run);
      const lines = Array.from({ length: 300 }, (_, n) => `${n}`);
      assert.equal((await put(node, '/publish/next', `${lines.join('\n')}\n`, ndjson)).events, lines.length);
      await node.restart();
      await assertRun(stage, node, run);
      assert.deepEqual(shown(await readAll(stage, node, '/subscribe/next')), [...lines, '[done]']);
    },
    { ...options, skip: options.skip || noClock },
  );
}
