// Durable Streams at `limits.channels`, where a node can evict a stream while an append to it is in flight.
import assert from 'node:assert/strict';
import { range } from '../../harness/disk.mjs';
import { ask, contentOf, everywhere, expect, logs } from '../../harness/durable.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { pause } from '../../harness/wait.mjs';

const channelLimit = 20;
const appendsPerStream = 60;

everywhere('an append is stored once, even if its stream is evicted before the response', async (_stage, [node]) => {
  const names = range(1, 8).map((i) => `story/${i}`);
  for (const name of names) await expect(201, node, 'PUT', name, '');

  const append = async (name) => {
    const acknowledged = [];
    for (const i of range(1, appendsPerStream)) {
      const { status, body } = await ask(node, 'POST', name, `${i},`);
      if (status === 204) acknowledged.push(`${i},`);
      // The node may give up before it stores anything, if the stream is evicted after each recovery.
      else assert.match(body, /the change failed repeatedly/);
    }
    return acknowledged.join('');
  };
  let isAppending = true;
  const flood = async () => {
    const lines = range(1, 10 * channelLimit).map((i) => JSON.stringify({ channel: `flood/${i}`, text: 'x' }));
    const body = lines.join('\n');
    for (; isAppending; await pause(5)) await call(node, 'POST', '/publish', { body, headers: ndjson });
  };
  const appends = Promise.all(names.map(append)).finally(() => (isAppending = false));
  const [expected] = await Promise.all([appends, flood()]);

  assert.equal(expected.filter((content) => content !== '').length, 8);
  for (const [i, name] of names.entries()) assert.equal(await contentOf(node, name), expected[i], name);
}, { config: { limits: { channels: channelLimit } }, only: logs, seconds: 120 });
