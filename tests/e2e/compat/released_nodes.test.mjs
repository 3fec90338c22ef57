// Today's server SDKs against released nodes. released_clients.test.mjs tests the opposite direction.
// `write` needs a newer node, and clients/test/write_scenes.mjs checks that it says so.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { here, libraryOf, python } from '../../../clients/test/library.mjs';
import { Program } from '../../harness/process.mjs';
import { released } from '../../harness/released.mjs';
import { Put, has } from '../../harness/runs.mjs';
import { latest } from '../../harness/values.mjs';

const sdks = {
  JavaScript: (file) => new Program([`${here}/main.mjs`, file], { program: process.execPath }),
  'Python, sync': (file) => python([`${here}/job.py`, 'sync', file]),
  'Python, async': (file) => python([`${here}/job.py`, 'async', file]),
};

const options = { only: (release) => release.supports('values'), seconds: 90 };

async function useAllExceptWrite(stage, node, library) {
  const call = async (...args) => (await library([node], ...args)).result();
  await call('publish', ['s/1', 1]);
  await call('publishMany', [[2, 3].map((data) => ({ channel: `s/${data}`, data }))]);
  await call('remove', ['s/2']);
  assert.deepEqual(await call('values', ['s/*'], { match: true }), { 's/1': '1', 's/3': '3' });

  new Put(stage, node, '/publish/run?writer_timeout=5m').write('chunk');
  await has(node, 'run', 5);
  assert.equal(await call('stop', ['run']), true);
  assert.equal(await call('stop', ['no-run']), false);
  const reader = await library([node], 'subscribe', ['run']);
  await reader.result();
  assert.deepEqual(
    reader.said('event').map(({ data, ended }) => ended ?? data),
    ['chunk', 'stopped'],
  );
}

describe('server SDKs', { concurrency: 3 }, () => {
  for (const [name, start] of Object.entries(sdks)) {
    released(
      `${name}: every call except write works`,
      async (stage, release) => {
        await useAllExceptWrite(stage, await stage.node(latest, release.options), libraryOf(stage, start));
      },
      options,
    );
  }
});
