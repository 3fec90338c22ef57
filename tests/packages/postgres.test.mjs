// The package sse-cluster-postgres, as docs/postgres.md sets it up. The database runs on this host.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { Postgres } from '../e2e/support/postgres.mjs';
import { Stage } from '../e2e/support/stage.mjs';
import { node, packageTest, postgres, root } from './root.mjs';

packageTest('with its SQL file and its plugin, a commit is published', async (undo) => {
  const debian = root(undo, 'dev');
  debian.install(node(), postgres());
  const stage = new Stage();
  undo.push(() => stage.close());
  const database = await (await Postgres.begin(stage)).database(debian.read('usr/share/sse-cluster/postgres.sql'));
  const file = '/etc/sse-cluster/postgres-url';
  writeFileSync(debian.file(file), `${database.url}\n`);
  const server = await debian.serve(undo, ['sse-cluster', 'start', '--input', 'postgres', '--postgres.url_file', file]);
  await database.query("SELECT sse_publish('news', 'hello')");
  const { events } = await (await fetch(`${server.url}/events?channel=news&last=1&wait=20s`)).json();
  assert.deepEqual(
    events.map(({ data }) => data),
    ['hello'],
  );
  assert.equal(await server.stop(), 0, server.log);
});
