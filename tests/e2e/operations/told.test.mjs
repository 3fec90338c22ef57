// What people see of a cluster: who is told what, /status, metrics.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { assertProblem, call, publish, publishAll } from '../../harness/http.mjs';
import { openssl } from '../../harness/jwks.mjs';
import { goesWithoutHarm, isTakenBack, namesakes, withTwin } from '../../harness/namesakes.mjs';
import { freePort } from '../../harness/node.mjs';
import { events, FakePeer, filled, hello } from '../../harness/relay_peer.mjs';
import { linked, scenario } from '../../harness/stage.mjs';
import { tlsNode } from '../../harness/tls_node.mjs';
import { gossips, startUnready, warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

for (const [what, first, second] of [
  ['key', { secret_key: '0123456789abcdef' }, { secret_key: 'fedcba9876543210' }],
  ['key on one side', { secret_key: '0123456789abcdef' }, {}],
  ['label', { label: 'one' }, { label: 'two' }],
]) {
  scenario(`another gossip ${what} is told on both sides`, async (stage) => {
    const { a, b } = await gossips(stage, { gossip: first }, { gossip: second, http: { port: await freePort() } });
    await startUnready(b);
    const refused = await warns(a, /^gossip-stream-refused$/);
    assert.equal(refused.about, '127.0.0.1');
    await warns(b, /^gossip-join-failed$/);
    assert.ok(refused.text && refused.count >= 1 && refused.seconds_ago >= 0);
    await a.logged(/gossip-stream-refused/);
    await b.logged(/gossip-join-failed/);
    assert.equal((await a.status()).gossip.member_count, 1);
  });
}

for (const [what, secrets] of [
  ['another cluster.secret', ['first secret', 'second secret']],
  ['a cluster.secret on one side only', ['first secret', undefined]],
]) {
  scenario(`${what} is told on both sides`, async (stage) => {
    const ports = [await freePort(), await freePort()];
    const hosts = { peers: ports.map((port) => `127.0.0.1:${port}`) };
    const nodes = ['a', 'b'].map((name, i) =>
      stage.prepare({ hosts, node: { name }, http: { port: ports[i] },
        cluster: { start_timeout: '500ms', ...(secrets[i] && { secret: secrets[i] }) } }),
    );
    await Promise.all(nodes.map((node) => node.start()));
    for (const node of nodes) {
      // Until the other one listens, the warning says that it cannot be reached.
      const { text } = await warns(node, /^relay-link-failed$/, /^cannot establish/);
      assert.match(text, /cluster\.secret .*same/);
      await node.logged(/relay-link-failed/);
    }
    const reader = await stage.subscribe(nodes[1], '/subscribe/c');
    await publish(nodes[0], '/publish/c', { data: 'other' });
    await publish(nodes[1], '/publish/c', { data: 'own' });
    assert.equal((await reader.next()).data, '"own"');
    const lines = nodes[0].log.split('\n').filter((line) => line.includes('cluster.secret')).length;
    assert.ok(lines < 30, `${lines} lines`);
  });
}

scenario('a lost peer is one warning until it is back, and what is wrong with the settings stays', async (stage) => {
  const [a, b] = await stage.pair({ http: { cors: { origins: ['https://app.example'] } } });
  const ids = async () => (await a.status()).warnings.map(({ id }) => id).join();
  const open = 'auth-open,cors-off';
  await until('the start is told', async () => (await ids()) === open);
  await b.kill();
  await until('the loss is told', async () => /^relay-link-(lost|failed),auth-open,cors-off$/.test(await ids()));
  await b.start();
  await linked([a, b]);
  await until('it is over', async () => (await ids()) === open);
});

for (const mutual of [false, true]) {
  const how = mutual ? 'that list each other' : 'of which the second lists the first';
  scenario(`of two nodes with one name ${how} both tell, and the first alone is ready`, async (stage) => {
    const { a, b } = await namesakes(stage, mutual);
    const met = () => b.metric('sse_gossip_stream_bytes_received_total');
    for (let times = 0, before = await met(); times < 2; times += 1, before = await met()) {
      await until('they have met again', async () => (await met()) > before, 20000);
      assert.deepEqual([await a.probe('/readyz'), await b.probe('/readyz')], [200, 503]);
    }
  });
}

scenario('a newcomer with the name of another stays unready, and goes without harm to the other', async (stage) => {
  const cluster = await withTwin(stage);
  assert.equal(await cluster.twin.probe('/readyz'), 503);
  await goesWithoutHarm(cluster);
});

scenario('gossip without a key at a public address is told for as long as it is so', async (stage) => {
  const gossip = { bind: '127.0.0.1', port: await freePort(), advertise: '203.0.113.7' };
  const open = { discovery: ['gossip'], gossip };
  const node = await stage.node(open);
  const { about } = await warns(node, /^gossip-open$/);
  assert.equal(about, `203.0.113.7:${open.gossip.port}`);
  await node.logged(/gossip-open/);
  const keyed = { ...open.gossip, port: await freePort(), secret_key: 'k'.repeat(16) };
  const closed = await stage.node({ ...open, gossip: keyed });
  assert.ok(!(await closed.status()).warnings.some(({ id }) => id === 'gossip-open'));
});

scenario('each entry of hosts.peers is in /status, with its link or with a warning', async (stage) => {
  const gone = await freePort();
  const peers = [`127.0.0.1:${gone}`, 'no-such-host.invalid:8080'];
  const node = await stage.node({ hosts: { peers }, cluster: { start_timeout: '500ms' } });
  const { about, text } = await warns(node, /^hosts-unresolved$/);
  assert.equal(about, 'no-such-host.invalid');
  assert.match(text, /does not resolve/);
  const row = async () => (await node.status()).cluster.nodes.find((one) => one.http_port === gone);
  await until('the link is broken', async () => (await row())?.link === 'broken', 20000);
  assert.match((await row()).reason, /refused/);
});

scenario('a node that was stopped is taken back under its name at another address', (stage) =>
  isTakenBack(stage, (node) => node.stop()),
);

scenario('a node that was killed is taken back within seconds under its name at another address', (stage) =>
  isTakenBack(stage, (node) => node.kill()), { seconds: 60 },
);

scenario('/status has every field of the contract', async (stage) => {
  const { a, b } = await gossips(stage, {}, {});
  await b.start();
  await linked([a, b]);
  const reader = await stage.subscribe(a, '/channel/news/client/c1');
  await publish(a, '/publish/news', { data: 1 });
  await reader.next();
  await until('it is counted', async () => (await a.status()).totals.delivered >= 1);
  const status = await a.status();
  assert.ok(Number.isInteger(status.num_goroutines) && status.num_goroutines > 1);
  assert.equal(status.gossip.member_count, 2);
  assert.deepEqual(status.channels, { news: ['c1'] });
  assert.equal(status.channels_total, 1);
  const { name, version, uptime_s, ready, http_port, gossip_port } = status.node;
  assert.deepEqual([name, ready, http_port, gossip_port], ['a', true, a.port, a.config.gossip.port]);
  assert.ok(version && uptime_s >= 0);
  const [peer] = status.cluster.nodes;
  assert.deepEqual(
    [peer.name, peer.address, peer.http_port, peer.state, peer.link, typeof peer.lag_events],
    ['b', '127.0.0.1', b.port, 'alive', 'connected', 'number'],
  );
  const gossip = status.plugins.find((plugin) => plugin.kind === 'discovery');
  assert.deepEqual([gossip.name, gossip.state], ['gossip', 'running']);
  assert.ok(gossip.version);
  const { subscribers, published, delivered } = status.totals;
  assert.deepEqual([subscribers, published], [1, 1]);
  assert.ok(delivered >= 1);
  assert.deepEqual(status.warnings.filter(({ id }) => id !== 'auth-open'), []);
});

/** Waits until a metric, labels in it, is as `fits` says. */
const moves = (node, row, fits, ms = 20000) =>
  until(`${row} moves`, async () => {
    const { body } = await call(node, 'GET', '/metrics');
    const line = body.split('\n').find((one) => one.startsWith(`${row} `));
    assert.ok(line !== undefined || ms > 0, `there is ${row}`);
    return line !== undefined && fits(Number(line.slice(line.lastIndexOf(' ') + 1)));
  }, ms);

scenario(
  'every metric of the cluster is there and moves',
  async (stage) => {
    const { a, b } = await gossips(stage, { drain: { flush: '300ms' } }, {});
    await b.start();
    await linked([a, b]);
    await moves(a, 'sse_gossip_members{state="alive"}', (value) => value === 2);
    await moves(a, 'sse_gossip_changes_total{state="alive"}', (value) => value >= 2);
    await moves(a, 'sse_gossip_probe_seconds_count', (value) => value > 0);
    await moves(a, 'sse_node_ready', (value) => value === 1);
    await moves(a, 'sse_node_failed_plugins', (value) => value === 0);
    await moves(a, 'sse_cluster_nodes', (value) => value === 1);
    await moves(a, 'sse_cluster_unlinked', (value) => value === 0);
    await moves(a, 'sse_channel_budget_bytes', (value) => value === 256 << 20);
    await moves(a, 'sse_relay_links', (value) => value === 2);
    await publishAll(a, '/publish/c', [1, 2, 3]);
    await publishAll(b, '/publish/c', [4, 5]);
    await moves(a, 'sse_relay_events_sent_total', (value) => value === 3);
    await moves(a, 'sse_relay_events_received_total', (value) => value === 2);
    await moves(a, 'sse_cluster_events_total', (value) => value === 2);
    await moves(a, 'sse_relay_sent_bytes_total', (value) => value > 0);
    await moves(a, 'sse_bus_published_total', (value) => value > 0);
    await moves(a, 'sse_bus_queued', (value) => value >= 0);
    await b.program.freeze();
    await publishAll(a, '/publish/c', [6, 7, 8, 9]);
    await moves(a, 'sse_relay_lag_events', (value) => value >= 4);
    // Gossip declares b dead after about six seconds, which drops its queue, so send no more than fills the socket.
    await until('sse_relay_queued_bytes moves', async () => {
      await publish(a, '/publish/large', { data: 'x'.repeat(900_000) });
      return (await a.metric('sse_relay_queued_bytes')) > 0;
    });
    b.program.signal('SIGCONT');
    await moves(a, 'sse_relay_lag_events', (value) => value === 0);
    await b.kill();
    await moves(a, 'sse_relay_links', (value) => value === 0);
    await moves(a, 'sse_cluster_unlinked', (value) => value === 1);
    await moves(a, 'sse_relay_reconnects_total', (value) => value > 0);
    await moves(a, 'sse_gossip_members{state="suspect"}', (value) => value === 1);
    await moves(a, 'sse_gossip_probe_failures_total', (value) => value > 0);
    await moves(a, 'sse_gossip_changes_total{state="dead"}', (value) => value > 0, 40000);
  },
  { seconds: 120 },
);

scenario('events that a peer sends again are dropped and counted', async (stage) => {
  const sent = Buffer.concat([
    events('again', 'c', [1, 2]),
    events('again', 'c', [1, 2, 3]),
    filled('again', 3),
  ]);
  const peer = await FakePeer.start(stage, (wanted) => (wanted ? sent : hello('again')));
  const node = await stage.node({
    hosts: { peers: [`127.0.0.1:${peer.port}`] },
    cluster: { start_timeout: '200ms' },
  });
  await peer.linked();
  await until('three have arrived', async () => (await node.metric('sse_cluster_events_total')) === 3);
  assert.equal(await node.metric('sse_cluster_duplicates_total'), 2);
  const reader = await stage.subscribe(node, '/subscribe/c?last_event_id=earliest');
  assert.deepEqual(await reader.take(3), ['1', '2', '3']);
});

scenario('a node tells when its certificate ends, and of a new one after SIGHUP', async (stage) => {
  const { node, certificate, metric } = await tlsNode(stage);
  const days = async () => Math.round(((await metric('sse_node_tls_expiry_seconds')) - Date.now() / 1000) / 8640) / 10;
  assert.equal(await days(), 2);
  const key = certificate.replace('cert.pem', 'key.pem');
  openssl(['req', '-x509', '-new', '-key', key, '-subj', '/CN=localhost', '-days', '30', '-out', certificate]);
  node.program.signal('SIGHUP');
  await until('the new one is told', async () => (await days()) === 30);
});

scenario('/status has the time of the last reload that was taken', async (stage) => {
  const node = await stage.node();
  const reloaded = async () => (await node.status()).node.reloaded;
  assert.equal(await reloaded(), null);
  const before = Date.now();
  node.program.signal('SIGHUP');
  const first = await until('there is a time', reloaded);
  assert.ok(Date.parse(first) >= before && Date.parse(first) <= Date.now(), first);
  writeFileSync(node.file, '{');
  node.program.signal('SIGHUP');
  await warns(node, /^reload-refused$/);
  assert.equal(await reloaded(), first);
});

for (const [path, advice] of [
  ['/subscribe/news/*', /"news\/\*" .*single channel.*match=/],
  ['/subscribe?channel=news/*', /match=/],
  ['/subscribe?channel=a,b', /"a,b".*channel=news&channel=sport/],
]) {
  scenario(`${path} is told what it reads, at the start of the stream and in /status`, async (stage) => {
    const node = await stage.node();
    const channel = path.match(/(?:subscribe\/|channel=)(.*)/)[1];
    const reader = await stage.subscribe(node, path);
    const [row] = (await node.status()).refused;
    assert.equal(row.status, 200);
    assert.match(row.reason, advice);
    await publish(node, `/publish/${channel}`, { data: 1 });
    const { raw, data } = await reader.next();
    assert.ok(raw.startsWith(`: ${row.reason}\n`), raw);
    assert.equal(data, '1');
    const second = await stage.subscribe(node, path);
    await publish(node, `/publish/${channel}`, { data: 2 });
    assert.ok(!(await second.next()).raw.startsWith(':'), 'a channel that has events is meant');
  });
}

scenario('the answer to a publish tells how many read the channel, if it is asked', async (stage) => {
  const node = await stage.node();
  const post = async (path, body = 'x') => call(node, 'POST', path, { body });
  const count = async (channel) => (await post(`/publish/${channel}?subscribers=true`)).json().subscribers;
  assert.equal(await count('news/eu'), 0);
  await stage.subscribe(node, '/subscribe/news/eu');
  await stage.subscribe(node, '/subscribe?match=news/*');
  assert.equal(await count('news/eu'), 2);
  assert.equal(await count('news/us'), 1);
  assert.deepEqual(Object.keys((await post('/publish/news/eu')).json()), ['id']);
  assertProblem(await post('/publish/news/eu?subscribers=1'), 400);
  assertProblem(await post('/channel?subscribers=true'), 400);
});
