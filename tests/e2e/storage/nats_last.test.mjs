// JetStream cannot read backwards, so `last=N` searches the stream in ranges.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { numbers } from '../../harness/disk.mjs';
import { call } from '../../harness/http.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { scenario } from '../../harness/stage.mjs';
import { transports, withPacks } from '../../harness/transports.mjs';

const inRoom = (from, to) => numbers(from, to).map((text) => ({ channel: 'room', text }));
const otherEvents = Array(500).fill({ channel: 'other', text: 'x' });

for (const transport of [transports.nats, withPacks(transports.nats)]) {
  scenario(
    `${transport.name}: last=N finds events that many events of other channels have followed`,
    async (stage) => {
      const [node] = (await startCluster(stage, transport, { size: 1, config: { history: { max_events: 2 } } })).nodes;
      await publishLines(node, inRoom(1, 8));
      for (let i = 0; i < 21; i += 1) await publishLines(node, otherEvents);
      await publishLines(node, inRoom(9, 10));
      const last = async (count) =>
        (await call(node, 'GET', `/events?channel=room&last=${count}`)).json().events.map(({ data }) => data);
      assert.deepEqual(await last(5), numbers(6, 10));
      assert.deepEqual(await last(50), numbers(1, 10));
    },
    { seconds: 60, skip: transport.skip },
  );

  scenario(
    `${transport.name}: last=N finds the newest events of a long history that lies far back in the stream`,
    async (stage) => {
      const [node] = (await startCluster(stage, transport, { size: 1, config: { history: { max_events: 2 } } })).nodes;
      for (let count = 0; count < 12_000; count += 500) await publishLines(node, inRoom(count + 1, count + 500));
      for (let i = 0; i < 32; i += 1) await publishLines(node, otherEvents);
      await publishLines(node, inRoom(12_001, 12_001));
      for (const count of [5, 700]) {
        const reader = await stage.subscribe(node, `/subscribe/room?last=${count}`);
        assert.equal((await reader.next(20_000)).data, String(12_002 - count));
      }
    },
    { seconds: 90, skip: transport.skip },
  );
}
