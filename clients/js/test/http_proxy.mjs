import { once } from 'node:events';
import http from 'node:http';

/**
 * Starts a round-robin proxy. If `holds` is 'body' or 'all', it buffers that part of each response until the end.
 * The result has the `path` of the last request. Set these properties on it to inject faults:
 * - `status`: responds with this status instead of forwarding the request.
 * - `cutsAt`: ends each response after this many bytes.
 * - `stallsAt`: buffers everything after this many bytes.
 * - `hides`: removes this response header.
 */
export async function proxyTo(stage, nodes, holds) {
  const proxy = { requests: 0 };
  proxy.server = http.createServer(({ method, url: path, headers }, response) => {
    proxy.requests += 1;
    proxy.path = path;
    if (proxy.status) return response.writeHead(proxy.status).end('<h1>Away</h1>');
    const { port } = nodes[proxy.requests % nodes.length];
    const onward = http.request({ host: '127.0.0.1', port, method, path, headers, agent: false }, async (upstream) => {
      delete upstream.headers[proxy.hides];
      response.writeHead(upstream.statusCode, upstream.headers);
      if (holds !== 'all') response.flushHeaders();
      if (holds) response.end(Buffer.concat(await upstream.toArray().catch(() => [])));
      else if (proxy.cutsAt || proxy.stallsAt) passStart(upstream, response, proxy);
      else upstream.pipe(response);
    });
    onward.on('error', () => response.destroy()).end();
    response.on('close', () => onward.destroy());
  });
  await once(proxy.server.listen(0, '127.0.0.1'), 'listening');
  proxy.port = proxy.server.address().port;
  stage.defer(() => proxy.server.close().closeAllConnections());
  return proxy;
}

function passStart(upstream, response, { cutsAt, stallsAt }) {
  const limit = cutsAt ?? stallsAt;
  let body = Buffer.alloc(0);
  upstream.on('data', (chunk) => {
    if (body.length < limit) response.write(chunk.subarray(0, limit - body.length));
    body = Buffer.concat([body, chunk]);
    if (body.length >= cutsAt) response.end();
  });
  upstream.on('end', () => response.writableEnded || response.end(body.subarray(limit)));
}
