// Everything that the default suite checks of the Python SDK, on another version of Python.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe } from 'node:test';
import { binary, root } from '../../../tests/harness/process.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { here } from '../library.mjs';
import { playScenes } from '../scenes.mjs';
import { pythonVersion } from './python_versions.mjs';

/** @param {'oldest' | 'newest'} version */
export function testPython(version) {
  const { name, skip, run } = pythonVersion(version);
  const passesPytest = async (stage) => {
    const args = ['-m', 'pytest', '-q', '-p', 'no:cacheprovider', '-p', 'sse_cluster_server.fixtures'];
    const pytest = run(args, { cwd: join(root, 'clients/python'), env: { SSE_BINARY: binary } });
    stage.defer(() => pytest.signal('SIGKILL'));
    assert.equal((await pytest.exited).code, 0, pytest.output);
  };
  describe(name, { skip }, () => {
    scenario('the tests of clients/python pass', passesPytest, { seconds: 240 });
    for (const mode of ['sync', 'async']) {
      playScenes(`${name}, ${mode}`, (file) => run([join(here, 'job.py'), mode, file]));
    }
  });
}
