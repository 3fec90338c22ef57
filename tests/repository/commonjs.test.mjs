// The CommonJS copy of the npm package is generated from its sources.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import test from 'node:test';
import { root } from './sources.mjs';

test('the committed CommonJS copy is current', () => {
  const args = [join(root, 'scripts/generate/commonjs.mjs'), '--check'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
});
