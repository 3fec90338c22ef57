import assert from 'node:assert/strict';
import { scenario } from '../../tests/e2e/support/stage.mjs';
import { here, python, urlOf } from './library.mjs';

scenario(
  'the tests of clients/python pass',
  async (stage) => {
    const env = { SSE_NODE: urlOf(await stage.node()) };
    const pytest = python(['-m', 'pytest', '-q', '-p', 'no:cacheprovider'], { cwd: `${here}/../python`, env });
    stage.defer(() => pytest.signal('SIGKILL'));
    assert.equal((await pytest.exited).code, 0, pytest.output);
  },
  { seconds: 90 },
);
