// Properties of presence lists that hold only while all nodes respond promptly.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { agree, as, config, names } from '../../harness/presence.mjs';
import { openAndResumePages, shows } from '../../harness/presence_pages.mjs';
import { pause } from '../../harness/wait.mjs';

const withServer = { config, where: { hasServer: true }, allFormats: true };
/** Longer than a node needs to replace a wrong list. */
const repairMs = 5000;

// A node waits at most 100 ms for its peers before it opens the stream.
onEachTransport(
  'other nodes list a client as soon as its stream is open',
  async (stage, nodes) => {
    for (let i = 0; i < 60; i += 1) {
      await stage.subscribe(nodes[i % 3], as(`c${i}`));
      assert.ok((await names(nodes[(i + 1) % 3])).includes(`c${i}`), `c${i} is not listed`);
    }
  },
  withServer,
);

// A starting node waits 250 ms for peers that it does not know.
onEachTransport(
  'a new node lists all clients as soon as it is ready',
  async (stage, nodes, cluster) => {
    const clients = Array.from({ length: 50 }, (_, i) => `c${i}`);
    await Promise.all(clients.map((client, i) => stage.subscribe(nodes[i % 3], as(client))));
    await agree(nodes, clients);
    assert.deepEqual(await names(await cluster.addNode()), clients.toSorted());
  },
  withServer,
);

onEachTransport(
  'a healthy cluster sends no second list, even after a reconnect',
  async (stage, nodes) => {
    const { pages, clients } = await openAndResumePages(stage, nodes);
    await pause(repairMs);
    for (const page of pages) {
      await shows(page, clients);
      assert.equal(page.events.filter(({ event }) => event === 'clients').length, 1);
    }
  },
  { config, size: 2, allFormats: true },
);
