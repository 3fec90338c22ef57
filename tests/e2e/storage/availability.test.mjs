// Every persistent transport reports an outage in the same way, and a node that stops during one still responds.
import assert from 'node:assert/strict';
import { diskNode, fill, noSmallDisk, post, smallDisk } from '../../harness/disk.mjs';
import { withLogs } from '../../harness/small_logs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const gaugeBecomes = (node, value) =>
  until(`sse_log_up is ${value}`, async () => (await node.metric('sse_log_up')) === value, 20_000);

withLogs(
  'sse_log_up shows an outage on a node that has no publishers',
  async (stage, start, { server }) => {
    const node = await start({}, {});
    await gaugeBecomes(node, 1);
    await server.kill();
    await gaugeBecomes(node, 0);
    await server.start();
    await gaugeBecomes(node, 1);
  },
  { hasServer: true },
  { allFormats: true },
);

scenario(
  'disk: sse_log_up shows a full disk',
  async (stage) => {
    const path = smallDisk(stage, '8m');
    const node = await diskNode(stage, { disk: { path } });
    await gaugeBecomes(node, 1);
    const makeRoom = fill(path);
    await until('a publish is rejected', async () => (await post(node, 'x'.repeat(100_000))).status === 503);
    await gaugeBecomes(node, 0);
    makeRoom();
    await gaugeBecomes(node, 1);
  },
  { skip: noSmallDisk },
);

const outages = {
  'is down': async (server, node) => {
    await server.kill();
    await gaugeBecomes(node, 0);
  },
  hangs: (server) => server.program.freeze(),
};
for (const [name, begin] of Object.entries(outages)) {
  withLogs(
    `a node that stops while the server ${name} returns 503 to a pending publish`,
    async (stage, start, { server }) => {
      const node = await start({ timeout: '25s' }, { drain: { flush: '2s' } });
      stage.defer(() => server.program.signal('SIGCONT'));
      await begin(server, node);
      const response = post(node, 'pending');
      await until('the publish waits', () => node.metric('sse_log_waiting'));
      assert.equal((await node.stop()).code, 0);
      assert.equal((await response).status, 503);
    },
    { hasServer: true },
    { allFormats: true },
  );
}
