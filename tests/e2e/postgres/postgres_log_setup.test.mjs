// Setting up the postgres transport: each mistake gives a clear error, and the node recovers once it is fixed.
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe } from 'node:test';
import { Authority } from '../../harness/certificates.mjs';
import { fill, noSmallDisk, post, smallDisk } from '../../harness/disk.mjs';
import { assertProblem } from '../../harness/http.mjs';
import { assertHistory, isAvailable, logConfig, logTest, send, sendBatch } from '../../harness/postgres_log.mjs';
import { PostgresServer } from '../../harness/postgres_server.mjs';
import { logSchema, logUrl, startLogServer } from '../../harness/postgres_storage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const reports = (node, text) => warns(node, /^postgres-log-away$/, text);
const install = async (server, setup = '') => server.sql(`SET ROLE sse; ${setup};\n${await logSchema()}`);

async function startFailingNode(stage, url, reason) {
  const node = stage.prepare(logConfig(url));
  node.spawn();
  await until('the node listens', () => node.findPort() || node.failIfEnded());
  await node.logged(reason);
  assert.equal(await node.probe('/readyz'), 503);
  return node;
}

describe('setup', { concurrency: 2 }, () => {
  logTest('a node waits for the SQL file, which installs completely or not at all, and repairs', async (stage) => {
    const server = await PostgresServer.begin(stage);
    await server.sql('CREATE ROLE sse LOGIN; GRANT ALL ON SCHEMA public TO sse; CREATE DOMAIN sse_log_row int');
    const node = await startFailingNode(stage, logUrl(server), /does not exist; run .*sse-cluster sql --log/);
    await assert.rejects(install(server), /"sse_log_row" already exists/);
    assert.equal(await server.sql("SELECT to_regclass('sse_log'); DROP DOMAIN sse_log_row"), '');

    await Promise.all([install(server), install(server)]);
    await isAvailable(node);
    await send(node, 1);
    await install(server);
    await send(node, 2);

    await server.sql('DROP TABLE sse_log_notices');
    await reports(node, /sse_log_notices.*sse-cluster sql --log/);
    await install(server);
    await isAvailable(node);
    await send(node, 3);
    await assertHistory(stage, node, [1, 2, 'gap', 3]);
  });

  logTest('other roles have no access despite default privileges, until it is granted', async (stage) => {
    const server = await PostgresServer.begin(stage);
    await server.sql('CREATE ROLE sse; CREATE ROLE "web-app" LOGIN; GRANT ALL ON SCHEMA public TO sse');
    await install(server, 'ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, "web-app"');
    const accessible = `SELECT relname FROM pg_class WHERE relname LIKE 'sse%' AND relkind IN ('r', 'v')
      AND has_table_privilege('web-app', oid, 'SELECT, INSERT, UPDATE, DELETE, TRUNCATE')`;
    assert.equal(await server.sql(accessible), '');
    for (const call of ["feed('', 0, 0)", "visible('{1}')", "grant('web-app')", 'reset()']) {
      await assert.rejects(server.sql(`SET ROLE "web-app"; SELECT sse_log_${call}`), /permission denied/);
    }

    const url = logUrl(server).replace('sse@', 'web-app@');
    const node = await startFailingNode(stage, url, /permission denied.*sse_log_grant/);
    const grant = () => server.sql("SET ROLE sse; SELECT sse_log_grant('web-app')");
    await grant();
    await isAvailable(node);
    await install(server);
    await send(node, 1);

    await server.sql('REVOKE INSERT ON sse_log FROM "web-app"');
    await Promise.all([send(node, 2), reports(node, /lacks INSERT on sse_log;/).then(grant)]);
    await assertHistory(stage, node, [1, 2]);
  });

  logTest('a newer format ends the streams, and neither the node nor its SQL file changes the log', async (stage) => {
    const server = await startLogServer(stage);
    const node = await stage.node(logConfig(logUrl(server)));
    const reader = await stage.subscribe(node, '/subscribe/c');
    await send(node, 1);
    await server.sql('UPDATE sse_log_meta SET format = 2');
    await reports(node, /newer format 2.*upgrade this node/);
    await reader.end();
    await until('the node is not ready', async () => (await node.probe('/readyz')) === 503);
    await assert.rejects(install(server), /use the file of the newer version/);

    await server.sql('UPDATE sse_log_meta SET format = 1');
    await isAvailable(node);
    await send(node, 2);
    await assertHistory(stage, node, [1, 2]);
  });

  logTest('a replica is rejected as read-only, and skipped if the URL also names the primary', async (stage) => {
    const server = await startLogServer(stage);
    const replica = await server.replica(stage);
    await startFailingNode(stage, logUrl(replica), /read-only/);
    await startFailingNode(stage, `${logUrl(replica)}?target_session_attrs=any`, /the database is read-only/);
    await send(await stage.node(logConfig(logUrl(replica, server).split('?')[0])), 1);
  });

  logTest(
    'a full disk rejects publishes with the reason, and history stays readable',
    async (stage) => {
      const disk = smallDisk(stage, '8m');
      const tablespace = join(disk, 'tables');
      mkdirSync(tablespace);
      execFileSync('chown', ['postgres:', tablespace]);
      const server = await startLogServer(stage);
      await server.sql(`CREATE TABLESPACE small LOCATION '${tablespace}'; ALTER TABLE sse_log SET TABLESPACE small`);
      const node = await stage.node(logConfig(logUrl(server)));
      const freeSpace = fill(disk);

      const accepted = [];
      const rejection = await until('a publish is rejected', async () => {
        const data = String(accepted.length).padEnd(1000, '.');
        const response = await post(node, data);
        if (response.status === 200) accepted.push(JSON.stringify(data));
        return response.status !== 200 && response;
      });
      assert.match(assertProblem(rejection, 503).detail, /not stored.*No space left on device; free disk space/);
      await reports(node, /No space left/);
      assert.equal(await node.metric('sse_log_up'), 0);
      await assertHistory(stage, node, accepted);

      freeSpace();
      await send(node, 1);
      await isAvailable(node);
      await assertHistory(stage, node, [...accepted, 1]);
    },
    noSmallDisk,
  );

  logTest('TLS verifies the host name, and carries large events', async (stage) => {
    const server = await startLogServer(stage);
    await server.sql("SET password_encryption = 'scram-sha-256'; ALTER ROLE sse PASSWORD 'swordfish'");
    await server.stop();
    const authority = new Authority(stage);
    const { certificate, key } = authority.issue('DNS:localhost');
    copyFileSync(certificate, join(server.data, 'server.crt'));
    copyFileSync(key, join(server.data, 'server.key'));
    chmodSync(join(server.data, 'server.key'), 0o600);
    writeFileSync(join(server.data, 'pg_hba.conf'), 'hostssl all all all scram-sha-256\n');
    server.settings.push('ssl=on');
    await server.start();

    const urlOf = (host) =>
      `postgresql://sse:swordfish@${host}:${server.port}/postgres?sslmode=verify-full&sslrootcert=${authority.file}`;
    const rejected = await startFailingNode(stage, urlOf('127.0.0.1'), /does not match host name/);
    assert.doesNotMatch(rejected.log, /swordfish/);
    const node = await stage.node(logConfig(urlOf('localhost')));
    const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(200_000));
    for (const text of texts) await sendBatch(node, [{ channel: 'c', text }]);
    await assertHistory(stage, node, texts);
  });

  logTest("each schema has its own log, and the database's defaults do not affect it", async (stage) => {
    const server = await startLogServer(stage, [
      'default_transaction_isolation=serializable',
      'standard_conforming_strings=off',
      'bytea_output=escape',
      'timezone=Asia/Kolkata',
      'datestyle=German',
    ]);
    await server.sql('CREATE SCHEMA "Second log" AUTHORIZATION sse');
    await install(server, 'SET search_path = "Second log"');
    const urls = [logUrl(server), logUrl(server), `${logUrl(server)}?schema=Second%20log`];
    const [a, b, other] = await Promise.all(urls.map((url) => stage.node(logConfig(url))));
    const ids = await Promise.all(Array.from({ length: 40 }, (_, i) => send(i % 2 ? a : b, 0)));
    assert.equal(new Set(ids).size, 40);
    assert.doesNotMatch(a.log + b.log, /postgres-log-away/);

    const unusual = 'ä\\101\'"';
    await sendBatch(
      other,
      [1, 2, 3].map((data) => ({ channels: ['c', unusual], data })),
    );
    await assertHistory(stage, other, [1, 2, 3]);
    await assertHistory(stage, other, [1, 2, 3], `/subscribe/${encodeURIComponent(unusual)}`);
  });

  logTest('a node does not write into a restore in progress, and initializes a dump without data', async (stage) => {
    const server = await startLogServer(stage);
    await server.sql('CREATE DATABASE restored');
    const restore = async (section) =>
      server.sql(`\\connect restored\n${await server.tool('pg_dump', [`--section=${section}`])}`);
    await restore('pre-data');
    const node = await startFailingNode(
      stage,
      logUrl(server).replace(/postgres$/, 'restored'),
      /restore is in progress/,
    );
    await restore('post-data');
    await isAvailable(node);
    await send(node, 1);
    await assertHistory(stage, node, [1]);
  });
});
