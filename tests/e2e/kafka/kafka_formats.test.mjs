// input/kafka with librdkafka's mock cluster: the records, user IDs and files that other tools produce.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mockTopic, recordCount } from '../../harness/kafka.mjs';
import { assertToolRecords } from '../../harness/kafka_records.mjs';
import { signed } from '../../harness/mercure.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { warns } from '../../harness/warnings.mjs';
import { have, latest } from '../../harness/values.mjs';

const slow = { seconds: 120 };

describe('input/kafka', { concurrency: 4 }, () => {
  scenario(
    "JSON from Kafka Connect and Confluent's serializer becomes a table",
    async (stage) => assertToolRecords(stage, await mockTopic(stage)),
    slow,
  );

  scenario(
    'with {raw:key}, each user receives their own records and no others',
    async (stage) => {
      const topic = await mockTopic(stage);
      const users = ['ann@example.com', 'ann%40example.com', 'auth0|123', 'a%2Fb', '名'.repeat(30)];
      await topic.produce(['a/b', ...users].map((key) => ({ key, value: key })));
      const secret = 'a secret for the tokens of this test';
      const node = await stage.node(
        topic.config({ auth: ['jwt'], jwt: { secret }, kafka: { channel: 'users/{raw:key}' } }),
      );
      await topic.commits(users.length + 1);
      for (const sub of users) {
        const headers = bearer(signed({ sub, sse: { subscribe: ['users/{sub}'] } }, 'JWT', secret));
        const path = `/subscribe/users/${encodeURIComponent(sub)}?last_event_id=earliest`;
        assert.deepEqual(await (await stage.subscribe(node, path, { headers })).take(1), [sub]);
      }
      await node.logged(/kafka-rejected.*could select another channel/);
    },
    slow,
  );

  scenario(
    'binary raw keys and binary values without framing are rejected',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produce([
        { key: [255], value: '1' },
        { key: [255] },
        { key: 'a', value: [8, 150, 1] },
        { key: 'a', value: [8, 3], headers: { __value_schema_id: 'id' } },
        { key: 'b', value: '{}', headers: { __value_schema_id: 'id' } },
      ]);
      const node = await stage.node(topic.config({ ...latest, kafka: { channel: 's/{raw:key}' } }));
      await topic.commits(5);
      await have(node, { 's/b': '{}' });
      assert.equal(await recordCount(node, 'published'), 1);
      await warns(node, /kafka-rejected/, /Avro and Protobuf are not decoded/);
    },
    slow,
  );

  scenario(
    'loading a table skips no record of a channel that has no current value',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      // Whichever partition is read last, it has the older record of one key.
      await topic.produce([
        { partition: 0, key: 'log-a', value: 'old', timestamp: 1000 },
        { partition: 1, key: 'log-b', value: 'old', timestamp: 1000 },
        { partition: 0, key: 'log-b', value: 'new', timestamp: 2000 },
        { partition: 1, key: 'log-a', value: 'new', timestamp: 2000 },
      ]);
      const node = await stage.node(topic.config({ channels: [{ match: 's/log-*' }, ...latest.channels] }));
      await topic.commits(2);
      assert.equal(await recordCount(node, 'published'), 4);
    },
    slow,
  );

  scenario(
    'a table is suspect if a key has records with the same timestamp in two partitions',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      await topic.produce([0, 1].map((partition) => ({ partition, key: 'a', value: `${partition}`, timestamp: 1000 })));
      const node = await stage.node(topic.config(latest));
      await topic.commits(1);
      await warns(node, /kafka-table/, /several partitions/);
    },
    slow,
  );

  scenario(
    "a Java consumer's file works, whatever its timeouts and fetch sizes",
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produce([{ key: '"42"', value: 'x' }]);
      const lines = [
        `bootstrap.servers=\\\r  ${topic.kafka.address.replace(':', '\\:')}`,
        'heartbeat.interval.ms=20000',
        'max.poll.interval.ms=1000',
        'reconnect.backoff.ms=20000',
        'fetch.max.bytes=500',
        'fetch.max.wait.ms=100',
      ];
      const kafka = { brokers: undefined, channel: 's/{json:key}', secret_properties: lines.join('\r') };
      const node = await stage.node(topic.config({ ...latest, kafka }));
      await topic.commits(1);
      await have(node, { 's/42': 'x' });
      await node.logged(/kafka-ignored.*heartbeat\.interval\.ms/);
    },
    slow,
  );

  scenario('check rejects credentials in a broker address, and does not print them', async () => {
    for (const broker of [
      'user:hunter2@kafka.invalid:9092',
      'sasl_ssl://user:hunter2@kafka.invalid',
      'Endpoint=sb://kafka.invalid/;SharedAccessKey=hunter2',
    ]) {
      const flags = ['--input=kafka', '--kafka.topics=t', '--kafka.group=g', `--kafka.brokers=${broker}`];
      const { code, output } = await run(['check', ...flags]);
      assert.equal(code, 78);
      assert.match(output, /got credentials or a connection string/);
      assert.doesNotMatch(output, /hunter2/);
    }
  });

  scenario('check reports a login without a SASL mechanism', async () => {
    const file = 'bootstrap.servers=kafka.invalid\nsecurity.protocol=SASL_SSL\nsasl.username=a\nsasl.password=b';
    const flags = ['--input=kafka', '--kafka.topics=t', '--kafka.group=g', `--kafka.secret_properties=${file}`];
    const { code, output } = await run(['check', ...flags]);
    assert.equal(code, 78);
    assert.match(output, /expected sasl\.mechanism/);
  });

  scenario(
    'a properties file can name the brokers, but cannot replace the group',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produceNumbers(1);
      const lines = [
        '# Connection',
        `bootstrap.servers = ${topic.kafka.address}`,
        'group.id=other',
        'message.max.bytes=8000000',
      ];
      const node = await stage.node(
        topic.config({ kafka: { brokers: undefined, secret_properties: lines.join('\n') } }),
      );
      await topic.commits();
      await node.logged(/kafka-ignored.*group\.id/);
    },
    slow,
  );
});
