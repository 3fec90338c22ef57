// input/kafka with librdkafka's mock cluster: how records become events, and the plugin's options.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { folder, prepareDisk } from '../../harness/disk.mjs';
import { mockTopic, recordCount } from '../../harness/kafka.mjs';
import { run } from '../../harness/process.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { have, latest } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const slow = { seconds: 120 };

describe('input/kafka', { concurrency: 6 }, () => {
  scenario(
    'records become events, and invalid ones are reported and block nothing',
    async (stage) => {
      const topic = await mockTopic(stage);
      const kafka = { channel: '{topic}/{header.tenant}/{key}', event_header: 'type' };
      const node = await stage.node(topic.config({ kafka, limits: { body: '1KiB' } }));
      const reader = await stage.subscribe(node, `/subscribe?match=${topic.name}/acme/*`);
      const headers = { tenant: 'acme' };
      await topic.produce([
        { key: '1', value: 'two\nlines', headers: { ...headers, type: 'saved' } },
        { value: 'no key', headers },
        { key: '1', value: 'no tenant' },
        { key: '1', value: 'x'.repeat(2000), headers },
        { key: '1', value: 'a reserved name', headers: { ...headers, type: 'gap' } },
        { key: '1', headers },
        { key: '1', value: 'another tenant', headers: { tenant: 'acme/x' } },
        { key: '../*', value: 'last', headers },
      ]);
      await topic.commits(8);
      await until('the last record arrives', () => reader.datas.includes('last'));
      const events = reader.events.map(({ event, data }) => [event, data]);
      assert.deepEqual(events, [
        ['saved', 'two\nlines'],
        [undefined, 'last'],
      ]);
      const escaped = await stage.subscribe(node, `/subscribe/${topic.name}/acme/..%252F%252A?last_event_id=earliest`);
      assert.deepEqual(await escaped.take(1), ['last']);
      const counts = await Promise.all(['published', 'rejected', 'skipped'].map((each) => recordCount(node, each)));
      assert.deepEqual(counts, [3, 4, 1]);
      for (const offset of [1, 2, 3, 4]) await node.logged(new RegExp(`kafka-rejected.*"offset":"?${offset}\\b`));
      await warns(node, /kafka-rejected/);
    },
    slow,
  );

  scenario(
    'a flood of invalid records is counted in full, but not logged in full',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produce(Array(10_000).fill({ value: 'no key' }));
      const node = await stage.node(topic.config());
      await topic.commits(10_000);
      assert.equal(await recordCount(node, 'rejected'), 10_000);
      await node.logged(/further ones in this minute are only counted/);
      assert.ok(node.log.match(/kafka-rejected/g).length <= 300);
    },
    slow,
  );

  scenario(
    'a topic becomes a table, which is read again only when the cluster has lost it',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      await topic.produceNumbers(2);
      await topic.produce([
        { partition: 0, key: 'gone', value: '1' },
        { partition: 0, key: 'gone' },
      ]);
      await topic.produce([
        { partition: 1, key: 'kept', value: '1' },
        { partition: 1, key: 'kept', value: '2' },
      ]);
      const table = { 's/0': '2', 's/1': '2', 's/kept': '2' };
      const [a, b] = await stage.pair(topic.config(latest));
      await have([a, b], table, 60_000);
      await topic.commits(4);
      for (const node of [a, b]) {
        await node.restart();
        await topic.assignedTo([a, b]);
      }
      assert.doesNotMatch(a.log + b.log, /kafka-reloading/);

      await Promise.all([a.stop(), b.stop()]);
      await Promise.all([a.start(), b.start()]);
      await have([a, b], table, 60_000);
      await until('the reload is logged', () => /kafka-reloading/.test(a.log + b.log));
    },
    { seconds: 180 },
  );

  scenario(
    'with a persistent transport, a restarted node continues at the committed offset',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produceNumbers(3);
      const node = await (await prepareDisk(stage, topic.config(latest))).start();
      await topic.commits();
      await node.restart();
      await topic.produceNumbers(1);
      await topic.commits();
      assert.equal(await recordCount(node, 'published'), 1);
      await have([node], { 's/0': '4' });
    },
    slow,
  );

  scenario(
    'a new group that starts at the end does not skip records that arrive while it is down',
    async (stage) => {
      const topic = await mockTopic(stage);
      await topic.produceNumbers(3);
      const node = await stage.node(topic.config({ kafka: { start: 'latest' } }));
      await topic.commits();
      await node.stop();
      await topic.produceNumbers(1);
      await node.start();
      const reader = await stage.subscribe(node, '/subscribe/s/0?last_event_id=earliest');
      assert.deepEqual(await reader.take(1, 60_000), ['4']);
    },
    slow,
  );

  scenario(
    'a reload with new secrets replaces the consumer, and no record is lost or duplicated',
    async (stage) => {
      const topic = await mockTopic(stage, 2);
      const node = await stage.node(topic.config({ kafka: { secret_properties: 'ssl.key.password=old' } }));
      const joins = () => node.log.match(/"kafka-assigned"/g)?.length ?? 0;
      await topic.produceNumbers(20);
      await topic.commits();
      await until('the first consumer joins the group', () => joins() === 1);

      await reload(node, (config) => (config.kafka.secret_properties = 'ssl.key.password=new'));
      const hasRejoined = async () => (await topic.produceNumbers(1), joins() === 2);
      await until('the second consumer joins the group while records arrive', hasRejoined, 60_000);
      await topic.produceNumbers(20);
      await topic.commits();
      await topic.assertNumbers(stage, node);
      assert.equal(await recordCount(node, 'published'), 2 * topic.count);
    },
    slow,
  );

  scenario(
    'invalid options are rejected, without showing secrets',
    async (stage) => {
      const secrets = join(folder(stage), 'secrets');
      writeFileSync(secrets, 'ssl.key.password=hunter2\nsecurity.protocol=hunter2\n');
      const required = { brokers: '127.0.0.1:9', topics: 't', group: 'g' };
      for (const [options, error] of [
        [{ group: '' }, /kafka\.group: expected/],
        [{ channel: '{key}' }, /kafka\.channel: expected a separator/],
        [{ properties: 'enable.auto.commit=true' }, /enable\.auto\.commit is set by the plugin/],
        [{ properties: 'no.such.property=1' }, /kafka\.properties: .*no\.such\.property/],
        [{ properties: 'sasl.password=hunter2' }, /move it to kafka\.secret_properties/],
        [{ secret_properties_file: secrets }, /kafka\.secret_properties: .*line 2/],
        [{ sasl: 'PLAIN', user: 'a' }, /kafka\.password: expected all three/],
        [{ ca_file: secrets }, /kafka\.ca_file: requires TLS/],
        [{ tls: 'true', ca_file: `${secrets}.missing` }, /kafka\.ca_file: .*cannot be read/],
      ]) {
        const flags = Object.entries({ ...required, ...options }).flatMap(([key, value]) => [`--kafka.${key}`, value]);
        const { code, output } = await run(['check', '--input', 'kafka', ...flags]);
        assert.notEqual(code, 0);
        assert.match(output, error);
        assert.doesNotMatch(output, /hunter2/);
      }
    },
    slow,
  );
});
