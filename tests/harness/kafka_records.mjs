// Checks input/kafka with the records of Kafka Connect and Confluent's serializers, in tests/fixtures/kafka_records.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { recordCount } from './kafka.mjs';
import { latest, valuesOf } from './values.mjs';

function recordsOf(tool) {
  const lines = readFileSync(new URL(`../fixtures/kafka_records/${tool}.jsonl`, import.meta.url), 'utf8');
  const bytes = (base64) => (base64 === null ? undefined : [...Buffer.from(base64, 'base64')]);
  const records = lines
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  return records.map(({ key, value }) => ({ key: bytes(key), value: bytes(value) }));
}

/** Asserts that the JSON records become a table, and that the others are rejected. `topic` has one empty partition. */
export async function assertToolRecords(stage, topic) {
  const records = [...recordsOf('connect'), ...recordsOf('confluent')];
  await topic.produce(records, undefined, { compression: 'gzip' });
  const node = await stage.node(topic.config({ ...latest, kafka: { channel: 's/{key.id}' } }));
  await topic.commits(records.length);
  const rows = Object.entries(await valuesOf(node)).map(([channel, data]) => {
    const value = JSON.parse(data);
    return [channel, (value.payload ?? value).after ?? value];
  });
  assert.deepEqual(Object.fromEntries(rows), {
    's/1': { id: 1, name: 'apple' },
    's/3': { id: 3, name: 'apple' },
    's/5': { price: 3 },
    's/9': { price: 4 },
  });
  assert.equal(await recordCount(node, 'rejected'), 3);
  for (const part of ['key', 'value']) await node.logged(new RegExp(`${part}: .*Schema Registry.*Avro or Protobuf`));
}
