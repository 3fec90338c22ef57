// input/kafka with a real broker: what librdkafka's mock cluster cannot do.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { Authority } from '../../harness/certificates.mjs';
import { folder } from '../../harness/disk.mjs';
import { Broker, Kafka, recordCount } from '../../harness/kafka.mjs';
import { assertToolRecords } from '../../harness/kafka_records.mjs';
import { reload } from '../../harness/reload.mjs';
import { Stage, scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { have, latest } from '../../harness/values.mjs';
import { pause, until } from '../../harness/wait.mjs';

const slow = { seconds: 300 };
const shared = new Stage();
let authority, broker, kafka;

before(async () => {
  authority = new Authority(shared);
  const { certificate, key } = authority.issue('DNS:localhost');
  const keystore = join(folder(shared), 'broker.pem');
  writeFileSync(keystore, readFileSync(key, 'utf8') + readFileSync(certificate, 'utf8'));
  broker = await Broker.begin(shared, { keystore, ca: authority.file, user: 'nodes', password: 'right-password' });
  kafka = await Kafka.begin(shared, broker.address);
});
after(() => shared.close());

scenario(
  'each record arrives once and in order, through kills of a node and of the broker',
  async (stage) => {
    const topic = await kafka.topic(4);
    const [a, b] = await stage.pair(topic.config());
    await topic.assignedTo([a, b]);
    await topic.produceNumbers(3000);
    await a.kill();
    await topic.produceNumbers(1000);
    await topic.assignedTo([b]);
    await a.start();
    await topic.assignedTo([a, b]);
    await topic.produceNumbers(500);
    await broker.kill();
    await warns(a, /kafka-unavailable/);
    await broker.start();
    await topic.produceNumbers(500);
    await topic.commits();
    for (const node of [a, b]) await topic.assertNumbers(stage, node);
  },
  slow,
);

scenario(
  'a compacted topic becomes a table, also after a restart, without a warning for its holes',
  async (stage) => {
    const config = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '500', 'min.cleanable.dirty.ratio': '0' };
    const topic = await kafka.topic(1, config);
    const node = await stage.node(topic.config(latest));
    await topic.produce([
      { key: 'kept', value: '1' },
      { key: 'gone', value: '1' },
    ]);
    await topic.commits(2);
    await node.stop();
    await topic.produceNumbers(1000);
    await topic.produce([{ key: 'gone' }]);
    await pause(1000); // so that the next record starts a new segment
    await topic.produceNumbers(1);
    const cleaned = new RegExp(`cleaned log ${topic.name}-0 \\(dirty section = \\[\\d+, 1003\\]`);
    await until('the topic is compacted', () => cleaned.test(broker.program.output), 60_000);
    await node.start();
    await have([node], { 's/kept': '1', 's/0': '1001' }, 60_000);
    assert.ok((await recordCount(node, 'published')) < 10);
    await topic.produce([{ key: 'kept' }]);
    await have([node], { 's/0': '1001' });
    assert.doesNotMatch(node.log, /kafka-(expired|rewound)/);
  },
  slow,
);

scenario(
  'aborted transactions are not published, and their markers cause neither lag nor a warning',
  async (stage) => {
    const topic = await kafka.topic();
    const node = await stage.node(topic.config({ kafka: { secret_properties: 'isolation.level=read_uncommitted' } }));
    await topic.produce([{ key: 'a', value: 'first' }], 'commit');
    await topic.produce([{ key: 'a', value: 'aborted' }], 'abort');
    await topic.produce([{ key: 'a', value: 'last' }], 'commit');
    await topic.commits(6);
    const reader = await stage.subscribe(node, '/subscribe/s/a?last_event_id=earliest');
    assert.deepEqual(await reader.take(2), ['first', 'last']);
    await until('there is no lag', async () => (await node.metric('sse_kafka_lag_records')) === 0);
    assert.doesNotMatch(node.log, /kafka-(expired|rewound)/);
  },
  slow,
);

scenario(
  'only records that expire before they are read cause a warning',
  async (stage) => {
    const topic = await kafka.topic(1, { 'retention.ms': '15000' });
    const expires = (offset) =>
      until('the records expire', async () => (await kafka.send({ watermarks: topic.name }))[0] === offset, 60_000);
    const node = await stage.node(topic.config());
    await topic.assignedTo([node]);
    await topic.produce([{ key: 'a', value: 'read' }], 'commit');
    await topic.commits(2);
    await node.stop();
    await topic.produceNumbers(5);
    await expires(7);
    await node.start();
    await topic.commits(7);
    await warns(node, /kafka-expired/, /offsets 2 to 6 /);
    await topic.produce([{ key: 'a', value: 'read' }], 'commit');
    await topic.commits(9);
    await node.stop();
    await expires(9);
    await node.start();
    await topic.produceNumbers(1);
    await topic.commits(10);
    assert.equal(await node.metric('sse_kafka_expired_records_total'), 0);
  },
  slow,
);

