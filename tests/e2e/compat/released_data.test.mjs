// What a released build has stored: today's node serves every event of it, and goes on from there.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { noClock } from '../../harness/clock.mjs';
import { contentOf, durable, expect, producer } from '../../harness/durable.mjs';
import { readAll, shown } from '../../harness/runs.mjs';
import { call, json, publish } from '../../harness/http.mjs';
import { hubConfig } from '../../harness/mercure.mjs';
import { missing } from '../../harness/nats.mjs';
import { Postgres, reading, schema } from '../../harness/postgres.mjs';
import { withStoredData } from '../../harness/released.mjs';
import { assertEvents, books, headers, nextBlocks, readHistory } from '../../harness/released_content.mjs';
import { clockAt, engines } from '../../harness/released_stores.mjs';
import { have, latest } from '../../harness/values.mjs';

for (const [engine, settingsOf] of Object.entries(engines))
  withStoredData(
    `today's node continues with what ${engine} has stored`,
    async (stage, release) => {
      const data = release.stored();
      const stored = JSON.parse(readFileSync(join(data, `${engine}.json`)));
      const settings = await settingsOf(stage, join(data, engine));
      const node = await stage.node(hubConfig({ transport: engine, [engine]: settings }));
      for (const [channel, expected] of Object.entries(stored)) {
        const reader = await readHistory(stage, node, channel);
        assert.deepEqual(await nextBlocks(reader, expected.length), expected, channel);
        const to = channel === 'private' ? books : channel;
        const id = await publish(node, `/publish/${encodeURIComponent(to)}`, { data: 'new' }, headers);
        expected.push(`id: ${id}\ndata: "new"`);
        assert.deepEqual(await nextBlocks(reader, 1), expected.slice(-1));
      }
      // A client that was connected before the upgrade.
      const [last, ...missed] = stored.many.slice(-100);
      const lastEventId = last.match(/^id: (.*)/)[1];
      const back = await stage.subscribe(node, '/subscribe/many', { headers, lastEventId });
      assert.deepEqual(await nextBlocks(back, missed.length), missed);
      await node.restart();
      await assertEvents(stage, node, stored);
    },
    { skip: engine === 'nats' && missing },
  );

/** A node on what `engine` has stored in the folder `data`. */
async function nodeOn(stage, engine, data, options) {
  const settings = await engines[engine](stage, join(data, engine));
  return stage.node(durable({ transport: engine, [engine]: settings }), options);
}

async function assertStreamsAre(node, stored) {
  assert.deepEqual(
    Object.keys(stored),
    ['open', 'closed', 'fork'].map((name) => `/v1/stream/${name}`),
  );
  for (const [path, { status, hex, ...expected }] of Object.entries(stored)) {
    const answer = await fetch(`http://127.0.0.1:${node.port}${path}?offset=-1`);
    assert.equal(answer.status, status, path);
    assert.equal(Buffer.from(await answer.arrayBuffer()).toString('hex'), hex, path);
    const found = Object.keys(expected).map((name) => [name, answer.headers.get(name)]);
    assert.deepEqual(Object.fromEntries(found), expected, path);
  }
}

for (const engine of Object.keys(engines)) {
  // Every store with Durable Streams also has a run.
  const only = (release) => release.has('protocol-durable');
  const options = { only, skip: engine === 'nats' && missing };

  withStoredData(
    `today's node continues with the Durable Streams that ${engine} has stored`,
    async (stage, release) => {
      const data = release.stored();
      const stored = JSON.parse(readFileSync(join(data, `${engine}-durable.json`)));
      const node = await nodeOn(stage, engine, data);
      await assertStreamsAre(node, stored);
      // The producer has sent 0 to 19.
      await expect(204, node, 'POST', 'open', '"repeated"', { ...json, ...producer('p', 19) });
      await expect(200, node, 'POST', 'open', '"next"', { ...json, ...producer('p', 20) });
      await expect(204, node, 'POST', 'fork', '"more"', json);
      await expect(409, node, 'POST', 'closed', 'more', { 'content-type': 'application/octet-stream' });
      const added = (name) => contentOf(node, name, stored[`/v1/stream/${name}`]['Stream-Next-Offset']);
      assert.deepEqual([await added('open'), await added('fork')], ['["next"]', '["more"]']);
      await node.restart();
      await expect(204, node, 'POST', 'open', '"repeated"', { ...json, ...producer('p', 20) });
      await expect(409, node, 'POST', 'closed', 'more', { 'content-type': 'application/octet-stream' });
      assert.deepEqual([await added('open'), await added('fork')], ['["next"]', '["more"]']);
    },
    options,
  );

  withStoredData(
    `today's node shows the run that ${engine} has stored, and its end`,
    async (stage, release) => {
      const data = release.stored();
      const node = await nodeOn(stage, engine, data, clockAt(join(data, `${engine}.json`)));
      const reader = await readAll(stage, node, '/subscribe/run-1', { lastEventId: 'earliest' });
      assert.deepEqual(shown(reader), ['"a"', '"b"', '"c"', '[done]']);
      const behindEnd = { 'last-event-id': reader.events.at(-1).id };
      assert.equal((await call(node, 'GET', '/subscribe/run-1', { headers: behindEnd })).status, 204);
    },
    { ...options, skip: options.skip || noClock },
  );
}

/** The columns, indexes, triggers and functions that postgres.sql has created. */
const definitionsIn = (database) =>
  database.query(`SELECT concat_ws(' ', table_name, column_name, data_type, is_nullable, column_default) AS definition
      FROM information_schema.columns WHERE table_schema = 'public'
    UNION SELECT indexdef FROM pg_indexes WHERE schemaname = 'public'
    UNION SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
    UNION SELECT pg_get_functiondef(oid) FROM pg_proc WHERE pronamespace = 'public'::regnamespace
    ORDER BY 1`);

withStoredData(
  "today's node reads the released tables, also after today's postgres.sql",
  async (stage, release) => {
    const server = await Postgres.begin(stage);
    const releasedSchema = readFileSync(join(release.stored(), 'postgres.sql'), 'utf8');
    const database = await server.database(releasedSchema);
    await database.query("SELECT sse_publish('c', 'before')");
    const node = await stage.node(reading(database, latest));
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: 'earliest' });
    await database.query("SELECT sse_publish('c', '[1]'::jsonb), sse_publish('', 'of no channel')");
    assert.deepEqual(await reader.take(2), ['before', '[1]']);
    await database.emptied();
    assert.deepEqual(await database.query('SELECT data FROM sse_refused'), [{ data: 'of no channel' }]);
    await database.query("SELECT sse_publish('s/1', '1'), sse_publish('s/2', '2'), sse_publish('s/3', '3')");
    await have(node, { 's/1': '1', 's/2': '2', 's/3': '3' });
    if (release.supports('values')) {
      await database.query("SELECT sse_remove('s/1')");
      await have(node, { 's/2': '2', 's/3': '3' });
    }
    await database.query(schema);
    assert.deepEqual(await definitionsIn(database), await definitionsIn(await server.database()));
    await database.query("SELECT sse_remove('s/1'), sse_remove('s/2')");
    await have(node, { 's/3': '3' });
    await database.query("SELECT sse_publish('c', 'after')");
    assert.deepEqual(await reader.take(1), ['after']);
  },
  { only: (release) => release.has('input-postgres'), seconds: 60 },
);
