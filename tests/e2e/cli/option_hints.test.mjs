// Hints and warnings for mistakes in options, with the options of all bundled plugins.
import assert from 'node:assert/strict';
import { folder } from '../../harness/disk.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario('an unknown option gets the intended one as a hint, or no hint', async () => {
  const hints = {
    port: 'http.port',
    imprt: 'import',
    'http.host': 'http.address',
    'admin.host': 'admin.address',
    'http.prot': 'http.port',
    'http.enabled': 'http.cors.enabled',
    'http.max_streams': 'http2.max_streams',
    'gossip.host': 'gossip.hosts',
    'nats.url': 'nats.servers',
    'kafka.servers': 'kafka.brokers',
    'kafka.bootstrap_servers': 'kafka.brokers',
    'kafka.properties_file': 'kafka.secret_properties_file',
    'tls.cert_file': 'tls.certificate',
    'disk.dir': 'disk.path',
    'history.ttl': 'history.max_age',
    'postgres.host': 'postgres.url',
    'redis.host': 'redis.servers',
    'redis.username': 'redis.user',
    'redis.max_size': 'redis.max_bytes',
    'redis.maxage': 'redis.max_age',
    'reddis.max_age': 'redis.max_age',
    'disk.timeout': undefined,
    'relay.max_bytes': undefined,
  };
  const { code, stderr } = await run(['start', ...Object.keys(hints).map((name) => `--${name}=1`)]);
  assert.equal(code, 78);
  const found = [...stderr.matchAll(/--(\S+): unknown flag(?:; did you mean --(\S+)\?)?/g)];
  assert.deepEqual(Object.fromEntries(found.map(([, name, hint]) => [name, hint])), hints);
});

scenario('disk.max_bytes is an alias of disk.max_size', async (stage) => {
  const disk = { path: folder(stage), max_bytes: '3MiB' };
  const node = await stage.node({ transport: 'disk', disk, protocol: ['durable'] });
  await node.logged(/or above 3MiB in total/);
});

scenario('a history.max_age above the retention of the event log causes a warning', async (stage) => {
  const check = async (transport, ...flags) => {
    const { code, output } = await run(['check', '--transport', transport, ...flags]);
    assert.equal(code, 0, output);
    return output;
  };
  const week = '--history.max_age=7d';
  const disk = ['disk', '--disk.path', folder(stage)];
  for (const [name, ...flags] of [['redis'], ['nats'], disk, ['postgres', '--postgres.url=dbname=events']]) {
    assert.match(await check(name, week, ...flags), new RegExp(`history.max_age: 7d .* 1d; raise ${name}.max_age`));
  }
  const groups = JSON.stringify([{ match: 'chat/*', history: { max_age: '2d' } }]);
  assert.match(await check('redis', '--channels', groups), /channel group chat\/\*: 2d/);
  for (const flags of [
    ['relay', week],
    ['redis', week, '--redis.max_age=7d'],
    ['redis', '--redis.max_age=1m'],
  ]) {
    assert.doesNotMatch(await check(...flags), /history\.max_age/);
  }
  const node = await stage.node({ transport: 'disk', disk: { path: folder(stage) }, history: { max_age: '7d' } });
  await node.logged(/history-exceeds-log/);
});

scenario('the reference lists superseded and test options only in its last section', async () => {
  const { stdout } = await run(['options', '--format', 'markdown']);
  const [main, last] = stdout.split('## Superseded and test options');
  assert.doesNotMatch(main, /for tests|`redis\.(batch|pack)`/);
  for (const key of ['redis.batch', 'redis.pack', 'disk.index_span']) assert.ok(last.includes(`| \`${key}\``), key);
});
