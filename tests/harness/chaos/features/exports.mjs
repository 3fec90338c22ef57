// Exports: one that succeeds has all that the storage has kept, and no deleted text. Only a fault may make it fail.
import { Program } from '../../process.mjs';
import { within } from '../../wait.mjs';
import {
  duringFault,
  duringRelayFailure,
  isOldRelease,
  lossesDuring,
  mayBeLost,
  mayInterrupt,
  spansNewEpoch,
} from '../excuses.mjs';
import { now } from '../world.mjs';
import { isDue } from './deletion.mjs';
import { lossesIn, wholeText } from './run_checks.mjs';
/** @import { Timeline, World } from '../world.mjs' */

/**
 * @typedef {object} Export
 * @property {string} node
 * @property {number} began
 * @property {number} ended
 * @property {boolean} afterRecovery
 * @property {number | null} code The exit status, or null if the test stopped waiting.
 * @property {string} errors
 * @property {string[]} records The data of the events of the features `channels` and `deletion`, and `gap` for a gap.
 * @property {Record<string, string>} runTexts By channel.
 * @property {boolean} lacksValues Whether the command demanded `--accept-incomplete-values`.
 *
 * @typedef {{ channel: string, data: string, began: number, ended: number, acknowledged?: boolean }} Write
 * @typedef {{ number: number, began: number, ended: number }} Account
 * @typedef {{ exports: Export[], writes: Write[], deleted: Account[], runs: object[] }} History
 */

const flags = ['--skip-open-runs', '--skip-durable-streams'];
const valuesFlag = '--accept-incomplete-values';
const relevantLine = /^\{"type":"(?:gap"|event","channels":\["(?:news|account)\/).*/gm;

async function runExport(node, ...moreFlags) {
  const program = new Program(['export', '-', node.url, ...flags, ...moreFlags]);
  await within('the export ends', program.exited, 10_000).catch(() => program.signal('SIGKILL'));
  const { code } = await program.exited;
  if (program.findings) throw new Error(program.findings);
  return { code, errors: program.stderr, text: code === 0 ? program.stdout : '' };
}

