// Runs: a reader receives the whole text or a gap, every run ends, and an accepted stop ends its run.
import { subscribe } from '../../../../clients/js/src/index.mjs';
import { Client } from '../../../../clients/js/src/server/index.mjs';
import { requestTo, text } from '../../http.mjs';
import { parseBlock } from '../../stream.mjs';
import { pause } from '../../wait.mjs';
import { HttpPublisher, JavaScriptSdk, PythonSdk } from '../clients.mjs';
import { isHang } from '../excuses.mjs';
import { now, recorded, request } from '../world.mjs';
import { checkRuns, chunksPerRun, nodesAgree } from './run_checks.mjs';

/** A run that is to be stopped never ends by itself, so its check does not depend on timing. */
const endless = 1_000_000;
const defaultWriterTimeout = 10;

/** The Python process always knows all nodes. */
const sdksFor = (run) => (run.healthyNodes ? [JavaScriptSdk] : [JavaScriptSdk, PythonSdk]);

function recordGap(reader, data) {
  reader.gaps += 1;
  reader.gapEvents.push({ data, at: now() });
  reader.gapOffsets.push(reader.text.length);
}

function read(world, run, number) {
  const reader = Object.assign(run.reader, { began: now(), gapOffsets: [], gapEvents: [] });
  const record = ({ event, data, ended }) => {
    if (ended) {
      Object.assign(reader, { outcome: ended, ended: now() });
    } else if (event === 'gap') {
      recordGap(reader, data);
    } else if (event === 'message') {
      reader.text += data;
    }
  };
  if (world.random() < 0.5) {
    const node = world.balancer ?? world.pick(world.nodes);
    reader.client = `browser client on ${node.name}`;
    const page = subscribe(run.channel, { node: node.url });
    page.onmessage = page.ongap = page.onend = ({ type, data, reason }) => record({ event: type, data, ended: reason });
    return;
  }
  const sdk = new (world.pick(sdksFor(run)))(world, number + 2);
  reader.client = `${sdk.name} SDK`;
  // The subscription ends without an event if the node responds with 204, and throws if it cannot connect at first.
  const finish = () => reader.outcome ?? record({ ended: 'unknown' });
  const start = () => sdk.subscribe(run.channel, {}, record).then(finish, () => pause(1000).then(start));
  start();
}

/** Reads a finished run from its beginning. The result is empty if the stream does not end, as after a restore. */
async function readAgain(node, run) {
  const { body } = await request(node, 'GET', `/subscribe/${run.channel}`, { timeout: 2000 });
  // Like any client, this one stops reading at the end of the run.
  const blocks = body
    .split(/^: ended /m)[0]
    .split('\n\n')
    .map(parseBlock);
  const reader = { text: '', gaps: 0, gapOffsets: [], gapEvents: [], outcome: body.match(/^: ended (\w+)$/m)?.[1] };
  for (const { event, data = '' } of blocks) {
    if (event === 'gap') recordGap(reader, data);
    else if (event === undefined) reader.text += data;
  }
  run.laterReaders[node.name] = reader;
}

