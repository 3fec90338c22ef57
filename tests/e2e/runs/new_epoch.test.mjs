// Redis goes back to a snapshot while runs are open. The event log gets a new epoch, and nodes forget their runs.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { ask, contentOf, durable, expect, offsetOf, producer } from '../../harness/durable.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { has, key, Put, put, readAll, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

/** More than the node reads from the event log at once. */
const runCount = 200;
/** The maximum, so that a write still waits in its node when the node reconnects. */
const longTimeout = { timeout: '25s' };
/** Without an append-only file, Redis restarts from its last snapshot. */
const serverSettings = { redis: [] };

function onRedis(name, body, options) {
  for (const transport of selectTransports({ plugin: 'redis' }, { allFormats: true })) {
    scenario(`${transport.name}: ${name}`, (stage) => body(stage, transport), options);
  }
}

/** Once the node has noticed, it queues its writes. A write to the broken connection would fail instead. */
async function disconnect(node, proxy) {
  proxy.cut();
  await until('the node has lost its connection', async () => (await node.metric('sse_redis_up')) === 0);
}

onRedis(
  'readers that stay connected see the runs of a crashed node end',
  async (stage, transport) => {
    const {
      nodes: [node, crashing],
      server,
    } = await startCluster(stage, transport, { serverSettings, size: 2 });
    const readers = [];
    for (let i = 0; i < runCount; i += 1) {
      readers.push(await stage.subscribe(node, `/subscribe/run/${i}`));
      new Put(stage, crashing, `/publish/run/${i}?writer_timeout=6s`).write('first');
    }
    for (const reader of readers) await reader.take(1);
    await server.cli('save');
    const other = await stage.subscribe(node, '/subscribe/other');
    assert.equal((await call(node, 'POST', '/publish/other', { body: 'not in the snapshot' })).status, 200);
    await other.take(1);

    await Promise.all([server.kill(), crashing.kill()]);
    await server.start();

    for (const reader of readers) {
      await reader.end(30_000);
      assert.deepEqual(shown(reader), ['first', 'gap', '[lost]']);
    }
  },
  { seconds: 90 },
);

onRedis(
  'all nodes reject a chunk that arrives in the new epoch and follows a lost one',
  async (stage, transport) => {
    const { nodes, server, proxy } = await startWithCutOff(stage, transport, { serverSettings });
    const [early, late] = nodes;
    const stayed = await stage.subscribe(early, '/subscribe/run');
    const writer = new Put(stage, late, '/publish/run', key()).write('one,');
    await stayed.take(1);
    await server.cli('save');
    writer.write('two,');
    await Promise.all(nodes.map((node) => has(node, 'run', 8)));

    proxy.cut();
    await server.kill();
    writer.write('three,');
    await server.start();
    await until('the new epoch has begun', () => hasGap(stayed));
    await has(early, 'run', 4);
    proxy.restore();

    assert.equal((await writer.answer(30_000)).status, 503);
    const resend = () => put(late, '/publish/run', 'one,two,three,four', key());
    await until('the resent body is stored', async () => (await resend()).status === 200);
    for (const node of nodes) {
      assert.equal(shown(await readAll(stage, node, '/subscribe/run')).join(''), 'one,two,three,four[done]');
    }
  },
  { seconds: 90 },
);

onRedis(
  'readers receive a gap if the new epoch continues a run whose beginning is lost',
  async (stage, transport) => {
    const {
      nodes: [early, late],
      server,
      proxy,
    } = await startWithCutOff(stage, transport, { serverSettings, options: longTimeout });
    const stayed = await stage.subscribe(early, '/subscribe/other');
    assert.equal((await call(early, 'POST', '/publish/other', { body: 'in the snapshot' })).status, 200);
    await server.cli('save');
    const writer = new Put(stage, late, '/publish/run?writer_timeout=5m', key()).write('one,');
    await Promise.all([early, late].map((node) => has(node, 'run', 4)));

    await disconnect(late, proxy);
    writer.write('two,');
    await server.kill();
    await server.start();
    await until('the new epoch has begun', () => hasGap(stayed));
    // These streams start when the log has no trace of the run.
    const alone = await stage.subscribe(early, '/subscribe/run');
    const shared = await stage.subscribe(early, '/subscribe?channel=run&channel=other');
    const lastEventId = alone.headers['last-event-id'];
    proxy.restore();

    await has(early, 'run', 8);
    assert.equal((await stop(early, 'run')).status, 200);
    const resumed = await stage.subscribe(early, '/subscribe/run', { lastEventId });
    const later = await stage.subscribe(early, '/subscribe/run');
    for (const [name, reader] of Object.entries({ alone, shared, resumed, later })) {
      await until(`the ${name} reader has the end`, () => shown(reader).includes('[stopped]'));
      assert.deepEqual(shown(reader), ['gap', 'two,', '[stopped]'], name);
    }
  },
  { seconds: 90 },
);

