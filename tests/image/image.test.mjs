// The container image: what it holds, and how a container of it starts, is watched, and ends.
import assert from 'node:assert/strict';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { guideBlock } from '../harness/operations_guide.mjs';
import { root } from '../harness/process.mjs';
import { until } from '../harness/wait.mjs';
import { withFolder } from '../helm/chart.mjs';
import { base, command, confined, image, imageTest, inspect, podman, ready, start, told } from './podman.mjs';

const dockerfile = readFileSync(join(root, 'Dockerfile'), 'utf8');
const last = dockerfile.split(/^FROM /m).at(-1);

test('the Dockerfile ends as nobody, without a shell in between', () => {
  assert.match(last, /^USER 65532:65532$/m);
  assert.match(last, /^ENTRYPOINT \["sse-cluster"\]$/m);
  assert.match(last, /^CMD \["start"\]$/m);
  assert.match(last, /^HEALTHCHECK .*CMD \["sse-cluster", "probe"\]$/m);
});

test('the build sees what the Dockerfile copies, and nothing else', () => {
  const copied = [...dockerfile.matchAll(/^COPY (?!--from)(.*) \S+$/gm)].flatMap((found) => found[1].split(' '));
  const lines = readFileSync(join(root, '.dockerignore'), 'utf8').split('\n');
  const admitted = lines.filter((line) => line.startsWith('!')).map((line) => line.slice(1));
  assert.deepEqual([...new Set(copied)].sort(), admitted.sort());
  assert.ok(lines.includes('*'));
});

imageTest('the image adds less than 60 MB to its base', async () => {
  const size = (name) => Number(told('image', 'inspect', name, '--format', '{{.Size}}'));
  const added = (size(image) - size(base)) / 1e6;
  console.log(`note: the image adds ${added.toFixed(1)} MB to its base`);
  assert.ok(added > 1 && added < 60, `${added} MB`);
});

imageTest('its labels, user, ports and health check are set', async () => {
  const { Config } = inspect(image);
  assert.equal(Config.User, '65532:65532');
  assert.equal(Config.Labels['org.opencontainers.image.title'], 'sse-cluster');
  assert.deepEqual(Object.keys(Config.ExposedPorts).sort(), ['42000/tcp', '42000/udp', '8080/tcp']);
  const [{ Healthcheck }] = JSON.parse(told('image', 'inspect', image));
  assert.deepEqual(Healthcheck?.Test, ['CMD', 'sse-cluster', 'probe']);
  const [version, revision] = ['version', 'revision'].map((name) => Config.Labels[`org.opencontainers.image.${name}`]);
  assert.equal(revision, 'tested');
  assert.equal(told('run', '--rm', ...confined, image, '--version'), `sse-cluster ${version}+${revision}`);
});

imageTest('it has its licence and those of what it is made of, and nothing of how it was made', () => {
  const find = ['run', '--rm', ...confined, '--entrypoint', 'find', image];
  const files = told(...find, '/usr/local', '/usr/share/doc', '/usr/share/man', '-type', 'f').split('\n');
  // Each Debian puts other numbers behind the names.
  for (const name of ['sse-cluster', 'libssl', 'libpoconet', 'libnghttp2-', 'libc'])
    assert.ok(files.some((file) => new RegExp(`/share/doc/${name}(\\d\\w*)?/copyright$`).test(file)), name);
  const wanted = /^\/usr\/local\/(bin\/sse-cluster|lib\/sse-cluster\/|share\/sse-cluster\/)|\/copyright$/;
  const sdk = /^\/usr\/local\/(bin\/sse-plugin-check|include\/sse\/|lib\/(cmake\/SseCluster\/|libsse_\w+\.a$))/;
  assert.deepEqual(files.filter((file) => !wanted.test(file) && !sdk.test(file)), []);
});

