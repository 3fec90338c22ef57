// How fast a ban takes effect, and what a very long deny file costs.
import assert from 'node:assert/strict';
import { truncateSync } from 'node:fs';
import { DenyFile, denyConfig, manyRows, publishStatus, tokenOf } from '../../harness/bans.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { stretched, until } from '../../harness/wait.mjs';

async function durationOf(action) {
  const start = performance.now();
  await action();
  return Math.round(performance.now() - start);
}

scenario('with 100,000 rows, a ban closes a stream within two seconds', async (stage) => {
  const file = new DenyFile(stage);
  const node = await stage.node(denyConfig(file.path));
  const rows = manyRows(100_000);
  for (const user of ['anna', 'bob', 'carl']) {
    const stream = await stage.subscribe(node, '/subscribe/quiet', { headers: bearer(tokenOf(user)) });
    rows.push(user);
    file.write(rows);
    const ms = await durationOf(() => stream.end());
    console.log(`the stream closed after ${ms} ms`);
    assert.ok(ms < stretched(2000), `${ms} ms`);
  }
});

scenario(
  'a node serves requests and reloads while it reads 1,000,000 rows, and rejects a file above the limit',
  async (stage) => {
    const file = new DenyFile(stage);
    const node = await stage.node(denyConfig(file.path));
    const stream = await stage.subscribe(node, '/subscribe/quiet', { headers: bearer(tokenOf('anna')) });
    file.write([...manyRows(999_999), 'anna']);
    let slowest = 0;
    const publish = async () => assert.equal(await publishStatus(node, tokenOf('bob')), 200);
    const ms = await durationOf(async () => {
      while (!stream.ended) slowest = Math.max(slowest, await durationOf(publish));
    });
    const reloadMs = await durationOf(() => reload(node, () => {}));
    console.log(`the stream closed after ${ms} ms; slowest publish ${slowest} ms; reload ${reloadMs} ms`);
    assert.ok(Math.max(slowest, reloadMs) < stretched(500));
    assert.equal(await node.metric('sse_jwt_deny_rows'), 1_000_000);

    truncateSync(file.path, 129 << 20);
    await until('the node warns', () => /jwt-deny-unreadable.*at most 128MiB/.test(node.log), 30000);
    assert.equal(await publishStatus(node, tokenOf('anna')), 401);
  },
  { seconds: 120 },
);
