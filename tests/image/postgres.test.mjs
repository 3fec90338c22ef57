// The image stores its events in a PostgreSQL server on this host.
import assert from 'node:assert/strict';
import { call, publishAll } from '../harness/http.mjs';
import { freePort } from '../harness/node.mjs';
import { Postgres } from '../harness/postgres.mjs';
import { Stage } from '../harness/stage.mjs';
import { until } from '../harness/wait.mjs';
import { image, imageTest, podman, told } from './podman.mjs';

async function startContainer(stage, database) {
  const node = { port: await freePort() };
  const variables = ['TRANSPORT=postgres', `POSTGRES_URL=${database.url}`, 'DISCOVERY=hosts'];
  variables.push('HTTP_ADDRESS=127.0.0.1', `HTTP_PORT=${node.port}`);
  const name = told('run', '--detach', '--network=host', ...variables.map((each) => `--env=${each}`), image);
  stage.defer(() => podman('rm', '--force', '--time', '0', name));
  const isReady = async () => (await call(node, 'GET', '/readyz').catch(() => undefined))?.status === 200;
  await until('the node is ready', isReady, 60_000).catch(() => assert.fail(podman('logs', name).output));
  return node;
}

imageTest('a new container serves the events that another one has stored in PostgreSQL', async (undo) => {
  const stage = new Stage();
  undo.push(() => stage.close());
  const sql = told('run', '--rm', '--network=none', image, 'sql', '--log');
  const database = await (await Postgres.begin(stage)).database(sql);
  const [lastEventId] = await publishAll(await startContainer(stage, database), '/publish/news', [1, 2]);
  const reader = await stage.subscribe(await startContainer(stage, database), '/subscribe/news', { lastEventId });
  assert.deepEqual(await reader.take(1), ['2']);
});
