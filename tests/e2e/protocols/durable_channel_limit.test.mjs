// Durable Streams at `limits.channels`, where a node can evict a stream while an append to it is in flight.
import assert from 'node:assert/strict';
import { range } from '../../harness/disk.mjs';
import { ask, contentOf, everywhere, expect } from '../../harness/durable.mjs';
import { call, ndjson } from '../../harness/http.mjs';

const channelLimit = 20;
const rounds = 30;

everywhere(
  'an append is stored once, even if its stream is evicted before the response',
  async (_stage, [node]) => {
    const streams = range(1, 8).map((i) => ({ name: `story/${i}`, acknowledged: '' }));
    for (const { name } of streams) await expect(201, node, 'PUT', name, '');

    const append = async (stream, text) => {
      const { status, body } = await ask(node, 'POST', stream.name, text);
      if (status === 204) stream.acknowledged += text;
      // The node may give up before it stores anything, if the stream is evicted after each recovery.
      else assert.match(body, /the change failed repeatedly/);
    };
    const lines = range(1, 10 * channelLimit).map((i) => JSON.stringify({ channel: `flood/${i}`, text: 'x' }));
    const flood = () => call(node, 'POST', '/publish', { body: lines.join('\n'), headers: ndjson });
    for (const round of range(1, rounds)) {
      // Reading loads the streams into memory, so that their appends reach the log just before the flood.
      await Promise.all(streams.map(({ name }) => expect(200, node, 'HEAD', name)));
      await Promise.all([...streams.map((stream) => append(stream, `${round},`)), flood()]);
    }

    for (const { name, acknowledged } of streams) {
      assert.notEqual(acknowledged, '');
      assert.equal(await contentOf(node, name), acknowledged, name);
    }
  },
  { config: { limits: { channels: channelLimit } }, where: { persistent: true } },
);
