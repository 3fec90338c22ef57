// What a released build offers, today's offers too: options, commands, routes, the bytes of a stream.
import assert from 'node:assert/strict';
import { call, json, ndjson, publish, text } from '../../harness/http.mjs';
import { Program, run } from '../../harness/process.mjs';
import { released } from '../../harness/released.mjs';
import { newToken, TokenFile } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

/** What both versions print for `args`: [released, today's]. */
async function printed(release, ...args) {
  const texts = [];
  for (const options of [release.options, {}]) {
    const { code, stdout, output } = await run(args, options);
    assert.equal(code, 0, output);
    texts.push(stdout);
  }
  return texts;
}

const amounts = ['0', '512', '512B', '64KiB', '1MiB', '2GiB', '15s', '1m30s', '1d2h3m4s5ms'];

/** Whether `after` takes all the amounts that `before` took, by their patterns; false where that was none. */
function takesAll({ pattern: before }, { pattern: after }) {
  const taken = amounts.filter((amount) => new RegExp(before).test(amount));
  return taken.length > 0 && taken.every((amount) => new RegExp(after).test(amount));
}

/** Differences by which a file that was good may not be so any more, or mean something else. Both are JSON Schemas. */
function narrowed(before, after, path = '') {
  if (after === undefined) return [`${path} is gone`];
  const differences = [];
  const words = ['type', 'default', 'const', 'minLength', ...(takesAll(before, after) ? [] : ['pattern'])];
  for (const word of words)
    if (JSON.stringify(before[word]) !== JSON.stringify(after[word]))
      differences.push(`${path}: ${word} was ${JSON.stringify(before[word])}, is ${JSON.stringify(after[word])}`);
  if (after.minimum > (before.minimum ?? -Infinity)) differences.push(`${path}: minimum is ${after.minimum} now`);
  if (after.maximum < (before.maximum ?? Infinity)) differences.push(`${path}: maximum is ${after.maximum} now`);
  const lost = after.enum ? (before.enum ?? ['any text']).filter((value) => !after.enum.includes(value)) : [];
  for (const value of lost) differences.push(`${path}: ${value} is refused now`);
  for (const [i, schema] of (before.anyOf ?? []).entries())
    differences.push(...narrowed(schema, after.anyOf?.[i], path));
  for (const [name, schema] of Object.entries(before.properties ?? {}))
    differences.push(...narrowed(schema, after.properties?.[name], path ? `${path}.${name}` : name));
  return differences;
}

/** Defaults that a released build had wrong. */
const correctedDefaults = [
  // Common proxies keep idle connections for longer.
  'limits.idle_time: default was "75s", is "95s"',
  // These applied to each event loop, so they grew with the number of cores.
  'stream.lookup_budget: default was "4MiB", is undefined',
  'stream.stalled_budget: default was "128MiB", is undefined',
  // A crash lost acknowledged events.
  'publish.wait: default was "journal", is "brief"',
  // A long LLM response could not be reloaded.
  'grow.max_bytes: default was "16MiB", is "64MiB"',
  // Without the option, a new log has batches, and an existing one keeps its format.
  'redis.batch: default was false, is undefined',
];

released('every option keeps its names, type, default and accepted values', async (_, release) => {
  const [old, today] = (await printed(release, 'options', '--format', 'json')).map(JSON.parse);
  const differences = old.flatMap(({ key, env, aliases, reload }) => {
    const row = today.find((one) => one.key === key);
    if (!row) return [`${key} is gone`];
    const names = [env, ...aliases].filter((name) => ![row.env, ...row.aliases].includes(name));
    return [...names.map((name) => `${key}: ${name} is gone`), ...(reload && !row.reload ? [`${key}: no reload`] : [])];
  });
  const [before, after] = (await printed(release, 'options', '--format', 'schema')).map(JSON.parse);
  const all = [...differences, ...narrowed(before, after)];
  assert.deepEqual(
    all.filter((difference) => !correctedDefaults.includes(difference)),
    [],
  );
});

released('every command, flag and plugin is still there', async (_, release) => {
  const manuals = await printed(release, 'options', '--format', 'man');
  const plugins = await printed(release, 'plugins');
  const [old, today] = manuals.map((manual, i) => [
    ...new Set(manual.replaceAll('\\-', '-').match(/(?<=\\fB)sse-cluster [a-z]+|--[a-z][\w.-]*/g)),
    ...plugins[i].match(/^(discovery|transport|auth) +\w+/gm),
  ]);
  assert.ok(old.length > 100, old.join());
  assert.deepEqual(
    old.filter((name) => !today.includes(name)),
    [],
    'gone',
  );
});

const requests = [
  ['POST', '/publish/c', '{"data":1}', { ...json, 'idempotency-key': 'k' }],
  ['POST', '/publish/c', '{"data":2}', { ...json, 'idempotency-key': 'k' }],
  ['POST', '/publish/c', 'a text', text],
  ['POST', '/publish/c', '{', json],
  ['POST', '/publish/c', '<a/>', { 'content-type': 'application/xml' }],
  ['POST', '/publish/c', 'x'.repeat(2 << 20), text],
  ['POST', '/channel/c', '{"data":1}', json],
  ['POST', '/channel/c/client/me', '{"data":1}', json],
  ['POST', '/channel', '{"data":1}', json],
  ['POST', '/publish', '{"channel":"c","data":1}', ndjson],
  ['POST', '/publish', '{"channel":"c","data":1}\n{}', ndjson],
  ['POST', '/auth/renew', '{}', json],
  ['GET', '/subscribe/c?last=x'],
  ['GET', '/channels'],
  ['GET', '/channels/c'],
  ['GET', '/channels/unknown'],
  ['GET', '/status'],
  ['GET', '/status?channels=none'],
  ['GET', '/livez'],
  ['GET', '/readyz'],
  ['GET', '/startupz'],
  ['GET', '/metrics'],
  ['GET', '/console'],
  ['GET', '/unknown'],
  ['PATCH', '/publish/c', '{}', json],
  ['DELETE', '/channel/c/client/me'],
  ['DELETE', '/channel/c'],
];

