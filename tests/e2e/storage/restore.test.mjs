// The restore procedure of docs/backups.md gives the event log a new epoch, while stored marks still name the old one.
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster } from '../../harness/cluster.mjs';
import { folder } from '../../harness/disk.mjs';
import { closed, contentOf, durable, expect, forkOf, offsetOf, producer } from '../../harness/durable.mjs';
import { publish } from '../../harness/http.mjs';
import { tooOld } from '../../harness/nats.mjs';
import { PostgresServer } from '../../harness/postgres_server.mjs';
import { Put, has, key, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { have, latest, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

/** Starts one node, and returns it together with its storage. */
async function setup(stage, transport, config) {
  const { nodes, storage } = await startCluster(stage, transport, { size: 1, config });
  return { ...storage, node: nodes[0] };
}

async function storeData(stage, node) {
  for (const name of ['done/1', 'done/2', 'done/3']) await put(node, `/publish/${name}`, name);
  await put(node, '/publish/stopped?end=false', 'one');
  await stop(node, 'stopped');
  const writer = new Put(stage, node, '/publish/unfinished?writer_timeout=1h', key()).write('one ');
  await has(node, 'unfinished', 4);
  writer.break();
  await expect(201, node, 'PUT', 'open', 'a');
  await expect(200, node, 'POST', 'open', 'b', producer('p', 0));
  await expect(201, node, 'PUT', 'fork', 'x', forkOf('open'));
  await expect(201, node, 'PUT', 'closed', 'all', closed);
}

async function assertServes(stage, node) {
  const live = await stage.subscribe(node, '/subscribe/news');
  await publish(node, '/publish/news', { data: 1 });
  await live.take(1);
  assert.deepEqual(shown(live), ['1']);
  assert.equal(await node.metric('sse_cluster_waiting_events'), 0);
  assert.equal(await node.metric('sse_cluster_holes_total'), 0);
}

async function assertRuns(stage, node) {
  const read = async (name) => shown(await readAll(stage, node, `/subscribe/${name}`));
  for (const name of ['done/1', 'done/2', 'done/3']) assert.deepEqual(await read(name), [name, '[done]']);
  assert.deepEqual(await read('stopped'), ['one', '[stopped]']);
  assert.equal((await put(node, '/publish/unfinished', 'one two', key())).status, 200);
  assert.deepEqual(await read('unfinished'), ['one ', 'two', '[done]']);
  assert.equal((await put(node, '/publish/done/1?new=true', 'again')).status, 200);
  assert.deepEqual(await read('done/1'), ['again', '[done]']);
}

async function assertDurableStreams(node) {
  for (const [name, content] of Object.entries({ open: 'ab', fork: 'abx', closed: 'all' })) {
    assert.equal(await contentOf(node, name), content);
  }
  const offset = offsetOf(await expect(200, node, 'HEAD', 'open'));
  await expect(204, node, 'POST', 'open', 'b', producer('p', 0));
  await expect(200, node, 'POST', 'open', 'c', producer('p', 1));
  await expect(204, node, 'POST', 'fork', 'y');
  await expect(409, node, 'POST', 'closed', 'more');
  assert.equal(await contentOf(node, 'open', offset), 'c');
  assert.deepEqual([await contentOf(node, 'open'), await contentOf(node, 'fork')], ['abc', 'abxy']);
}

/** PostgreSQL is shut down cleanly, because it reports a gap after any crash. */
const shutDown = (server) => (server instanceof PostgresServer ? server.stop() : server?.kill());

/** Calls `change` while neither the node nor its storage server is running, and starts the server again. */
async function whileStopped({ node, server }, change) {
  await node.stop();
  await shutDown(server);
  change();
  await server?.start();
}

for (const transport of selectTransports({ persistent: true }, { allFormats: true })) {
  const options = { seconds: 60, skip: transport.skip };
  const keepsValues = transport.plugin !== 'nats' || !tooOld;
  const config = durable(keepsValues ? latest : {});

  scenario(
    `${transport.name}: a restored backup serves its runs, Durable Streams and values at once`,
    async (stage) => {
      const storage = await setup(stage, transport, config);
      const { node, path: store } = storage;
      const backup = join(folder(stage), 'backup');
      await storeData(stage, node);
      await set(node, 's/1', 'saved');
      await whileStopped(storage, () => cpSync(store, backup, { recursive: true }));

      await node.start();
      await set(node, 's/1', 'lost');
      const lostOffset = offsetOf(await expect(204, node, 'POST', 'open', 'lost'));
      await whileStopped(storage, () => {
        rmSync(store, { recursive: true });
        cpSync(backup, store, { recursive: true });
      });
      await storage.newEpoch();

      await node.start();
      await assertServes(stage, node);
      await assertRuns(stage, node);
      await assertDurableStreams(node);
      await expect(410, node, 'GET', `open?offset=${lostOffset}`);
      await set(node, 's/2', 'new');
      if (keepsValues) await have(node, { 's/1': 'saved', 's/2': 'new' });
    },
    options,
  );

  if (!transport.hasServer) continue;

  scenario(
    `${transport.name}: a running node keeps its runs and Durable Streams across a new epoch`,
    async (stage) => {
      const { node, server, newEpoch } = await setup(stage, transport, durable());
      await storeData(stage, node);
      const { tag } = (await node.status()).log;
      await newEpoch();
      // The node checks the epoch when it reconnects.
      await shutDown(server);
      await server.start();
      await until('the node follows the new epoch', async () => (await node.status()).log.tag !== tag, 30_000);
      await until('it accepts events', () => set(node, 'other', '1').catch(() => false));
      await assertServes(stage, node);
      await assertRuns(stage, node);
      await assertDurableStreams(node);
    },
    options,
  );
}
