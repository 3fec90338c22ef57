// An export that retention overtakes can be imported, and nothing partial looks complete afterwards.
import assert from 'node:assert/strict';
import { startCluster } from '../../harness/cluster.mjs';
import { exported, pausedExport, recordsOf } from '../../harness/exports.mjs';
import { call, ndjson } from '../../harness/http.mjs';
import { saved } from '../../harness/import.mjs';
import { publishLines } from '../../harness/redis_batches.mjs';
import { released } from '../../harness/released.mjs';
import { Put, has, put } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { transports } from '../../harness/transports.mjs';
import { latest, set } from '../../harness/values.mjs';

async function fill(node, megabytes) {
  const lines = Array(10).fill({ channel: 'filler', text: 'x'.repeat(10_000) });
  for (let i = 0; i < 10 * megabytes; i += 1) await publishLines(node, lines);
}

/** Returns the text of an export that has read the first megabyte or two of the log, and then its end. */
async function overtakenExport(stage) {
  const setup = { size: 1, retain: '8MiB', config: latest };
  const [node] = (await startCluster(stage, transports.redisBatches, setup)).nodes;
  const begin = async (channel) => {
    const writer = new Put(stage, node, `/publish/${channel}`, ndjson);
    writer.write('1\n');
    await has(node, channel, 2);
    return writer;
  };
  await set(node, 's/1', 'value');
  await set(node, 'room', 'before');
  await put(node, '/publish/early', '1\n', ndjson);
  const withoutEnd = await begin('without-end');
  const withoutMiddle = await begin('without-middle');
  await fill(node, 3);
  await set(node, 'room', 'evicted');
  await withoutEnd.end('2\n');
  withoutMiddle.write('2\n');
  await has(node, 'without-middle', 4);
  const withoutStart = await begin('without-start');
  await fill(node, 3);
  await withoutMiddle.end('3\n');
  await withoutStart.end('2\n');
  await put(node, '/publish/late', '1\n', ndjson);
  await set(node, 'room', 'after');

  const download = await pausedExport(stage, node);
  await fill(node, 7);
  const { code, stdout, stderr } = await download.finish();
  assert.equal(code, 0, stderr);
  assert.match(stderr, /retention evicted about [1-8]\d% of the history/);
  assert.match(stderr, /skipped 2 finished runs of which storage has evicted or lost a part/);
  assert.match(stderr, /skipped 1 run whose end .*\(without-end\)/);
  assert.equal(recordsOf(stdout).filter(({ type }) => type === 'gap').length, 1);
  return stdout;
}

async function assertImport(stage, processOptions) {
  const file = saved(stage, await overtakenExport(stage));
  const cluster = await startCluster(stage, transports.disk, { size: 0, config: latest });
  const node = await cluster.addNode({ process: { ...processOptions, args: ['--import', file] } });
  const { events } = (await call(node, 'GET', '/events?channel=room&last_event_id=earliest')).json();
  assert.deepEqual(
    events.map(({ event, data }) => (event === 'gap' ? 'gap' : data)),
    ['before', 'gap', 'after'],
  );
  const { records } = await exported(node);
  const runs = records.filter(({ type }) => type.startsWith('run-')).map(({ channels }) => channels[0]);
  assert.deepEqual(runs, ['early', 'early', 'early', 'late', 'late', 'late']);
  assert.deepEqual([records.at(-1).type, records.at(-1).data], ['value', 'value']);
}

const name = 'the import of an overtaken export has a gap, all values, and only whole runs';
scenario(name, (stage) => assertImport(stage, {}), { seconds: 90 });
released(name, (stage, release) => assertImport(stage, release.options), {
  only: (release) => release.supports('export'),
  seconds: 90,
});
