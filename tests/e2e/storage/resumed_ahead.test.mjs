// A client resumes at a node that is cut off from the event log, from an event that this node has not read yet.
import assert from 'node:assert/strict';
import { hasGap, startWithCutOff } from '../../harness/cut_off.mjs';
import { call, publish } from '../../harness/http.mjs';
import { put, readAll, shown, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { selectTransports } from '../../harness/transports.mjs';
import { until } from '../../harness/wait.mjs';

for (const transport of selectTransports({ hasServer: true }, { allFormats: true })) {
  const play = async (stage) => {
    const {
      nodes: [current, behind],
      proxy,
      storage,
    } = await startWithCutOff(stage, transport);
    const send = (data) => publish(current, '/publish/news', { data });
    const first = await stage.subscribe(current, '/subscribe/news');
    const stayed = await stage.subscribe(behind, '/subscribe/news');
    await send(0);
    await stayed.take(1);
    proxy.cut();
    for (let i = 1; i <= 6; i += 1) await send(i);
    await first.take(7);
    const moved = await stage.subscribe(behind, '/subscribe/news', { lastEventId: first.events.at(-1).id });
    const farAhead = first.events.at(-1).id.replace(/^\d+/, 2 ** 52);
    const invented = await stage.subscribe(behind, '/subscribe/news', { lastEventId: farAhead });
    await until('a gap for an implausible ID', () => hasGap(invented));
    assert.equal(await behind.metric('sse_log_resumes_implausible_total'), 1);

    await send(7);
    await storage.dropLog();
    await until('the first node notices', () => hasGap(first), 20_000);
    proxy.restore();
    await until('the second node notices', () => hasGap(stayed), 20_000);
    const later = Array.from({ length: 9 }, (_, i) => 100 + i);
    for (const data of later) await send(data);
    await until('the last event', () => moved.datas.includes('108'));
    assert.equal(moved.events[0].event, 'gap');
    assert.deepEqual(
      moved.events.filter(({ event }) => event !== 'gap').map(({ data }) => Number(data)),
      later,
    );
  };
  const { skip } = transport;
  scenario(`${transport.name}: the client receives a gap if the log is then replaced`, play, { seconds: 90, skip });
}

async function resumeFromLostEvent(stage, transport) {
  const serverSettings = { redis: ['--appendonly', 'no'] };
  const {
    nodes: [current, behind],
    server,
    proxy,
  } = await startWithCutOff(stage, transport, { serverSettings });
  const stayed = await stage.subscribe(behind, '/subscribe/news');
  await publish(current, '/publish/private', { data: 'secret' });
  await put(current, '/publish/run?end=false', 'first');
  await publish(current, '/publish/news', { data: 1 });
  await stayed.take(1);
  proxy.cut();
  await publish(current, '/publish/news', { data: 2 });
  await call(current, 'DELETE', '/channel/private');
  await stop(current, 'run', 'true');
  await server.cli('save');
  const id = await publish(current, '/publish/news', { data: 'lost' });
  await current.kill();
  const moved = await stage.subscribe(behind, '/subscribe/news', { lastEventId: id });
  await server.kill();
  await server.start();
  proxy.restore();
  await until('the gap', () => hasGap(moved), 20_000);
  await publish(behind, '/publish/news', { data: 3 });

  await until('the next event', () => stayed.datas.includes('3') && moved.datas.includes('3'));
  assert.deepEqual(shown(stayed), ['1', '2', 'gap', '3']);
  assert.deepEqual(shown(moved), ['gap', '3']);
  assert.deepEqual(shown(await readAll(stage, behind, '/subscribe/run')), ['first', '[done]']);
  const deleted = await stage.subscribe(behind, '/subscribe/private?last=5');
  await publish(behind, '/publish/private', { data: 4 });
  await until('the new event', () => deleted.datas.includes('4'));
  assert.doesNotMatch(deleted.datas.join(), /secret/);
}

for (const transport of selectTransports({ plugin: 'redis' }, { allFormats: true })) {
  const name = `${transport.name}: if that event is lost, the node reads the surviving events before the gap`;
  scenario(name, (stage) => resumeFromLostEvent(stage, transport), { seconds: 90 });
}
