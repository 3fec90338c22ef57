// A failover under load, with one PgBouncer for each server. SSE_PGBOUNCER_BIN selects another build of PgBouncer.
import assert from 'node:assert/strict';
import { LoadPublisher, Watcher, assertAll } from '../../harness/checker.mjs';
import { PgBouncer } from '../../harness/pgbouncer.mjs';
import { Database, schema } from '../../harness/postgres.mjs';
import { logTest, untilSql } from '../../harness/postgres_log.mjs';
import { logUrl, startLogServer, user } from '../../harness/postgres_storage.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** Commits numbered events to the outbox until the returned function is called, which returns the next number. */
async function writeOutbox(stage, server, first) {
  const session = await new Database(server.port, 'postgres').session();
  let isStopped = false;
  const write = async () => {
    let n = first;
    for (; !isStopped; n += 1) {
      await session.query("SELECT sse_publish('c', $1)", [{ p: 'outbox', n }]);
      await pause(20); // the rate
    }
    return n;
  };
  const written = write().finally(() => session.end());
  const stop = () => {
    isStopped = true;
    return written;
  };
  stage.defer(stop);
  return stop;
}

const faults = {
  crashes: (server) => server.kill(),
  freezes: (server) => server.program.freeze(),
};

for (const [fault, inject] of Object.entries(faults)) {
  logTest(`no acknowledged event is lost when the primary ${fault} behind its PgBouncer`, async (stage) => {
    const primary = await startLogServer(stage);
    await primary.sql(`SET ROLE ${user};\n${schema}`);
    const replica = await primary.replica(stage);
    await primary.sql("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()");
    await untilSql(primary, "sync_state = 'sync' FROM pg_stat_replication");
    const poolers = await Promise.all([primary, replica].map((server) => PgBouncer.start(stage, server, { user })));
    const nodes = await Promise.all(
      [poolers, poolers.toReversed()].map((hosts, i) =>
        stage.node({
          node: { name: `n${i}` },
          transport: 'postgres',
          input: ['postgres'],
          postgres: { url: logUrl(...hosts) },
        }),
      ),
    );
    const watchers = nodes.map((node, i) => new Watcher([node], `subscriber ${i}`));
    for (const watcher of watchers) stage.defer(() => watcher.close());
    await until('the subscribers are connected', () => watchers.every((watcher) => watcher.opened));
    const publishers = nodes.map((node, i) => new LoadPublisher(node, `publisher ${i}`, { insist: true }));
    for (const publisher of publishers) stage.defer(() => publisher.stop());
    const publishMore = (count) => {
      const wanted = publishers.map(({ tried }) => tried + count);
      return until('each node stores events', () => publishers.every(({ tried }, i) => tried > wanted[i]), 60_000);
    };
    const rowsOf = (watcher) => watcher.numbersOf({ name: 'outbox' });
    const rowArrives = (n) => until(`row ${n} arrives`, () => watchers.every((one) => rowsOf(one).includes(n)), 60_000);

    const stopOnPrimary = await writeOutbox(stage, primary, 0);
    await Promise.all([publishMore(500), rowArrives(50)]);
    const firstOnReplica = await stopOnPrimary();
    await inject(primary);
    await replica.promote();
    const promoted = performance.now();
    const elapsed = () => Math.round(performance.now() - promoted);
    const stopOnReplica = await writeOutbox(stage, replica, firstOnReplica);
    const [httpMs, outboxMs] = await Promise.all([
      publishMore(20).then(elapsed),
      rowArrives(firstOnReplica).then(elapsed),
    ]);

    await publishMore(500);
    await Promise.all(publishers.map((publisher) => publisher.stop()));
    const rows = await stopOnReplica();
    await rowArrives(rows - 1);
    for (const watcher of watchers) {
      await until('the last events arrive', () => publishers.every((publisher) => watcher.has(publisher)));
      for (const publisher of publishers) assertAll(watcher, publisher);
      assert.deepEqual(rowsOf(watcher), [...Array(rows).keys()]);
      assert.equal(watcher.gaps, 1);
    }
    const events = publishers.reduce((sum, { acknowledged }) => sum + acknowledged.length, rows);
    console.log(`note: ${events} events; HTTP resumed after ${httpMs} ms, and the outbox after ${outboxMs} ms`);
  });
}
