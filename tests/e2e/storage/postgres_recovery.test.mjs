// PostgreSQL loses acknowledged events in a failover or restore. Their IDs are never reused, and clients receive a gap.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { startCluster } from '../../harness/cluster.mjs';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { contentOf, durable, expect, offsetOf, producer } from '../../harness/durable.mjs';
import { publish } from '../../harness/http.mjs';
import { untilSql } from '../../harness/postgres_log.mjs';
import { PostgresServer } from '../../harness/postgres_server.mjs';
import { key, put, readAll, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { transports } from '../../harness/transports.mjs';
import { latest, set } from '../../harness/values.mjs';
import { until } from '../../harness/wait.mjs';

const { postgres } = transports;
const test = (name, body) => scenario(`postgres: ${name}`, body, { seconds: 120, skip: postgres.skip });
const pooled = { serverSettings: { postgres: { pooled: true } } };

const send = (node, data) => publish(node, '/publish/c', { data });
const resume = (stage, node, lastEventId) => stage.subscribe(node, '/subscribe/c', { lastEventId });

/** A publish can fail with an unknown outcome while the node reconnects, so this uses another channel. */
const acceptsEvents = (node) =>
  until('the node accepts events', () => publish(node, '/publish/probe', { data: 0 }).catch(() => false), 30_000);

async function assertReceives(reader, expected) {
  await until(`the event ${expected.at(-1)}`, () => reader.datas.includes(String(expected.at(-1))), 30_000);
  assert.deepEqual(shown(reader), expected.map(String));
}

/** PgBouncer keeps the nodes' connections open, so only the data can show them that the server has changed. */
async function switchTo({ server, pooler }, replacement) {
  await pooler.pause();
  await server.kill();
  await pooler.moveTo(replacement);
}

/** Each copies the database, and returns a function that replaces the database with that copy. */
const recoveries = {
  async 'a promotion'(stage, storage) {
    const replica = await storage.server.replica(stage);
    await replica.catchUpWith(storage.server);
    await replica.promote();
    return () => switchTo(storage, replica);
  },
  async 'a restored base backup'(stage, storage) {
    const restored = await PostgresServer.prepare(stage);
    await storage.server.backUpTo(restored.data);
    return async () => switchTo(storage, await restored.start());
  },
  async 'a restored dump'(stage, storage) {
    const restored = await PostgresServer.begin(stage);
    await restored.sql(`CREATE ROLE sse LOGIN;\n${await storage.server.tool('pg_dump', [])}`);
    return () => switchTo(storage, restored);
  },
};

/** Stores holes without their survivor, as the functions of version 0.4.0 do. */
const withUnboundedHoles = `
  CREATE FUNCTION omit_body() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.body = NULL; RETURN NEW; END $$;
  CREATE TRIGGER omit_body BEFORE INSERT ON sse_log FOR EACH ROW WHEN (NEW.kind = 5) EXECUTE FUNCTION omit_body()`;

/** A failover loses the `b` of the Durable Stream `ab`. The node `stale` still has it in memory, unlike `fresh`. */
async function loseAppend(stage) {
  const { nodes, storage } = await startCluster(stage, postgres, { ...pooled, size: 2, config: durable() });
  const [stale, fresh] = nodes;
  await storage.server.sql(withUnboundedHoles);
  await expect(201, stale, 'PUT', 's', 'a');
  const recover = await recoveries['a promotion'](stage, storage);
  await expect(200, stale, 'POST', 's', 'b', producer('p', 0));
  await recover();
  await acceptsEvents(stale);
  await fresh.restart();
  const read = await expect(200, stale, 'GET', 's?offset=-1');
  assert.equal(read.body, 'ab');
  return { stale, fresh, lostOffset: offsetOf(read) };
}

describe('recovery', { concurrency: 2 }, () => {
  for (const [name, copy] of Object.entries(recoveries)) {
    test(`after ${name}, a running node sends a gap`, async (stage) => {
      const { nodes, storage } = await startCluster(stage, postgres, { ...pooled, size: 1 });
      const [node] = nodes;
      const stayed = await stage.subscribe(node, '/subscribe/c');
      const kept = await send(node, 1);
      const recover = await copy(stage, storage);
      const lost = await send(node, 2);
      await stayed.take(2);

      await recover();
      await until('the gap arrives without a publish', () => hasGap(stayed), 30_000);
      await acceptsEvents(node);
      assert.equal(new Set([kept, lost, await send(node, 3), await send(node, 4)]).size, 4);
      await assertReceives(stayed, [1, 2, 'gap', 3, 4]);
      await assertReceives(await resume(stage, node, lost), ['gap', 3, 4]);
    });

    for (const kept of name === 'a promotion' ? [[1], []] : [[1]]) {
      const log = kept.length === 0 ? ' with an empty log' : '';
      test(`after ${name}${log}, a node that never saw the lost events sends a gap`, async (stage) => {
        const { nodes, storage } = await startCluster(stage, postgres, { ...pooled, size: 1 });
        const [node] = nodes;
        for (const data of kept) await send(node, data);
        const recover = await copy(stage, storage);
        const lost = await send(node, 2);
        await node.kill();

        await recover();
        await node.start();
        assert.equal(new Set([lost, await send(node, 3), await send(node, 4)]).size, 3);
        await assertReceives(await resume(stage, node, lost), ['gap', 3, 4]);
        await assertReceives(await resume(stage, node, 'earliest'), [...kept, 'gap', 3, 4]);
      });
    }
  }

  test('a node that remembers a lost Durable Streams append does not also serve its replacement', async (stage) => {
    const { stale, fresh, lostOffset } = await loseAppend(stage);
    await expect(200, fresh, 'POST', 's', 'b', producer('p', 0));
    await acceptsEvents(stale);

    assert.equal(await contentOf(fresh, 's'), 'ab');
    assert.equal((await expect(200, stale, 'GET', 's?offset=-1')).body, 'ab');
    for (const node of [stale, fresh]) await expect(410, node, 'GET', `s?offset=${lostOffset}`);
  });

  test('the offset of a lost Durable Streams append gets 410 at a node that never had it', async (stage) => {
    const { fresh, lostOffset } = await loseAppend(stage);
    await expect(410, fresh, 'GET', `s?offset=${lostOffset}`);
  });

  test('a hole without a survivor causes a gap in an open run, and the log says what to do', async (stage) => {
    const { nodes, server } = await startCluster(stage, postgres, { size: 1 });
    const [node] = nodes;
    await server.sql(withUnboundedHoles);
    await put(node, '/publish/run?end=pause&writer_timeout=5m', 'a', key());
    await server.kill();
    await server.start();
    await acceptsEvents(node);
    await put(node, '/publish/run', 'ab', key());
    assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), ['a', 'gap', 'b', '[done]']);
    await node.logged(/sql --log/);
  });

  test('events that a partitioned primary accepts after a promotion cause another gap', async (stage) => {
    const cluster = await startCluster(stage, postgres, { ...pooled, size: 1 });
    const { storage } = cluster;
    const [partitioned] = cluster.nodes;
    const replica = await storage.server.replica(stage);
    await replica.catchUpWith(storage.server);
    await replica.promote();
    const other = await cluster.addNode({ options: storage.optionsVia(replica.port) });
    const reader = await stage.subscribe(other, '/subscribe/c');
    await send(other, 1);
    await send(partitioned, 2);

    await switchTo(storage, replica);
    await acceptsEvents(partitioned);
    await send(partitioned, 3);
    await assertReceives(reader, [1, 'gap', 3]);
  });

  test('a node warns about lost values even if another node has already saved newer ones', async (stage) => {
    const { nodes, server, proxy } = await startWithCutOff(stage, postgres, { config: latest });
    const [early, late] = nodes;
    await late.logged(/values-loaded/);
    proxy.cut();
    await server.kill();
    await server.start();
    await warns(early, /values-incomplete/);
    await until('the node accepts a value', () => set(early, 's/1', 'newer').catch(() => false), 30_000);
    await untilSql(
      server,
      "count(*) > 0 FROM sse_log_values v WHERE v::text LIKE '%' || encode('newer', 'hex') || '%'",
    );

    proxy.restore();
    await warns(late, /values-incomplete/);
  });

  test('a clean restart causes no gap, and a crash causes one for the whole cluster', async (stage) => {
    const { nodes, server } = await startCluster(stage, postgres, { size: 2 });
    const readers = await Promise.all(nodes.map((node) => stage.subscribe(node, '/subscribe/c')));
    const restartAndSend = async (data) => {
      await server.start();
      await Promise.all(nodes.map(acceptsEvents));
      await send(nodes[0], data);
    };
    await send(nodes[0], 1);
    await server.stop();
    await restartAndSend(2);
    await server.kill();
    await restartAndSend(3);
    for (const reader of readers) await assertReceives(reader, [1, 2, 'gap', 3]);
  });

  // The hole's number grows with the log's age. After 13 days, it is further ahead than a node accepts in an ID, so
  // the node treats that ID as unknown: it sends a gap and its history.
  const expectedByAge = { '1 day': [5, 6], '10 years': ['gap', 1, 2, 'gap', 4, 5, 6] };
  for (const [age, expected] of Object.entries(expectedByAge)) {
    test(`clients resume on a node that has not read the hole, in a log that is ${age} old`, async (stage) => {
      const { nodes, server, storage, proxy } = await startWithCutOff(stage, postgres, pooled);
      const [current, behind] = nodes;
      await server.sql(`UPDATE sse_log_meta SET created = created - interval '${age}'`);
      const stayed = await stage.subscribe(behind, '/subscribe/c');
      await send(current, 1);
      await stayed.take(1);
      proxy.cut();
      await send(current, 2);
      const recover = await recoveries['a promotion'](stage, storage);
      const lost = await send(current, 3);
      await recover();
      await acceptsEvents(current);
      const afterHole = await send(current, 4);
      await send(current, 5);

      const [fromLost, fromAhead] = await Promise.all([lost, afterHole].map((id) => resume(stage, behind, id)));
      if (expected[0] === 'gap') await until('the gap', () => hasGap(fromAhead));
      proxy.restore();
      await send(current, 6);
      await assertReceives(stayed, [1, 2, 'gap', 4, 5, 6]);
      await assertReceives(fromLost, ['gap', 4, 5, 6]);
      await assertReceives(fromAhead, expected);
    });
  }
});
