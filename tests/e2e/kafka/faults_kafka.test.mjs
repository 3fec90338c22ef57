// input/kafka with librdkafka's mock cluster: kills, rebalances, pauses, broker outages and full storage.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe } from 'node:test';
import { startCluster } from '../../harness/cluster.mjs';
import { range } from '../../harness/disk.mjs';
import { mockTopic, recordCount } from '../../harness/kafka.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { have, latest } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const slow = { seconds: 180 };

/** Produces numbers until the returned function is called. */
function keepProducing(stage, topic) {
  let isRunning = true;
  const done = (async () => {
    while (isRunning) await Promise.all([topic.produceNumbers(5), pause(100)]);
  })();
  done.catch(() => {}); // reported when the test waits for the end
  const stop = () => ((isRunning = false), done);
  stage.defer(stop);
  return stop;
}

async function publishesMore(node) {
  const before = await recordCount(node, 'published');
  await until('the node publishes records', async () => (await recordCount(node, 'published')) > before, 60_000);
}

/** Nodes whose Redis server rejects all writes after `fill()`, until `free()`. */
async function onRedis(stage, count, config) {
  const server = await redisServer(stage, []);
  const nodes = await redisNodes(stage, count, { ...config, redis: { servers: [server.address] } });
  const limit = (bytes) => server.cli('config', 'set', 'maxmemory', bytes);
  return { nodes, server, fill: () => limit('1'), free: () => limit('0') };
}

