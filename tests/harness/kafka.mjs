// Kafka for tests, on loopback: librdkafka's mock cluster or a real broker, and nodes that read from it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder, range } from './disk.mjs';
import { freePort } from './node.mjs';
import { Program, builtForTests, root, run } from './process.mjs';
import { until } from './wait.mjs';

/** A topic, which the consumer group of the same name reads. */
export class Topic {
  /** The number of records that `produceNumbers` has written to each partition. */
  count = 0;

  /** @param {Kafka} kafka @param {string} name @param {number} partitions */
  constructor(kafka, name, partitions) {
    Object.assign(this, { kafka, name, partitions });
  }

  /**
   * @param {{ partition?: number, key?: string | number[], value?: string | number[], timestamp?: number,
   *   headers?: Record<string, string> }[]} records
   * @param {'commit' | 'abort' | 'open'} [transaction]
   * @param {{ compression?: string, repeat?: number }} [options]
   */
  produce(records, transaction, options) {
    const produce = records.map((record) => ({ topic: this.name, ...record }));
    return this.kafka.send({ produce, transaction, ...options });
  }

  /** Appends the next `count` numbers to each partition, with the partition as the key. */
  produceNumbers(count) {
    const values = range(this.count + 1, (this.count += count)).map(String);
    const recordsOf = (partition) => values.map((value) => ({ partition, key: String(partition), value }));
    return this.produce(range(0, this.partitions - 1).flatMap(recordsOf));
  }

  /** @returns {Promise<number[]>} The group's offset in each partition, which is negative if there is none. */
  committed() {
    return this.kafka.send({ committed: this.name, partitions: this.partitions, group: this.name });
  }

  /** Waits until the group has committed `offset` in every partition. */
  commits(offset = this.count) {
    const isReached = async () => (await this.committed()).every((each) => each === offset);
    return until(`the group commits offset ${offset}`, isReached, 60_000);
  }

  /** The configuration of a node that publishes each record to `s/KEY`. */
  config({ kafka = {}, ...more } = {}) {
    const own = { brokers: [this.kafka.address], topics: [this.name], group: this.name, channel: 's/{key}' };
    return {
      input: ['kafka'],
      kafka: { ...own, session_timeout: '4s', properties: ['reconnect.backoff.max.ms=500'], ...kafka },
      history: { max_events: 100_000, max_bytes: '64MiB' },
      ...more,
    };
  }

  /** Waits until each of `nodes` has partitions, and together they have all. */
  assignedTo(nodes) {
    const isBalanced = async () => {
      const counts = await Promise.all(nodes.map((node) => node.metric('sse_kafka_partitions')));
      return !counts.includes(0) && counts.reduce((sum, count) => sum + count) === this.partitions;
    };
    return until('the nodes share the partitions', isBalanced, 60_000);
  }

  /** Asserts that `node` has each number of each partition exactly once, in order. */
  async assertNumbers(stage, node) {
    for (const partition of range(0, this.partitions - 1)) {
      const reader = await stage.subscribe(node, `/subscribe/s/${partition}?last_event_id=earliest`);
      await until('the last record arrives', () => reader.datas.includes(String(this.count)), 60_000);
      assert.deepEqual(reader.datas.map(Number), range(1, this.count));
    }
  }
}

/** Controls a cluster through tests/fixtures/kafka_tool, which documents the commands. */
export class Kafka {
  #requests = 0;
  #topics = 0;

  /** Connects to the broker at `address`, or starts a mock cluster without one. */
  static async begin(stage, address) {
    const kafka = new Kafka();
    kafka.program = new Program(address ? [address] : [], { program: builtForTests('kafka_tool') });
    stage.defer(() => (kafka.program.signal('SIGKILL'), kafka.program.exited));
    kafka.address = await kafka.#line(0);
    return kafka;
  }

  async send(command) {
    this.program.child.stdin.write(`${JSON.stringify(command)}\n`);
    return JSON.parse(await this.#line((this.#requests += 1)));
  }

  /** @param {Record<string, string>} [config] Only a real broker applies it. */
  async topic(partitions = 1, config = {}) {
    const name = `topic-${(this.#topics += 1)}`;
    await this.send({ create: name, partitions, config });
    return new Topic(this, name, partitions);
  }

  #line(number) {
    const probe = () => {
      assert.ok(!this.program.ended, `kafka_tool has exited: ${this.program.stderr}`);
      return this.program.stdout.split('\n').slice(0, -1)[number];
    };
    return until('kafka_tool responds', probe, 120_000);
  }
}

/** A topic in a mock cluster of its own. */
export const mockTopic = async (stage, partitions) => (await Kafka.begin(stage)).topic(partitions);

/** A broker from Kafka's own jars. Besides `address`, it listens with SASL over TLS on `securePort`. */
export class Broker {
  /** @param {{ keystore: string, ca: string, user: string, password: string }} security The files are PEM. */
  static async begin(stage, { keystore, ca, user, password }) {
    const [port, securePort, controller] = [await freePort(), await freePort(), await freePort()];
    const directory = folder(stage);
    const jars = execFileSync(join(root, 'scripts/tools/find-kafka'), { encoding: 'utf8' }).trim();
    const broker = Object.assign(new Broker(), { address: `127.0.0.1:${port}`, securePort, jars });
    broker.file = join(directory, 'server.properties');
    const security = 'org.apache.kafka.common.security';
    const properties = `${readFileSync(join(root, 'scripts/tools/kafka/server.properties'))}
      log.dirs=${directory}/data
      listeners=PLAINTEXT://${broker.address},SASL_SSL://127.0.0.1:${securePort},CONTROLLER://127.0.0.1:${controller}
      advertised.listeners=PLAINTEXT://${broker.address},SASL_SSL://localhost:${securePort}
      listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT
      controller.quorum.voters=1@127.0.0.1:${controller}
      group.min.session.timeout.ms=1000
      auto.create.topics.enable=false
      log.initial.task.delay.ms=0
      log.retention.check.interval.ms=500
      log.cleaner.backoff.ms=500
      sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256
      listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=${security}.scram.ScramLoginModule required;
      listener.name.sasl_ssl.plain.sasl.jaas.config=${security}.plain.PlainLoginModule required \
        user_${user}="${password}";
      listener.name.sasl_ssl.ssl.client.auth=required
      ssl.keystore.type=PEM
      ssl.keystore.location=${keystore}
      ssl.truststore.type=PEM
      ssl.truststore.location=${ca}`;
    writeFileSync(broker.file, properties);
    const format = ['kafka.tools.StorageTool', 'format', '--cluster-id', 'sse-cluster-tests-0001', '-c', broker.file];
    format.push('--add-scram', `SCRAM-SHA-256=[name=${user},password=${password}]`);
    const formatted = await run(broker.#java(format), { program: 'java', deadline: 120_000 });
    assert.equal(formatted.code, 0, formatted.output);
    stage.defer(() => broker.kill());
    return broker.start();
  }

  async start() {
    this.program = new Program(this.#java(['kafka.Kafka', this.file]), { program: 'java' });
    const hasStarted = () => {
      assert.ok(!this.program.ended, this.program.output.slice(-4000));
      return this.program.output.includes('Kafka Server started');
    };
    await until('the broker has started', hasStarted, 120_000);
    return this;
  }

  kill() {
    this.program.signal('SIGKILL');
    return this.program.exited;
  }

  #java(args) {
    return ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', `${this.jars}/*`, ...args];
  }
}

/** The number of records that `node` has processed with this outcome. */
export const recordCount = (node, outcome) => node.metric(`sse_kafka_records_total{outcome="${outcome}"}`);
