// Detects what a build supports from its files, to verify what tests/releases/releases.json says about each release.
import assert from 'node:assert/strict';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

/**
 * The features by which tests select releases, each with its evidence: an option, or another text that only a build
 * with the feature contains. The evidence is in the program unless `plugin` is set.
 * tests/e2e/compat/released_features.test.mjs checks this table.
 */
export const features = {
  'no-transform': { text: 'no-store, no-transform' }, // the Cache-Control header of streams
  runs: { option: 'grow.max_bytes' },
  values: { option: 'latest.budget' },
  'nats-packs': { option: 'nats.pack', plugin: 'transport-nats' },
  'redis-packs': { option: 'redis.pack', plugin: 'transport-redis' },
  'user-lookup': { text: '/users/{user}' },
  'redis-batches': { option: 'redis.batch', plugin: 'transport-redis' },
  'disk-index': { option: 'disk.index_span', plugin: 'transport-disk' },
  export: { text: 'sse-cluster-export' },
  'relay-port': { option: 'relay.port', plugin: 'transport-relay' },
};

/** A program and the folder of its plugins. */
export class Build {
  #contents = new Map();
  #buildId;

  constructor(program, pluginFolder) {
    Object.assign(this, { program, pluginFolder });
  }

  /** The names of its plugins, such as `auth-jwt`. */
  get plugins() {
    const files = readdirSync(this.pluginFolder).filter((name) => name.endsWith('.so'));
    return files.map((name) => basename(name, '.so')).sort();
  }

  pluginFile(plugin) {
    return join(this.pluginFolder, `${plugin}.so`);
  }

  /** Whether it has the plugin `kind-name`. */
  has(plugin) {
    return existsSync(this.pluginFile(plugin));
  }

  /** Whether it has a feature of the table `features`. */
  supports(feature) {
    assert.ok(Object.hasOwn(features, feature), `unknown feature "${feature}": add it to released_features.mjs`);
    const { option, text = `${option}\0`, plugin } = features[feature];
    if (plugin && !this.has(plugin)) return false;
    return this.#read(plugin ? this.pluginFile(plugin) : this.program).includes(text);
  }

  /** Its SSE_BUILD_ID, such as `sdk22-gcc12-abi1017-c++202002L-libstdc++-cxx11abi1-64`. */
  get buildId() {
    this.#buildId ??= this.#read(this.program)
      .toString('latin1')
      .match(/sdk\d+-[a-z]+\d+-abi[\w+-]+/)?.[0];
    assert.ok(this.#buildId, `${this.program} contains no build id`);
    return this.#buildId;
  }

  get sdkRevision() {
    return Number(this.buildId.match(/\d+/)[0]);
  }

  #read(file) {
    if (!this.#contents.has(file)) this.#contents.set(file, readFileSync(file));
    return this.#contents.get(file);
  }
}
