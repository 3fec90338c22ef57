// filter/schema in a real node: on guarded channels, no way of publishing lets a user post as someone else.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../../harness/disk.mjs';
import { assertProblem, call, json, ndjson, text } from '../../harness/http.mjs';
import { hub } from '../../harness/mercure.mjs';
import { run } from '../../harness/process.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

/** @typedef {import('../../harness/node.mjs').Node} Node */
/** @typedef {import('../../harness/stage.mjs').Stage} Stage */

const secret = 'a secret of the schema test, of more than 32 bytes';
const options = { seconds: 90 };
const message = {
  type: 'object',
  properties: { user: { type: 'string' }, text: { type: 'string', maxLength: 20 } },
  required: ['text'],
};
const chatRule = { channels: ['chat-*'], stamp: 'user', schema: message, trusted_users: ['backend'] };

/**
 * The header with which `user` may publish anywhere.
 * @param {string} user
 */
function as(user) {
  const encode = (/** @type {object} */ value) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const rights = { publish: ['*'], subscribe: ['*'] };
  const signed = `${encode({ alg: 'HS256' })}.${encode({ sub: user, exp: 4e9, sse: rights, mercure: rights })}`;
  return bearer(`${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`);
}

/**
 * @param {Stage} stage
 * @param {object[]} rules
 * @param {object} config
 */
async function guardedNode(stage, rules, config = {}) {
  const file = join(folder(stage), 'rules.json');
  writeFileSync(file, JSON.stringify({ rules }));
  const access = { auth: ['jwt', 'open'], jwt: { secret }, open: { publish: ['*'], subscribe: ['*'] } };
  return { file, node: await stage.node({ ...access, filter: ['schema'], schema: { file }, ...config }) };
}

/**
 * @param {Node} node
 * @param {string} body
 * @param {string} user
 */
const post = (node, body, user = 'ada', path = '/publish/chat-1') =>
  call(node, 'POST', path, { body, headers: { ...text, ...as(user) } });

const forged = '{"user":"bob","text":"hi"}';
const stamped = '{"user":"ada","text":"hi"}';
const form = { 'content-type': 'application/x-www-form-urlencoded' };

/** Requests that carry the data `forged`, and the data that subscribers of chat-1 receive, if any. */
const ways = /** @type {[string, string, object, string | undefined, string?][]} */ ([
  ['POST', '/publish/chat-1', text, forged, stamped],
  ['POST', '/publish/chat-1', json, `{"data":${forged}}`, stamped],
  ['POST', '/publish/chat-1', form, `data=${encodeURIComponent(forged)}`, stamped],
  ['POST', '/publish/chat-1', { 'content-type': 'text/event-stream' }, `data: ${forged}\n\n`, stamped],
  ['POST', '/channel', json, `{"data":${forged}}`, stamped],
  ['POST', '/publish', ndjson, `{"channel":"chat-1","data":${forged}}\n`, stamped],
  ['POST', '/publish', ndjson, `{"channels":["news","chat-1"],"data":${forged}}\n`, stamped],
  ['POST', hub, form, `topic=chat-1&data=${encodeURIComponent(forged)}`, stamped],
  ['POST', '/publish/chat-1', json, `{"data":${JSON.stringify(forged)}}`],
  ['POST', '/publish/chat-1', json, `{"data":${forged},"event":"system"}`],
  ['POST', '/publish/chat-1', json, `{"data":${forged},"id":"7"}`],
  ['POST', '/publish/chat-1', json, `{"data":${forged},"retry":2000000000}`],
  ['POST', '/publish/chat-1', json, '{"retry":2000000000}'],
  ['PUT', '/publish/chat-text', text, forged],
  ['PUT', '/v1/stream/chat-stream', json, forged],
  ['DELETE', '/publish/chat-value', {}, undefined],
]);

scenario(
  'each way of publishing is stamped or rejected, and only a trusted backend may name another user',
  async (stage) => {
    const config = { protocol: ['mercure', 'durable'], channels: [{ match: 'chat-value', latest: true }] };
    const { node } = await guardedNode(stage, [{ ...chatRule, allow_runs: true }], config);
    const reader = await stage.subscribe(node, '/subscribe/chat-1');
    for (const [method, path, headers, body, delivered] of ways) {
      const response = await call(node, method, path, { body, headers: { ...headers, ...as('ada') } });
      assert.equal(response.status, delivered ? 200 : 400, `${method} ${path} ${body}: ${response.body}`);
    }
    assertProblem(await call(node, 'POST', '/publish/chat-1', { body: forged, headers: text }), 400, 'event-rejected');
    assert.equal((await post(node, forged, 'backend')).status, 200);
    await until('the event of the backend', () => reader.datas.includes(forged));
    assert.deepEqual(reader.datas, [...ways.flatMap((way) => way[4] ?? []), forged]);

    const upload = { body: `${forged}\n`, headers: { ...ndjson, ...as('ada') } };
    assert.equal((await call(node, 'PUT', '/publish/chat-run', upload)).status, 200);
    const { events } = (await call(node, 'GET', '/events?channel=chat-run&last_event_id=earliest')).json();
    assert.equal(events[0].data, stamped);
  },
  options,
);

