// input/kafka with a real broker and many partitions: expiry, backlogs, stalls, and tables whose topic changes.
import assert from 'node:assert/strict';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Authority } from '../../harness/certificates.mjs';
import { folder, prepareDisk, range } from '../../harness/disk.mjs';
import { urlOf } from '../../harness/exports.mjs';
import { Broker, Kafka, recordCount } from '../../harness/kafka.mjs';
import { run } from '../../harness/process.mjs';
import { Stage, scenario } from '../../harness/stage.mjs';
import { stopsWarning, warns } from '../../harness/warnings.mjs';
import { have, latest, remove, set, valuesOf } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const slow = { seconds: 300 };
const compact = { 'cleanup.policy': 'compact' };
const eager = { ...compact, 'max.compaction.lag.ms': '200', 'min.cleanable.dirty.ratio': '0' };
const shared = new Stage();
let broker, kafka;

before(async () => {
  const authority = new Authority(shared);
  const { certificate, key } = authority.issue('DNS:localhost');
  const keystore = join(folder(shared), 'broker.pem');
  writeFileSync(keystore, readFileSync(key, 'utf8') + readFileSync(certificate, 'utf8'));
  broker = await Broker.begin(shared, { keystore, ca: authority.file, user: 'nodes', password: 'password' });
  kafka = await Kafka.begin(shared, broker.address);
});
after(() => shared.close());

const diskNode = async (stage, config) => (await prepareDisk(stage, config)).start();
const tableOf = (keys, value) => Object.fromEntries(keys.map((key) => [`s/${key}`, value]));
const reaches = (node, metric, value) =>
  until(`${metric} is ${value}`, async () => (await node.metric(metric)) === value, 60_000);

/** Sets the keys to `value`, or removes them. A key's partition depends on the number of partitions, as usual. */
function write(topic, keys, value, timestamp) {
  const records = keys.map((key) => ({ partition: key % topic.partitions, key: String(key), value, timestamp }));
  return topic.produce(records, undefined, { compression: 'lz4' });
}

async function recreate(topic) {
  await kafka.send({ delete: topic.name });
  await kafka.send({ create: topic.name, partitions: topic.partitions, config: compact });
}

/** Suspends the node during `change`, so that it cannot notice that the topic was missing or empty in between. */
async function unnoticedBy(node, change) {
  await node.program.freeze();
  await change().finally(() => node.program.signal('SIGCONT'));
}

async function restartWith(node, change) {
  await node.stop();
  writeFileSync(node.file, JSON.stringify({ ...node.config, ...change }));
  await node.start();
}

/** Follows "Repair a table" in docs/kafka.md, and asserts that the nodes then have `table` and no warning. */
async function repair(nodes, topic, table) {
  const [first, ...others] = nodes;
  for (const node of nodes) await restartWith(node, { input: [] });
  const deleted = await run(['delete', '--match', 's/*', '--yes', urlOf(first)], { deadline: 60_000 });
  assert.equal(deleted.code, 0, deleted.output);
  const newGroup = { kafka: { ...first.config.kafka, group: `${topic.name}-repaired` } };
  await restartWith(first, newGroup);
  await until('the table is loaded', () => first.program.output.includes('kafka-loaded'), 60_000);
  for (const node of others) await restartWith(node, newGroup);
  await topic.assignedTo(nodes);
  await have(nodes, table);
  for (const node of nodes) assert.doesNotMatch(node.program.output, /kafka-table/);
}

scenario(
  'a node recovers from expired offsets in 48 partitions within seconds, and counts them exactly',
  async (stage) => {
    const topic = await kafka.topic(48);
    await topic.produceNumbers(1);
    const node = await diskNode(stage, topic.config(latest));
    for (let round = 0; round < 3; round += 1) {
      await topic.commits();
      await node.stop();
      await topic.produceNumbers(3);
      await kafka.send({ expire: topic.name, partitions: 48, before: topic.count - 1 });
      await node.start();
      await have(node, tableOf(range(0, 47), String(topic.count)), 15_000);
      await reaches(node, 'sse_kafka_expired_records_total', 2 * 48);
    }
    await warns(node, /kafka-table/, /records expired/);
  },
  slow,
);

