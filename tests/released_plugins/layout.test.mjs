// Compares the layout of today's SDK with the headers of each release. Unlike the snapshot in tests/repository, this
// also freezes what a release has added without anybody recording it.
import assert from 'node:assert/strict';
import { released, releases } from '../harness/released.mjs';
import { changesBetween, layoutOf, readSnapshot, sdk } from '../repository/sdk_layout.mjs';

const { minimumRevision } = readSnapshot();
const only = (release) => release.sdkRevision >= minimumRevision;
let today;

// After the minimum has been raised, no release has to be compatible until the next one.
if (releases.some(only)) {
  released(
    "today's SDK keeps the layout that its binary-compatible plugins use",
    async (_, release) => {
      today ??= layoutOf(sdk);
      const layouts = await Promise.all([layoutOf(release.sources('core/sdk')), today]);
      const forbidden = changesBetween(...layouts).filter(({ optIn }) => !optIn);
      assert.ok(forbidden.length === 0, `\n${forbidden.map(({ text }) => text).join('\n')}`);
    },
    { only, seconds: 120 },
  );
}
