// How soon, and how many events a second, come out of PostgreSQL.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../../harness/disk.mjs';
import { Postgres, cluster, readerOf } from '../../harness/postgres.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

/** Milliseconds from the end of each commit to its event at `reader`, sorted. */
async function latencies(session, reader, count, pauseMs) {
  const times = [];
  for (let i = 0; i < count; i += 1) {
    const arrived = new Promise((done) => reader.response.once('data', () => done(performance.now())));
    await session.query("SELECT sse_publish('c', 'x')");
    const committed = performance.now();
    times.push((await arrived) - committed);
    await pause(pauseMs());
  }
  return times.sort((a, b) => a - b);
}

for (const transport of selectTransports()) {
  scenario(
    `${transport.name}: the median latency is at most 10 ms, and the rate at least 5,000 events per second`,
    async (stage) => {
      const database = await (await Postgres.begin(stage)).database();
      const { nodes } = await cluster(stage, transport, database);
      const reading = await readerOf(nodes);
      const reader = await stage.subscribe(nodes.find((node) => node !== reading) ?? reading, '/subscribe/c');
      const session = await database.session(stage);
      const busy = await latencies(session, reader, 200, () => Math.random() * 20);
      const [, asleep] = await latencies(session, reader, 3, () => 1200);

      const file = join(folder(stage), 'ten.sql');
      writeFileSync(file, "SELECT sse_publish('d/' || n, repeat('x', 100)) FROM generate_series(1, 10) n;");
      const begun = performance.now();
      await database.tool('pgbench', ['-n', '-c', '4', '-t', '1250', '-f', file]);
      await database.emptied();
      const rate = 50000 / ((performance.now() - begun) / 1000);

      const figures = { p50_ms: busy[100], p99_ms: busy[198], asleep_ms: asleep, events_per_s: rate };
      console.log(
        `note: postgres, ${transport.name}: ${JSON.stringify(figures, (_, v) => (v.toFixed ? +v.toFixed(1) : v))}`,
      );
      assert.equal(await reading.metric('sse_postgres_rows_total'), 50203);
      assert.ok(figures.p50_ms <= 10 && rate >= 5000);
    },
    { seconds: 90 },
  );
}

// Only with these transports can a node lose its log while it still reaches the database.
for (const transport of selectTransports({ plugin: ['nats', 'redis'] })) {
  scenario(
    `${transport.name}: a page with a lost response is delivered once, even if the outage outlasts its keys`,
    async (stage) => {
      const database = await (await Postgres.begin(stage)).database();
      const { nodes, proxies } = await cluster(stage, transport, database);
      const first = await readerOf(nodes);
      const other = await stage.subscribe(nodes[1 - nodes.indexOf(first)], '/subscribe/c');
      await database.query("SELECT sse_publish('c', 'first')");
      await database.emptied();
      proxies[nodes.indexOf(first)].delay();
      await database.query("SELECT sse_publish('c', 'once')");
      await other.take(2);
      for (const proxy of proxies) proxy.cut();
      await pause(130_000);
      for (const proxy of proxies) proxy.restore();
      await database.query("SELECT sse_publish('c', 'last')");
      await database.emptied(60_000);
      const reader = await stage.subscribe(first, '/subscribe/c?last_event_id=earliest');
      await until('the last event', () => reader.datas.includes('last'));
      assert.deepEqual(reader.datas, ['first', 'once', 'last']);
    },
    { seconds: 240 },
  );
}