scenario(
  'a compressed backlog in 48 partitions needs less than 250 MiB',
  async (stage) => {
    const topic = await kafka.topic(48);
    const order = (id) => JSON.stringify({ id, total: (id * 7919) % 10_000, note: 'standard delivery '.repeat(16) });
    const records = range(1, 48_000).map((id) => ({ partition: id % 48, value: order(id) }));
    for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'])
      await topic.produce(records, undefined, { compression, repeat: 8 });
    const node = await stage.node(topic.config({ kafka: { channel: '{topic}' }, history: {} }));
    await topic.commits(32_000);
    assert.equal(await recordCount(node, 'published'), 48 * 32_000);
    const peak = readFileSync(`/proc/${node.program.child.pid}/status`, 'utf8').match(/VmHWM:\s*(\d+)/)[1] / 1024;
    assert.ok(peak < 250, `${peak} MiB`);
  },
  { seconds: 600 },
);

scenario(
  'a consumer that Kafka has fenced is closed and replaced',
  async (stage) => {
    const topic = await kafka.topic(24);
    const config = topic.config({ kafka: { properties: ['group.instance.id=shared'] } });
    const node = await stage.node(config);
    await topic.produceNumbers(1);
    await topic.commits();
    const threads = () => readdirSync(`/proc/${node.program.child.pid}/task`).length;
    const usual = threads();
    const rival = await stage.node(config);
    await warns(node, /kafka-fatal/, /fenced/);
    await rival.stop();
    await topic.produceNumbers(2);
    await topic.commits();
    await topic.assertNumbers(stage, node);
    await until("the old consumer's threads end", () => threads() <= usual);
  },
  slow,
);

scenario(
  'an open transaction is a stall, and an idle partition is not',
  async (stage) => {
    const topic = await kafka.topic(24);
    const node = await stage.node(topic.config());
    await topic.assignedTo([node]);
    await topic.produce([{ partition: 7, key: 'a', value: 'open' }], 'open');
    await topic.produce([{ partition: 7, key: 'a', value: 'later' }]);
    await until('the delay grows', async () => (await node.metric('sse_kafka_lag_seconds')) >= 15, 40_000);
    assert.doesNotMatch(node.log, /kafka-stalled/, 'a transaction may take this long');
    await warns(node, /kafka-stalled/, /\/7 /);
    await topic.produce([], 'abort');
    await stopsWarning(node, /kafka-stalled/);
    await reaches(node, 'sse_kafka_lag_seconds', 0);
    assert.equal(await recordCount(node, 'published'), 1);
  },
  slow,
);

scenario(
  'transactions, unordered timestamps and restarts cause no warning about a table',
  async (stage) => {
    const topic = await kafka.topic(24, compact);
    const keys = range(0, 47);
    await write(topic, keys, 'first');
    const nodes = await stage.pair(topic.config(latest));
    const recordsAt = (timestamp) =>
      keys.map((key) => ({ partition: key % 24, key: String(key), value: 'last', timestamp }));
    for (const node of nodes) {
      await topic.produce(recordsAt(Date.now() + 600_000), 'abort');
      await topic.produce(recordsAt(Date.now() - 600_000), 'commit');
      await node.restart();
      await topic.assignedTo(nodes);
      await pause(5000); // two surveys
    }
    await have(nodes, tableOf(keys, 'last'));
    for (const node of nodes) assert.doesNotMatch(node.log, /kafka-(table|rewound|expired|stalled)/);
  },
  slow,
);

scenario(
  'a transaction marker that compaction reveals to a search by timestamp is not mistaken for a recreated topic',
  async (stage) => {
    const topic = await kafka.topic(1, eager);
    const timestamp = Date.now() - 120_000;
    // Compaction leaves an empty batch of the first record. It ends each search before the marker's segment.
    await write(topic, [1], 'old', timestamp + 60_000);
    await topic.produce([{ key: '1', value: 'new', timestamp }], 'commit');
    await pause(3000); // a compaction
    await write(topic, [2], 'new', timestamp);
    const node = await stage.node(topic.config(latest));
    await topic.commits(4);
    await pause(3000); // a survey
    await topic.produce([{ key: '3', value: 'starts a segment' }], 'abort');
    await pause(5000); // a compaction that merges the older segments, and a survey
    await have(node, tableOf([1, 2], 'new'));
    assert.doesNotMatch(node.log, /kafka-(table|rewound)/);
  },
  slow,
);

