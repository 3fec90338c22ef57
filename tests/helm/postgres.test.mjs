// The chart with the transport postgres.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withCluster } from './api_server.mjs';
import { refused, taken } from './cases.mjs';
import { notes, render } from './chart.mjs';

const config = { transport: 'postgres', postgres: { url_file: '/etc/sse-cluster/secrets/url' } };
const secret = { files: { url: 'postgresql://nodes@127.0.0.1/shop' } };
const values = { config, secret };

test('pods that use postgres need no volume and no cluster secret', async () => {
  assert.doesNotMatch(JSON.stringify(render(values)), /PersistentVolumeClaim|engine/);
  assert.doesNotMatch(await notes(values), /without secret\.clusterSecret/);
});

test('an upgrade may add a cluster secret to pods that use postgres, but not change their transport', () => {
  const running = render(values).filter(({ kind }) => kind === 'StatefulSet' || kind === 'ConfigMap');
  return withCluster(running, (cluster) => {
    const upgrade = (to) => render(to, ...cluster, '--is-upgrade');
    assert.doesNotThrow(() => upgrade({ config, secret: { ...secret, clusterSecret: 'between-nodes' } }));
    assert.throws(() => upgrade({}), /config\.transport: .*postgres .*relay .*downtime/);
  });
});

test('the URL of postgres may come from another Secret', () => {
  const extraEnv = [{ name: 'POSTGRES_URL', valueFrom: { secretKeyRef: { name: 'database', key: 'url' } } }];
  assert.doesNotThrow(() => render({ config: { transport: 'postgres' }, extraEnv }));
});

refused({
  'postgres with limits but without a URL': [
    { config: { transport: 'postgres', postgres: { max_age: '7d' } } },
    /config\.transport: postgres requires a database URL/,
  ],
  'an engine for postgres': [{ ...values, engine: { enabled: true } }, /engine\.enabled: .*postgres has no engine/],
  'egress rules that block the database': [
    { ...values, networkPolicy: { egress: { enabled: true } } },
    /networkPolicy\.egress\.extra: .*config\.postgres\.url/,
  ],
});

taken({
  'postgres as transport and input, with limits and Durable Streams': {
    config: {
      ...config,
      input: ['postgres'],
      protocol: ['durable'],
      postgres: { ...config.postgres, max_age: '7d', max_bytes: '8GiB', timeout: '5s' },
    },
    secret,
  },
});
