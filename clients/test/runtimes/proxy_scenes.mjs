// What a proxy can break without any fault: it may hold back requests and responses, and limit their size.
// The scenarios have the form of those in ../scenes.mjs.
import assert from 'node:assert/strict';
import { publishAll } from '../../../tests/harness/http.mjs';
import { readAll, runStateOf, shown, stop } from '../../../tests/harness/runs.mjs';
import { until } from '../../../tests/harness/wait.mjs';
import { Counting } from '../library.mjs';

const writerTimeout = 120;

/** Starts a run whose source continues until the test ends it, and waits until the node has stored a part of it. */
async function startRun(stage, library, node) {
  const source = new Counting();
  stage.defer(() => (source.isOver = true));
  const job = await library([node], 'write', ['c'], { source, writerTimeout });
  await until('chunks arrive before the source ends', async () => (await runStateOf(node, 'c')).bytes > 20, 30_000);
  return { source, job };
}

export const proxyScenes = {
  async 'a run streams, and arrives complete'(stage, library) {
    const node = await stage.node();
    const { source, job } = await startRun(stage, library, node);
    source.isOver = true;
    await job.result();
    assert.equal(shown(await readAll(stage, node, '/subscribe/c')).join(''), `${source.text}[done]`);
  },

  async 'a run of 3 MB from a fast source arrives complete'(stage, library) {
    const node = await stage.node();
    const source = Array.from({ length: 30 }, (_, n) => `${n} `.padEnd(100_000, 'x'));
    await (await library([node], 'write', ['c'], { source, writerTimeout })).result();
    const { state, bytes } = await runStateOf(node, 'c');
    assert.deepEqual({ state, bytes }, { state: 'done', bytes: 3_000_000 });
  },

  async 'a stop reaches the writer'(stage, library) {
    const node = await stage.node();
    const { job } = await startRun(stage, library, node);
    await stop(node, 'c');
    await job.failure('Stopped');
  },

  async 'a subscriber receives published events while its stream is open'(stage, library) {
    const node = await stage.node();
    await publishAll(node, '/publish/c', [1]);
    const job = await library([node], 'subscribe', ['c'], { lastEventId: 'earliest' });
    await until('the first event arrives', () => job.said('event').length === 1, 30_000);
    await (await library([node], 'publish', ['c', 2])).result();
    await until('the second event arrives', () => job.said('event').at(-1).data === '2', 30_000);
  },
};