describe('input/kafka', { concurrency: 6 }, () => {
  for (const transport of selectTransports({ plugin: ['relay', 'redis'] })) {
    scenario(
      `${transport.name}: each record arrives once and in order, through a kill and a stop`,
      async (stage) => {
        const topic = await mockTopic(stage, 4);
        const config = topic.config();
        const cluster = await startCluster(stage, transport, { size: 2, config, serverSettings: { redis: [] } });
        const [a, b] = cluster.nodes;
        await topic.assignedTo([a, b]);
        const finish = keepProducing(stage, topic);
        await publishesMore(a);
        await a.kill();
        await topic.assignedTo([b]);
        await a.start();
        await topic.assignedTo([a, b]);
        await cluster.connected();
        await publishesMore(b);
        await b.stop();
        await publishesMore(a);
        await finish();
        await topic.commits();
        await topic.assertNumbers(stage, a);
      },
      slow,
    );
  }

  scenario(
    'a relay node without its peer keeps publishing, but commits only when the peer is back',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      const [a, b] = await stage.pair(topic.config());
      await topic.produceNumbers(1);
      await topic.commits();
      await b.kill();
      await topic.assignedTo([a]);
      await topic.produceNumbers(2);
      await topic.assertNumbers(stage, a);
      await pause(1500); // several commit intervals
      assert.deepEqual(await topic.committed(), [1, 1]);
      await b.start();
      await topic.commits();
      await topic.assertNumbers(stage, b);
    },
    slow,
  );

  scenario(
    'a suspended node does not publish the records that it had read before it was replaced',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      const { nodes, fill, free } = await onRedis(stage, 2, topic.config(latest));
      const [a, b] = nodes;
      await topic.assignedTo(nodes);
      await fill();
      await topic.produceNumbers(1);
      await warns(a, /kafka-paused/);
      await a.program.freeze();
      stage.defer(() => a.program.signal('SIGCONT'));
      await topic.assignedTo([b]);
      await free();
      await topic.produceNumbers(1);
      await topic.commits();
      const joins = () => a.log.match(/kafka-assigned/g).length;
      const before = joins();
      a.program.signal('SIGCONT');
      await until('it joins again', () => joins() > before, 60_000);
      // Deduplication would hide a late publish in so short a test, but the record would be counted.
      assert.equal(await recordCount(a, 'published'), 0);
      await have(nodes, { 's/0': '2', 's/1': '2' });
    },
    slow,
  );

  scenario(
    'while storage is full, the node pauses, reports lag and stays in the group',
    async (stage) => {
      const topic = await mockTopic(stage);
      const properties = ['max.poll.interval.ms=4000', 'queued.min.messages=1000'];
      const {
        nodes: [node],
        fill,
        free,
      } = await onRedis(stage, 1, topic.config({ kafka: { properties } }));
      await topic.produceNumbers(1);
      await topic.commits();
      await fill();
      for (let i = 0; i < 10; i += 1) await topic.produceNumbers(1000);
      await warns(node, /kafka-paused/);
      await until('the pause outlasts the poll interval', async () => (await node.metric('sse_kafka_lag_seconds')) > 6);
      await until('the lag is known', async () => (await node.metric('sse_kafka_lag_records')) === 10_000);
      assert.deepEqual(await topic.committed(), [1]);
      await free();
      await topic.commits();
      await topic.assertNumbers(stage, node);
      await stopsWarning(node, /kafka-paused/);
      await until('the lag is gone', async () => (await node.metric('sse_kafka_lag_records')) === 0);
      assert.doesNotMatch(node.log, /maximum poll interval/i);
    },
    slow,
  );

  scenario(
    'no record overtakes one that waits for a free channel',
    async (stage) => {
      const topic = await mockTopic(stage);
      const node = await stage.node(topic.config({ limits: { channels: 2 } }));
      const [open, other] = [
        await stage.subscribe(node, '/subscribe/s/a'),
        await stage.subscribe(node, '/subscribe/b'),
      ];
      await topic.produce([
        { key: 'a', value: '1' },
        { key: 'new', value: '2' },
        { key: 'a', value: '3' },
      ]);
      await warns(node, /kafka-paused/, /limits\.channels/);
      assert.equal(await recordCount(node, 'published'), 1);
      other.close();
      await topic.commits(3);
      assert.deepEqual(await open.take(2), ['1', '3']);
    },
    slow,
  );

  scenario(
    'with kafka.max_in_flight 1, each record is stored on its own',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produceNumbers(300);
      const {
        nodes: [node],
        server,
      } = await onRedis(stage, 1, topic.config({ kafka: { max_in_flight: 1 } }));
      await topic.commits();
      await topic.assertNumbers(stage, node);
      assert.ok(Number((await server.cli('info', 'commandstats')).match(/cmdstat_evalsha:calls=(\d+)/)[1]) >= 300);
    },
    slow,
  );

  scenario(
    'a partition keeps its order while Redis alternates between full and not full',
    async (stage) => {
      const topic = await mockTopic(stage);
      const {
        nodes: [node],
        server,
        free,
      } = await onRedis(stage, 1, topic.config());
      await topic.assignedTo([node]);
      const control = connect(server.port, '127.0.0.1');
      stage.defer(() => control.destroy());
      let toggles = 0;
      const toggle = () => control.write(`config set maxmemory ${(toggles += 1) % 3 === 0 ? 1 : 0}\r\n`);
      control.on('connect', toggle).on('data', toggle);
      await topic.produceNumbers(5000);
      const attempts = async () => (await node.metric('sse_log_failed_total')) + (await recordCount(node, 'published'));
      await until('the node has sent several batches', async () => (await attempts()) >= 5000, 60_000);
      control.off('data', toggle).end();
      await once(control, 'close');
      await free();
      await topic.commits();
      await topic.assertNumbers(stage, node);
    },
    slow,
  );

  scenario(
    'the node serves clients during a broker outage, continues after it, and can stop in one',
    async (stage) => {
      const topic = await mockTopic(stage);
      const node = await stage.node(topic.config());
      await topic.produceNumbers(3);
      await topic.commits();
      await topic.kafka.send({ down: true });
      await warns(node, /kafka-unavailable/);
      assert.equal(await node.probe('/readyz'), 200);
      await topic.kafka.send({ down: false });
      await topic.produceNumbers(3);
      await topic.commits();
      await topic.assertNumbers(stage, node);
      await stopsWarning(node, /kafka-unavailable/);
      await topic.kafka.program.freeze();
      assert.equal((await node.stop()).code, 0);
      assert.doesNotMatch(node.log, /plugin-stop-hangs/);
    },
    slow,
  );

  scenario(
    'records that Kafka deleted before they were read are reported',
    async (stage) => {
      const topic = await mockTopic(stage);
      const node = await stage.node(topic.config());
      await topic.produceNumbers(1);
      await topic.commits();
      await node.stop();
      // The mock keeps 5 MiB per partition.
      for (const key of range(1, 8)) await topic.produce([{ key: String(key), value: 'x'.repeat(900_000) }]);
      const [start] = await topic.kafka.send({ watermarks: topic.name });
      await node.start();
      await topic.commits(9);
      await warns(node, /kafka-expired/, new RegExp(`offsets 1 to ${start - 1} `));
      assert.equal(await node.metric('sse_kafka_expired_records_total'), start - 1);
    },
    slow,
  );
});
