// redis.pack and nats.pack: a reader cannot tell whether pieces were stored one by one.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { Put, isIn, put, readAll, shown } from '../../harness/runs.mjs';
import { call, ndjson, publish } from '../../harness/http.mjs';
import { missing as noNats } from '../../harness/nats.mjs';
import { merge } from '../../harness/node.mjs';
import { released } from '../../harness/released.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports, transports, withPacks } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const linesOf = (count, size = 0) => Array.from({ length: count }, (_, i) => `"${String(i).padEnd(size, 'x')}"`);
const bodyOf = (lines) => lines.map((line) => `${line}\n`).join('');
const smallMemory = { history: { budget: '1MiB', max_bytes: '2MiB' } };
const withoutPacks = (plugin) => (release) =>
  release.has(`transport-${plugin}`) && !release.supports(`${plugin}-packs`);

/** A server, and `config(more)` for a node that packs there. */
async function engineOf(stage, transport) {
  const { server, config } = await startCluster(stage, withPacks(transport), {
    size: 0,
    serverSettings: { redis: [] },
  });
  return { server, config: (more = {}) => merge(config, more) };
}

/** Writes `lines` as one run, `together` at a time. Gives the events of a live reader. */
async function write(stage, node, lines, together) {
  const reader = await stage.subscribe(node, '/subscribe/run');
  const writer = new Put(stage, node, '/publish/run', ndjson);
  for (let at = 0; at < lines.length; at += together) {
    const lot = lines.slice(at, at + together);
    writer.write(bodyOf(lot));
    await reader.take(lot.length);
  }
  assert.equal((await writer.end()).events, lines.length);
  await reader.end();
  assert.deepEqual(shown(reader), [...lines, '[done]']);
  return reader.events;
}

/** Publishes elsewhere until the budget has taken at least one more entry. */
async function pushOut(node, bytes) {
  const kept = async () => (await call(node, 'GET', '/channels/run')).json().events;
  const before = await kept();
  while ((await kept()) === before) await publish(node, '/publish/other', { data: 'x'.repeat(bytes) });
  return kept();
}