onRedis(
  'a request that waits for the new epoch cannot continue after lost bytes',
  async (stage, transport) => {
    const {
      nodes: [early, late],
      server,
      proxy,
    } = await startWithCutOff(stage, transport, { serverSettings });
    const channels = Array.from({ length: 20 }, (_, i) => `run/${i}`);
    const sendAll = (body, offset, end = 'pause') => {
      const headers = { ...key(), 'upload-offset': String(offset) };
      return Promise.all(channels.map((channel) => put(late, `/publish/${channel}?end=${end}`, body, headers)));
    };
    const stayed = await stage.subscribe(early, '/subscribe/other');
    for (const channel of channels) await stage.subscribe(late, `/subscribe/${channel}`);
    await sendAll('one,', 0);
    await server.cli('save');
    await sendAll('two,', 4);

    proxy.cut();
    await server.kill();
    const waiting = sendAll('three,', 8);
    await server.start();
    await until('the new epoch has begun', () => hasGap(stayed));
    proxy.restore();

    for (const { status, code, bytes } of await waiting) {
      if (status !== 503) assert.deepEqual({ status, code, bytes }, { status: 409, code: 'offset-mismatch', bytes: 4 });
    }
    const resend = () => sendAll('two,three,', 4, 'true');
    await until('the rest is stored', async () => (await resend()).every(({ status }) => status === 200));
    for (const channel of channels) {
      assert.equal(shown(await readAll(stage, early, `/subscribe/${channel}`)).join(''), 'one,two,three,[done]');
    }
  },
  { seconds: 90 },
);

onRedis(
  'nodes agree about a run whose snapshot ends with the gap of a failover',
  async (stage, transport) => {
    const master = await redisServer(stage, ['--repl-diskless-sync-delay', '0']);
    const server = await redisServer(stage, ['--replicaof', '127.0.0.1', String(master.port)]);
    const proxy = await Proxy.to(server);
    stage.defer(() => proxy.close());
    const redis = [server.port, proxy.port].map((port) => ({
      ...transport.options,
      servers: [master.address, `127.0.0.1:${port}`],
    }));
    const [early, late] = await redisNodes(stage, 2, { redis });
    const stayed = await stage.subscribe(early, '/subscribe/run');
    const news = await stage.subscribe(early, '/subscribe/news');
    const gaps = () => shown(news).filter((each) => each === 'gap').length;
    const writer = new Put(stage, late, '/publish/run?writer_timeout=5m', key()).write('one,');
    await stayed.take(1);
    const offsetOf = async (of) => Number((await of.cli('info', 'replication')).match(/master_repl_offset:(\d+)/)[1]);
    await until('the replica is linked', async () => /link_status:up/.test(await server.cli('info')), 30_000);
    const written = await offsetOf(master);
    await until('the replica has the chunk', async () => (await offsetOf(server)) >= written);
    await master.kill();
    await server.cli('replicaof', 'no', 'one');
    await until('the gap of the failover', () => gaps() === 1, 30_000);
    await server.cli('save');
    writer.write('two,');
    await Promise.all([early, late].map((node) => has(node, 'run', 8)));

    proxy.cut();
    await server.kill();
    writer.write('three,');
    server.args = [];
    await server.start();
    await until('the new epoch has begun', () => gaps() === 2, 30_000);
    await has(early, 'run', 4);
    proxy.restore();

    await writer.answer(30_000);
    const resend = () => put(early, '/publish/run', 'one,two,three,four', key());
    await until('the resent body is stored', async () => (await resend()).status === 200);
    const textAt = async (node) => shown(await readAll(stage, node, '/subscribe/run')).join('');
    const text = await textAt(early);
    assert.equal(text, 'one,two,three,four[done]');
    assert.equal(await textAt(late), text);
  },
  { seconds: 120 },
);

onRedis(
  'a live reader of a Durable Stream is disconnected, and then receives 410',
  async (stage, transport) => {
    const {
      nodes: [node],
      server,
    } = await startCluster(stage, transport, { serverSettings, size: 1, config: durable() });
    await expect(201, node, 'PUT', 'story', 'one,');
    await server.cli('save');
    const lost = await expect(204, node, 'POST', 'story', 'two,');
    const reader = await stage.subscribe(node, '/v1/stream/story?offset=-1&live=sse', { raw: true });
    await until('the reader has the append', () => reader.events.some(({ data }) => data.includes('two,')));

    await server.kill();
    await server.start();

    await reader.end(20_000);
    const resume = () => ask(node, 'GET', `story?offset=${offsetOf(lost)}`);
    await until('the offset is gone', async () => (await resume()).status === 410);
  },
  { seconds: 60 },
);

onRedis(
  'an append from the old epoch to an evicted Durable Stream is not lost',
  async (stage, transport) => {
    const config = durable({ limits: { channels: 20 } });
    const {
      nodes: [early, late],
      server,
      proxy,
    } = await startWithCutOff(stage, transport, { serverSettings, options: longTimeout, config });
    const stayed = await stage.subscribe(early, '/subscribe/other');
    const flood = async () => {
      const body = Array.from({ length: 200 }, (_, i) => JSON.stringify({ channel: `flood/${i}`, text: 'x' })).join(
        '\n',
      );
      assert.equal((await call(early, 'POST', '/publish', { body, headers: ndjson })).status, 200);
    };
    await expect(201, late, 'PUT', 'story', 'one,');
    await server.cli('save');
    await expect(204, late, 'POST', 'story', 'lost,');
    assert.equal(await contentOf(early, 'story'), 'one,lost,');

    await disconnect(late, proxy);
    const append = () => ask(late, 'POST', 'story', 'late,', producer('p', 0));
    const waiting = append();
    await server.kill();
    await server.start();
    await until('the new epoch has begun', () => hasGap(stayed));
    await flood();
    await expect(204, early, 'POST', 'story', 'two,');
    await flood();
    proxy.restore();

    // The waiting append follows a lost one, so it is rejected. The log must not treat its retry as a duplicate.
    await waiting;
    await until('the append is stored', async () => (await append()).status < 300, 30_000);
    // From here on, the stream is read from the log.
    await flood();
    for (const node of [early, late]) assert.equal(await contentOf(node, 'story'), 'one,two,late,');
  },
  { seconds: 90 },
);
