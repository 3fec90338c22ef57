// A password in the wrong place reaches neither the log nor a page that needs no authentication.
import assert from 'node:assert/strict';
import { assertProblem, call } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { NatsServer, missing, natsNodes } from '../../harness/nats.mjs';
import { freePort } from '../../harness/ports.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

const password = 'hunter2';
const mistakes = [
  ['--transport=postgres', 'postgres.url', `host=db;database=shop;username=app;password=${password}`],
  ['--input=postgres', 'postgres.url', `host=db user= password=${password}`],
  ['--input=postgres', 'postgres.url_file', `postgresql://app:${password}@db/shop`],
  ['--transport=redis', 'redis.url', `cache:6380,password=${password},ssl=True`],
  ['--transport=redis', 'redis.servers', `redis://:${password}@cache`],
  ['--transport=nats', 'nats.servers', `nats://app:${password}@nats:4222`],
  ['--transport=nats', 'nats.servers', `nats://app:${password},x@nats`],
  ['--transport=nats', 'nats.servers', `nats://${password}@nats:port`],
  ['--auth=webhook', 'webhook.url', `https://app:${password}@backend/auth`],
  ['--auth=jwt --jwt.audience=events --jwt.issuer=login', 'jwt.jwks', `https://app:${password}@login/keys`],
];

for (const [flags, option, value] of mistakes) {
  scenario(`${option}=${value} is rejected without quoting the password`, async () => {
    const { code, output } = await run(['check', ...flags.split(' '), `--${option}=${value}`]);
    assert.notEqual(code, 0);
    assert.ok(output.includes(`${option}: `), output);
    assert.ok(!output.includes(password), output);
  });
}

scenario(
  'a token in nats.servers is used for its server, and is never shown',
  async (stage) => {
    const token = `A/${password}==`;
    const server = await NatsServer.start(stage, `authorization { token: "${token}" }\n`);
    const servers = [`other-${password}@127.0.0.1:${await freePort()}`, `nats://${token}@127.0.0.1:${server.port}`];
    const [node] = await natsNodes(stage, server, 1, {
      nats: { servers },
      channels: [{ match: 'values/*', latest: true }],
    });
    await warns(node, /^nats-/, /have not reported their version/);
    await server.kill();
    const shown = async () => node.log + JSON.stringify(await node.status());
    await until('the node reports the lost server', async () => (await shown()).includes(`:${server.port}: `));
    assert.doesNotMatch(await shown(), new RegExp(password));
  },
  { skip: missing },
);

scenario('/readyz names the plugin that is not ready, and only /status has its error', async (stage) => {
  const sockets = folder(stage);
  const node = stage.prepare({ transport: 'postgres', postgres: { url: `host=${sockets}` } });
  node.spawn();
  await until('the node listens', () => node.findPort() || node.failIfEnded());
  await until('/status has the error', async () => (await node.status()).node.not_ready.includes(sockets));
  const { detail } = assertProblem(await call(node, 'GET', '/readyz'), 503);
  assert.match(detail, /^(starting: )?transport\/postgres: not ready; see the node's log or \/status$/);
});
