// Tenant isolation: a tenant with ordinary permissions cannot disrupt another tenant.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { ask, closed, contentOf, everywhere, expect, forkOf, producer } from '../../harness/durable.mjs';
import { Put, put } from '../../harness/runs.mjs';
import { assertProblem, call, ndjson, publish, requestTo, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';
import { ann, bob, many, peakMemory, post, reached, secret, tenantNode, user } from '../../harness/tenants.mjs';
import { transports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const countOf = (answers, status) => answers.filter((answer) => answer.status === status).length;
const reader = await user('bob', { publish: ['bob/*'], admin: ['bob/*'], subscribe: ['ann/*'] });

scenario("open PUTs count toward their user's limit until they end", async (stage) => {
  const node = await tenantNode(stage, { limits: { writers_per_identity: 3, streams_per_identity: 1 } });
  const open = [1, 2, 3].map((n) => new Put(stage, node, `/publish/bob/${n}`, { ...text, ...bob }).write('x'));
  const runState = async (n) => (await call(node, 'GET', `/channels/bob/${n}`, { headers: bob })).json().growth;
  for (const n of [1, 2, 3]) await until('it grows', () => runState(n));
  const refused = await put(node, '/publish/bob/4', 'x', { ...text, ...bob });
  assert.deepEqual([refused.status, await reached(node, 'limits.writers_per_identity')], [429, 1]);
  assert.match(refused.detail, /limits\.writers_per_identity/);
  assert.equal((await put(node, '/publish/ann/1', 'x', { ...text, ...ann })).status, 200);
  assert.equal((await open[0].end()).status, 200);
  assert.equal((await put(node, '/publish/bob/4', 'x', { ...text, ...bob })).status, 200);
});

scenario('unfinished lines have a budget, of which one user gets half', async (stage) => {
  const node = await tenantNode(stage, { limits: { unfinished_lines: '4MiB' } });
  const line = `"${'x'.repeat(900_000)}`;
  const begin = (who, name) => new Put(stage, node, `/publish/${name}`, { ...ndjson, ...who }).write(line);
  const bobs = [1, 2, 3, 4, 5, 6].map((n) => begin(bob, `bob/${n}`));
  await until('all but two are refused', () => bobs.filter(({ answered }) => answered).length >= 4);
  assert.ok((await reached(node, 'limits.unfinished_lines')) >= 4);
  const refusal = bobs.find(({ answered }) => answered?.status === 503).answered;
  assert.match(refusal.detail, /limits\.unfinished_lines/);
  assert.equal((await begin(ann, 'ann/1').end('"\n')).status, 200);
});

scenario('large unauthenticated bodies have a budget', async (stage) => {
  const node = await tenantNode(stage, { limits: { unfinished_lines: '8MiB' } });
  const lines = ['POST /v1/stream/ann/s HTTP/1.1', 'Host: h', `Content-Length: ${3 << 20}`, 'Expect: 100-continue'];
  const head = `${lines.join('\r\n')}\r\n\r\n`;
  const [first, second] = [await stage.wire(node), await stage.wire(node)];
  first.send(head);
  await first.expect(/100 Continue/);
  second.send(head);
  await second.expect(/^HTTP\/1.1 503 [^]*limits\.unfinished_lines/);
  const session = await connect(stage, node);
  const make = (size) => request(session, 'PUT', '/v1/stream/ann/s', { body: 'x'.repeat(size), headers: ann });
  assert.equal((await make(3 << 20)).status, 503);
  assert.equal((await make(1 << 20)).status, 201);
  first.close();
  await until('its room is free', async () => (await make(3 << 20)).status === 200);
});

for (const path of ['/events?channel=ann/s&wait=2m&last=0', '/v1/stream/ann/s?offset=now&live=long-poll']) {
  scenario(`a poll whose client has disconnected frees its slot: ${path}`, async (stage) => {
    const node = await tenantNode(stage, { limits: { streams_per_identity: 2 }, durable: { long_poll: '2m' } });
    await expect(201, node, 'PUT', 'ann/s', '', ann);
    const subscribers = async () => (await call(node, 'GET', '/channels/ann/s', { headers: ann })).json().subscribers;
    const session = await connect(stage, node);
    const polls = [requestTo(node, { path, headers: ann, agent: false }), session.request({ ':path': path, ...ann })];
    for (const poll of polls) poll.on('error', () => {}).end();
    await until('both wait', async () => (await subscribers()) === 2);
    assert.equal((await call(node, 'GET', path, { headers: ann })).status, 429);
    for (const poll of polls) poll.destroy();
    await until('both are gone', async () => (await subscribers()) === 0);
  });
}

scenario('the rate limit counts run starts, final events, streams and forks', async (stage) => {
  const node = await tenantNode(stage, { limits: { publish_rate: 5 } });
  const someone = (name) => user(name, { publish: ['*'], subscribe: ['*'] });
  await expect(201, node, 'PUT', 'source', '', await someone('owner'));
  const kinds = {
    last: (who, n) => post(node, who, `/publish/last/${n}?end=true`),
    stream: (who, n) => ask(node, 'PUT', `stream/${n}`, '', who),
    fork: (who, n) => ask(node, 'PUT', `fork/${n}`, '', { ...who, ...forkOf('source') }),
  };
  for (const [kind, send] of Object.entries(kinds)) {
    const who = await someone(kind);
    const answers = await many(100, (n) => send(who, n));
    assert.ok(countOf(answers, 429) > 50, `${kind}: ${countOf(answers, 429)} were refused`);
  }
  const who = await someone('writer');
  const began = Date.now();
  const runs = await many(15, (n) => put(node, `/publish/run/${n}`, '', { ...text, ...who }));
  assert.equal(countOf(runs, 200), 15);
  assert.ok(Date.now() - began > 1500, 'writers are held back');
});

scenario('the rate limit does not apply to reads, stops or closes', async (stage) => {
  const node = await tenantNode(stage, { limits: { publish_rate: 3 } });
  await expect(201, node, 'PUT', 'ann/s', 'a', { ...ann, 'stream-ttl': 8 });
  const writer = new Put(stage, node, '/publish/ann/run', { ...text, ...ann }).write('a');
  await (await stage.subscribe(node, '/subscribe/ann/run', { headers: ann })).take(1);
  await call(node, 'POST', '/publish', {
    headers: { ...ndjson, ...ann },
    body: '{"channel":"ann/c","data":1}\n'.repeat(300),
  });
  await until('a debt', async () => (await post(node, ann, '/publish/ann/c')).status === 429);
  await expect(200, node, 'GET', 'ann/s', undefined, ann);
  await expect(204, node, 'POST', 'ann/s', '', { ...ann, ...closed });
  assert.equal((await call(node, 'POST', '/publish/ann/run?end=stopped', { headers: ann })).status, 200);
  assert.equal((await writer.answer()).status, 409);
});

scenario("a rejection reveals nothing about another tenant's channel", async (stage) => {
  const node = await tenantNode(stage);
  await post(node, ann, '/publish/ann/plain');
  await post(node, ann, '/publish/ann/listed/clients');
  await put(node, '/publish/ann/ended', 'x', { ...text, ...ann });
  await put(node, '/publish/ann/grows?end=false', 'x', { ...text, ...ann });
  await expect(201, node, 'PUT', 'ann/stream', 'x', ann);
  const requests = [
    ...['', '?end=stopped', '?end=true'].flatMap((query) => [
      ['POST', `/publish/NAME${query}`, 'x'],
      ['POST', `/publish/NAME${query}`, ''],
    ]),
    ['PUT', '/publish/NAME', 'x'],
    ['HEAD', '/publish/NAME'],
    ['GET', '/channels/NAME'],
    ['GET', '/channels/NAME/clients'],
    ['GET', '/events?channel=NAME'],
    ...['GET', 'PUT', 'POST', 'DELETE'].map((method) => [method, '/v1/stream/NAME', 'x']),
    ['PUT', '/v1/stream/bob/fork', '', (name) => forkOf(name)],
  ];
  for (const [method, path, body, more = () => ({})] of requests) {
    const answers = new Set();
    for (const name of ['none', 'plain', 'listed', 'ended', 'grows', 'stream'].map((each) => `ann/${each}`)) {
      const headers = { ...text, ...bob, ...more(name) };
      const answer = await call(node, method, path.replace('NAME', name), { body, headers });
      answers.add(`${answer.status} ${answer.body.replaceAll(name, 'NAME')}`);
    }
    assert.equal(answers.size, 1, `${method} ${path}: ${[...answers].join('\n')}`);
    assert.match([...answers][0], /^403/);
  }
});

scenario('a chain of empty forks is limited to 32', async (stage) => {
  const node = await tenantNode(stage);
  await expect(201, node, 'PUT', 'bob/0', '', bob);
  for (let n = 1; n <= 33; n += 1) {
    await expect(n <= 32 ? 201 : 400, node, 'PUT', `bob/${n}`, '', { ...bob, ...forkOf(`bob/${n - 1}`) });
  }
});

scenario(
  "forks do not count toward the source's producers, and deleting one frees its slot",
  async (stage) => {
    const node = await tenantNode(stage);
    await expect(201, node, 'PUT', 'ann/s', 'a', ann);
    const session = await connect(stage, node);
    const headers = { ...reader, ...forkOf('ann/s') };
    const name = (n) => `bob/${n}`.padEnd(200, 'x');
    const forks = await many(5001, (n) => request(session, 'PUT', `/v1/stream/${name(n)}`, { headers, body: '' }));
    assert.deepEqual([countOf(forks, 201), countOf(forks, 429)], [5000, 1]);
    await expect(200, node, 'POST', 'ann/s', 'b', { ...ann, ...producer('new', 0) });
    await expect(204, node, 'DELETE', name(2500), undefined, reader);
    await expect(201, node, 'PUT', 'bob/next', '', headers);
    await expect(429, node, 'PUT', 'bob/further', '', headers);
  },
  { seconds: 90 },
);

scenario('a repeated PUT of a fork needs permission to read its source, and pins no later stream', async (stage) => {
  const node = await tenantNode(stage);
  await expect(201, node, 'PUT', 'ann/s', 'a', ann);
  await expect(201, node, 'PUT', 'bob/f', '', { ...reader, ...forkOf('ann/s') });
  await expect(200, node, 'GET', 'bob/f', undefined, bob);
  await call(node, 'DELETE', '/channel/ann%2Fs', { headers: ann });
  await expect(201, node, 'PUT', 'ann/s', 'new', ann);
  await expect(403, node, 'PUT', 'bob/f', '', { ...bob, ...forkOf('ann/s') });
  await expect(200, node, 'PUT', 'bob/f', '', { ...reader, ...forkOf('ann/s') });
  await expect(204, node, 'DELETE', 'ann/s', undefined, ann);
  await expect(201, node, 'PUT', 'ann/s', 'third', ann);
});

scenario('one tenant cannot exhaust the budget for stream state', async (stage) => {
  const node = await tenantNode(stage, { grow: { state_budget: '256KiB' } });
  await expect(201, node, 'PUT', 'ann/s', 'a', ann);
  const made = await many(600, (n) => ask(node, 'PUT', `bob/${n}`, '', bob));
  assert.ok(countOf(made, 201) > 100 && countOf(made, 503) > 100, `${countOf(made, 201)} were made`);
  assert.match(made.at(-1).body, /grow\.state_budget/);
  assert.equal(await reached(node, 'grow.state_budget'), countOf(made, 503));
  assert.equal((await put(node, '/publish/bob/run?end=false', 'x', { ...text, ...bob })).status, 503);
  await expect(204, node, 'POST', 'ann/s', 'b', ann);
  await expect(201, node, 'PUT', 'ann/t', '', ann);
  assert.equal((await put(node, '/publish/ann/run?end=false', 'x', { ...text, ...ann })).status, 200);
  assert.equal((await post(node, ann, '/publish/ann/plain')).status, 200);
  await many(100, (n) => ask(node, 'DELETE', `bob/${n}`, undefined, bob));
  await expect(201, node, 'PUT', 'bob/next', '', bob);
});

everywhere(
  'with a log, idle streams are evicted for new ones, and recovered later',
  async (_stage, [a, b]) => {
    for (let n = 0; n < 600; n += 1) {
      await until('there is room', async () => (await ask(a, 'PUT', `s${n}`, `${n}`)).status === 201);
    }
    assert.ok((await a.metric('sse_channel_state_bytes')) <= 256 << 10);
    await expect(204, a, 'POST', 's0', '+');
    assert.deepEqual([await contentOf(b, 's0'), await contentOf(a, 's1')], ['0+', '1']);
    // One that has just come back may have to make room again before its request goes on.
    await many(3000, (n) => expect(200, a, 'HEAD', `s${n % 600}`));
  },
  { config: { grow: { state_budget: '256KiB' } }, where: { plugin: ['disk', 'redis'] } },
);

scenario(
  'appends that are queued for an unavailable log receive 503 together',
  async (stage) => {
    const { nodes, proxies } = await startCluster(stage, transports.redisBatches, {
      size: 1,
      proxied: true,
      config: { protocol: ['durable'] },
    });
    await expect(201, nodes[0], 'PUT', 's');
    proxies[0].cut();
    const answers = await many(8, () => ask(nodes[0], 'POST', 's', 'x'));
    assert.equal(countOf(answers, 503), 8);
    proxies[0].restore();
  },
  { seconds: 40 },
);

scenario('appends that wait for the log have a limit, of which one tenant gets half', async (stage) => {
  const limits = { body_time: '10m', unfinished_lines: '256MiB' };
  // One event loop queues the appends to a stream. Two would compete, which on a slow machine takes too long.
  const config = { auth: ['jwt'], jwt: { secret }, protocol: ['durable'], http: { threads: 1 }, limits };
  const { nodes, proxies } = await startCluster(stage, transports.redisBatches, {
    size: 1,
    proxied: true,
    options: { timeout: '25s' },
    config,
  });
  const [node] = nodes;
  await expect(201, node, 'PUT', 'ann/s', '', ann);
  await expect(201, node, 'PUT', 'bob/s', '', bob);
  const body = Buffer.alloc(1 << 20, 'x');
  const append = (name, who) =>
    call(node, 'POST', `/v1/stream/${name}`, { body, headers: { ...text, ...who }, timeout: 25_000 });
  // Upload the bodies first and finish the requests later: on a slow machine, the upload outlasts redis.timeout.
  const statuses = [];
  const unfinished = [];
  for (let n = 0; n < 70; n += 1) {
    const session = await connect(stage, node);
    const sent = session.request({ ':method': 'POST', ':path': '/v1/stream/bob/s', ...text, ...bob });
    sent.on('error', () => {}).on('response', (head) => statuses.push(head[':status']));
    await new Promise((done) => sent.resume().write(body, done));
    unfinished.push(sent);
  }
  // Delaying Redis would not do: after five seconds, the node would reconnect and store the appends.
  proxies[0].cut();
  await until('the node has lost Redis', async () => (await node.metric('sse_log_up')) === 0);
  for (const sent of unfinished) sent.end();
  await until('seven are refused', async () => (await reached(node, 'batches that wait')) === 7);
  const other = append('ann/s', ann);
  proxies[0].restore();
  assert.equal((await other).status, 204);
  await until('all are answered', () => statuses.length === 70, 20000);
  assert.deepEqual(statuses, [...Array(7).fill(503), ...Array(63).fill(204)]);
  assert.equal((await append('bob/s', bob)).status, 204);
});

scenario('255 new patterns find their events, while others publish', async (stage) => {
  const node = await stage.node();
  const lines = Array.from({ length: 20_000 }, (_, n) => `{"channel":"c${n}/x${n % 255}","data":${n}}\n`).join('');
  assert.equal((await call(node, 'POST', '/publish', { body: lines, headers: ndjson })).status, 200);
  const query = Array.from({ length: 255 }, (_, n) => `match=*/x${n}`).join('&');
  // A slow node refuses for now after 10 s, and goes on with the next try.
  const opening = until('it opens', () => stage.subscribe(node, `/subscribe?${query}&last=3`).catch(() => false));
  await publish(node, '/publish/other', { data: 1 });
  assert.deepEqual(await (await opening).take(3), ['19997', '19998', '19999']);
});

everywhere(
  'with many patterns, a batch is published in slices, completely and in order',
  async (stage, [node]) => {
    const query = Array.from({ length: 254 }, (_, n) => `match=c*x${n}`).join('&');
    const stream = await stage.subscribe(node, `/subscribe?${query}&match=c*`);
    const lines = Array.from({ length: 600 }, (_, n) => (n % 100 === 99 ? 'bad' : `{"channel":"c${n}","data":${n}}`));
    const { results } = (await call(node, 'POST', '/publish', { body: lines.join('\n'), headers: ndjson })).json();
    const good = [...lines.keys()].filter((n) => n % 100 !== 99);
    assert.deepEqual(
      [...results.keys()].filter((n) => results[n].id),
      good,
    );
    assert.deepEqual((await stream.take(good.length)).map(Number), good);
  },
  { where: { plugin: ['relay', 'disk', 'redis'] } },
);

scenario(
  'queued batches are limited, even after their clients have disconnected',
  async (stage) => {
    const node = await stage.node({ http: { threads: 1 } });
    stage.defer(() => node.kill());
    for (let stream = 0; stream < 8; stream += 1) {
      const query = Array.from({ length: 255 }, (_, n) => `match=c*x${stream}y${n}*z`).join('&');
      await stage.subscribe(node, `/subscribe?${query}`);
    }
    const session = await connect(stage, node);
    const refusals = [];
    for (let batch = 0; batch < 40 && refusals.length === 0; batch += 1) {
      const body = Array.from({ length: 28_000 }, (_, n) => `{"channel":"c${batch}-${n}","data":1}\n`).join('');
      const post = session.request({ ':method': 'POST', ':path': '/publish', ...ndjson }).on('error', () => {});
      post.on('response', (head) => head[':status'] === 503 && refusals.push(batch));
      await new Promise((sent) => post.end(body, sent));
      await publish(node, '/publish/other', { data: 1 });
      post.close();
    }
    assert.ok((await node.metric('sse_api_limited_total{limit="batches that wait"}')) > 0);
    const small = await call(node, 'POST', '/publish', { body: '{"channel":"a","data":1}', headers: ndjson });
    assert.equal(small.status, 200);
    console.log(`note: batches that wait: ${Math.round(peakMemory(node))} MiB`);
  },
  { seconds: 90 },
);

for (const path of ['/subscribe', '/.well-known/mercure']) {
  scenario(`regular expressions that would take long to compile are rejected: ${path}`, async (stage) => {
    const node = await tenantNode(stage, { protocol: ['mercure'] });
    const query = Array.from({ length: 20 }, (_, n) => `match_urlpattern=/(.{1,999})x${n}`).join('&');
    const answer = await call(node, 'GET', `${path}?${query}`);
    const code = path === '/subscribe' ? 'invalid-parameter' : 'bad-request';
    assert.match(assertProblem(answer, 400, code).detail, /regular expressions/);
    assert.equal(await reached(node, 'size of expressions'), 1);
  });
}
