import { once } from 'node:events';
import http from 'node:http';

/** With a `status`, it answers by itself. `holds`: 'body' or 'all' of an answer, until its end. */
export async function proxyTo(stage, nodes, holds) {
  const proxy = { asked: 0 };
  proxy.server = http.createServer(({ method, url: path, headers }, response) => {
    proxy.asked += 1;
    if (proxy.status) return response.writeHead(proxy.status).end('<h1>Away</h1>');
    const { port } = nodes[proxy.asked % nodes.length];
    const onward = http.request({ host: '127.0.0.1', port, method, path, headers, agent: false }, async (answer) => {
      response.writeHead(answer.statusCode, answer.headers);
      if (holds !== 'all') response.flushHeaders();
      if (holds) response.end(Buffer.concat(await answer.toArray().catch(() => [])));
      else answer.pipe(response);
    });
    onward.on('error', () => response.destroy()).end();
    response.on('close', () => onward.destroy());
  });
  await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
  proxy.port = proxy.server.address().port;
  stage.defer(() => proxy.server.close().closeAllConnections());
  return proxy;
}
