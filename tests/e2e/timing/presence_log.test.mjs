// Who is there after a misfortune, where nodes share a server: whoever is silent loses its clients, and all lists agree
// again.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { agree, as, config, moves, watchingAs } from '../../harness/presence.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause } from '../../harness/wait.mjs';

/** What befalls the third node, and how it ends; without an end it is dead. */
const misfortunes = {
  'is killed': { begin: ({ nodes }) => nodes[2].kill() },
  'stands still': {
    begin: ({ nodes }) => nodes[2].program.freeze(),
    end: ({ nodes }) => nodes[2].program.signal('SIGCONT'),
  },
  'is cut off': { begin: ({ proxies }) => proxies[2].cut(), end: ({ proxies }) => proxies[2].restore() },
};

for (const transport of selectTransports({ hasServer: true })) {
  const { skip } = transport;
  for (const [what, misfortune] of Object.entries(misfortunes)) {
    scenario(
      `${transport.name}: the clients of a node that ${what} are unlisted until it returns`,
      async (stage) => {
        const all = await startCluster(stage, transport, { config, proxied: true });
        const others = all.nodes.slice(0, 2);
        const ann = await stage.subscribe(others[0], watchingAs('ann'));
        await stage.subscribe(others[1], as('bob'));
        await stage.subscribe(all.nodes[2], as('cid'));
        assert.deepEqual((await moves(ann, 3)).toSorted(), ['+ann', '+bob', '+cid']);
        const begun = Date.now();
        await misfortune.begin(all);
        assert.deepEqual(await moves(ann, 1, 30000), ['-cid']);
        const seconds = (Date.now() - begun) / 1000;
        console.log(`presence: ${transport}, a node that ${what}: its client is gone after ${seconds} s`);
        assert.ok(seconds > 15 && seconds < 25);
        await agree(others, ['ann', 'bob']);
        if (!misfortune.end) return;
        misfortune.end(all);
        assert.deepEqual(await moves(ann, 1, 20000), ['+cid']);
        await agree(all.nodes, ['ann', 'bob', 'cid']);
      },
      { skip, seconds: 90 },
    );
  }

  scenario(
    `${transport.name}: a server outage of 30 s causes no leave events`,
    async (stage) => {
      const { nodes, server } = await startCluster(stage, transport, { size: 2, config });
      const ann = await stage.subscribe(nodes[0], watchingAs('ann'));
      await stage.subscribe(nodes[1], as('bob'));
      await agree(nodes, ['ann', 'bob']);
      // After a crash, PostgreSQL would add a gap to the stream.
      await (transport.plugin === 'postgres' ? server.stop() : server.kill());
      await pause(15000);
      await stage.subscribe(nodes[1], as('cid'));
      await pause(15000);
      await server.start();
      assert.deepEqual((await moves(ann, 3, 20000)).toSorted(), ['+ann', '+bob', '+cid']);
      await agree(nodes, ['ann', 'bob', 'cid']);
    },
    { skip, seconds: 90 },
  );
}
