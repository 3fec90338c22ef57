// A node is cut off from the event log until the log has evicted a whole run. It then knows only the previous run.
import assert from 'node:assert/strict';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { call } from '../../harness/http.mjs';
import { isIn, put, readAll, shown } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

const path = '/subscribe/run';
const lastIdOf = (reader) => reader.blocks.findLast(({ id }) => id).id;

for (const transport of selectTransports({ hasServer: true })) {
  const play = async (stage) => {
    const { nodes, proxy, storage } = await startWithCutOff(stage, transport, { retain: '16MiB' });
    const [current, behind] = nodes;
    const bystander = await stage.subscribe(behind, '/subscribe/news');
    await put(current, '/publish/run', 'previous');
    await isIn(behind, 'run', 'done');
    const afterPrevious = lastIdOf(await readAll(stage, behind, path));

    proxy.cut();
    await put(current, '/publish/run?new=true&end=false', 'first');
    const reader = await stage.subscribe(current, path);
    await reader.take(1);
    reader.close();
    await put(current, '/publish/run', 'second');
    for (let i = 0; i < 130; i += 1) {
      assert.equal((await call(current, 'POST', '/publish/busy', { body: 'x'.repeat(200_000) })).status, 200);
    }
    await storage.evictedTo?.('16MiB');
    proxy.restore();
    await until('the gap for all channels', () => hasGap(bystander), 30_000);

    const resume = (lastEventId) => readAll(stage, behind, path, { lastEventId });
    const resumed = await resume(lastIdOf(reader));
    assert.deepEqual([resumed.status, shown(resumed)], [200, ['gap']]);
    assert.equal((await resume(lastIdOf(resumed))).status, 204, 'the client stops after the gap');
    assert.equal((await resume(afterPrevious)).status, 204, 'the reader of the previous run has missed nothing');
  };
  const name = `${transport.name}: a reader receives a gap at a node that has missed its whole run`;
  scenario(name, play, { seconds: 90, skip: transport.skip });
}