imageTest('without configuration it runs a single node, with nothing writable and no shell', async (undo) => {
  const name = start(undo, ['--tmpfs=/usr/bin:ro,notmpcopyup', '--tmpfs=/usr/sbin:ro,notmpcopyup']);
  await ready(name);
  assert.notEqual(podman('exec', name, 'sh', '-c', 'true').status, 0, 'there is no shell');
  const trip = podman('exec', name, 'sse-cluster', 'probe', 'http://127.0.0.1:8080', '--round-trip', 'c');
  assert.equal(trip.status, 0, trip.output);
  await until('healthy', () => podman('healthcheck', 'run', name).status === 0, 60000);
  told('stop', '--time', '60', name);
  assert.equal(inspect(name).State.ExitCode, 0, podman('logs', name).output);
});

imageTest('with transport disk and a new volume it keeps its events', async (undo) => {
  const volume = `sse-test-${process.pid}`;
  undo.push(() => podman('volume', 'rm', '--force', volume));
  const options = [`--volume=${volume}:/var/lib/sse-cluster`, '--env=TRANSPORT=disk'];
  const first = start(undo, options);
  await ready(first);
  told('exec', first, 'sse-cluster', 'publish', 'news', 'kept');
  told('rm', '--force', '--time', '60', first);
  const second = start(undo, options);
  await ready(second);
  const read = ['exec', second, 'timeout', '5', 'sse-cluster', 'subscribe', 'news', '--last', '1'];
  assert.match(podman(...read).output, /kept/);
});

imageTest('the commands of the operations guide back up a container and restore it into a new volume', async (undo) => {
  const [old, restored] = ['old', 'restored'].map((name) => `sse-test-${name}-${process.pid}`);
  undo.push(() => podman('volume', 'rm', '--force', old, restored));
  const onDisk = (volume) => [`--volume=${volume}:/var/lib/sse-cluster`, '--env=TRANSPORT=disk'];
  const first = start(undo, onDisk(old));
  await ready(first);
  told('exec', first, 'sse-cluster', 'publish', 'news', 'kept');
  const script = [
    guideBlock('docker exec').replace(' events ', ` ${first} `),
    guideBlock('docker run').replace('restored:', `${restored}:`).replace(' sse-cluster ', ` --network=none ${image} `),
  ].join('');
  await withFolder((cwd) => {
    const { status, output } = command('bash', ['-ec', script.replaceAll('docker ', 'podman ')], { cwd });
    assert.equal(status, 0, output);
  });
  const second = start(undo, onDisk(restored));
  await ready(second);
  const read = ['exec', second, 'timeout', '5', 'sse-cluster', 'subscribe', 'news', '--last', '1'];
  assert.match(podman(...read).output, /kept/);
});

imageTest('every plugin and every ready-made configuration is there', async () => {
  const plugins = told('run', '--rm', ...confined, image, 'plugins');
  for (const name of ['gossip', 'dns', 'hosts', 'relay', 'open', 'schema'])
    assert.match(plugins, new RegExp(`\\b${name}\\b`));
  const file = '/usr/local/share/sse-cluster/config/single.json';
  const checked = podman('run', '--rm', ...confined, image, 'check', '--config', file);
  assert.equal(checked.status, 0, checked.output);
});

imageTest('a wrong mount, an unreadable key, a wrong variable: exit 78 and a sentence', async () => {
  await withFolder((folder) => {
    chmodSync(folder, 0o755);
    writeFileSync(join(folder, 'key'), '0123456789abcdef', { mode: 0o600 });
    const run = (...args) => podman('run', '--rm', ...confined, `--volume=${folder}:/mounted:ro`, ...args);
    const missing = run(image, 'start', '--config', '/mounted/config.json');
    assert.equal(missing.status, 78, missing.output);
    assert.match(missing.output, /\/mounted\/config\.json/);
    const isFolder = run(image, 'start', '--config', '/mounted');
    assert.equal(isFolder.status, 78, isFolder.output);
    const unreadable = run('--env=GOSSIP_SECRET_KEY_FILE=/mounted/key', image);
    assert.equal(unreadable.status, 78, unreadable.output);
    assert.match(unreadable.output, /\/mounted\/key cannot be read: Permission denied/);
    const variable = run('--env=HTTP_PORT=eighty', image);
    assert.equal(variable.status, 78, variable.output);
    assert.match(variable.output, /HTTP_PORT/);
  });
});
