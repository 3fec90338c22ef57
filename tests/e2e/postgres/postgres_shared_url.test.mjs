// The option postgres.url, which the postgres input and the postgres transport share.
import assert from 'node:assert/strict';
import { publish } from '../../harness/http.mjs';
import { schema } from '../../harness/postgres.mjs';
import { logUrl, startLogServer, user } from '../../harness/postgres_storage.mjs';
import { run } from '../../harness/process.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { reload } from '../../harness/reload.mjs';
import { SecretFile } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';

const both = { transport: 'postgres', input: ['postgres'] };

scenario(
  'the transport, the input, and both together take the URL from a file or a variable',
  async (stage) => {
    const server = await startLogServer(stage);
    const file = new SecretFile(stage, logUrl(server));
    for (const [config, env] of [
      [{ transport: 'postgres' }, { POSTGRES_URL_FILE: file.path }],
      [{ input: ['postgres'] }, { POSTGRES_URL: logUrl(server) }],
      [both, { SSE_CLUSTER_POSTGRES_URL: logUrl(server) }],
    ]) {
      if (config.input) await server.sql(`SET ROLE ${user}; ${schema}`);
      const node = await stage.node(config, { env });
      const channel = Object.keys(config).join('-');
      const reader = await stage.subscribe(node, `/subscribe/${channel}`);
      if (config.input) await server.sql(`SELECT sse_publish('${channel}', '1')`);
      else await publish(node, `/publish/${channel}`, { data: 1 });
      assert.deepEqual(await reader.take(1, 30_000), ['1']);
      const stored = await server.sql(`SELECT count(*) FROM sse_log WHERE channel = '${channel}'`);
      assert.equal(stored, config.transport ? '1' : '0');
      assert.doesNotMatch(node.log, /options-unused/);
      await node.stop();
    }
  },
  { seconds: 90 },
);

scenario(
  'a reload gives a new URL to both plugins',
  async (stage) => {
    const server = await startLogServer(stage);
    await server.sql(`SET ROLE ${user}; ${schema}`);
    const oldAddress = await Proxy.to(server);
    stage.defer(() => oldAddress.close());
    const node = await stage.node({ ...both, postgres: { url: logUrl(oldAddress) } });
    const reader = await stage.subscribe(node, '/subscribe/c');
    await server.sql("SELECT sse_publish('c', 'before')");
    assert.deepEqual(await reader.take(1), ['before']);

    await reload(node, (config) => {
      config.postgres.url = logUrl(server);
    });
    oldAddress.cut();
    await server.sql("SELECT sse_publish('c', 'after')");
    assert.deepEqual(await reader.take(1, 30_000), ['after']);
    assert.equal(await node.metric('sse_node_restart_required'), 0);
  },
  { seconds: 60 },
);

scenario('a URL that neither plugin uses causes a warning that names both', async (stage) => {
  const node = await stage.node({ postgres: { url: 'postgresql:///unused' } });
  await node.logged(/options-unused.*add postgres to transport, use input\/postgres, or remove the option/);
});

scenario('the options command lists the URL for each plugin, and once in JSON', async () => {
  for (const plugin of ['input/postgres', 'transport/postgres']) {
    const { stdout } = await run(['options', plugin]);
    assert.deepEqual(stdout.match(/^\S+|--postgres\.url\w*/gm), [plugin, '--postgres.url', '--postgres.url_file']);
  }
  const options = JSON.parse((await run(['options', '--format', 'json'])).stdout);
  assert.equal(options.filter(({ key }) => key === 'postgres.url').length, 1);
});