scenario(
  'added partitions cause a warning that outlasts restarts, until the table is repaired',
  async (stage) => {
    const topic = await kafka.topic(24, compact);
    await write(topic, range(1, 500), 'old');
    const nodes = await stage.pair(topic.config(latest));
    await have(nodes, tableOf(range(1, 500), 'old'), 60_000);
    await kafka.send({ grow: topic.name, partitions: (topic.partitions = 37) });
    await topic.assignedTo(nodes);
    await write(topic, range(1, 400), 'new');
    await write(topic, range(401, 500));
    await have(nodes, tableOf(range(1, 400), 'new'));
    await nodes[0].restart();
    for (const node of nodes) await warns(node, /kafka-table/, /partitions are added/);
    await repair(nodes, topic, tableOf(range(1, 400), 'new'));
  },
  slow,
);

scenario(
  'a recreated topic is read from its start, whether it is longer or shorter, or the node was stopped',
  async (stage) => {
    for (const [count, isRunning] of [
      [240, true],
      [24, true],
      [240, false],
    ]) {
      const topic = await kafka.topic(24, compact);
      const [oldKeys, newKeys] = [range(1, 120), range(1001, 1000 + count)];
      await write(topic, oldKeys, 'old');
      const node = await diskNode(stage, topic.config({ ...latest, kafka: { session_timeout: '10s' } }));
      await topic.commits(5);
      const rebuild = () => recreate(topic).then(() => write(topic, newKeys, 'new'));
      if (isRunning) {
        await unnoticedBy(node, rebuild);
      } else {
        await node.stop();
        await rebuild();
        await node.start();
      }
      await have(node, { ...tableOf(oldKeys, 'old'), ...tableOf(newKeys, 'new') }, 60_000);
      await warns(node, /kafka-table/, /recreated/);
      await repair([node], topic, tableOf(newKeys, 'new'));
      await node.stop();
    }
  },
  slow,
);

scenario(
  'the repair also fixes what a node cannot detect: edits over HTTP, and a copy with the old timestamps',
  async (stage) => {
    const topic = await kafka.topic(1, compact);
    const timestamp = Date.now();
    await write(topic, range(1, 10), 'old', timestamp);
    const node = await diskNode(stage, topic.config({ ...latest, kafka: { session_timeout: '10s' } }));
    await topic.commits(10);
    await unnoticedBy(node, () => recreate(topic).then(() => write(topic, range(1, 20), 'new', timestamp)));
    await topic.commits(20);
    assert.equal((await valuesOf(node))['s/1'], 'old');
    await remove(node, 's/19');
    await set(node, 's/20', 'wrong');
    await repair([node], topic, tableOf(range(1, 20), 'new'));
  },
  slow,
);

scenario(
  'an absence causes a warning only if it was longer than the retention of tombstones',
  async (stage) => {
    const topics = [await kafka.topic(1, { ...eager, 'delete.retention.ms': '100' }), await kafka.topic(1, eager)];
    const nodes = [];
    for (const topic of topics) {
      await write(topic, [1, 2], 'old');
      nodes.push(await diskNode(stage, topic.config(latest)));
      await topic.commits(2);
      await nodes.at(-1).stop();
      await write(topic, [1]);
    }
    // Each write starts a new segment, so that Kafka can compact the previous one.
    for (let second = 0; second < 10; second += 1) {
      for (const topic of topics) await write(topic, [2], 'new');
      await pause(1000);
    }
    const [late, inTime] = await Promise.all(nodes.map((node) => node.start()));
    await warns(late, /kafka-table/, /delete\.retention\.ms/);
    assert.equal((await valuesOf(late))['s/1'], 'old');
    await late.restart();
    await reaches(late, 'sse_kafka_suspect_partitions', 1);
    await repair([late], topics[0], { 's/2': 'new' });
    await have(inTime, { 's/2': 'new' });
    assert.doesNotMatch(inTime.log, /kafka-table/);
  },
  slow,
);
