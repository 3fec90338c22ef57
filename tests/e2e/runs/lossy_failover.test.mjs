// Redis fails over to a replica that lacks the newest writes of a run. The node `ahead` has read those writes, and the
// node `behind` has not. The event log keeps its epoch, and both must continue from what it still has.
import assert from 'node:assert/strict';
import { hasGap } from '../../harness/cut_off.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { assertRefused, has, isIn, key, Put, put, readAll, runStateOf, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';
import { warns } from '../../harness/warnings.mjs';

const options = { seconds: 90 };
const open = '/publish/run?end=false&writer_timeout=5m';
const paused = '/publish/run?end=pause&writer_timeout=5m';
const from = (offset) => ({ ...key(), 'upload-offset': String(offset) });

async function write(node, path, body, headers) {
  const response = await put(node, path, body, headers);
  assert.equal(response.status, 200, JSON.stringify(response));
}

const textAt = async (stage, node, run = 'run') => shown(await readAll(stage, node, `/subscribe/${run}`)).join('');
const offsetOf = async (server) => Number((await server.cli('info')).match(/master_repl_offset:(\d+)/)[1]);

async function proxyTo(stage, server) {
  const proxy = await Proxy.to(server);
  stage.defer(() => proxy.close());
  return proxy;
}

/**
 * Calls `kept(ahead, behind)`, whose writes survive, `lost(ahead)`, whose writes do not, and `meanwhile(ahead)` while
 * there is no master. It returns after the failover. `behind` cannot reach Redis until `reconnect` is called.
 */
async function failOver(stage, kept, lost, meanwhile) {
  const master = await redisServer(stage, ['--repl-diskless-sync-delay', '0']);
  const replication = await proxyTo(stage, master);
  const replica = await redisServer(stage, ['--replicaof', '127.0.0.1', String(replication.port)]);
  const proxies = [await proxyTo(stage, master), await proxyTo(stage, replica)];
  const redis = [[master, replica], proxies].map((servers) => ({
    servers: servers.map(({ port }) => `127.0.0.1:${port}`),
    timeout: '25s',
  }));
  const [ahead, behind] = await redisNodes(stage, 2, { redis });
  const readers = await Promise.all([ahead, behind].map((node) => stage.subscribe(node, '/subscribe/news')));
  await until('the replica is linked', async () => /link_status:up/.test(await replica.cli('info')), 30_000);

  await kept(ahead, behind);
  await has(behind, 'run', 1);
  const written = await offsetOf(master);
  await until('the replica has the first chunk', async () => (await offsetOf(replica)) >= written);
  for (const proxy of [replication, ...proxies]) proxy.cut();
  await lost(ahead);

  await master.kill();
  if (meanwhile) {
    await warns(ahead, /redis-away/);
    await meanwhile(ahead);
  }
  await replica.cli('replicaof', 'no', 'one');
  await until('the gap of the failover', () => hasGap(readers[0]), 30_000);
  const reconnect = async () => {
    for (const proxy of proxies) proxy.restore();
    await until('the other node has the gap', () => hasGap(readers[1]), 30_000);
  };
  return { ahead, behind, reconnect };
}

const failOverBetweenBodies = (stage) =>
  failOver(
    stage,
    (node) => write(node, open, '0,'),
    async (node) => {
      for (const body of ['1,', '2,', '3,']) await write(node, open, body);
    },
  );

const failOverWithinBody = (stage) =>
  failOver(
    stage,
    (node) => write(node, paused, '0,', from(0)),
    async (node) => {
      for (const n of [1, 2, 3]) await write(node, paused, `${n},`, from(2 * n));
    },
  );

scenario(
  'a node that saw the lost requests delivers every later one',
  async (stage) => {
    const { ahead, behind, reconnect } = await failOverBetweenBodies(stage);
    await reconnect();
    for (const body of ['4,', '5,', '6,', '7,']) await write(behind, open, body);
    await write(behind, '/publish/run', '8');
    assert.equal(await textAt(stage, behind), '0,gap4,5,6,7,8[done]');
    assert.equal(await textAt(stage, ahead), '0,gap4,5,6,7,8[done]');
  },
  options,
);

scenario(
  'it also delivers a request that began before its node knew of the failover',
  async (stage) => {
    const { ahead, behind, reconnect } = await failOverBetweenBodies(stage);
    const waiting = write(behind, open, '4,');
    await until('the request waits for Redis', async () => (await behind.metric('sse_log_waiting')) > 0);
    await reconnect();
    await waiting;
    for (const body of ['5,', '6,', '7,']) await write(behind, open, body);
    await write(behind, '/publish/run', '8');
    assert.equal(await textAt(stage, behind), '0,gap4,5,6,7,8[done]');
    assert.equal(await textAt(stage, ahead), '0,gap4,5,6,7,8[done]');
  },
  options,
);

