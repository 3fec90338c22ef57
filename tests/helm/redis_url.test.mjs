// redis.url in the chart: it comes from a Secret, and no message shows its password.
import assert from 'node:assert/strict';
import test from 'node:test';
import { refused, taken } from './cases.mjs';
import { refusal } from './chart.mjs';

const url = 'rediss://default:hunter2,hunter2@redis.example.org:6380';
const withRedis = (redis) => ({ config: { transport: 'redis', redis } });
const fromFile = (more) => ({
  ...withRedis({ url_file: '/etc/sse-cluster/secrets/redis-url', ...more }),
  secret: { files: { 'redis-url': url } },
});
const fromVariable = (name) => ({
  ...withRedis({}),
  extraEnv: [{ name, valueFrom: { secretKeyRef: { name: 'redis', key: 'url' } } }],
});

test('a Redis URL in the ConfigMap is rejected without showing its password', () => {
  for (const redis of [{ url }, { servers: [url] }, { sentinels: [url] }]) {
    const message = refusal(withRedis(redis));
    assert.match(message, /secret\.files and set config\.redis\.url_file/);
    assert.doesNotMatch(message, /hunter2/);
  }
});

taken({
  'a Redis URL in a secret file': fromFile(),
  'a Redis URL in a variable': fromVariable('SSE_CLUSTER_REDIS_URL'),
});

refused({
  'REDIS_URL, which nodes ignore': [fromVariable('REDIS_URL'), /SSE_CLUSTER_REDIS_URL/],
  'a Redis URL together with servers': [fromFile({ servers: ['a:6379'] }), /cannot be combined/],
  'a Redis URL together with the engine': [{ ...fromFile(), engine: { enabled: true } }, /engine\.enabled: /],
});