scenario(
  'a missing topic is reported, and read once it exists',
  async (stage) => {
    const other = await kafka.topic();
    const node = await stage.node(other.config({ kafka: { topics: ['later'] } }));
    await warns(node, /kafka-topic/, /later/);
    await kafka.send({ create: 'later', partitions: 1 });
    await kafka.send({ produce: [{ topic: 'later', key: 'a', value: 'hello' }] });
    await until('the record is published', () => recordCount(node, 'published'), 60_000);
  },
  slow,
);

scenario(
  'SASL over mutual TLS: changed credential files are applied, and no password is logged',
  async (stage) => {
    const topic = await kafka.topic();
    await topic.produceNumbers(1);
    const [ca, password] = ['ca.pem', 'password'].map((name) => join(folder(stage), name));
    copyFileSync(new Authority(stage, 'other').file, ca);
    writeFileSync(password, 'wrong-password\n');
    const { certificate, key } = authority.issue('DNS:node');
    const tls = { tls: true, ca_file: ca, client_certificate: certificate, client_key: key };
    const sasl = { sasl: 'PLAIN', user: 'nodes', password_file: password };
    const properties = ['debug=all', 'broker.address.family=v4'];
    const options = { brokers: [`localhost:${broker.securePort}`], properties, ...tls, ...sasl };
    const node = await stage.node(topic.config({ kafka: options, log: { level: 'debug' } }));
    await warns(node, /kafka-unavailable/, /certificate verify failed/);
    copyFileSync(authority.file, ca);
    await warns(node, /kafka-unavailable/, /authentication/i);
    writeFileSync(password, 'right-password\n');
    await topic.commits();

    const renewed = authority.issue('DNS:renewed');
    await reload(node, () => copyFileSync(renewed.key, key));
    await node.logged(/reload-refused.*kafka\.client_key: .*does not match/);
    const log = await reload(node, () => copyFileSync(renewed.certificate, certificate));
    await until('it joins with the new certificate', () => log().includes('kafka-assigned'), 60_000);
    await topic.produceNumbers(1);
    await topic.commits();
    await topic.assertNumbers(stage, node);
    assert.match(node.log, /kafka-client/);
    assert.doesNotMatch(node.log + JSON.stringify(await node.status()), /(right|wrong)-password/);
  },
  slow,
);

scenario(
  'SCRAM works, or the warning says that librdkafka is too old for Kafka 4',
  async (stage) => {
    const topic = await kafka.topic();
    await topic.produceNumbers(1);
    const { certificate, key } = authority.issue('DNS:node');
    const tls = { tls: true, ca_file: authority.file, client_certificate: certificate, client_key: key };
    const sasl = { sasl: 'SCRAM-SHA-256', user: 'nodes', password: 'right-password' };
    const options = { brokers: [`localhost:${broker.securePort}`], properties: ['broker.address.family=v4'] };
    const node = await stage.node(topic.config({ kafka: { ...options, ...tls, ...sasl } }));
    const explains = async () =>
      /Kafka 4 rejects SCRAM.*use kafka\.sasl PLAIN.*-trixie/.test(JSON.stringify(await node.status()));
    await until(
      'it connects or explains',
      async () => (await recordCount(node, 'published')) > 0 || explains(),
      60_000,
    );
  },
  slow,
);

scenario(
  "JSON from Kafka Connect and Confluent's serializer becomes a table",
  async (stage) => assertToolRecords(stage, await kafka.topic()),
  slow,
);

scenario(
  "a client.properties file in Confluent Cloud's layout works, whether it is for librdkafka or for Java",
  async (stage) => {
    const login = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
    for (const credentials of [
      ['sasl.mechanisms=PLAIN', 'sasl.username=nodes', 'sasl.password=right-password'],
      [
        `sasl.jaas.config=${login} username='nodes' password='right-password';`,
        'sasl.mechanism=PLAIN',
        'client.dns.lookup=use_all_dns_ips',
        'acks=all',
      ],
      [
        `sasl.jaas.config: ${login} \\`,
        '  username\\=nodes password\\=right-password;',
        'sasl.mechanism PLAIN',
        'ssl.enabled.protocols=TLSv1.2',
        'ssl.cipher.suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
        'ssl.endpoint.identification.algorithm=',
      ],
    ]) {
      const topic = await kafka.topic();
      await topic.produceNumbers(1);
      const file = join(folder(stage), 'client.properties');
      const connection = [
        '# Connection',
        `bootstrap.servers=localhost:${broker.securePort}`,
        'security.protocol=SASL_SSL',
      ];
      const rest = [
        '',
        'session.timeout.ms=45000',
        'schema.registry.url=https://localhost',
        'basic.auth.user.info=a:b',
      ];
      writeFileSync(file, [...connection, ...credentials, ...rest].join('\r\n'));
      const { certificate, key } = authority.issue('DNS:node');
      const tls = { tls: true, ca_file: authority.file, client_certificate: certificate, client_key: key };
      await stage.node(
        topic.config({ ...latest, kafka: { brokers: undefined, secret_properties_file: file, ...tls } }),
      );
      await topic.commits();
    }
  },
  slow,
);
