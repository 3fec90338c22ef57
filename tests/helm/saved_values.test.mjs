// Value files as editors and shells of Windows save them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'node:test';
import { ways } from '../harness/saved.mjs';
import { ready, render, withFolder } from './chart.mjs';

for (const [way, save] of Object.entries(ways)) {
  test(`each sample values file renders the same objects ${way}`, () =>
    withFolder((folder) => {
      const file = join(folder, 'values.yaml');
      for (const path of ready) {
        writeFileSync(file, save(readFileSync(path, 'utf8')));
        assert.deepEqual(render(file), render(path), basename(path));
      }
    }));
}
