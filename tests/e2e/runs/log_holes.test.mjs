// When the event log drops the start or the middle of a run, a later reader receives a gap at that position.
import assert from 'node:assert/strict';
import { onEachTransport, startCluster } from '../../harness/cluster.mjs';
import { startWithCutOff } from '../../harness/cut_off.mjs';
import { Put, has, isIn, key, readAll, shown } from '../../harness/runs.mjs';
import { call, ndjson, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';

/** `write(line)` waits until `node` has the line. */
function writerAt(stage, node) {
  const put = new Put(stage, node, '/publish/run', ndjson);
  let bytes = 0;
  const write = (line) => {
    put.write(`${line}\n`);
    bytes += line.length + 1;
    return has(node, 'run', bytes);
  };
  return { put, write };
}

const send = (node, method, path, body, headers) =>
  call(node, method, path, { body, headers: { ...text, ...headers } });

/** Each begins a run with the event 1. */
const runs = {
  async 'a body'(stage, node) {
    const { put, write } = writerAt(stage, node);
    await write('1');
    return { write, end: () => put.end() };
  },
  async 'a run with POSTs'(stage, node) {
    return { ...(await runs['a body'](stage, node)), write: (line) => send(node, 'POST', '/publish/run', line) };
  },
  async 'a Durable Stream'(stage, node) {
    await send(node, 'PUT', '/v1/stream/run', '1');
    const write = (line, headers) => send(node, 'POST', '/v1/stream/run', line, headers);
    return { write, end: () => write('', { 'stream-closed': 'true' }) };
  },
};

async function lateReaders(stage, node) {
  await isIn(node, 'run', 'done');
  const read = (lastEventId) => readAll(stage, node, '/subscribe/run', { lastEventId });
  return [await read(undefined), await read('earliest')].map((reader) => shown(reader).join(' '));
}

for (const transport of selectTransports({ hasServer: true }, { allFormats: true })) {
  const options = { skip: transport.skip };

  for (const [kind, begin] of Object.entries(runs)) {
    const play = async (stage) => {
      const config = { protocol: ['durable'] };
      const {
        nodes: [near, far],
        proxy: way,
        storage,
      } = await startWithCutOff(stage, transport, { config });
      const live = await stage.subscribe(far, '/subscribe/run');
      const { write, end } = await begin(stage, near);
      await live.next();
      way.cut();
      for (const line of '2345') await write(line);
      await storage.keepLastEntry();
      way.restore();
      await end();
      assert.deepEqual(await lateReaders(stage, far), Array(2).fill('1 gap 5 [done]'));
    };
    scenario(`${transport.name}: a node has missed the middle of ${kind}`, play, options);
  }

  scenario(
    `${transport.name}: readers that change nodes receive a gap when a writer resends a chunk that one node has missed`,
    async (stage) => {
      const { nodes, proxy, storage } = await startWithCutOff(stage, transport);
      const [near, far] = nodes;
      const path = '/publish/run?writer_timeout=10m';
      const other = await stage.subscribe(far, '/subscribe/other');
      // Without a connected writer, the eviction would end the run.
      const writer = new Put(stage, near, path, key()).write('a');
      await has(far, 'run', 1);
      proxy.cut();
      writer.write('b');
      await has(near, 'run', 2);
      const lastEventId = (await send(near, 'POST', '/publish/other', 'x')).json().id;
      await storage.keepLastEntry();
      proxy.restore();
      assert.equal((await other.next(20_000)).event, 'gap');
      await other.next();

      assert.equal((await send(far, 'PUT', path, 'ab', key())).status, 200);
      const resumeAt = async (node) => shown(await readAll(stage, node, '/subscribe/run', { lastEventId }));
      assert.deepEqual(await resumeAt(far), ['gap', 'b', '[done]']);
      assert.deepEqual(await resumeAt(near), ['gap', '[done]']);
    },
    options,
  );

  scenario(
    `${transport.name}: neither the node nor the log has the beginning`,
    async (stage) => {
      const config = { grow: { max_bytes: '1KiB' } };
      const {
        nodes: [node],
        storage,
      } = await startCluster(stage, transport, { size: 1, config });
      const { put, write } = writerAt(stage, node);
      for (const line of '123456789') await write(line);
      await put.end();
      await storage.keepLastEntry();
      for (const got of await lateReaders(stage, node)) assert.match(got, /^gap [\d ]*\[done]$/);
    },
    options,
  );
}

onEachTransport(
  'a node reads past a trim that no other node has noticed yet',
  async (stage, [near, far], { storage }) => {
    const live = await stage.subscribe(far, '/subscribe/run');
    const { put, write } = writerAt(stage, near);
    await write('1');
    await live.next();
    await far.program.freeze();
    for (const line of '2345') await write(line);
    await storage.keepLastEntry();
    far.program.signal('SIGCONT');
    await put.end();
    await live.end();
    for (const got of [shown(live).join(' '), ...(await lateReaders(stage, far))]) {
      assert.match(got, /^1 (2 )?gap 5 \[done]$/);
    }
  },
  { where: { plugin: 'redis' }, allFormats: true, size: 2 },
);