scenario(
  'a user cannot close a guarded channel with an empty run or stream',
  async (stage) => {
    const { node } = await guardedNode(stage, [chatRule], { protocol: ['durable'] });
    const reader = await stage.subscribe(node, '/subscribe/chat-1');
    const begin = (/** @type {string} */ path, user = 'bob') =>
      call(node, 'PUT', path, { body: '', headers: { ...text, ...as(user) } });
    for (const path of ['/publish/chat-1?ttl=1d', '/publish/chat-1?end=false', '/v1/stream/chat-1']) {
      const response = await begin(path);
      assert.equal(response.status, 400, path);
      assert.match(response.json().detail, /only trusted publishers may start a run/);
    }
    assert.equal((await post(node, forged)).status, 200);
    assert.equal((await reader.next()).data, stamped);
    assert.equal((await begin('/publish/chat-2', 'backend')).status, 200);
    assert.equal((await begin('/publish/news')).status, 200);
  },
  options,
);

scenario(
  'errors name the field, a reload applies new rules, and invalid rules are reported and not applied',
  async (stage) => {
    const { node, file } = await guardedNode(stage, [chatRule]);
    const long = JSON.stringify({ text: 'x'.repeat(21) });
    const { detail } = assertProblem(await post(node, long), 400, 'event-rejected');
    assert.equal(detail, 'data/text: expected at most 20 characters');
    assert.equal((await post(node, 'anything', 'ada', '/publish/news')).status, 200);

    writeFileSync(file, JSON.stringify({ rules: [{ ...chatRule, schema: { maxlength: 1 } }] }));
    const logged = await reload(node, () => {});
    assert.match(logged(), /rules\/0\/schema\/maxlength: this keyword is unknown/);
    assert.equal((await post(node, long)).status, 400);
    const checked = await run(['check', node.file]);
    assert.notEqual(checked.code, 0);
    assert.match(checked.output, /schema\.file: .*rules\/0\/schema\/maxlength/);

    writeFileSync(file, JSON.stringify({ rules: [{ ...chatRule, schema: true }] }));
    await reload(node, () => {});
    assert.equal((await post(node, long)).status, 200);
  },
  options,
);

