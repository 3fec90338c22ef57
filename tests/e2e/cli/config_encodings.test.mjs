// Configuration files in the encodings that Windows editors and shells produce.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { run } from '../../harness/process.mjs';
import { mark, ways } from '../../harness/saved.mjs';

const samples = new URL('../../../config/', import.meta.url);
/** What `check` says of a file, and its exit status; without its folder. */
async function checked(content) {
  const folder = mkdtempSync(join(tmpdir(), 'sse-saved-'));
  try {
    const file = join(folder, 'config.json');
    writeFileSync(file, content);
    writeFileSync(join(folder, 'jwt.secret'), Buffer.from(`${mark}${'s'.repeat(64)}\r\n`, 'utf16le'));
    const { code, output } = await run(['check', '--config', file]);
    const times = /^\d{4}-\d\d-\d\dT\S+ /gm;
    return { code, output: output.replaceAll(folder, '').replace(times, '') };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

for (const [way, save] of Object.entries(ways)) {
  test(`each sample configuration is the same ${way}`, async () => {
    const files = readdirSync(samples).filter((name) => name.endsWith('.json'));
    assert.ok(files.length > 5);
    for (const name of files) {
      const text = readFileSync(new URL(name, samples), 'utf8');
      assert.deepEqual(await checked(save(text)), await checked(text), name);
    }
  });
}

test('a file in a legacy encoding is rejected with a remedy', async () => {
  const { code, output } = await checked(Buffer.from('{"node": {"name": "M\xfcller"}}', 'latin1'));
  assert.equal(code, 78);
  assert.match(output, /save the file as UTF-8/);
});
