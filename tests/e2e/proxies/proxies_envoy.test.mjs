// What docs/proxies.md promises of Envoy, by its own configuration.
import assert from 'node:assert/strict';
import { documented } from '../../harness/documented.mjs';
import { missingOf } from '../../harness/fronts.mjs';
import { proxyCases } from '../../harness/proxy_cases.mjs';
import { Returning } from '../../harness/returning.mjs';
import { scenario } from '../../harness/stage.mjs';

const skip = missingOf('envoy');

proxyCases('envoy', { skip, reloads: false });

scenario(
  'Envoy without max_retries rejects clients that reconnect after a crash',
  async (stage) => {
    const nodes = await stage.pair({ limits: { connections: 1000 } });
    const front = await documented(stage, 'envoy', nodes, [[', max_retries: 50000', '']]);
    const crowd = await Returning.start(stage, front.plain, 400);
    await crowd.crashBusier(nodes);
    assert.ok(crowd.refused.length >= 20, `${crowd.refused.length} of ${crowd.broken} were refused`);
    assert.deepEqual([...new Set(crowd.refused)], [503]);
  },
  { skip, seconds: 60 },
);
