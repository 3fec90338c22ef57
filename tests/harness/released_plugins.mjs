// Compiles the plugins of releases, taken from git's history, with today's SDK.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { build, ctest } from './examples.mjs';
import { root } from './process.mjs';

/** A variable of CMake in the build under test; empty if it has no value. */
export function cached(name) {
  const value = readFileSync(join(build, 'CMakeCache.txt'), 'utf8').match(new RegExp(`^${name}:\\w+=(.*)$`, 'm'))?.[1];
  return !value || value.endsWith('NOTFOUND') ? '' : value;
}

const commonFlags = ['-std=c++20', '-O0', `-I${join(root, 'core/sdk')}`];

/** Runs the compiler of the build under test in the folder `cwd`, through ccache if the build uses it. */
async function compiler(cwd, args, { useCache = true } = {}) {
  const [program, ...first] = [useCache && cached('SSE_CCACHE'), cached('CMAKE_CXX_COMPILER')].filter(Boolean);
  const env = {
    ...process.env,
    CCACHE_BASEDIR: root,
    CCACHE_NOHASHDIR: 'true',
    CCACHE_COMPILERCHECK: 'content',
    CCACHE_SLOPPINESS: 'pch_defines,time_macros',
  };
  const compiled = promisify(execFile)(program, [...first, ...args], { cwd, env, maxBuffer: 64 << 20 });
  await compiled.catch(({ message }) => assert.fail(message.slice(0, 8000)));
}

let precompiled;

/**
 * Precompiles the SDK headers that every plugin includes anyway, so that no missing include is hidden, and returns the
 * flags that use them. Clang's result would contain absolute paths, which ccache must not share between checkouts.
 */
async function precompileHeaders() {
  if (/clang/.test(cached('CMAKE_CXX_COMPILER'))) return [];
  const folder = join(build, 'released-plugins');
  writeFileSync(join(folder, 'common.h'), '#include "sse/config.h"\n#include "sse/host.h"\n');
  // ccache ignores changed comments, but GCC recognizes a precompiled `#pragma once` header by a checksum of its text.
  // With a cached result, GCC would therefore include such a header twice.
  const args = [...commonFlags, '-x', 'c++-header', '-c', 'common.h', '-o', 'common.h.gch'];
  await compiler(folder, args, { useCache: false });
  return ['-include', '../common.h', '-Winvalid-pch', '-Werror=invalid-pch'];
}

/** The folders under `plugins/` that hold the plugins of a release, such as `auth/jwt` and `example-http`. */
export function pluginFoldersOf(release) {
  const sources = release.sourceFiles('plugins').filter((path) => path.endsWith('.cc'));
  return [...new Set(sources.map((path) => path.match(/^plugins\/(example[^/]*|[^/]+\/[^/]+)\//)[1]))];
}

/**
 * The sources of one plugin. Their folder is named after git's hash of their content, so ccache finds them at the
 * same path in the next run, whichever release they come from.
 */
export class PluginSources {
  static #byHash = new Map();
  #relay;

  static of(release, name) {
    const hash = release.sourceHash(`plugins/${name}`);
    assert.ok(hash, `${release.commit} has no plugins/${name}`);
    if (!this.#byHash.has(hash)) this.#byHash.set(hash, new PluginSources(release, name, hash));
    return this.#byHash.get(hash);
  }

  constructor(release, name, hash) {
    this.folder = join(build, 'released-plugins', hash.slice(0, 12));
    rmSync(this.folder, { recursive: true, force: true });
    mkdirSync(this.folder, { recursive: true });
    this.sources = release.sources(`plugins/${name}`, this.folder);
    if (release.sourceHash('plugins/shared')) release.sources('plugins/shared', this.folder);
    const files = readdirSync(this.sources, { recursive: true }).filter((file) => file.endsWith('.cc'));
    const includes = files.sort().map((file) => `#include "plugins/${name}/${file}"\n`);
    writeFileSync(join(this.folder, 'unity.cc'), includes.join(''));
  }

  /** Compiles all files, including the plugin's own tests, as one unit without generating code. */
  async checkSyntax() {
    if (existsSync(join(this.sources, 'Lua.cmake'))) this.#declareLuaScripts();
    return this.#compile(['-fsyntax-only', ...(await (precompiled ??= precompileHeaders()))]);
  }

  /** Builds transport-relay.so once, and returns its folder. */
  linkRelay() {
    return (this.#relay ??= this.#buildRelay());
  }

  /** Builds and tests the example with its own CMakeLists.txt and the installed SDK. Returns the library's folder. */
  async buildExample() {
    await ctest('example_plugin', { SSE_EXAMPLE: this.sources });
    return join(this.sources, 'work/build/plugins');
  }

  /** CMake generates this header of the Redis plugin. A syntax check needs only the names in it. */
  #declareLuaScripts() {
    const scripts = readdirSync(join(this.sources, 'lua')).filter((file) => file.endsWith('.lua'));
    const constants = scripts.map((file) => `inline constexpr const char* ${basename(file, '.lua')} = "";\n`);
    writeFileSync(join(this.sources, 'embedded_lua.h'), `namespace sse::redis::lua {\n${constants.join('')}}\n`);
  }

  async #buildRelay() {
    // A node loads the library only if both have the same sanitizer.
    const sanitizer = cached('SSE_SANITIZE') ? [`-fsanitize=${cached('SSE_SANITIZE')}`] : [];
    // Authors build with -Werror, so the SDK must not mark what they use as deprecated.
    const flags = ['-fPIC', '-fvisibility=hidden', '-Werror=deprecated-declarations', ...sanitizer];
    await this.#compile([...flags, '-o', 'relay.o']);
    const libraries = [join(build, 'libsse_http_client.a'), '-lcrypto'];
    await compiler(this.folder, ['-shared', ...sanitizer, 'relay.o', ...libraries, '-o', 'transport-relay.so']);
    return this.folder;
  }

  #compile(flags) {
    // Naming the default folder would break the standard library's #include_next.
    const isExtra = (folder) => folder && folder !== '/usr/include';
    const libraries = ['PostgreSQL_INCLUDE_DIR', 'VALIJSON_INCLUDE_DIR'].map(cached).filter(isExtra);
    const paths = ['-Iplugins', ...libraries.flatMap((folder) => ['-isystem', folder])];
    return compiler(this.folder, [...commonFlags, ...paths, ...flags, '-c', 'unity.cc']);
  }
}
