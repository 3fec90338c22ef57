// The warnings in the chart's notes, and how rotated credentials reach the pods.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withCluster } from './api_server.mjs';
import { configOf, nodeOf, notes, podOf, render } from './chart.mjs';

const withNats = (nats, more) => ({ config: { transport: 'nats', nats: { servers: ['a:4222'], ...nats } }, ...more });

test('the notes warn if an upgrade changes nats.pack and keeps the stream', async () => {
  const upgrade = (from, to) => withCluster(render(from), (cluster) => notes(to, ...cluster, '--is-upgrade'));
  const [plain, packed] = [withNats({}), withNats({ pack: true })];
  assert.match(await upgrade(plain, packed), /WARNING: config\.nats\.pack .* "sse" .* pack: false/);
  assert.match(await upgrade(packed, plain), /WARNING: config\.nats\.pack .* pack: true/);
  assert.doesNotMatch(await upgrade(packed, packed), /nats\.pack/);
  const newStream = withNats({ pack: true, stream: 'new' }, { allowSplit: true });
  assert.doesNotMatch(await upgrade(plain, newStream), /nats\.pack/);
  assert.doesNotMatch(await notes(packed), /nats\.pack/);
});

test('the notes warn of an input or filter that neither the image nor extraPlugins can provide', async () => {
  const config = { input: ['postgres', 'mqtt'], filter: 'schema,mask', postgres: { url_file: '/url' } };
  const warnings = (await notes({ config })).match(/^WARNING.*/gm);
  assert.equal(warnings.length, 2);
  assert.match(warnings[0], /config\.filter names the plugin "mask"/);
  assert.match(warnings[1], /config\.input names the plugin "mqtt"/);
  assert.doesNotMatch(await notes({ config, extraPlugins: [{ name: 'mine', image: 'i' }] }), /WARNING/);
});

test('the notes name each example secret without showing it, and a file that is never updated', async () => {
  const text = await notes({
    ...withNats({ token_file: '/etc/token' }),
    secret: { clusterSecret: 'REPLACE-BY-YOUR-RANDOM-SECRET', files: { url: 'postgresql://a:change-me@b', own: 'x' } },
    extraVolumes: [{ name: 'mine', secret: { secretName: 'mine' } }],
    extraVolumeMounts: ['token', 'other'].map((subPath) => ({ name: 'mine', mountPath: `/etc/${subPath}`, subPath })),
  });
  assert.deepEqual(text.match(/\S+(?= is a publicly known example)/g), ['secret.clusterSecret', 'secret.files.url']);
  assert.doesNotMatch(text, /REPLACE-BY|change-me/);
  assert.deepEqual(text.match(/\S+(?= is mounted with subPath)/g), ['/etc/token']);
});

test('a new password for Redis, NATS or PostgreSQL reaches the running pods, without a rollout', () => {
  const directory = '/etc/sse-cluster/secrets';
  const path = `${directory}/login`;
  for (const config of [
    { transport: 'redis', redis: { servers: ['a:6379'], password_file: path } },
    withNats({ credentials_file: path }).config,
    { input: ['postgres'], postgres: { url_file: path } },
  ]) {
    const [before, after] = ['first', 'second'].map((login) => render({ config, secret: { files: { login } } }));
    assert.deepEqual(podOf(after), podOf(before));
    const mount = nodeOf(after).volumeMounts.find(({ mountPath }) => mountPath === directory);
    assert.equal(mount.subPath, undefined);
    assert.ok(configOf(after).reload.watch.includes(directory));
  }
});
