// What docs/proxies.md promises of Traefik, by its own configuration.
import assert from 'node:assert/strict';
import { documented } from '../../harness/documented.mjs';
import { missingOf } from '../../harness/fronts.mjs';
import { proxyCases } from '../../harness/proxy_cases.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const skip = missingOf('traefik');

proxyCases('traefik', { skip, reloads: false, idles: false, connection: 'close' });

scenario(
  'Traefik with writeTimeout ends streams, even active ones',
  async (stage) => {
    const node = await stage.node({ stream: { heartbeat: '1s' } });
    const behind = async (changes) => {
      return stage.subscribe(await documented(stage, 'traefik', [node], changes), '/subscribe/c');
    };
    const [lasting, limited] = [await behind([]), await behind([['readTimeout: 1h', 'writeTimeout: 2s']])];
    await limited.end();
    const had = lasting.blocks.length;
    await until('three heartbeats more', () => lasting.blocks.length >= had + 3);
    assert.ok(!lasting.ended);
  },
  { skip },
);
