// The console shows a node's memory usage and limit, and says when the node rejects subscribers because of them.
import assert from 'node:assert/strict';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { ConsolePage } from '../../harness/console.mjs';
import { publish } from '../../harness/http.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';

after(() => browsers.chromium.quit());

scenario(
  'the console shows the memory usage, and warns for as long as the node is full',
  async (stage) => {
    const node = await stage.node({
      console: { enabled: true },
      limits: { memory: '8GiB' },
      channels: [{ match: 'table/*', latest: true }],
    });
    // Values cannot be evicted, so these alone fill the lower limit.
    for (let i = 0; i < 128; i++) await publish(node, `/publish/table/${i}`, { data: 'x'.repeat(512 << 10) });
    const shown = await ConsolePage.open(stage, node, { size: { width: 390, height: 844 } });
    await shown.says('#memory[data-kind=none]', /^[\d.,]+ [MG]iB of 8 GiB · \d+%$/);
    assert.equal(await shown.text('#memory-full'), '');

    await reload(node, (config) => (config.limits.memory = '64MiB'));
    await shown.says('#memory[data-kind=bad]', / of 64 MiB · \d+%$/);
    await shown.says('#memory-full', /close to its memory limit, so it is rejecting new subscribers/);
    await shown.says('#ready', /^ready$/);
    assert.ok(await shown.page.evaluate('document.documentElement.scrollWidth <= innerWidth'));

    await reload(node, (config) => (config.limits.memory = '8GiB'));
    await shown.says('#memory[data-kind=none]', / of 8 GiB/);
    await shown.says('#memory-full', /^$/);
  },
  { seconds: 60 },
);
