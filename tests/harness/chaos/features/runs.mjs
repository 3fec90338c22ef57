// Runs: a reader receives the whole text or a gap, every run ends, and an accepted stop ends its run.
import { subscribe } from '../../../../clients/js/src/index.mjs';
import { Client } from '../../../../clients/js/src/server/index.mjs';
import { requestTo, text } from '../../http.mjs';
import { parseBlock } from '../../stream.mjs';
import { pause } from '../../wait.mjs';
import { JavaScriptSdk, PythonSdk } from '../clients.mjs';
import { duringFault, isReleased, mayBeLost, mayBeLostSilently } from '../excuses.mjs';
import { now, recorded, request } from '../world.mjs';

const chunksPerRun = 8;
/** A run that is to be stopped never ends by itself, so its check does not depend on timing. */
const endless = 1_000_000;

function read(world, run, number) {
  const reader = Object.assign(run.reader, { began: now(), gapOffsets: [] });
  const record = ({ event, data, ended }) => {
    if (ended) {
      Object.assign(reader, { outcome: ended, ended: now() });
    } else if (event === 'gap') {
      reader.gaps += 1;
      reader.gapOffsets.push(reader.text.length);
    } else if (event === 'message') {
      reader.text += data;
    }
  };
  if (world.random() < 0.5) {
    const node = world.pick(world.nodes);
    reader.client = `browser client on ${node.name}`;
    const page = subscribe(run.channel, { node: node.url });
    page.onmessage = page.ongap = page.onend = ({ type, data, reason }) => record({ event: type, data, ended: reason });
    return;
  }
  const sdk = new (world.pick([JavaScriptSdk, PythonSdk]))(world, number + 2);
  reader.client = `${sdk.name} SDK`;
  // The subscription ends without an event if the node responds with 204, and throws if it cannot connect at first.
  const finish = () => reader.outcome ?? record({ ended: 'unknown' });
  const start = () => sdk.subscribe(run.channel, {}, record).then(finish, () => pause(1000).then(start));
  start();
}

/** Reads a finished run from its beginning. The result is empty if the stream does not end, as after a restore. */
async function readAgain(node, run) {
  const { body } = await request(node, 'GET', `/subscribe/${run.channel}`, { timeout: 2000 });
  const blocks = body.split('\n\n').map(parseBlock);
  const chunks = blocks.filter(({ event, data }) => event === undefined && data !== undefined);
  run.laterReader = {
    text: chunks.map(({ data }) => data).join(''),
    gaps: blocks.filter(({ event }) => event === 'gap').length,
    outcome: body.match(/^: ended (\w+)$/m)?.[1],
  };
}

function write(world, run, number, count) {
  const sdk = new (world.pick([JavaScriptSdk, PythonSdk]))(world, number + 1);
  const options = { run: 'chaos', count, intervalMs: count === endless ? 1000 : 250, writerTimeout: 6 };
  run.writer.sdk = sdk.name;
  return recorded(run.writer, () => sdk.write(run.channel, options));
}

/** Tries one node after the other, so that the history can say which node holds a pending stop. */
async function stop(world, run, number) {
  for (let index = number; !run.stop?.acknowledged; index += 1) {
    if (run.stop) await pause(1000);
    const attempt = { node: world.node(index).name };
    const fetchAndRecord = async (...args) => {
      const response = await fetch(...args);
      attempt.status = response.status;
      return response;
    };
    const client = new Client(world.node(index).url, { patience: 0, fetch: fetchAndRecord });
    run.stop = await recorded(attempt, () => client.stop(run.channel, { run: 'chaos' }));
  }
}

const kinds = {
  complete: (world, run, number) => write(world, run, number, chunksPerRun),

  async stopped(world, run, number) {
    write(world, run, number, endless);
    await pause(1500);
    await stop(world, run, number);
  },

  async stoppedEarly(world, run, number) {
    await stop(world, run, number);
    await pause(1500);
    write(world, run, number, endless);
  },

  /** The writer disappears in the middle of its request. */
  async abandoned(world, run, number) {
    const path = `/publish/${run.channel}?writer_timeout=2s`;
    const put = requestTo(world.node(number), { method: 'PUT', path, headers: text, agent: false });
    put.on('error', () => {}).write('0,1,');
    run.writer.began = now();
    await pause(1000);
    put.destroy();
    Object.assign(run.writer, { ended: now(), error: 'abandoned' });
  },
};

function play(world, history, kind) {
  const number = history.runs.length;
  const run = { channel: `run/${number}`, kind, began: now(), writer: {}, reader: { text: '', gaps: 0 } };
  history.runs.push(run);
  pause(world.random() * 1500).then(() => read(world, run, number));
  return kinds[kind](world, run, number);
}

/** docs/runs.md, "End a run": a node keeps a pending stop (202) for 30 seconds, and forgets it when it exits. */
function mayForgetStop({ stop: { status, node, began } }, timeline) {
  if (status !== 202) return false;
  const expiry = { began: began + 25_000, ended: began + 25_000 };
  const delaysRun = (fault) => fault.from < began + 10_000;
  return (
    timeline.exits.some((exit) => exit.node === node && exit.at >= began && exit.at <= began + 30_000) ||
    duringFault(timeline, expiry, delaysRun) ||
    // The released node tries only once to end the run.
    (isReleased(timeline, node, began) && duringFault(timeline, { began, ended: began + 10_000 }))
  );
}