scenario(
  'check lists all problems of the rules, and warns about unchecked formats and stamps without authentication',
  async (stage) => {
    const directory = folder(stage);
    const [file, configFile] = [join(directory, 'rules.json'), join(directory, 'node.json')];
    const check = (/** @type {object[]} */ rules, access = {}) => {
      writeFileSync(file, JSON.stringify({ rules }));
      writeFileSync(configFile, JSON.stringify({ filter: ['schema'], schema: { file }, ...access }));
      return run(['check', configFile]);
    };
    const broken = await check([
      { ...chatRule, events: 1, schema: { maxlength: 1, items: { type: 'text' } } },
      { stamp: 'user' },
    ]);
    assert.notEqual(broken.code, 0);
    assert.deepEqual(broken.output.match(/(?<=rules\.json: \/rules\/)[^:]+/g), [
      '0/events',
      '0/schema/maxlength',
      '0/schema/items/type',
      '1/channels',
    ]);

    const unchecked = await check([{ channels: ['a'], schema: { format: 'emial' } }]);
    assert.equal(unchecked.code, 0);
    assert.match(unchecked.output, /rules\/0\/schema\/format: the format .*emial.* is not checked/);
    const padded = await check([{ channels: [' chat ', 'room/*\u00a0', 'two words', 'voilà'], schema: {} }]);
    assert.equal(padded.code, 0);
    assert.match(padded.output, /rules\/0\/channels: .*" chat .*starts or ends with white space/);
    assert.match(padded.output, /room\/\*\\+u00a0/);
    assert.doesNotMatch(padded.output, /two words|voil/);
    const warning = /stamp needs an authenticated publisher/;
    assert.doesNotMatch(unchecked.output, warning);
    assert.match((await check([chatRule])).output, warning);
    assert.match((await check([chatRule], { open: { publish: ['chat-*'] } })).output, warning);
    const mixed = await check([chatRule], { auth: ['jwt', 'open'], jwt: { secret } });
    assert.equal(mixed.code, 0);
    assert.doesNotMatch(mixed.output, warning);
  },
  options,
);

scenario(
  'a reload warns about an unchecked format',
  async (stage) => {
    const { node, file } = await guardedNode(stage, [chatRule]);
    writeFileSync(file, JSON.stringify({ rules: [{ ...chatRule, schema: { format: 'emial' } }] }));
    assert.match((await reload(node, () => {}))(), /schema-not-enforced/);
  },
  options,
);

scenario(
  "a rule that allows all event names does not let a user imitate the node's own events",
  async (stage) => {
    const { node } = await guardedNode(stage, [
      { ...chatRule, events: ['*'] },
      { channels: ['crm'], stamp: 'user', events: ['*', 'clients'] },
    ]);
    const publish = (/** @type {string} */ event, user = 'ada', channel = 'chat-1') =>
      call(node, 'POST', `/publish/${channel}`, {
        body: JSON.stringify({ event, data: { text: 'hi' } }),
        headers: { ...json, ...as(user) },
      });
    const presence = ['clients', 'client-joined', 'client-left', 'clientleft'];
    for (const name of [...presence, 'sse-cluster-position', 'g-ap', 'open', 'error', 'end', 'e-nd', 'interrupted']) {
      assert.match(assertProblem(await publish(name), 400, 'event-rejected').detail, /reserved/);
    }
    assert.equal((await publish('typing')).status, 200);
    assert.equal((await publish('clients', 'backend')).status, 200);
    assert.equal((await publish('clients', 'ada', 'crm')).status, 200);
  },
  options,
);

/**
 * Returns a function that generates JSON objects with awkward spellings, a third of them damaged by a random edit.
 * @param {number} seed
 */
function generator(seed) {
  let state = seed;
  const below = (/** @type {number} */ limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
  const pick = (/** @type {string[]} */ choices) => choices[below(choices.length)];
  const space = () => pick(['', '', '', ' ', '\n', '\r\n', '\t']);
  const keys = ['"user"', '"us\\u0065r"', '"User"', '"user "', '"\\"user"', '"text"', '"a"', '"b\\\\"', '""'];
  keys.push('"__proto__"');
  const scalars = ['"bob"', '"\\",\\"user\\":\\"bob"', '"}"', '"\\\\"', '"é"', 'null'];
  scalars.push('1.50', '-0', '9007199254740993');
  /** @type {(depth: number, item: (depth: number) => string) => string} */
  const list = (depth, item) => Array.from({ length: below(4) }, () => space() + item(depth + 1) + space()).join(',');
  /** @type {(depth: number) => string} */
  const object = (depth) => `{${list(depth, (inner) => `${pick(keys)}${space()}:${space()}${value(inner)}`)}}`;
  /** @type {(depth: number) => string} */
  const value = (depth) => {
    const kind = depth > 2 ? 2 : below(5);
    if (kind === 0) return object(depth);
    return kind === 1 ? `[${list(depth, value)}]` : pick(scalars);
  };
  return () => {
    const data = object(0);
    const at = below(data.length + 1);
    const inserted = pick(['', '"', '\\', '}', ',', '\0', ',"user":"bob"']);
    const damaged = data.slice(0, at) + inserted + data.slice(at + below(2));
    return below(3) === 0 ? damaged : data;
  };
}

const seed = Number(process.env.SSE_SEED ?? 1);

scenario(
  `whatever a user publishes, subscribers receive that user and otherwise the same data (SSE_SEED=${seed})`,
  async (stage) => {
    const schema = { properties: { text: { type: 'string' } } };
    const { node } = await guardedNode(stage, [{ ...chatRule, schema }]);
    const reader = await stage.subscribe(node, '/subscribe/chat-1');
    const next = generator(seed);
    const user = 'a"d\\a';
    const accepted = [];
    for (let i = 0; i < 600; i++) {
      const data = next();
      const { status, body } = await post(node, data, user);
      assert.ok(status === 200 || status === 400, `${status} for ${data}: ${body}`);
      if (status === 200) accepted.push(data);
      // JSON.parse is the reference: any other reason means that the data is not JSON.
      const mayBeJson = status === 200 || /duplicate|differs only in case|data\/text: expected type/.test(body);
      if (!mayBeJson) assert.throws(() => JSON.parse(data), SyntaxError, data);
    }
    assert.ok(accepted.length > 150 && accepted.length < 500, `${accepted.length} were accepted`);
    await until('all accepted events', () => reader.datas.length === accepted.length, 30_000);
    for (const [i, sent] of accepted.entries()) {
      const [original, received] = [JSON.parse(sent), JSON.parse(reader.datas[i])];
      assert.deepEqual(received, { ...original, user }, sent);
      assert.ok(!('User' in received) && (!('text' in received) || typeof received.text === 'string'), sent);
      if (Object.hasOwn(original, 'user')) continue;
      const unstamped = reader.datas[i].replace(/,?"user":"a\\"d\\\\a"/, '');
      assert.equal(unstamped, sent.replace(/\r\n?/g, '\n'));
    }
  },
  options,
);
