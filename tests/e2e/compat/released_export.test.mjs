// Today's node imports the export file of a release, which is an export of its store disk-index.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { noClock } from '../../harness/clock.mjs';
import { startCluster } from '../../harness/cluster.mjs';
import { exported, recordsOf } from '../../harness/exports.mjs';
import { merge } from '../../harness/node.mjs';
import { run as runCommand } from '../../harness/process.mjs';
import { released, withStoredData } from '../../harness/released.mjs';
import { assertEvents, assertValues, sensors } from '../../harness/released_content.mjs';
import { clockAt } from '../../harness/released_stores.mjs';
import { readAll, shown } from '../../harness/runs.mjs';
import { selectTransports, transports } from '../../harness/transports.mjs';

const options = { only: (release) => release.supports('export'), skip: noClock, seconds: 90 };
const secondsPerDay = 24 * 60 * 60;

/** An import assigns new event IDs, also in place of those that publishers have chosen. */
const withoutId = (block) => block.replace(/^id: .*\n/, '');

/** The events of all channels without current values. An import republishes the values, which adds events there. */
const plainEvents = (records) =>
  records
    .filter(({ type, channels }) => type === 'event' && !channels[0].startsWith('sensors/'))
    .map((record) => ({ ...record, id: undefined }));

/** Starts a node that imports the file `secondsLater` after it was written. Also returns what the file contains. */
async function importExport(stage, release, transport, secondsLater) {
  const data = release.stored();
  const file = join(data, 'export.ndjson');
  const cluster = await startCluster(stage, transport, { size: 0, config: sensors });
  const node = await cluster.addNode({ process: { args: ['--import', file], ...clockAt(file, secondsLater) } });
  const content = JSON.parse(readFileSync(join(data, 'disk-index.json'), 'utf8'));
  return { node, records: recordsOf(readFileSync(file, 'utf8')), ...content };
}

for (const transport of selectTransports()) {
  withStoredData(
    `${transport.name}: today's node imports the events, runs and values`,
    async (stage, release) => {
      const { node, records, events, values, run } = await importExport(stage, release, transport, 0);
      delete events.private; // The node has no Mercure hub, so the restricted event is compared in a new export.
      await assertEvents(stage, node, events, withoutId);
      assert.deepEqual(plainEvents((await exported(node)).records), plainEvents(records));
      await assertValues(stage, node, values);
      assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run-1')), ['"a"', '"b"', '"c"', '[done]']);
      const packed = await readAll(stage, node, '/subscribe/packed');
      assert.deepEqual(
        packed.events.map(({ raw }) => withoutId(raw)),
        run.map(withoutId),
      );
    },
    { ...options, skip: options.skip || transport.skip },
  );
}

withStoredData(
  'an import two days later skips the expired runs, and keeps the rest',
  async (stage, release) => {
    const { node, records, values } = await importExport(stage, release, transports.disk, 2 * secondsPerDay);
    const imported = (await exported(node)).records;
    assert.deepEqual(
      imported.filter(({ type }) => type.startsWith('run-')),
      [],
    );
    assert.deepEqual(plainEvents(imported), plainEvents(records));
    await assertValues(stage, node, values);
  },
  options,
);

released(
  "after a rollback, it imports today's export",
  async (stage, release) => {
    const { node, records, values } = await importExport(stage, release, transports.disk, 0);
    const data = release.stored();
    const file = join(data, 'today.ndjson');
    const { code, output } = await runCommand(['export', file, `http://127.0.0.1:${node.port}`]);
    assert.equal(code, 0, output);

    const cluster = await startCluster(stage, transports.disk, { size: 0, config: sensors });
    const process = merge(release.options, { args: ['--import', file], ...clockAt(join(data, 'export.ndjson'), 60) });
    const older = await cluster.addNode({ process });
    assert.deepEqual(plainEvents((await exported(older)).records), plainEvents(records));
    await assertValues(stage, older, values);
    assert.deepEqual(shown(await readAll(stage, older, '/subscribe/run-1')), ['"a"', '"b"', '"c"', '[done]']);
  },
  options,
);
