// A user's project with the npm packages installed from their packed files.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { binary, root, run } from '../../../tests/harness/process.mjs';

export class Project {
  /**
   * Creates a folder that is removed with the stage.
   * @param {Record<string, string>} files Texts by path. The default package.json is empty, which means CommonJS.
   * @param {string} [parent]
   */
  constructor(stage, files = {}, parent = tmpdir()) {
    mkdirSync(parent, { recursive: true });
    this.path = mkdtempSync(join(parent, 'sse-project-'));
    stage.defer(() => rmSync(this.path, { recursive: true, force: true }));
    for (const [path, text] of Object.entries({ 'package.json': '{}', ...files })) {
      mkdirSync(dirname(join(this.path, path)), { recursive: true });
      writeFileSync(join(this.path, path), text);
    }
  }

  /** Runs a command in the project, asserts that it succeeds, and returns {stdout, output}. */
  async run([program, ...args], env = {}) {
    const result = await run(args, { program, cwd: this.path, env: { SSE_BINARY: binary, ...env }, deadline: 180_000 });
    assert.equal(result.code, 0, result.output);
    return result;
  }

  /** Packs the package in `folder` of the repository, and returns the path of the file, relative to the project. */
  async pack(folder = '.') {
    const { stdout } = await this.run(['npm', 'pack', '--silent', '--offline', join(root, folder)]);
    return `./${stdout.trim()}`;
  }

  async install(folder = '.') {
    await this.run(['npm', 'install', '--offline', '--no-audit', await this.pack(folder)]);
  }
}
