// The commands of docs/deploy.md, with each kind of storage.
import assert from 'node:assert/strict';
import { GuideProject } from '../../harness/guide_project.mjs';
import { PostgresServer, missing } from '../../harness/postgres_server.mjs';
import { redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

/** Each function prepares a server as the guide describes, and returns the nodes' URL. */
const storages = {
  async redis(stage) {
    const server = await redisServer(stage);
    await server.cli('config', 'set', 'requirepass', 'f3a91c07d2b8');
    return `redis://:f3a91c07d2b8@127.0.0.1:${server.port}`;
  },
  async postgres(stage, guide) {
    const server = await PostgresServer.begin(stage);
    await server.sql('CREATE ROLE app LOGIN; CREATE ROLE nodes LOGIN; CREATE DATABASE shop OWNER app');
    const urlOf = (role) => `postgresql://${role}@127.0.0.1:${server.port}/shop`;
    await guide.shell(`OWNER_URL=${urlOf('app')}\n${guide.code('setup.sql')}`);
    return urlOf('nodes');
  },
};

async function waitForOutput(shell, text) {
  await until(`the output contains "${text}"`, () => shell.ended || shell.output.includes(text), 60_000);
  assert.ok(shell.output.includes(text), shell.output);
}

for (const [transport, prepare] of Object.entries(storages)) {
  scenario(
    `${transport}: the cluster of docs/deploy.md needs a token, and a subscriber resumes after its node is killed`,
    async (stage) => {
      const guide = await GuideProject.create(stage, 'docs/deploy.md');
      guide.save('storage-url', `${await prepare(stage, guide)}\n`);
      guide.save('node.json', guide.code('"transport"').replaceAll('redis', transport));
      await guide.shell(guide.code('openssl rand'));
      assert.doesNotMatch(await guide.shell('sse-cluster check node.json 2>&1'), /warning/);

      const commands = guide.code('--node.name').trim().split('\n');
      const nodes = commands.map((command) => guide.spawn(command));
      await Promise.all(nodes.map((node) => waitForOutput(node, ' ready: ')));

      const requests = guide.code('token jwt');
      const anonymous = await guide.shell(requests.replaceAll('-H "$auth"', ''));
      assert.equal(anonymous.match(/"status":401/g)?.length, 2, anonymous);
      const subscriber = guide.spawn(requests);
      await waitForOutput(subscriber, guide.expected);

      nodes[2].crash();
      await subscriber.exited;
      const [, lastId] = subscriber.stdout.match(/id: (\S+)\ndata: hello/);
      const [login] = requests.split('\n');
      const resumed = guide.spawn(`${login}\n${guide.code('LAST_ID').replace('LAST_ID', lastId)}`);
      await waitForOutput(resumed, 'data: again');
      assert.doesNotMatch(resumed.stdout, /data: hello|event: gap/);

      const status = JSON.parse(await guide.shell(guide.code('--admin')));
      assert.equal(status.node.name, 'a');
    },
    { seconds: 120, skip: transport === 'postgres' && missing },
  );
}
