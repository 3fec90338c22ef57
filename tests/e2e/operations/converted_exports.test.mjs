// Export files that have passed through Windows, an editor or a terminal.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { exported, storages } from '../../harness/exports.mjs';
import { exportText, importInto, prepared, saved } from '../../harness/import.mjs';
import { binary } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';

// Each half is longer than a block of the reader, and the x shifts the second, so a surrogate pair spans two blocks.
const texts = ['Grüße\n世界', `${'😀'.repeat(70_000)}x${'😀'.repeat(70_000)}`];
const original = exportText(texts.map((data) => ({ type: 'event', channels: ['news'], data })));
const crlf = (text) => text.replaceAll('\n', '\r\n');
const utf16 = (text) => Buffer.from(`\uFEFF${text}`, 'utf16le');
const iconv = (args, input) => execFileSync('iconv', args.split(' '), { input, maxBuffer: Infinity });

async function importFile(stage, bytes) {
  const node = await prepared(stage, await storages.disk(stage));
  return { node, ...(await importInto(node, saved(stage, bytes))) };
}

async function assertRestores(stage, bytes) {
  const { node, code, stderr } = await importFile(stage, bytes);
  assert.equal(code, 0, stderr);
  const { records } = await exported(await node.start());
  assert.deepEqual(
    records.filter(({ type }) => type === 'event').map(({ data }) => data),
    texts,
  );
}

for (const [name, bytes] of Object.entries({
  'a byte order mark, CRLF and an empty last line': crlf(`\uFEFF${original}\n`),
  'messages of the command': `--insecure: not verified\n${original.replace('\n', '\nwaiting: busy\nexport: 5%\n')}`,
  'UTF-16 and CRLF': utf16(crlf(original)),
  'big-endian UTF-16 and no final line break': utf16(original.trimEnd()).swap16(),
})) {
  scenario(`an export with ${name} restores the original events`, (stage) => assertRestores(stage, bytes));
}

scenario('an export that PowerShell has garbled is rejected with a command that repairs it', async (stage) => {
  const garbled = utf16(crlf(iconv('-f CP437 -t UTF-8', original).toString()));
  const { code, stderr } = await importFile(stage, garbled);
  assert.equal(code, 78);
  const [, args] = stderr.match(/PowerShell.* run iconv (.*) on it/);
  await assertRestores(stage, iconv(args, garbled));
});

scenario('a converted export that has lost text is rejected with the cause', async (stage) => {
  for (const [bytes, expected] of [
    [crlf(original.replace('ü', '?')), /checksum does not match.*CRLF.*binary mode/],
    [crlf(original.replace(/\{"type":"trailer".*\n/, 'export: found 1 open run\n')), /truncated: expected a trailer/],
    ['export: cannot connect\r\n', /cannot connect/],
    [utf16(original).subarray(0, 5001), /truncated in the middle of this line; nothing was written/],
  ]) {
    const { code, stderr } = await importFile(stage, bytes);
    assert.equal(code, 78);
    assert.match(stderr, expected);
  }
});

scenario('an export through a terminal, as with docker exec -t, restores the original events', async (stage) => {
  const { node } = await importFile(stage, original);
  await node.start();
  const command = `'${binary}' export - http://127.0.0.1:${node.port}`;
  const output = execFileSync('script', ['-qec', command, '/dev/null'], { encoding: 'utf8', maxBuffer: Infinity });
  assert.match(output, /\r\nexport: wrote 2 events/);
  await assertRestores(stage, output);
});