function write(world, run, number, count) {
  const sdk = new (world.pick(sdksFor(run)))(world, number + 1);
  const writerTimeout = world.plan.defaults ? defaultWriterTimeout : 6;
  const options = { run: 'chaos', count, intervalMs: count === endless ? 1000 : 250, writerTimeout };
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

/** Writes a run without an SDK. Each request is awaited, and goes to the next node. */
async function post(world, { channel, writer }, number) {
  const publisher = new HttpPublisher(world, number);
  Object.assign(writer, { sdk: publisher.name, requests: [] });
  async function send(method, query, body = '') {
    const entry = await recorded({}, () => publisher.send(method, `/publish/${channel}${query}`, body));
    writer.requests.push(entry);
    if (entry.error) throw new Error(`${method} ${query}${body}: ${entry.error}`);
    publisher.index += 1;
  }
  await send('PUT', '?end=false');
  for (let i = 0; i < chunksPerRun; i += 1) {
    // The pause lets the reader connect, and faults begin, while the run is open.
    if (i === chunksPerRun / 2) await pause(1500);
    await send('POST', '', `${i},`);
  }
  await send('POST', '?end=true');
}

const kinds = {
  posted: (world, run, number) => recorded(run.writer, () => post(world, run, number)),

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

  async deleted(world, run, number) {
    write(world, run, number, endless);
    // A deletion affects only what its node has received, so wait until that node delivers the first chunk.
    const node = world.node(number);
    await pause(2000);
    const response = await request(node, 'GET', `/events?channel=${run.channel}&last_event_id=earliest`);
    if (response.status === 200 && response.json().events.some(({ data }) => data.startsWith('0,'))) {
      const path = `/channel/${encodeURIComponent(run.channel)}`;
      run.deletion = await recorded({}, () => new HttpPublisher({ endpoint: () => node }, 0).send('DELETE', path));
    }
    if (!run.deletion?.acknowledged) await stop(world, run, number);
  },

  /** The writer disappears in the middle of its request. */
  async abandoned(world, run, number) {
    const path = `/publish/${run.channel}?writer_timeout=2s`;
    const put = requestTo(world.endpoint(number), { method: 'PUT', path, headers: text, agent: false });
    put.on('error', () => {}).write('0,1,');
    run.writer.began = now();
    await pause(1000);
    put.destroy();
    Object.assign(run.writer, { ended: now(), error: 'abandoned' });
  },
};

/** If one of three relay nodes hangs, returns the others, to which a load balancer would send the requests. */
function nodesBesideHungPeer({ transport, nodes, timeline }) {
  if (transport !== 'relay' || timeline.released || nodes.length < 3) return undefined;
  const hang = timeline.faults.findLast((fault) => isHang(fault) && fault.until === undefined);
  return hang && nodes.filter(({ name }) => name !== hang.node);
}

/** Readers pile up during a long outage. A node whose `limits.channels` they exhaust drops events, with a gap. */
function hasRoomForRun({ plan }, history) {
  const readers = history.runs.filter(({ reader }) => !reader.outcome).length;
  return readers < (plan.config?.limits?.channels ?? Infinity) / 2;
}

async function play(world, history, kind) {
  if (!hasRoomForRun(world, history)) return;
  const number = history.runs.length;
  const run = {
    channel: `run/${number}`,
    kind,
    began: now(),
    writer: {},
    reader: { text: '', gaps: 0 },
    laterReaders: {},
  };
  history.runs.push(run);
  const healthy = ['complete', 'posted'].includes(kind) && number % 4 > 0 && nodesBesideHungPeer(world);
  if (healthy) run.healthyNodes = healthy.map(({ name }) => name);
  const cluster = healthy ? world.limitedTo(healthy) : world;
  pause(world.random() * 1500).then(() => read(cluster, run, number));
  return kinds[kind](cluster, run, number);
}

export const runs = {
  name: 'runs',

  async start(world) {
    const history = { runs: [] };
    const { runKinds = ['complete', 'posted', ...Object.keys(kinds)], runIntervalMs = 1200 } = world.plan;
    // The first run ends before any fault could excuse it.
    world.every(runIntervalMs, (number) => play(world, history, number === 0 ? 'posted' : world.pick(runKinds)));
    return history;
  },

  async observe(world, history) {
    const hasLog = world.transport !== 'relay';
    const finished = history.runs.filter(
      ({ kind, writer }) => (hasLog || ['complete', 'posted', 'deleted'].includes(kind)) && writer.ended,
    );
    const reads = finished.flatMap((run) => {
      const isDue = ({ name }) => !run.laterReaders[name]?.outcome || (hasLog && !nodesAgree(run));
      return world.nodes.filter(isDue).map((node) => readAgain(node, run));
    });
    await Promise.all(reads);
  },

  orderedOperations: (history) =>
    history.runs.filter(({ kind, writer }) => kind === 'posted' && writer.acknowledged).map(({ writer }) => writer),

  check: checkRuns,
};