/** The path of each value in a JSON document, such as `.results.*.id`. */
function pathsOf(value, path = '') {
  if (value === null || typeof value !== 'object') return [path];
  const entries = Object.entries(value);
  return entries.flatMap(([name, member]) => pathsOf(member, `${path}.${Array.isArray(value) ? '*' : name}`));
}

/** Status and type of an answer, and what is in it if it is JSON. */
async function answered(node, [method, path, body, headers]) {
  const answer = await call(node, method, path, { body, headers });
  const type = answer.headers['content-type'];
  return { status: answer.status, type, paths: /json$/.test(type) ? pathsOf(answer.json()) : [] };
}

released('every route keeps its responses and all of their fields', async (stage, release) => {
  const [today, old] = await stage.pair({ console: { enabled: true } }, release.options);
  const differences = [];
  for (const request of requests) {
    const [before, after] = [await answered(old, request), await answered(today, request)];
    // Warnings come and go, by what each node has met.
    before.paths = before.paths.filter((path) => !path.startsWith('.warnings.'));
    const paths = before.paths.filter((path) => after.paths.includes(path));
    const kept = { ...after, paths };
    if (JSON.stringify(before) !== JSON.stringify(kept)) differences.push({ request, before, after });
  }
  assert.deepEqual(differences, []);
});

const streams = ['/subscribe/c', '/subscribe?channel=c&channel=d', '/channel/c', '/channel/c/client/me'];

/** Ids before the last of several gaps were wrong: who got only the first gap never heard of the others. */
const withoutWrongId = (raw, i) => (i === 0 || /^event: gap$/m.test(raw) ? raw.replace(/^id: .*\n?/m, '') : raw);

/** What clients of a node with these options get of the same events, but for what is random. */
async function streamed(stage, options) {
  const node = await stage.node({}, options);
  const subscribe = (path) => stage.subscribe(node, path, { lastEventId: 'unknown' });
  const readers = await Promise.all(streams.map(subscribe));
  await publish(node, '/publish/c', { data: { a: [1, 'ü'] } });
  await publish(node, '/publish/c', '{"data": "two\\nlines", "event": "tick", "id": "mine", "retry": 500}');
  await publish(node, '/channel/c/client/me', { data: 'for me' });
  await call(node, 'POST', '/channel', { body: 'for\r\nall', headers: text });
  return Promise.all(
    readers.map(async (reader) => {
      await until('the last event', () => reader.datas.at(-1) === 'for\nall');
      const blocks = reader.blocks.map(({ raw }) => raw.replace(/(?<=\d-)[0-9a-v]{8}/g, 'TAG'));
      blocks[0] = blocks[0].replace(/(?<=retry: )\d+/, 'MS');
      const headers = { ...reader.headers, date: 'DATE' };
      delete headers['last-event-id']; // is new, and random
      delete headers['heartbeat-interval']; // is new
      return { headers, blocks: blocks.map(withoutWrongId) };
    }),
  );
}

/** What the released build said wrongly: without these, text was read as ISO-8859-1, events were held back, and
 *  connections were used again that had ended. */
const corrected = {
  'content-type': 'text/event-stream; charset=utf-8',
  'cache-control': 'no-store, no-transform',
  connection: 'close',
};

released('streams have the same bytes', async (stage, release) => {
  const before = await streamed(stage, release.options);
  const expected = before.map((stream) => ({ ...stream, headers: { ...stream.headers, ...corrected } }));
  assert.deepEqual(await streamed(stage, {}), expected);
});

/** Does with `client` what people do with the commands, at a node of `server`; both are options of Program. */
async function commanded(stage, client, server) {
  const key = await newToken({ name: 'me', publish: '*', subscribe: '*', admin: '*' }, client);
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, key).path } }, server);
  const at = (path) => `http://127.0.0.1:${node.port}${path}`;
  const succeed = async (args, input) => {
    const { code, output } = await run([...args, '--token', key.token], { ...client, input });
    assert.equal(code, 0, output);
  };
  await succeed(['publish', at('/publish/c'), '--id', 'first', '--event', 'tick', '--retry', '100', 'one']);
  const args = ['subscribe', at('/subscribe/c'), '--json', '--last-event-id', 'first', '--token', key.token];
  const subscriber = new Program(args, client);
  stage.defer(() => subscriber.signal('SIGKILL'));
  await succeed(['publish', at('/publish/c'), '-'], 'two\nthree\n');
  const lines = () => subscriber.stdout.split('\n').slice(0, -1);
  await until('both lines are there', () => lines().length === 2);
  assert.deepEqual(
    lines().map((line) => JSON.parse(line).data),
    ['two', 'three'],
  );
  await succeed(['probe', at('/readyz')]);
  await succeed(['probe', at(''), '--round-trip', 'd']);
}

released("released commands work at today's node, and today's at a released one", async (stage, release) => {
  await commanded(stage, release.options, {});
  await commanded(stage, {}, release.options);
});
