// Follows the procedures of docs/rotation.md for the credentials of Redis, under load.
import assert from 'node:assert/strict';
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { Authority } from '../../harness/certificates.mjs';
import { freePort } from '../../harness/node.mjs';
import { Redis, redisNodes, redisServer, sentinel } from '../../harness/redis.mjs';
import { RedisCluster } from '../../harness/redis_cluster.mjs';
import { reload } from '../../harness/reload.mjs';
import { Load, SecretFile, causes, warningsOf } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const everything = ['on', '~*', '&*', '+@all'];

/** A sentinel that requires a password, with the `cli` of its administrator. */
async function protectedSentinel(stage, master) {
  const address = await sentinel(stage, master, 1);
  const server = new Redis(Number(address.split(':')[1]), '', []);
  const addAdmin = () => server.cli('ACL', 'SETUSER', 'admin', '>admin', ...everything).catch(() => '');
  await until('the sentinel is up', async () => (await addAdmin()) === 'OK');
  const cli = (...command) => server.cli('--user', 'admin', '--pass', 'admin', ...command);
  await cli('ACL', 'SETUSER', 'default', 'off');
  return { address, cli };
}

/** Each returns the servers that know the node's user, and the options that lead to them. */
const deployments = {
  async 'a server'(stage) {
    const server = await redisServer(stage, []);
    return { servers: [server], options: { servers: [server.address] } };
  },
  async Sentinel(stage) {
    const master = await redisServer(stage, []);
    const guard = await protectedSentinel(stage, master);
    return { servers: [guard, master], options: { sentinels: [guard.address], master: 'main' } };
  },
  async 'a Redis Cluster'(stage) {
    const { servers } = await RedisCluster.start(stage, { replicas: false });
    return { servers, options: { servers: [servers[0].address] } };
  },
};

/** A node under load that logs in as `sse` with the password `first`, which it reads from a file. */
async function begin(stage, { servers, options }) {
  const onEach = async (...command) => {
    for (const server of servers) assert.match(await server.cli(...command), /^(OK|\d+)$/);
  };
  await onEach('ACL', 'SETUSER', 'sse', '>first', ...everything);
  const file = new SecretFile(stage, 'first');
  const [node] = await redisNodes(stage, 1, { redis: { ...options, user: 'sse', password_file: file.path } });
  const load = await Load.start(stage, [node]);
  const kill = () => causes([node], 'redis-away', () => onEach('CLIENT', 'KILL', 'USER', 'sse'));
  const breakConnections = async () => {
    await causes([node], 'redis-back', () => load.betweenRequests(kill));
    await load.continues();
  };
  return { onEach, file, node, load, breakConnections };
}

for (const [name, deploy] of Object.entries(deployments)) {
  scenario(
    `with ${name}, a password is rotated without a reload, and is used when the connections break`,
    async (stage) => {
      const { onEach, file, load, breakConnections } = await begin(stage, await deploy(stage));
      await onEach('ACL', 'SETUSER', 'sse', '>second');
      file.write('second');
      await onEach('ACL', 'SETUSER', 'sse', '<first');
      await load.continues();
      await breakConnections();
      await load.assertNothingFailed();
    },
    { seconds: 90 },
  );
}

scenario('a reload moves the connections to a new user, so deleting the old one breaks nothing', async (stage) => {
  const { onEach, file, node, load } = await begin(stage, await deployments['a server'](stage));
  file.write('not-known-yet');
  await causes([node], 'credential-rejected', () => reload(node, (config) => (config.redis.user = 'next')));
  await until('/status has the warning', async () => (await warningsOf(node, 'credential-rejected')).length === 1);
  await load.continues();

  await causes([node], 'credential-accepted', () => onEach('ACL', 'SETUSER', 'next', '>not-known-yet', ...everything));
  await onEach('ACL', 'DELUSER', 'sse');

  await load.assertNothingFailed();
  await until('the warning has ended', async () => (await warningsOf(node, 'credential-rejected')).length === 0);
  assert.equal(await node.metric('sse_node_restart_required'), 0);
  assert.doesNotMatch(node.log, /redis-away|reload-needs-restart|not-known-yet/);
});

scenario('a missing or empty password file keeps the last good password, and warns until it is back', async (stage) => {
  const { onEach, file, node, load, breakConnections } = await begin(stage, await deployments['a server'](stage));
  await onEach('ACL', 'SETUSER', 'sse', '>second', '<first');
  file.write('second');
  await breakConnections();
  const warnings = () => warningsOf(node, 'credential-file-unusable');

  for (const [damage, problem] of [
    [() => rmSync(file.path), /^redis\.password_file: .*No such file/],
    [() => writeFileSync(file.path, ''), /^redis\.password_file: .*empty file/],
  ]) {
    damage();
    await breakConnections();
    await until(`/status says ${problem}`, async () => (await warnings()).some(({ text }) => problem.test(text)));
  }
  file.write('second');
  await until('the warning has ended', async () => (await warnings()).length === 0);
  await load.assertNothingFailed();
});

scenario('a client certificate is reread for a new connection, and a half-replaced pair is not used', async (stage) => {
  const [first, second] = [new Authority(stage, 'first'), new Authority(stage, 'second')];
  const [own, client, port] = [first.issue('DNS:localhost'), first.issue(undefined), await freePort()];
  const tls = { port, 'cert-file': own.certificate, 'key-file': own.key, 'ca-cert-file': first.file };
  const args = Object.entries(tls).flatMap(([name, value]) => [`--tls-${name}`, String(value)]);
  const files = { ca_file: first.file, client_certificate: client.certificate, client_key: client.key };
  const options = { servers: [`localhost:${port}`], tls: true, ...files };
  const { onEach, node, load, breakConnections } = await begin(stage, {
    servers: [await redisServer(stage, args)],
    options,
  });

  const renewed = second.issue(undefined);
  copyFileSync(renewed.certificate, client.certificate);
  await causes([node], 'credential-file-unusable', breakConnections);
  copyFileSync(renewed.key, client.key);
  await onEach('CONFIG', 'SET', 'tls-ca-cert-file', second.file);
  await breakConnections();
  await load.assertNothingFailed();
});