function runTextsIn(text) {
  const texts = {};
  for (const line of text.match(/^\{"type":"(?:run-chunk|event)","channels":\["run\/.*/gm) ?? []) {
    const { channels, data = '' } = JSON.parse(line);
    texts[channels[0]] = (texts[channels[0]] ?? '') + data;
  }
  return texts;
}

/** @type {(world: World, history: History, number: number) => Promise<void>} */
async function exportOnce(world, history, number) {
  const nodes = world.nodes.filter(({ name }) => !isOldRelease(world.timeline, name, now()));
  if (nodes.length === 0) return;
  const node = nodes[number % nodes.length];
  const attempt = { node: node.name, began: now(), afterRecovery: !world.running };
  const first = await runExport(node);
  const lacksValues = first.code !== 0 && first.errors.includes(valuesFlag);
  const { code, errors, text } = lacksValues ? await runExport(node, valuesFlag) : first;
  const records = (text.match(relevantLine) ?? []).map((line) => JSON.parse(line).data ?? 'gap');
  history.exports.push({ ...attempt, ended: now(), code, errors, lacksValues, records, runTexts: runTextsIn(text) });
}

/**
 * Returns the first write that was acknowledged before the export began, and that is missing without an explanation.
 * @type {(file: Export, writes: Write[], timeline: Timeline) => Write | undefined}
 */
function firstHole({ began, ended, records }, writes, timeline) {
  const indexes = new Map(records.map((data, index) => [data, index]));
  /** @type {Map<string, { write: Write, index: number }>} */
  const previous = new Map();
  const isRelay = timeline.transport === 'relay';
  return writes.find((write) => {
    if (!write.acknowledged || write.ended >= began || mayBeLost(timeline, write)) return false;
    const index = indexes.get(write.data);
    if (index !== undefined) previous.set(write.channel, { write, index });
    const earlier = previous.get(write.channel);
    if (index !== undefined || (timeline.evicts && !earlier)) return false;
    // A relay node evicts in the order of arrival, and a fault can delay an earlier write until after this one.
    if (isRelay && timeline.evicts && duringFault(timeline, earlier.write) && duringFault(timeline, write))
      return false;
    const mayBeGone = timeline.evicts || spansNewEpoch(timeline, { began: write.began, ended });
    return !mayBeGone || !records.includes('gap', earlier?.index);
  });
}

/**
 * Whether a node can have evidence of missing values. That lasts, because the workload does not repair them.
 * @type {(file: Export, timeline: Timeline) => boolean}
 */
function mayLackValues({ ended }, timeline) {
  const past = { began: 0, ended };
  return (
    lossesDuring(timeline, past).some((loss) => mayInterrupt(timeline, loss)) ||
    duringFault(timeline, past, ({ kind }) => timeline.evicts || kind === 'deleteSavedValues') ||
    duringRelayFailure(timeline, past)
  );
}

/** An export has the text of each completed run. It may skip only runs that a loss can have interrupted. */
function* checkRuns(name, file, runs, timeline) {
  if (timeline.transport === 'relay' || timeline.evicts || spansNewEpoch(timeline, { began: 0 })) return;
  let maxSkipped = 0;
  for (const run of runs) {
    const { channel, kind, writer, laterReaders } = run;
    const losses = lossesIn(run, timeline);
    const isWhole = Object.values(laterReaders).some(({ outcome, gaps }) => outcome && gaps === 0);
    const isVerified = isWhole || (writer.acknowledged && kind !== 'posted');
    if (losses.some((loss) => mayInterrupt(timeline, loss) || !isVerified)) maxSkipped += 1;
    else if (writer.acknowledged && writer.ended < file.began && file.runTexts[channel] !== wholeText) {
      yield ['run damaged', `${name} has "${file.runTexts[channel] ?? ''}" for ${channel}`];
    }
  }
  const skipped = Number(file.errors.match(/skipped (\d+) finished runs? of which/)?.[1] ?? 0);
  if (skipped > maxSkipped) yield ['runs skipped', `${name} skipped ${skipped} runs, expected at most ${maxSkipped}`];
}

export const exportFiles = {
  name: 'exports',

  /** @param {World} world */
  async start(world) {
    const { channels, deletion, runs } = world.histories;
    const history = { exports: [], writes: channels.writes, deleted: deletion.deleted, runs: runs.runs };
    world.every(6000, (/** @type {number} */ number) => exportOnce(world, history, number), 1);
    return history;
  },

  /** @type {(world: World, history: History) => Promise<void>} */
  async observe(world, history) {
    const hasFinal = history.exports.some(({ afterRecovery }) => afterRecovery);
    if (hasFinal && [...exportFiles.check(history, world.timeline)].length === 0) return;
    history.exports = history.exports.filter(({ afterRecovery }) => !afterRecovery);
    await exportOnce(world, history, history.writes.length);
  },

  /** @type {(history: History, timeline: Timeline) => Generator<[string, string]>} */
  *check({ exports, writes, deleted, runs }, timeline) {
    for (const file of exports) {
      const name = `the export from ${file.node} at ${file.began}`;
      if (file.errors.includes('the download is invalid')) yield ['invalid', `${name}: ${file.errors}`];
      if (file.afterRecovery && file.code !== 0) yield ['failed after the recovery', `${name}: ${file.errors}`];
      else if (file.code && !duringFault(timeline, file)) yield ['failed without a fault', `${name}: ${file.errors}`];
      if (file.lacksValues && !mayLackValues(file, timeline))
        yield ['needless refusal', `${name} needed ${valuesFlag}`];
      // During a fault, a relay node may lack what other nodes have acknowledged.
      if (file.code !== 0 || (timeline.transport === 'relay' && !file.afterRecovery)) continue;
      const hole = firstHole(file, writes, timeline);
      if (hole) yield ['hole', `${name} lacks "${hole.data}"`];
      yield* checkRuns(name, file, runs, timeline);
      const due = deleted.filter((account) => account.ended < file.began && isDue(timeline, account));
      const forbidden = due.flatMap(({ number }) => [`single ${number}`, `several ${number}`]);
      const found = forbidden.find((data) => file.records.includes(data));
      if (found) yield ['deleted event exported', `${name} has "${found}"`];
    }
  },
};