scenario(
  'a request that its client has abandoned during the failover does not displace the retry',
  async (stage) => {
    const paths = Array.from({ length: 40 }, (_, i) => (i === 0 ? '/publish/run' : `/publish/run/${i}`));
    const begin = (node) => Promise.all(paths.map((path) => write(node, `${path}?end=pause`, '0,', from(0))));
    const { behind, reconnect } = await failOver(stage, begin, () => {});
    const send = async (count) => {
      const requests = paths.map((path) => new Put(stage, behind, path, from(2)).write('1,'));
      await until('the requests wait for Redis', async () => (await behind.metric('sse_log_waiting')) >= count);
      return requests;
    };
    const abandoned = await send(paths.length);
    const retries = await send(2 * paths.length);
    await reconnect();
    const isDecided = (_, i) => abandoned[i].answered ?? retries[i].answered;
    await until('one request of each run is displaced', () => paths.every(isDecided), 30_000);
    for (const request of retries) assert.equal((await request.end('2')).status, 200);
  },
  options,
);

scenario(
  'a writer that resends the lost bytes can continue at either node',
  async (stage) => {
    const { ahead, behind, reconnect } = await failOverWithinBody(stage);
    await reconnect();
    await write(behind, paused, '1,', from(2));
    await until('both nodes have the same bytes', async () => (await runStateOf(ahead, 'run')).bytes === 4);
    await write(ahead, paused, '2,3,4,', from(4));
    await write(behind, '/publish/run', '5', from(10));
    assert.equal(await textAt(stage, behind), '0,1,2,3,4,5[done]');
    assert.equal(await textAt(stage, ahead), '0,1,2,3,4,5[done]');
  },
  options,
);

scenario(
  'a writer cannot continue after the lost bytes at either node',
  async (stage) => {
    const { ahead, behind, reconnect } = await failOverWithinBody(stage);
    await reconnect();
    for (const node of [ahead, behind]) {
      const response = await put(node, paused, '4,', from(8));
      assertRefused(response, 409, 'offset-mismatch');
      assert.equal(response.bytes, 2);
    }
  },
  options,
);

scenario(
  'a chunk that waited during a failover does not continue a run whose beginning is lost',
  async (stage) => {
    const path = '/publish/other?end=pause&writer_timeout=5m';
    let writer;
    const { ahead, behind, reconnect } = await failOver(
      stage,
      (node) => write(node, '/publish/run', 'unrelated'),
      async (node) => {
        writer = new Put(stage, node, path, from(0)).write('0,');
        await has(node, 'other', 2);
      },
      async (node) => {
        writer.write('1,');
        await until('the chunk waits for Redis', async () => (await node.metric('sse_log_waiting')) > 0);
      },
    );
    await reconnect();
    assert.equal((await writer.answer()).status, 503);
    await write(ahead, '/publish/other?resume=true', '0,1,2', from(0));
    for (const node of [ahead, behind]) assert.equal(await textAt(stage, node, 'other'), '0,1,2[done]');
  },
  options,
);

for (const [state, previous] of Object.entries({ finished: '/publish/run', open: paused })) {
  scenario(
    `a writer begins again if the failover has brought back the ${state} run that it replaced`,
    async (stage) => {
      const { ahead, behind, reconnect } = await failOver(
        stage,
        (node) => write(node, previous, 'previous', key('previous')),
        (node) => write(node, `${paused}&new=true`, '0,', from(0)),
      );
      await reconnect();
      assertRefused(await put(ahead, `${paused}&resume=true`, 'late', key('other')), 409, 'new-required');
      assertRefused(await put(ahead, `${paused}&resume=true`, '1,', from(2)), 409, 'offset-mismatch');
      await write(ahead, '/publish/run?resume=true', '0,1', from(0));
      await has(behind, 'run', 3);
      await isIn(behind, 'run', 'done');
      for (const node of [ahead, behind]) assert.equal(await textAt(stage, node), '0,1[done]');
    },
    options,
  );
}

scenario(
  'a node that knows only the previous run does not finish the stream of a reader of the next one',
  async (stage) => {
    let lastEventId;
    const { behind, reconnect } = await failOver(
      stage,
      (node, other) => write(node, '/publish/run', 'previous').then(() => isIn(other, 'run', 'done')),
      async (node) => (lastEventId = (await put(node, `${paused}&new=true`, 'next', key())).id),
    );
    const resume = () => readAll(stage, behind, '/subscribe/run', { lastEventId });
    const early = await resume();
    assert.equal(early.status, 200);
    lastEventId = early.blocks.findLast(({ id }) => id)?.id ?? lastEventId;
    await reconnect();
    assert.deepEqual(shown(await resume()), ['gap']);
  },
  options,
);
