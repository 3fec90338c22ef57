// The database and the configuration that `scripts/run postgres-log` starts.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { folder } from '../../harness/disk.mjs';
import { freePort } from '../../harness/node.mjs';
import { Database } from '../../harness/postgres.mjs';
import { Program, root } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** Starts the server, and returns a function that stops it. */
async function startEngine(stage, database, path) {
  const options = { program: join(root, 'scripts/engine'), env: { PATH: process.env.PATH } };
  const engine = new Program(['postgres', String(database.port), path], options);
  const stop = () => {
    engine.signal('SIGTERM');
    return engine.exited;
  };
  stage.defer(stop);
  await until('the database starts', () => engine.ended || database.query('SELECT 1').catch(() => false), 60_000);
  assert.ok(!engine.ended, engine.output);
  return stop;
}

scenario(
  'scripts/engine sets up PostgreSQL for config/postgres-log.json, and events survive a restart of both',
  async (stage) => {
    const path = folder(stage);
    if (process.getuid() === 0) execFileSync('chown', ['postgres:', path]);
    const database = new Database(await freePort(), 'postgres');
    const sample = readFileSync(join(root, 'config/postgres-log.json'), 'utf8').replace('15432', database.port);
    const config = { ...JSON.parse(sample), http: { port: 0 } };

    const stopEngine = await startEngine(stage, database, path);
    const node = await stage.node(config);
    const live = await stage.subscribe(node, '/subscribe/news');
    await database.query("SELECT sse_publish('news', 'first'), sse_publish('news', 'second')");
    assert.deepEqual(await live.take(2), ['first', 'second']);
    await database.emptied();
    await node.stop();
    await stopEngine();

    await startEngine(stage, database, path);
    const lastEventId = live.events[0].id;
    const resumed = await stage.subscribe(await stage.node(config), '/subscribe/news', { lastEventId });
    assert.deepEqual(await resumed.take(1), ['second']);
  },
  { seconds: 120 },
);
