// Who has a name keeps it, and who has not stays unready, however often nodes swap their tables.
import assert from 'node:assert/strict';
import { goesWithoutHarm, namesakes, withTwin } from '../../harness/namesakes.mjs';
import { scenario } from '../../harness/stage.mjs';
import { pause } from '../../harness/wait.mjs';

/** Looks at the readiness of `nodes` for `seconds`, a few times a second. */
async function stay(nodes, statuses, seconds) {
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await pause(250)) {
    assert.deepEqual(await Promise.all(nodes.map((node) => node.probe('/readyz'))), statuses);
  }
}

for (const mutual of [false, true]) {
  const how = mutual ? 'that list each other' : 'of which the second lists the first';
  scenario(
    `if two nodes have one name ${how}, only the first is ready for 20 s`,
    async (stage) => {
      const { a, b } = await namesakes(stage, mutual);
      await stay([a, b], [200, 503], 20);
    },
    { seconds: 60 },
  );
}

scenario(
  'a newcomer with the name of another stays unready for 35 s',
  async (stage) => {
    const cluster = await withTwin(stage);
    await stay([cluster.a, cluster.b, cluster.twin], [200, 200, 503], 35);
    await goesWithoutHarm(cluster);
  },
  { seconds: 90 },
);
