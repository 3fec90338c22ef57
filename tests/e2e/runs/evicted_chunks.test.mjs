// The event log evicts the chunks of a silent run, and a node restarts. That node reports offset 0, so the writer
// resends its text. Every reader must receive a gap between the two copies.
import assert from 'node:assert/strict';
import { onEachTransport } from '../../harness/cluster.mjs';
import { exported } from '../../harness/exports.mjs';
import { call } from '../../harness/http.mjs';
import { Put, assertRefused, has, isIn, key, put, readAll, shown } from '../../harness/runs.mjs';
import { until } from '../../harness/wait.mjs';

const first = 'Pay 100. ';
const whole = 'Pay 100. Thanks.';
const afterGap = ['gap', whole, '[done]'];
/** A node that has only a later mark of the run also sends a gap before `done` to readers that resume after it. */
const betweenGaps = ['gap', whole, 'gap', '[done]'];
const fullLog = { size: 2, retain: '2MiB', where: { persistent: true } };

const send = (node, query, offset, body) =>
  put(node, `/publish/run?${query}`, body, { ...key(), 'upload-offset': String(offset) });

/** Returns the event's ID. */
async function publishOther(node, body = 'x') {
  const response = await call(node, 'POST', '/publish/other', { body });
  assert.equal(response.status, 200);
  return response.json().id;
}

/** Writes the first chunk, and fills the log until it is evicted. */
async function writeAndEvict(stage, nodes) {
  const [node] = nodes;
  // Without a connected writer, the eviction would end the run.
  new Put(stage, node, '/publish/run?writer_timeout=10m', key()).write(first);
  await has(node, 'run', first.length);
  // A node that falls behind the eviction would send a gap for that reason.
  const follower = await stage.subscribe(nodes.at(-1), '/subscribe/other');
  const isEvicted = async () => {
    for (let i = 0; i < 30; i += 1) {
      await publishOther(node, 'x'.repeat(100_000));
      await follower.next();
    }
    // Eviction can run in the background. Until it has, the export fails because it finds an open run.
    const file = await exported(node).catch(() => undefined);
    return file && !file.text.includes(first);
  };
  await until('the chunk is evicted', isEvicted, 40_000);
  follower.close();
}

/** The changed timeout makes the node store this request, although it has no data. */
async function keepAlive(node) {
  assert.equal((await send(node, 'end=pause&writer_timeout=6m', first.length, '')).status, 200);
}

async function resend(node) {
  assertRefused(await send(node, 'end=true', first.length, 'Thanks.'), 409, 'offset-mismatch');
  assert.equal((await send(node, 'end=true', 0, whole)).status, 200);
}

async function expectShown(reader, expected) {
  await until('the run has ended', () => shown(reader).includes('[done]'));
  assert.deepEqual(shown(reader), expected);
}

/** Checks the readers that return after the run has ended. `lastEventId` is a position during its silence. */
async function expectGapOnResume(stage, node, lastEventId, expected = afterGap) {
  await isIn(node, 'run', 'done');
  assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run', { lastEventId })), expected);
  const sdk = await readAll(stage, node, '/subscribe/run?ending=sdk', { lastEventId });
  assert.match(sdk.events[0].data, /events are missing here/);
  const { events } = (await call(node, 'GET', `/events?channel=run&last_event_id=${lastEventId}`)).json();
  assert.deepEqual([events[0].event, events[1].data], ['gap', whole]);
}

for (const [retained, storeMark] of Object.entries({ 'a keep-alive': keepAlive, nothing: () => {} })) {
  onEachTransport(
    `readers of the restarted node receive a gap before resent text, if the log has ${retained} of the run`,
    async (stage, [node]) => {
      await writeAndEvict(stage, [node]);
      await storeMark(node);
      const lastEventId = await publishOther(node);
      await node.kill();
      await node.start();
      const expected = storeMark === keepAlive ? betweenGaps : afterGap;
      const live = await stage.subscribe(node, '/subscribe/run', { lastEventId });
      await resend(node);
      await expectShown(live, expected);
      await expectGapOnResume(stage, node, lastEventId, expected);
      assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run')), afterGap);
    },
    { ...fullLog, size: 1 },
  );
}

onEachTransport(
  'readers of a node that did not restart receive a gap before resent text',
  async (stage, nodes) => {
    const [node, bystander] = nodes;
    const paths = ['/subscribe/run', '/subscribe?channel=run&channel=news', '/subscribe?match=ru*'];
    const readers = await Promise.all(paths.map((path) => stage.subscribe(bystander, path)));
    await writeAndEvict(stage, nodes);
    await keepAlive(node);
    const lastEventId = await publishOther(node);
    await node.restart();
    await resend(node);
    readers.push(await stage.subscribe(bystander, '/subscribe/run'));
    for (const reader of readers) await expectShown(reader, [first, ...afterGap]);
    await expectGapOnResume(stage, bystander, lastEventId);
  },
  { ...fullLog, where: { hasServer: true } },
);

onEachTransport(
  'a reader receives the gap if the resent text is read from the log',
  async (stage, [node]) => {
    await writeAndEvict(stage, [node]);
    await keepAlive(node);
    const lastEventId = await publishOther(node);
    await node.restart();
    await resend(node);
    await node.restart();
    assert.deepEqual(shown(await readAll(stage, node, '/subscribe/run', { lastEventId })), betweenGaps);
    assert.match((await exported(node)).stderr, /1 finished run of which storage has evicted/);
  },
  { ...fullLog, size: 1 },
);

onEachTransport(
  'a run that continues at the right offset has no gap, although the log has evicted its start',
  async (stage, nodes) => {
    const reader = await stage.subscribe(nodes[1], '/subscribe/run');
    await writeAndEvict(stage, nodes);
    await keepAlive(nodes[0]);
    assert.equal((await send(nodes[1], 'end=true', 0, whole)).status, 200);
    await expectShown(reader, [first, 'Thanks.', '[done]']);
  },
  fullLog,
);
