// The postgres transport's reads, erasure and eviction, at sizes that take several steps.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { range } from '../../harness/disk.mjs';
import { contentOf, durable, expect, offsetOf } from '../../harness/durable.mjs';
import { call, publish } from '../../harness/http.mjs';
import { assertHistory, logConfig, logTest, send, sendBatch, untilSql } from '../../harness/postgres_log.mjs';
import { logUrl, startLogServer } from '../../harness/postgres_storage.mjs';
import { shown } from '../../harness/runs.mjs';
import { until } from '../../harness/wait.mjs';

async function start(stage) {
  const server = await startLogServer(stage);
  return { server, node: await stage.node(logConfig(logUrl(server))) };
}

describe('storage', { concurrency: 2 }, () => {
  logTest('history and last=N span many pages of overlapping channels', async (stage) => {
    const { node } = await start(stage);
    const lines = range(1, 5000).map((data) => ({ channels: [`c${data % 3}`, `d${data % 2}`], data }));
    await sendBatch(node, lines);
    const expected = range(1, 5000).filter((data) => data % 3 > 0 || data % 2 === 0);
    const path = '/subscribe?channel=c1&channel=d0&channel=c2';
    await assertHistory(stage, node, expected, path);
    await assertHistory(stage, node, expected.slice(-2500), `${path}&last=2500`);
  });

  logTest("a deleted channel's rows are erased, but shared events and idempotency keys remain", async (stage) => {
    const { server, node } = await start(stage);
    const sendWithKey = () => publish(node, '/publish/secret', { data: 'secret' }, { 'idempotency-key': 'k' });
    const id = await sendWithKey();
    await sendBatch(node, [
      ...Array(1200).fill({ channel: 'secret', data: 'secret' }),
      { channels: ['secret', 'secret2'], data: 'secret' },
      { channels: ['secret', 'c'], data: 1 },
      { channels: ['c', 'secret2', 'secret'], data: 2 },
      { channel: 'c', data: 3 },
    ]);
    await server.sql('ANALYZE sse_log, sse_log_channels');
    for (const name of ['secret', 'secret2'])
      assert.equal((await call(node, 'DELETE', `/channel/${name}`)).status, 204);
    await server.sql("UPDATE sse_log_deletions SET at = at - interval '1 minute'");
    await untilSql(server, 'NOT EXISTS (TABLE sse_log_deletions)');

    assert.equal(await sendWithKey(), id);
    const remains = `SET bytea_output = escape;
      SELECT l FROM sse_log l WHERE kind <> 3 AND l::text LIKE '%secret%';
      SELECT attname FROM pg_stats WHERE tablename LIKE 'sse%' AND most_common_vals::text LIKE '%secret%';
      SELECT * FROM sse_log_channels WHERE channel <> 'c'`;
    assert.equal(await server.sql(remains), '');
    await assertHistory(stage, node, [1, 2, 3]);
  });

  logTest('only the newest 1,000 notices are kept, and they expire', async (stage) => {
    const { server } = await start(stage);
    await server.sql(`SELECT sse_log_append(token, 0, array_fill(-1, '{200}'), array_fill(''::bytea, '{200}'),
        '{}', '{}', '{}', '{}', '{}', '{}', '{}', '{}')
      FROM sse_log_enter(1, '', 0, ''), generate_series(1, 50)`);
    // The node's load reports are notices too.
    const kept = 'SELECT min(number) > 9000, max(number) - min(number), count(*) FROM sse_log_notices';
    assert.equal(await server.sql(kept), 't|999|1000');
    await server.sql("UPDATE sse_log_notices SET at = at - interval '1 hour'");
    await untilSql(
      server,
      "count(*) > 0 AND count(*) FILTER (WHERE at < now() - interval '30 minutes') <= 1 FROM sse_log_notices",
    );
  });

  logTest('after a crash, the offsets of a Durable Stream stay valid, and its content is complete', async (stage) => {
    const server = await startLogServer(stage);
    const node = await stage.node(durable(logConfig(logUrl(server))));
    await expect(201, node, 'PUT', 's', 'a');
    const offset = offsetOf(await expect(204, node, 'POST', 's', 'b'));
    await server.kill();
    await server.start();
    await node.logged(/postgres-log-back/);
    // The response shows that the node has applied everything before this event, including the gap.
    await send(node, 1);

    await expect(204, node, 'POST', 's', 'c');
    assert.equal(await contentOf(node, 's', offset), 'c');
    assert.equal(await contentOf(node, 's'), 'abc');
    await node.restart();
    assert.equal(await contentOf(node, 's'), 'abc');
  });

  const removals = {
    expiry: "UPDATE sse_log SET at = at - interval '2 days'",
    'a manual DELETE': 'DELETE FROM sse_log WHERE number > 1',
    TRUNCATE: 'TRUNCATE sse_log',
  };
  for (const [name, statement] of Object.entries(removals)) {
    logTest(`after ${name} of the newest events, IDs are not reused and a client receives a gap`, async (stage) => {
      const { server, node } = await start(stage);
      const ids = [await send(node, 1), await send(node, 2), await send(node, 3)];
      await server.sql(statement);
      // The only row that remains is an emptied event or a hole.
      await untilSql(server, 'count(*) = 1 AND every(body IS NULL OR kind = 5) FROM sse_log WHERE number > 1');
      await node.restart();
      assert.ok(!ids.includes(await send(node, 4)));
      const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: ids[0] });
      await until('the new event arrives', () => reader.datas.includes('4'));
      assert.deepEqual([...new Set(shown(reader))], ['gap', '4']);
    });
  }
});
