// Exports: one that succeeds has no hole without a gap record, and no deleted text. Only a fault may make it fail.
import { Program } from '../../process.mjs';
import { within } from '../../wait.mjs';
import { duringFault, isOldRelease, mayBeLost } from '../excuses.mjs';
import { now } from '../world.mjs';
import { isDue } from './deletion.mjs';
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
 *
 * @typedef {{ channel: string, data: string, began: number, ended: number, acknowledged?: boolean }} Write
 * @typedef {{ number: number, began: number, ended: number }} Account
 * @typedef {{ exports: Export[], writes: Write[], deleted: Account[] }} History
 */

const flags = ['--skip-open-runs', '--skip-durable-streams', '--accept-incomplete-values'];
const relevantLine = /^\{"type":"(?:gap"|event","channels":\["(?:news|account)\/).*/gm;

/** @type {(world: World, history: History, number: number) => Promise<void>} */
async function exportOnce(world, history, number) {
  const nodes = world.nodes.filter(({ name }) => !isOldRelease(world.timeline, name, now()));
  if (nodes.length === 0) return;
  const node = nodes[number % nodes.length];
  const attempt = { node: node.name, began: now(), afterRecovery: !world.running };
  const program = new Program(['export', '-', node.url, ...flags]);
  await within('the export ends', program.exited, 10_000).catch(() => program.signal('SIGKILL'));
  const { code } = await program.exited;
  if (program.findings) throw new Error(program.findings);
  const lines = code === 0 ? (program.stdout.match(relevantLine) ?? []) : [];
  const records = lines.map((line) => JSON.parse(line).data ?? 'gap');
  history.exports.push({ ...attempt, ended: now(), code, errors: program.stderr, records });
}

/**
 * Returns the first write that was acknowledged before the export began, and that is missing without an explanation.
 * @type {(file: Export, writes: Write[], timeline: Timeline) => Write | undefined}
 */
function firstHole({ began, records }, writes, timeline) {
  const indexes = new Map(records.map((data, index) => [data, index]));
  /** @type {Map<string, { write: Write, index: number }>} */
  const previous = new Map();
  const isRelay = timeline.transport === 'relay';
  const mayLackOldest = timeline.evicts || (isRelay && !timeline.defaults);
  return writes.find((write) => {
    if (!write.acknowledged || write.ended >= began || mayBeLost(timeline, write)) return false;
    const index = indexes.get(write.data);
    if (index !== undefined) previous.set(write.channel, { write, index });
    const earlier = previous.get(write.channel);
    if (index !== undefined || (mayLackOldest && !earlier)) return false;
    // A relay node evicts in the order of arrival, and a fault can delay an earlier write until after this one.
    if (isRelay && !timeline.defaults && duringFault(timeline, earlier.write) && duringFault(timeline, write))
      return false;
    return !records.includes('gap', earlier?.index);
  });
}

export const exportFiles = {
  name: 'exports',

  /** @param {World} world */
  async start(world) {
    const { channels, deletion } = world.histories;
    const history = { exports: [], writes: channels.writes, deleted: deletion.deleted };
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
  *check({ exports, writes, deleted }, timeline) {
    for (const file of exports) {
      const name = `the export from ${file.node} at ${file.began}`;
      if (file.errors.includes('the download is invalid')) yield ['invalid', `${name}: ${file.errors}`];
      if (file.afterRecovery && file.code !== 0) yield ['failed after the recovery', `${name}: ${file.errors}`];
      else if (file.code && !duringFault(timeline, file)) yield ['failed without a fault', `${name}: ${file.errors}`];
      // During a fault, a relay node may lack what other nodes have acknowledged.
      if (file.code !== 0 || (timeline.transport === 'relay' && !file.afterRecovery)) continue;
      const hole = firstHole(file, writes, timeline);
      if (hole) yield ['hole', `${name} lacks "${hole.data}", and has no gap record for it`];
      const due = deleted.filter((account) => account.ended < file.began && isDue(timeline, account));
      const forbidden = due.flatMap(({ number }) => [`single ${number}`, `several ${number}`]);
      const found = forbidden.find((data) => file.records.includes(data));
      if (found) yield ['deleted event exported', `${name} has "${found}"`];
    }
  },
};
