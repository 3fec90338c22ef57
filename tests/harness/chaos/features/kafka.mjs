// The Kafka input: every record is committed in the end, and every node then has the topic's table as current values.
import { join } from 'node:path';
import { folder } from '../../disk.mjs';
import { Kafka, Topic } from '../../kafka.mjs';
import { Program } from '../../process.mjs';
import { mayBeLost } from '../excuses.mjs';
import { now, request } from '../world.mjs';

const partitions = 3;
const port = 9092;
const brokers = [`127.0.0.1:${port}`];

/** Forwards connections between two loopback ports or Unix sockets, which are given as JSON. */
const forwarder = `
  const [from, to] = process.argv.slice(1).map((each) => JSON.parse(each));
  net.createServer((client) => stream.pipeline(client, net.connect(to), client, () => {})).listen(from);`;

/**
 * The mock listens only on the loopback interface of this process, and advertises that address. Every node therefore
 * gets the same port on its own loopback interface, and reaches Kafka even while its network is disconnected.
 */
function forwardTo(world, mockPort) {
  const loopback = (number) => ({ host: '127.0.0.1', port: number });
  const socket = { path: join(folder(world.stage), 'kafka') };
  const forward = (from, to, prefix) =>
    new Program(['-e', forwarder, JSON.stringify(from), JSON.stringify(to)], { program: process.execPath, prefix });
  forward(socket, loopback(mockPort), []);
  for (const node of world.nodes) for (const each of [port, mockPort]) forward(loopback(each), socket, node.on.prefix);
}

/** Notes the time by which each record had been published. */
async function noteCommits(history) {
  const offsets = await topic.committed();
  for (const record of history.records) if (record.offset < offsets[record.partition]) record.ended ??= now();
  history.uncommitted = history.records.filter(({ partition, offset }) => offset >= offsets[partition]).length;
}

let topic;

export const kafka = {
  name: 'kafka',
  appliesTo: (plan) => Boolean(plan.kafka),
  config: {
    channels: [{ match: 'table/*', latest: true }],
    input: ['kafka'],
    kafka: { brokers, topics: ['table'], group: 'table', channel: 'table/{key}', session_timeout: '6s' },
  },

  async start(world) {
    const cluster = await Kafka.begin(world.stage);
    await cluster.send({ create: 'table', partitions });
    topic = new Topic(cluster, 'table', partitions);
    forwardTo(world, Number(cluster.address.split(':')[1]));
    const history = { records: [], uncommitted: 0, nodes: [] };
    const ends = Array(partitions).fill(0);
    // Keys fall out of use, so that no later record hides a lost or undone change.
    const produce = async (number) => {
      const key = Math.floor(number / 4 + world.random() * 6);
      const value = world.random() < 0.2 ? undefined : `record ${number}`;
      const record = { partition: key % partitions, key: String(key), value };
      history.records.push({ ...record, offset: ends[record.partition]++, began: now() });
      await topic.produce([record]);
    };
    world.every(100, produce, 1);
    world.every(1000, () => noteCommits(history), 1);
    return history;
  },

  async observe(world, history) {
    await noteCommits(history);
    const responses = await Promise.all(world.nodes.map((node) => request(node, 'GET', '/values?match=table/*')));
    history.nodes = responses.map((response, i) => {
      return { name: world.nodes[i].name, values: response.status === 200 ? response.json().values : undefined };
    });
  },

  *check({ records, uncommitted, nodes }, timeline) {
    if (uncommitted > 0) yield ['not committed', `${uncommitted} records are left`];
    const last = new Map(records.map((record) => [`table/${record.key}`, record]));
    for (const { name, values } of nodes) {
      if (!values) yield ['unreadable', `${name} serves no values`];
      for (const [channel, record] of values ? last : []) {
        const [found, expected] = [values[channel] ?? 'absent', record.value ?? 'absent'];
        if (found === expected || mayBeLost(timeline, record)) continue;
        yield ['wrong value', `on ${name}, ${channel} is ${found}, not ${expected}`];
      }
    }
  },
};
