// Runs a release's own auth, discovery and Postgres end-to-end tests against today's node with that release's plugin
// binaries. Today's tests would not do, because they also cover features that those binaries do not have.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { folder } from '../../harness/disk.mjs';
import { binary, plugins, root } from '../../harness/process.mjs';
import { released, selectedReleases } from '../../harness/released.mjs';
import { Build } from '../../harness/released_features.mjs';

const today = new Build(binary, plugins);
const isStable = (plugin) => /^(auth|discovery|input|filter)-/.test(plugin);
const hasSameToolchain = (release) => today.buildId.endsWith(release.build.buildId.replace(/^sdk\d+/, ''));

/** Test files by their names, which stay the same when a release moves them to another folder. Most use `hosts`. */
const files = ['jwt', 'jwt_cases', 'jwt_keys', 'token', 'webhook', 'dns', 'gossip', 'postgres', 'postgres_setups'];

/** Creates an installation of today's node in which the stable plugins are those of `release`. Returns its program. */
function installation(stage, release) {
  const path = folder(stage);
  for (const name of ['bin', 'plugins']) mkdirSync(join(path, name));
  // A copy, because the node looks for plugins relative to its real path, and must not find today's.
  copyFileSync(binary, join(path, 'bin/sse-cluster'));
  const link = (build) => (plugin) => symlinkSync(build.pluginFile(plugin), join(path, 'plugins', `${plugin}.so`));
  release.plugins.filter(isStable).forEach(link(release.build));
  today.plugins.filter((plugin) => !isStable(plugin)).forEach(link(today));
  return join(path, 'bin/sse-cluster');
}

/** A node opens all plugins of its installation, so its memory map shows which files the tests will use. */
async function assertLoadedFiles(stage, release, program) {
  const node = await stage.node({}, { program, env: { PLUGINS_PATH: undefined } });
  const mapped = new Set(readFileSync(`/proc/${node.program.child.pid}/maps`, 'utf8').match(/\/.*\.so$/gm));
  const loaded = [...mapped].filter((file) => isStable(file.split('/').at(-1)));
  const expected = release.plugins.filter(isStable).map((plugin) => realpathSync(release.build.pluginFile(plugin)));
  assert.deepEqual(loaded.sort(), expected.sort());
  await node.stop();
}

/** Extracts the release's sources, and returns the path of its test file `name`. */
function testFile(stage, release, name) {
  const sources = release.sources('.', folder(stage));
  symlinkSync(join(root, 'tests/node_modules'), join(sources, 'node_modules'));
  const areas = ['', 'auth', 'cluster', 'postgres'];
  const path = areas.map((area) => join(sources, 'tests/e2e', area, `${name}.test.mjs`)).find(existsSync);
  // This error comes from the node, which reads certificates for its plugins and has reworded it.
  writeFileSync(path, readFileSync(path, 'utf8').replace('bad: no certificate', 'bad: expected a certificate'));
  return path;
}

const only = (release) => release.sdkRevision >= 22 && hasSameToolchain(release);

// With another compiler, the node rejects all released plugins, as released_binaries.test.mjs verifies.
for (const name of selectedReleases.some(only) ? files : []) {
  released(
    `its ${name} tests pass with its plugins in today's node`,
    async (stage, release) => {
      const program = installation(stage, release);
      await assertLoadedFiles(stage, release, program);
      // The extracted sources have no Git history, so their tests must not select earlier releases in turn.
      const withoutReleases = { SSE_RELEASED: undefined, SSE_RELEASES: undefined };
      const env = { ...process.env, ...withoutReleases, SSE_BINARY: program, NODE_TEST_CONTEXT: undefined };
      const args = ['--test', '--test-reporter=tap', testFile(stage, release, name)];
      const finished = promisify(execFile)(process.execPath, args, { env, maxBuffer: 64 << 20 });
      const { stdout, code } = await finished.catch((error) => error);
      assert.equal(code, undefined, stdout);
      assert.match(stdout, /^# pass [1-9]/m);
      console.log(`note: ${release.commit}, ${name}: ${stdout.match(/(?<=^# )(pass|skipped) \d+/gm).join(', ')}`);
    },
    { only, seconds: 600 },
  );
}
