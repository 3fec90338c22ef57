// The commands of docs/postgres-log.md, run by roles without special privileges.
import assert from 'node:assert/strict';
import { GuideProject } from '../../harness/guide_project.mjs';
import { publishAll } from '../../harness/http.mjs';
import { PgBouncer } from '../../harness/pgbouncer.mjs';
import { Database } from '../../harness/postgres.mjs';
import { PostgresServer } from '../../harness/postgres_server.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario(
  'the setup of docs/postgres-log.md works with a second role, and a second schema has its own log and outbox',
  async (stage) => {
    const server = await PostgresServer.begin(stage);
    await server.sql('CREATE ROLE app LOGIN; CREATE ROLE nodes LOGIN; CREATE DATABASE shop OWNER app');
    const urlOf = (role) => `postgresql://${role}@127.0.0.1:${server.port}/shop`;
    const startNode = (url, more) => stage.node({ transport: 'postgres', postgres: { url }, ...more });
    const guide = await GuideProject.create(stage, 'docs/postgres-log.md');
    guide.save('postgres-url', `${urlOf('app')}\n`);

    await guide.shell(guide.code('sql --log | psql'));
    const start = `HTTP_ADDRESS=127.0.0.1 DISCOVERY=hosts ${guide.code('sse-cluster start')}`;
    await guide.startSite(start, `http://127.0.0.1:${guide.node.port}/readyz`);
    const [lastEventId] = await publishAll(guide.node, '/publish/news', [1, 2]);

    await guide.shell(`psql ${urlOf('app')} -c "${guide.code('sse_log_grant')}"`);
    const reader = await stage.subscribe(await startNode(urlOf('nodes')), '/subscribe/news', { lastEventId });
    assert.deepEqual(await reader.take(1), ['2']);

    await guide.shell(`sse-cluster sql | psql ${urlOf('app')}`);

    // A pooler gives the same server connection to its next client, so the command must not leave settings behind.
    const pooler = await PgBouncer.start(stage, server, { user: 'app', database: 'shop' });
    const pooled = new Database(pooler.port, 'shop');
    guide.save('postgres-url', `${pooled.url}\n`);
    await guide.shell(guide.code('CREATE SCHEMA'));
    await guide.shell(guide.code('CREATE SCHEMA')); // an upgrade repeats the command
    assert.deepEqual(await pooled.query('SELECT current_schema'), [{ current_schema: 'public' }]);
    const separate = await startNode(`${urlOf('app')}?${guide.code('schema=')}`, { input: ['postgres'] });
    const separateReader = await stage.subscribe(separate, '/subscribe/news');
    await pooled.query(`SELECT sse_publish('news', 'shared'), ${guide.code('events.sse_publish')}('news', 'separate')`);
    assert.deepEqual(await separateReader.take(1), ['separate']);
    assert.deepEqual(await pooled.query('SELECT data FROM public.sse_events'), [{ data: 'shared' }]);
    await publishAll(guide.node, '/publish/news', [3]);
    assert.deepEqual(await reader.take(1), ['3']);
  },
  { seconds: 90 },
);