for (const transport of selectTransports({ canPack: true })) {
  const { plugin } = transport;
  const options = { skip: transport.skip, seconds: 120 };
  const check = (name, body) =>
    scenario(`${plugin}: ${name}`, async (stage) => body(stage, await engineOf(stage, transport)), options);

  check(
    'a reader can resume at every chunk of a pack, wherever the in-memory history begins',
    async (stage, { server, config }) => {
      const node = await stage.node(config(smallMemory));
      const events = await write(stage, node, linesOf(9, 6000), 4);
      if (plugin === 'redis') assert.equal(await server.cli('xlen', '{sse}:log'), '5');
      if (plugin === 'nats') assert.equal(parseInt(events.at(-1).id), 5 * 256);
      const raw = (some) => some.map((event) => event.raw);
      const borders = new Set();
      for (let kept = Infinity; kept > 1; borders.add(kept)) {
        kept = await pushOut(node, 4000);
        for (const [i, { id }] of [{}, ...events.slice(0, -1)].entries()) {
          const named = await readAll(stage, node, '/subscribe/run', { lastEventId: id });
          assert.deepEqual(raw(named.events), raw(events.slice(i)), `behind ${i}, with ${kept} in memory`);
          const matched = await stage.subscribe(node, `/subscribe?match=r*`, { lastEventId: id ?? 'earliest' });
          await matched.take(events.length - i);
          assert.deepEqual(raw(matched.events), raw(events.slice(i)));
          matched.close();
          const last = await readAll(stage, node, `/subscribe/run?last=${events.length - i}`);
          assert.deepEqual(raw(last.events), raw(events.slice(i)), `the last ones, with ${kept} in memory`);
        }
      }
      assert.ok(borders.size >= 8, [...borders].join());
      assert.ok((await node.metric('sse_log_pages_total')) > 50);
    },
  );

  check('a node that starts during a long run delivers all of it', async (stage, { config }) => {
    const lines = linesOf(205_000, 160);
    const first = await stage.node(config());
    const writer = new Put(stage, first, '/publish/run', ndjson);
    writer.request.end(bodyOf(lines));
    assert.equal((await writer.answer(100_000)).events, lines.length);
    const second = await stage.node(config());
    // On a busy machine, reading the run's state can time out. The node then tells the client to retry.
    const reader = await stage.admitted(second, '/subscribe/run');
    await reader.end(100_000);
    const got = shown(reader);
    for (const [i, line] of [...lines, '[done]'].entries()) assert.equal(got[i], line, `line ${i}`);
  });

  check('evicted packs cause a gap, and the rest of the run is complete', async (stage, { config }) => {
    const small = config({ [plugin]: { max_bytes: '1MiB' } });
    const lines = linesOf(1500, 1000);
    await write(stage, await stage.node(small), lines, 50);
    const [gap, ...rest] = shown(await readAll(stage, await stage.node(small), '/subscribe/run'));
    assert.equal(gap, 'gap');
    assert.ok(rest.length > 500);
    assert.deepEqual(rest, [...lines, '[done]'].slice(-rest.length));
  });

  released(
    `${plugin}: it rejects a log with packs`,
    async (stage, release) => {
      const { config } = await engineOf(stage, transport);
      await write(stage, await stage.node(config()), linesOf(4), 4);
      const old = stage.prepare(config({ [plugin]: { pack: undefined } }), release.options);
      old.spawn();
      await old.logged(/NEWER format 2|subjects overlap/);
      await until('it names its port', () => old.findPort());
      assert.equal(await old.probe('/readyz'), 503);
    },
    { ...options, only: withoutPacks(plugin) },
  );

  released(
    `${plugin}: it shares a log with packs, and both versions read what the other one wrote`,
    async (stage, release) => {
      const { config } = await engineOf(stage, transport);
      const nodes = [await stage.node(config()), await stage.node(config(), release.options)];
      const lines = linesOf(300);
      for (const [i, writer] of nodes.entries()) {
        assert.equal((await put(writer, `/publish/run-${i}`, bodyOf(lines), ndjson)).events, lines.length);
        const [own, other] = await Promise.all(nodes.map((node) => readAll(stage, node, `/subscribe/run-${i}`)));
        assert.deepEqual(shown(own), [...lines, '[done]']);
        assert.deepEqual(
          other.events.map(({ raw }) => raw),
          own.events.map(({ raw }) => raw),
        );
      }
    },
    { ...options, only: (release) => release.supports(`${plugin}-packs`) },
  );
}

released(
  'redis: it works until the first pack, and shows nothing from there on',
  async (stage, release) => {
    const { config } = await engineOf(stage, transports.redis);
    const node = await stage.node(config());
    const old = await stage.node(config({ redis: { pack: undefined, timeout: '1s' } }), release.options);
    const reader = await stage.subscribe(old, '/subscribe?channel=run&channel=news');
    await publish(old, '/publish/news', { data: 'before' });
    await put(node, '/publish/run', bodyOf(linesOf(4)), ndjson);
    await old.logged(/NEWER format 2/);
    assert.equal((await call(old, 'POST', '/publish/news', { body: 'after' })).status, 503);
    assert.deepEqual(shown(reader), ['"before"']);
  },
  { only: withoutPacks('redis') },
);

scenario('redis: a node without the option reads packs, and stores none', async (stage) => {
  const { server, config } = await engineOf(stage, transports.redis);
  const plain = await stage.node(config({ redis: { pack: undefined } }));
  await put(plain, '/publish/first', bodyOf(linesOf(4)), ndjson);
  assert.equal(await server.cli('hget', '{sse}:head', 'format'), '1');
  await write(stage, await stage.node(config()), linesOf(4), 4);
  await isIn(plain, 'run', 'done');
  assert.deepEqual(shown(await readAll(stage, plain, '/subscribe/run')), [...linesOf(4), '[done]']);
});

for (const pack of [true, false]) {
  scenario(
    `nats: a node with pack ${pack} rejects a stream of the other kind`,
    async (stage) => {
      const { config } = await engineOf(stage, transports.nats);
      await stage.node(config({ nats: { pack: !pack } }));
      const other = stage.prepare(config({ nats: { pack } }));
      other.spawn();
      await other.logged(/different nats\.pack.*nats\.stream/);
    },
    { skip: noNats },
  );
}
