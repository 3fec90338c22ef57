// The warnings that gossip discovery raises, and when they clear.
import assert from 'node:assert/strict';
import { freePort } from '../../harness/node.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';
import { warns } from '../../harness/warnings.mjs';
import { until } from '../../harness/wait.mjs';

/** Three nodes that name each other. */
async function three(stage) {
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const hosts = ports.map((port) => `127.0.0.1:${port}`);
  const nodes = ports.map((port, i) =>
    stage.prepare({ node: { name: `n${i + 1}` }, discovery: ['gossip'], gossip: { bind: '127.0.0.1', port, hosts } }),
  );
  await Promise.all(nodes.map((node) => node.start()));
  await linked(nodes, foundByGossip);
  return nodes;
}

scenario(
  'a killed node causes a warning until it returns',
  async (stage) => {
    const nodes = await three(stage);
    const others = nodes.slice(0, 2);
    const ids = async (node) => (await node.status()).warnings.map(({ id }) => id).filter((id) => id !== 'auth-open');
    await nodes[2].kill();
    for (const node of others) {
      const { text, about } = await warns(node, /^gossip-member-dead$/);
      assert.match(text, /^the node at 127\.0\.0\.1:\d+ /);
      assert.equal(about, 'n3');
    }
    await until(
      'one finds nobody at its address',
      async () => (await Promise.all(others.map(ids))).flat().includes('gossip-join-failed'),
      60000,
    );
    await nodes[2].start();
    await linked(nodes, foundByGossip);
    for (const node of others) await until('all is well', async () => (await ids(node)).length === 0, 5000);
  },
  { seconds: 120 },
);