/** docs/cluster.md, "Late history": a relay node that started without its peers sends a gap for their events. */
function mayHaveLateHistory({ began }, { transport, exits }) {
  return transport === 'relay' && exits.some(({ at }) => Math.abs(at - began) < 60_000);
}

const chunksOf = (reader) => reader.text.split(',').slice(0, -1);

function isDamaged(chunks, outcome) {
  return (outcome === 'done' && chunks.length !== chunksPerRun) || chunks.some((chunk, i) => chunk !== String(i));
}

function* checkText({ channel, began, writer, reader }, timeline) {
  // docs/guarantees.md, "Runs": after a crash or partition, the relay can repeat bytes and report `lost` wrongly.
  const isWeak = timeline.transport === 'relay' && duringFault(timeline, { began, ended: reader.ended });
  const chunks = isWeak ? [...new Set(chunksOf(reader))] : chunksOf(reader);
  if (isDamaged(chunks, reader.outcome)) yield ['damaged', `${channel} is "${reader.text}"`];
  const isStored = writer.acknowledged && !mayBeLost(timeline, writer);
  if (isStored && ['lost', 'stopped'].includes(reader.outcome) && !isWeak) {
    yield ['wrong outcome', `${channel} was completed, but its reader received ${reader.outcome}`];
  }
}

/** A gap excuses only a jump at its own place. The relay's runs are weaker, and so are the released node's. */
function* checkTextAroundGaps({ channel, reader }, timeline) {
  if (timeline.transport === 'relay' || timeline.released) return;
  const { text, gapOffsets, outcome } = reader;
  const sections = [0, ...gapOffsets].map((from, i) => chunksOf({ text: text.slice(from, gapOffsets[i]) }).map(Number));
  const isInOrder = (chunks, section) => chunks.every((chunk, i) => chunk === (section === 0 ? 0 : chunks[0]) + i);
  const lastChunk = sections.at(-1).at(-1);
  const lacksEnd = outcome === 'done' && lastChunk !== undefined && lastChunk !== chunksPerRun - 1;
  if (sections.every(isInOrder) && !lacksEnd) return;
  yield ['damaged near a gap', `${channel} has "${sections.join(' gap ')}"`];
}

/** An SDK resends what an event log has lost, so no fault excuses a damaged run without a gap. */
function* checkLaterReader({ channel, laterReader: reader }) {
  if (reader?.gaps !== 0 || !isDamaged(chunksOf(reader), reader.outcome)) return;
  yield ['stored damaged', `a later reader of ${channel} received "${reader.text}"`];
}

function* checkRun(run, timeline) {
  const { channel, began, writer, reader, stop: stopRequest } = run;
  const lifetime = { began, ended: writer.ended && Math.max(writer.ended, reader.ended ?? writer.ended) };
  const checkChunks = reader.gaps === 0 ? checkText : checkTextAroundGaps;
  if (!mayBeLostSilently(timeline, lifetime)) yield* checkChunks(run, timeline);
  if (mayBeLost(timeline, lifetime)) return;
  if (!writer.ended && [200, 202].includes(stopRequest?.status) && !mayForgetStop(run, timeline)) {
    yield ['stop ignored', `${channel} continues, although ${stopRequest.node} returned ${stopRequest.status}`];
  }
  // An evicted run leaves no trace for a reader that comes later.
  const isKnown = timeline.evicts ? reader.text !== '' && reader.gaps === 0 : reader.text !== '' || writer.acknowledged;
  if (!writer.ended || !isKnown || reader.outcome || (reader.gaps > 0 && mayHaveLateHistory(run, timeline))) return;
  yield ['no end', `the reader of ${channel} (${reader.client}) is still waiting`];
}

/** The other checks accept a write that fails, so they would all pass if an SDK could write nothing. */
function* checkWriters(history, timeline) {
  // `write` needs an upgraded node.
  if (timeline.released) return;
  const undisturbed = history.runs
    .filter(({ kind, writer }) => kind === 'complete' && writer.ended && !duringFault(timeline, writer))
    .map(({ writer }) => writer);
  for (const sdk of new Set(undisturbed.map((writer) => writer.sdk))) {
    const writers = undisturbed.filter((writer) => writer.sdk === sdk);
    if (writers.length < 2 || writers.some(({ acknowledged }) => acknowledged)) continue;
    yield ['cannot write', `all runs of the ${sdk} SDK failed without a fault: ${writers[0].error}`];
  }
}

export const runs = {
  name: 'runs',

  async start(world) {
    const history = { runs: [] };
    const { runKinds = ['complete', ...Object.keys(kinds)], runIntervalMs = 1800 } = world.plan;
    world.every(runIntervalMs, () => play(world, history, world.pick(runKinds)));
    return history;
  },

  async observe(world, history) {
    // The relay's runs are weaker, and the released node can continue a run past chunks that the log has lost.
    if (world.transport === 'relay' || world.timeline.released) return;
    const unread = history.runs.filter((run) => run.kind === 'complete' && run.writer.ended && !run.laterReader);
    await Promise.all(unread.map((run, i) => readAgain(world.node(i), run)));
  },

  *check(history, timeline) {
    for (const run of history.runs) yield* [...checkRun(run, timeline), ...checkLaterReader(run)];
    yield* checkWriters(history, timeline);
  },
};
