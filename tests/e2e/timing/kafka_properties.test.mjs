// input/kafka reads a properties file as Java and Kafka's own client do. This needs Kafka's jars, but no broker.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'node:test';
import { random } from '../../harness/corpus.mjs';
import { builtForTests, root } from '../../harness/process.mjs';

const seed = Number(process.env.SSE_SEED ?? 1);
const jars = execFileSync(join(root, 'scripts/tools/find-kafka'), { encoding: 'utf8' }).trim();
const reference = join(root, 'tests/fixtures/kafka_properties/JavaProperties.java');

/** @type {(program: string, args: string[], files?: string[]) => (Record<string, string> | string)[]} */
const parseWith = (program, args, files) =>
  JSON.parse(execFileSync(program, args, { input: JSON.stringify(files), encoding: 'utf8', maxBuffer: 2 ** 26 }));
const java = (mode, files) =>
  parseWith('java', ['-XX:TieredStopAtLevel=1', '-cp', `${jars}/*`, reference, mode], files);
const plugin = (mode, files) => parseWith(builtForTests('kafka_properties'), [mode], files);
const isError = (result) => typeof result === 'string';

function generator() {
  const next = random(seed);
  const pick = (choices) => choices[Math.floor(next() * choices.length)];
  const some = (choices, max) => Array.from({ length: Math.floor(next() * (max + 1)) }, () => pick(choices)).join('');
  return { pick, some };
}

test(`random files have the same entries as in java.util.Properties (SSE_SEED=${seed})`, () => {
  const { some } = generator();
  const tokens = [
    ...'abtnfru0é😀"=:#! \t\f\n\n\r\\\\',
    '\r\n',
    '\\\n',
    '\\\r\n',
    '\\u003d',
    '\\u00',
    'x\\uD83D\\uDE00',
  ];
  const files = Array.from({ length: 20_000 }, () => some(tokens, 30));
  const [expected, actual] = [java('syntax', files), plugin('syntax', files)];
  // Java turns a last line with only a backslash into an entry without a name, which Kafka then ignores.
  const comparable = (result, file) => {
    if (isError(result)) return 'rejected';
    return /(^|[\r\n])[ \t\f]*\\[\r\n]?$/.test(file) ? { ...result, '': '' } : result;
  };
  for (const [i, file] of files.entries()) {
    assert.deepEqual([file, comparable(actual[i], file)], [file, comparable(expected[i], file)]);
  }
  assert.ok(expected.filter((result) => !isError(result)).length > files.length / 3);
});

test(`each login that Kafka's client accepts has the same credentials (SSE_SEED=${seed})`, () => {
  const { pick, some } = generator();
  const space = () => pick([' ', ' ', '\t', ' \\\n  ', '/* a="b"; */', ' // c\\n']);
  const characters = [...'abn147é =;:/*#$', '\\\\"', "\\\\'", '\\\\\\\\', '\\\\t', '\\\\1', '\\\\35', '\\\\q', '\\='];
  const value = () => {
    const quote = pick(['"', "'", '\\"', '']);
    return quote ? quote + some(characters, 8) + quote : `w${some([...'aZ9é-_$.'], 8)}`;
  };
  const option = (name) => space() + name + pick(['=', '\\=', ' = ']) + value();
  const files = Array.from({ length: 5000 }, () => {
    const module = `org.apache.kafka.common.security.${pick(['plain.Plain', 'scram.Scram'])}LoginModule`;
    const options = [pick(['serviceName', 'password']), 'username', 'password'].map(option).join('');
    // Unlike Java, the plugin keeps the backslash in "a\\t", unless the rest of the value needs Java's escapes.
    const escaped = /\\\\[t13q]/.test(options) ? options.replace('username', '\\u0075sername') : options;
    return `sasl.jaas.config=${module}${space()}required${escaped}${pick(['', space()])};`;
  });
  const [expected, actual] = [java('login', files), plugin('settings', files)];
  for (const [i, file] of files.entries()) {
    if (isError(expected[i])) continue;
    const { username, password } = expected[i];
    assert.deepEqual([file, actual[i]], [file, { 'sasl.username': username, 'sasl.password': password }]);
  }
  assert.ok(expected.filter((result) => !isError(result)).length > files.length / 2);
});

test("every setting of Java's consumer, producer and admin client is accepted, except for key stores", () => {
  const lines = [...new Set(java('defaults'))].sort();
  assert.ok(lines.length > 100);
  const results = plugin('settings', lines);
  const rejected = lines.filter((_, i) => isError(results[i]));
  assert.deepEqual(rejected, ['ssl.keystore.type=JKS', 'ssl.truststore.type=JKS']);
});
