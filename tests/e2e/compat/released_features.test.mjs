// Checks tests/releases/releases.json against the programs. If it were wrong, tests would select the wrong releases.
import assert from 'node:assert/strict';
import test from 'node:test';
import { binary, linkedIn, plugins, run } from '../../harness/process.mjs';
import { released, releases } from '../../harness/released.mjs';
import { Build, features } from '../../harness/released_features.mjs';

const names = Object.keys(features);

// Today's build is the next release, so evidence that is renamed or optimized away is noticed before it is released.
test("every feature is detected in today's build", { skip: linkedIn && 'the plugins are linked in' }, () => {
  const today = new Build(binary, plugins);
  assert.deepEqual(
    names.filter((name) => !today.supports(name)),
    [],
    'update the evidence in released_features.mjs',
  );
});

test('every feature is missing in the first release, and stays once a release has it', () => {
  for (const name of names) {
    const history = releases.map((release) => (release.supports(name) ? 'y' : 'n')).join('');
    assert.match(history, /^n+y+$/, `${name} in ${releases.map(({ commit }) => commit).join(', ')}: ${history}`);
  }
});

released('releases.json lists the SDK revision, plugins and features of the program', async (_, release) => {
  const summaryOf = (subject) => ({
    sdkRevision: subject.sdkRevision,
    plugins: subject.plugins,
    features: names.filter((name) => subject.supports(name)),
  });
  assert.deepEqual(summaryOf(release), summaryOf(release.build));
});

released('the detected options are those that the program lists', async (_, release) => {
  const { stdout } = await run(['options', '--format', 'json'], release.options);
  const listed = JSON.parse(stdout).map(({ key }) => key);
  for (const [name, { option }] of Object.entries(features)) {
    if (option) assert.equal(release.supports(name), listed.includes(option), name);
  }
});
