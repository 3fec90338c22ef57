// The releases of tests/releases/releases.json: their programs, their sources and the data that they have stored.
// Importing this module and selecting releases needs neither their programs nor Git. See tests/releases/README.md.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from './process.mjs';
import { Build, features } from './released_features.mjs';
import { scenario } from './stage.mjs';

const temporaryFolders = [];
process.on('exit', () => temporaryFolders.forEach((folder) => rmSync(folder, { recursive: true, force: true })));

/** A new folder that lives as long as this process. */
function temporaryFolder() {
  temporaryFolders.push(mkdtempSync(join(tmpdir(), 'sse-released-')));
  return temporaryFolders.at(-1);
}

class Release {
  #features;
  #fullCommit;
  #build;

  /** `entries` are those of releases.json, up to and including this release. */
  constructor(entries) {
    const { commit, sdkRevision } = entries.at(-1);
    this.#fullCommit = commit;
    this.#features = entries.flatMap(({ newFeatures }) => newFeatures);
    this.commit = commit.slice(0, 7);
    this.sdkRevision = sdkRevision;
    this.plugins = entries.flatMap(({ newPlugins }) => newPlugins).sort();
  }

  /** Whether it has the plugin `kind-name`. */
  has(plugin) {
    return this.plugins.includes(plugin);
  }

  /** Whether it has a feature of the table in released_features.mjs. */
  supports(feature) {
    assert.ok(Object.hasOwn(features, feature), `unknown feature "${feature}": add it to released_features.mjs`);
    return this.#features.includes(feature);
  }

  /** Its program and plugins. A test never compiles them, because that would starve the tests that run beside it. */
  get build() {
    if (!this.#build) {
      assert.ok(selectedReleases.includes(this), `the program of ${this.commit} is used only with SSE_RELEASES=all`);
      const script = join(root, 'scripts/tools/find-release');
      const folder = execFileSync(script, ['--no-build', this.commit], { encoding: 'utf8', stdio: 'pipe' }).trim();
      this.#build = new Build(join(folder, 'bin/sse-cluster'), join(folder, 'lib/sse-cluster/plugins'));
    }
    return this.#build;
  }

  /** Options of Node, Program and run that use this release instead of today's build. It finds its own plugins. */
  get options() {
    return { program: this.build.program, env: { PLUGINS_PATH: undefined } };
  }

  /** Every release with persistent transports must have an archive of stored data. */
  get hasStored() {
    return this.has('transport-disk');
  }

  /** A folder with a new copy of the data that this release has stored. */
  stored() {
    const archive = join(root, `tests/releases/stored-${this.commit}.tar.xz`);
    const folder = temporaryFolder();
    execFileSync('tar', ['-xJf', archive, '-C', folder, '--strip-components=1']);
    return folder;
  }

  /** Git's hash of the file or folder `path` in its sources, or undefined if there is none. */
  sourceHash(path) {
    return this.#git(['ls-tree', '--object-only'], path).toString().trim() || undefined;
  }

  /** The paths of all its source files in the folder `path`. */
  sourceFiles(path) {
    return this.#git(['ls-tree', '-r', '--name-only'], path).toString().split('\n').filter(Boolean);
  }

  /** Extracts `path` of its sources into the folder `into`, and returns where it is. */
  sources(path, into = temporaryFolder()) {
    execFileSync('tar', ['-x', '-C', into], { input: this.#git(['archive'], path) });
    return join(into, path);
  }

  #git(command, path) {
    const args = ['-C', root, ...command, this.#fullCommit, path];
    const { status, stdout, stderr, error } = spawnSync('git', args, { maxBuffer: 64 << 20 });
    const advice = "this test needs the Git history, so run 'git fetch --unshallow' in a shallow clone";
    assert.ok(status === 0, `cannot read ${path} of release ${this.commit}; ${advice}: ${error ?? stderr}`);
    return stdout;
  }
}

const entries = JSON.parse(readFileSync(join(root, 'tests/releases/releases.json'), 'utf8'));
const selection = process.env.SSE_RELEASES || 'latest';
assert.ok(['latest', 'all'].includes(selection), `SSE_RELEASES: expected latest or all, got ${selection}`);

/** All releases, oldest first. */
export const releases = entries.map((_, i) => new Release(entries.slice(0, i + 1)));

/** The releases whose programs tests may use: the latest one, or all with SSE_RELEASES=all. */
export const selectedReleases = selection === 'all' ? releases : releases.slice(-1);

/** An `only` for tests that need a node that has runs but no current values yet. */
export const lastBeforeValues = (release) => release.supports('runs') && !release.supports('values');

/** An `only` for tests of what version 0.2.0 lacks. */
export const firstWithValues = (release) => release === releases.find((each) => each.supports('values'));

function defineScenarios(candidates, name, body, { only = () => true, ...options } = {}) {
  const wanted = candidates.filter(only);
  if (wanted.length === 0 && !releases.some(only)) {
    scenario(name, async () => assert.fail('no release matches the `only` of this test'));
  }
  for (const release of wanted) scenario(`${release.commit}: ${name}`, (stage) => body(stage, release), options);
}

/**
 * Defines the scenario `body(stage, release)` for each selected release that `options.only(release)` accepts. A scenario
 * that needs an older release therefore exists only with SSE_RELEASES=all. It fails if no release at all is accepted.
 * Select releases by what they support, not by their commits.
 */
export function released(name, body, options) {
  defineScenarios(selectedReleases, name, body, options);
}

/** Like `released`, but always for all releases. The scenario may use only `release.stored()`. */
export function withStoredData(name, body, options) {
  defineScenarios(releases, name, body, { only: (release) => release.hasStored, ...options });
}
