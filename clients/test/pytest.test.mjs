import assert from 'node:assert/strict';
import { join } from 'node:path';
import { binary, root } from '../../tests/harness/process.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { python } from './library.mjs';

const env = { SSE_BINARY: binary, PYTHONPATH: join(root, 'packaging/python/src') };
const args = ['-m', 'pytest', '-q', '-p', 'no:cacheprovider', '-p', 'sse_cluster_server.fixtures'];

for (const folder of ['clients/python', 'packaging/python']) {
  scenario(
    `the tests of ${folder} pass`,
    async (stage) => {
      const pytest = python(args, { cwd: join(root, folder), env });
      stage.defer(() => pytest.signal('SIGKILL'));
      assert.equal((await pytest.exited).code, 0, pytest.output);
    },
    { seconds: 240 },
  );
}
