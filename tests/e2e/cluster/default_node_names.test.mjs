// Default names of several nodes on one host.
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { publish } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';

const unnamed = { name: undefined };

/** Starts both, the first one first, and tells their names once they are linked and an event went each way. */
async function cluster(stage, [first, second]) {
  await first.start();
  await second.start();
  await linked([first, second], foundByGossip);
  for (const [from, to] of [
    [first, second],
    [second, first],
  ]) {
    const reader = await stage.subscribe(to, '/subscribe/c');
    await publish(from, '/publish/c', { data: 'hello' });
    assert.equal((await reader.next()).data, '"hello"');
  }
  return Promise.all([first, second].map(async (node) => (await node.status()).node.name));
}

/** A node of another test may hold the host's name when either of the two starts, so each may have added its port. */
function differ(names, ports) {
  for (const [i, name] of names.entries()) assert.ok([hostname(), `${hostname()}-${ports[i]}`].includes(name), name);
  assert.notEqual(names[0], names[1]);
}

scenario('two unnamed nodes on one host form a cluster with a static list', async (stage) => {
  const ports = [await freePort(), await freePort()];
  const peers = ports.map((port) => `127.0.0.1:${port}`);
  const nodes = ports.map((port) => stage.prepare({ node: unnamed, http: { port }, hosts: { peers } }));
  differ(await cluster(stage, nodes), ports);
});

scenario(
  'two unnamed nodes on one host form a cluster with gossip',
  async (stage) => {
    const [port, ...ports] = [await freePort(), await freePort(), await freePort(), await freePort()];
    const common = { node: unnamed, discovery: ['gossip'] };
    const nodes = [
      stage.prepare({ ...common, http: { port: ports[0] }, gossip: { bind: '127.0.0.1', port } }),
      stage.prepare({
        ...common,
        http: { port: ports[1] },
        gossip: { bind: '127.0.0.1', port: ports[2], hosts: [`127.0.0.1:${port}`] },
      }),
    ];
    differ(await cluster(stage, nodes), ports);
  },
  { seconds: 90 },
);

scenario('a configured name is kept even if another node has it', async (stage) => {
  const nodes = [await stage.node({ node: { name: 'same' } }), await stage.node({ node: { name: 'same' } })];
  for (const node of nodes) assert.equal((await node.status()).node.name, 'same');
});
