// The scripts in scripts/tools, which download a tool into the user's cache when it is first needed.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { promisify } from 'node:util';
import { root } from '../harness/process.mjs';

/** The download takes a while, so that the calls overlap. */
const micromamba = `echo download >>"$XDG_CACHE_HOME/downloads"
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" && sleep 0.5 && cd "$2/bin" || exit 1
printf '#!/bin/sh\\necho v22.0.0\\n' | tee node >npm && chmod +x node npm`;

for (const [script, ...words] of [['find-node'], ['find-conda', 'x86_64', 'sysroot=1']]) {
  test(`concurrent calls of ${script} share one download`, async (t) => {
    const cache = mkdtempSync(join(tmpdir(), 'sse-tools-'));
    t.after(() => rmSync(cache, { recursive: true }));
    mkdirSync(join(cache, 'bin'));
    // With a python3 that fails, find-node cannot fall back to PyPI.
    for (const [name, text] of Object.entries({ micromamba, node: 'echo v20.0.0', python3: 'exit 1' }))
      writeFileSync(join(cache, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const env = { PATH: `${cache}/bin:/usr/bin:/bin`, XDG_CACHE_HOME: cache };

    const calls = [1, 2, 3].map(() => promisify(execFile)(join(root, 'scripts/tools', script), words, { env }));
    const folders = new Set((await Promise.all(calls)).map(({ stdout }) => stdout));

    assert.equal(folders.size, 1);
    assert.equal(readFileSync(join(cache, 'downloads'), 'utf8'), 'download\n');
  });
}
