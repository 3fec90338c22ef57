// Two nodes with a persistent transport, of which the second can be cut off from the event log.
import { NatsServer, prepareNode } from './nats.mjs';
import { Proxy } from './proxy.mjs';
import { redisNodes, redisServer } from './redis.mjs';

async function proxyTo(stage, server) {
  const proxy = await Proxy.to(server);
  stage.defer(() => proxy.close());
  return { proxy, address: `127.0.0.1:${proxy.port}` };
}

/** Each starts two nodes with the plugin options `options`. The second reaches the server through `proxy`. */
export const transports = {
  async redis(stage, options = {}, serverArgs = undefined, config = {}) {
    const server = await redisServer(stage, serverArgs);
    const { proxy, address } = await proxyTo(stage, server);
    const redis = [server.address, address].map((each) => ({ ...options, servers: [each] }));
    const nodes = await redisNodes(stage, 2, { ...config, redis });
    return { nodes, server, proxy, deleteLog: () => server.cli('flushall') };
  },
  async nats(stage, options = {}) {
    const server = await NatsServer.start(stage);
    const { proxy, address } = await proxyTo(stage, server);
    const config = { nats: options };
    const nodes = [await prepareNode(stage, server, 'a', config), await prepareNode(stage, { address }, 'b', config)];
    for (const node of nodes) await node.start();
    return { nodes, server, proxy, deleteLog: () => server.request('$JS.API.STREAM.DELETE.sse') };
  },
};

export const hasGap = (reader) => reader.events.some(({ event }) => event === 'gap');
