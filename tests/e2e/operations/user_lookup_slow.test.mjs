// The user lookup while storage is slow, which is when operators need it.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { startCluster } from '../../harness/cluster.mjs';
import { call } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { pause, until } from '../../harness/wait.mjs';

describe('the user lookup', { concurrency: true }, () => {
  for (const transport of selectTransports({ hasServer: true })) {
    scenario(
      `${transport.name}: a user is found on another node although storage takes a second to respond`,
      async (stage) => {
        const { nodes, proxies } = await startCluster(stage, transport, { size: 2, proxied: true });
        const streamCounts = async () =>
          (await call(nodes[0], 'GET', '/users/ann')).json().nodes.map((row) => row.streams_total);
        await stage.subscribe(nodes[1], '/channel/news/client/ann');
        await until('both nodes respond', async () => (await streamCounts()).join() === '0,1');

        const release = proxies[0].delay();
        const [counts] = await Promise.all([streamCounts(), pause(1000).then(release)]);
        assert.deepEqual(counts, [0, 1]);
      },
      { skip: transport.skip },
    );
  }
});
