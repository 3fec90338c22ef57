// Follows the procedures of docs/rotation.md for the credentials of NATS, under load.
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { Authority } from '../../harness/certificates.mjs';
import { NatsServer, missing, natsNodes } from '../../harness/nats.mjs';
import { natsCredentials } from '../../harness/nats_credentials.mjs';
import { reload } from '../../harness/reload.mjs';
import { Load, SecretFile, causes, warningsOf } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const options = { skip: missing, seconds: 60 };

/** The server's settings for users whose password is their name followed by `-secret`. */
const users = (...names) =>
  `authorization { users: [${names.map((name) => `{user: ${name}, password: ${name}-secret}`)}] }\n`;

async function reloadServer(server, settings) {
  const seen = server.program.output.length;
  server.configure(settings);
  server.signal('SIGHUP');
  await until('NATS has reloaded', () => server.program.output.includes('Reloaded server configuration', seen));
}

/** Runs `action`, which makes the server disconnect the node, and waits until the node has recovered. */
async function disconnect(node, load, action) {
  await causes([node], 'nats-back', () => load.betweenRequests(() => causes([node], 'nats-lost', action)));
  await load.continues();
}

scenario(
  'a reload moves the connection to a new user, so removing the old one breaks nothing',
  async (stage) => {
    const server = await NatsServer.start(stage, users('first'));
    const file = new SecretFile(stage, 'first-secret');
    const [node] = await natsNodes(stage, server, 1, { nats: { user: 'first', password_file: file.path } });
    const load = await Load.start(stage, [node]);

    file.write('second-secret');
    await causes([node], 'credential-rejected', () => reload(node, (config) => (config.nats.user = 'second')));
    await until('/status has the warning', async () => (await warningsOf(node, 'credential-rejected')).length === 1);
    await load.continues();
    await causes([node], 'credential-accepted', () => reloadServer(server, users('first', 'second')));
    await load.continues();
    await reloadServer(server, users('second'));

    await load.assertNothingFailed();
    assert.deepEqual(await warningsOf(node, 'credential-rejected'), []);
    assert.equal(await node.metric('sse_node_restart_required'), 0);
    assert.doesNotMatch(node.log, /nats-lost|reload-needs-restart|second-secret/);
  },
  options,
);

scenario(
  'a reload that asks for TLS too early does not prevent the node from reconnecting to a server without it',
  async (stage) => {
    const server = await NatsServer.start(stage);
    const [node] = await natsNodes(stage, server, 1);
    const load = await Load.start(stage, [node]);
    const restartServer = () => server.kill().then(() => server.start());

    const { file } = new Authority(stage);
    await causes([node], 'credential-rejected', () => reload(node, (config) => (config.nats.ca_file = file)));
    await reload(node, (config) => delete config.nats.ca_file);
    await disconnect(node, load, restartServer);

    await reload(node, (config) => (config.nats.servers = [`tls://localhost:${server.port}`]));
    await disconnect(node, load, restartServer);
    await load.assertNothingFailed();
    assert.equal(await node.metric('sse_node_restart_required'), 1);
  },
  options,
);

for (const [name, login, settingsFor] of [
  ['password', { user: 'sse' }, (secret) => `authorization { user: sse, password: ${secret} }\n`],
  ['token', {}, (secret) => `authorization { token: ${secret} }\n`],
]) {
  scenario(
    `a new ${name} is used without a reload when the server withdraws the old one and disconnects the node`,
    async (stage) => {
      const server = await NatsServer.start(stage, settingsFor('first'));
      const file = new SecretFile(stage, 'first');
      const [node] = await natsNodes(stage, server, 1, { nats: { ...login, [`${name}_file`]: file.path } });
      const load = await Load.start(stage, [node]);
      file.write('second');
      await disconnect(node, load, () => reloadServer(server, settingsFor('second')));
      await node.logged(/credential-accepted/);
      await load.assertNothingFailed();
    },
    options,
  );
}

scenario(
  'a .creds file is reread for a new connection, and a half-written one is not used',
  async (stage) => {
    const { settings, credentials, rotated } = natsCredentials();
    const server = await NatsServer.start(stage, settings);
    const file = new SecretFile(stage, credentials);
    const [node] = await natsNodes(stage, server, 1, { nats: { credentials_file: file.path } });
    const load = await Load.start(stage, [node]);
    const restartServer = () => server.kill().then(() => server.start());

    file.write(rotated.credentials.slice(0, -50));
    await causes([node], 'reload-refused', () => node.program.signal('SIGHUP'));
    await causes([node], 'credential-file-unusable', () => disconnect(node, load, restartServer));
    file.write(rotated.credentials);
    server.configure(rotated.settings);
    await disconnect(node, load, restartServer);

    await load.assertNothingFailed();
    assert.deepEqual(await warningsOf(node, 'credential-file-unusable'), []);
  },
  options,
);

scenario(
  'a client certificate is rotated without a failed request, and a half-replaced pair is not used',
  async (stage) => {
    const authority = new Authority(stage);
    const own = authority.issue('DNS:localhost');
    const [client, renewed] = ['first', 'second'].map((name) => authority.issue(`DNS:${name}`));
    const files = `cert_file: "${own.certificate}", key_file: "${own.key}", ca_file: "${authority.file}"`;
    const allow = (...names) =>
      `tls { ${files}, verify_and_map: true }\nauthorization { users: [${names.map((name) => `{user: ${name}}`)}] }\n`;
    const server = await NatsServer.start(stage, allow('first', 'second'));
    const tls = { ca_file: authority.file, client_certificate: client.certificate, client_key: client.key };
    const [node] = await natsNodes(stage, server, 1, { nats: { servers: [`localhost:${server.port}`], ...tls } });
    const load = await Load.start(stage, [node]);

    copyFileSync(renewed.certificate, client.certificate);
    const restartServer = () => server.kill().then(() => server.start());
    await causes([node], 'credential-file-unusable', () => disconnect(node, load, restartServer));
    copyFileSync(renewed.key, client.key);
    await causes([node], 'credential-accepted', () => reload(node, () => {}));
    await load.continues();
    await reloadServer(server, allow('second'));

    await load.assertNothingFailed();
  },
  options,
);
