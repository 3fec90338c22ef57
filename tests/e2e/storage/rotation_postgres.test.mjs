// Follows the procedures of docs/rotation.md for the URL of the postgres transport, under load.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { missing } from '../../harness/postgres_server.mjs';
import { logUrl, startLogServer } from '../../harness/postgres_storage.mjs';
import { reload } from '../../harness/reload.mjs';
import { Load, SecretFile, causes, warningsOf } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const options = { seconds: 90, skip: missing };

/** A node under load that logs in as `sse` with a password. It reads its URL from a file. */
async function begin(stage) {
  const server = await startLogServer(stage, ['password_encryption=scram-sha-256']);
  await server.sql("ALTER ROLE sse PASSWORD 'secret-1'");
  await server.stop();
  writeFileSync(join(server.data, 'pg_hba.conf'), 'host all postgres all trust\nhost all all all scram-sha-256\n');
  await server.start();
  const urlOf = (username, password) => Object.assign(new URL(logUrl(server)), { username, password }).href;
  const file = new SecretFile(stage, urlOf('sse', 'secret-1'));
  const node = await stage.node({ transport: 'postgres', postgres: { url_file: file.path } });
  return { server, urlOf, file, node, load: await Load.start(stage, [node]) };
}

scenario(
  'postgres: a password is rotated without a reload, and a damaged file keeps the last good one',
  async (stage) => {
    const { server, urlOf, file, node, load } = await begin(stage);
    const restart = () => server.stop().then(() => server.start());
    const breakConnections = async () => {
      await load.betweenRequests(() => causes([node], 'postgres-log-back', restart));
      await load.continues();
    };
    await server.sql("ALTER ROLE sse PASSWORD 'secret-2'");
    file.write(urlOf('sse', 'secret-2'));
    await load.continues();
    await breakConnections();

    file.write('postgresql://sse:secret-');
    await causes([node], 'credential-file-unusable', breakConnections);
    await load.assertNothingFailed();
    assert.doesNotMatch(node.log, /secret-/);
  },
  options,
);

scenario(
  'postgres: a reload moves the connections to a new role as soon as the server accepts it',
  async (stage) => {
    const { server, urlOf, file, node, load } = await begin(stage);
    const warnings = async () => (await warningsOf(node, 'credential-rejected')).length;
    file.write(urlOf('next', 'secret-2'));
    await causes([node], 'credential-rejected', () => reload(node, () => {}));
    await until('/status has the warning', async () => (await warnings()) === 1);
    await load.continues();

    const createRole = "BEGIN; CREATE ROLE next LOGIN PASSWORD 'secret-2'; SELECT sse_log_grant('next'); COMMIT";
    await causes([node], 'credential-accepted', () => server.sql(createRole));
    const countConnections = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'sse'";
    const isUnused = async () => (await server.sql(countConnections)) === '0';
    await until('the old role has no connections', isUnused, 20_000);

    await load.assertNothingFailed();
    await until('the warning has ended', async () => (await warnings()) === 0);
    assert.equal(await node.metric('sse_node_restart_required'), 0);
    assert.doesNotMatch(node.log, /postgres-log-away|reload-needs-restart|secret-/);
  },
  options,
);
