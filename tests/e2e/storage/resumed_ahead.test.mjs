// A client resumes at a node that is cut off from the event log, from an event that this node has not read yet.
import assert from 'node:assert/strict';
import { publish } from '../../harness/http.mjs';
import { NatsServer, missing as noNats, prepareNode } from '../../harness/nats.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { redisNodes, redisServer } from '../../harness/redis.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

async function proxyTo(stage, server) {
  const proxy = await Proxy.to(server);
  stage.defer(() => proxy.close());
  return { proxy, address: `127.0.0.1:${proxy.port}` };
}

/** Each starts two nodes, of which the second reaches the server through `proxy`. */
const transports = {
  async redis(stage) {
    const server = await redisServer(stage);
    const { proxy, address } = await proxyTo(stage, server);
    const nodes = await redisNodes(stage, 2, { redis: [{ servers: [server.address] }, { servers: [address] }] });
    return { nodes, proxy, deleteLog: () => server.cli('flushall') };
  },
  async nats(stage) {
    const server = await NatsServer.start(stage);
    const { proxy, address } = await proxyTo(stage, server);
    const nodes = [await prepareNode(stage, server, 'a'), await prepareNode(stage, { address }, 'b')];
    for (const node of nodes) await node.start();
    return { nodes, proxy, deleteLog: () => server.request('$JS.API.STREAM.DELETE.sse') };
  },
};

const hasGap = (reader) => reader.events.some(({ event }) => event === 'gap');

for (const [transport, start] of Object.entries(transports)) {
  const play = async (stage) => {
    const { nodes: [current, behind], proxy, deleteLog } = await start(stage);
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
    await deleteLog();
    await until('the first node notices', () => hasGap(first), 20_000);
    proxy.restore();
    await until('the second node notices', () => hasGap(stayed), 20_000);
    const later = Array.from({ length: 9 }, (_, i) => 100 + i);
    for (const data of later) await send(data);
    await until('the last event', () => moved.datas.includes('108'));
    assert.equal(moved.events[0].event, 'gap');
    assert.deepEqual(moved.events.filter(({ event }) => event !== 'gap').map(({ data }) => Number(data)), later);
  };
  const skip = transport === 'nats' && noNats;
  scenario(`${transport}: the client receives a gap if the log is then replaced`, play, { seconds: 90, skip });
}
