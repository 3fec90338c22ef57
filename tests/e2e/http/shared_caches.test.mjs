// No response that depends on credentials may be stored by a shared cache, on any route.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { call, requestTo, text } from '../../harness/http.mjs';
import { connect } from '../../harness/http2.mjs';
import { protocols, requestFor, routes } from '../../harness/route_table.mjs';
import { scenario } from '../../harness/stage.mjs';
import { tenantNode, tokenOf } from '../../harness/tenants.mjs';
import { bearer } from '../../harness/tokens.mjs';

const all = { publish: ['*'], subscribe: ['*'] };
const owner = await tokenOf({ sub: 'c', sse: { ...all, admin: ['*'] }, mercure: all });
const tokens = [undefined, 'forged', await tokenOf({ sub: 'c', sse: {} }), owner];
// Caches treat a request with an Authorization header as private, but not one with a cookie.
const cookiesFor = (token) => (token ? { cookie: `access_token=${token}; mercureAuthorization=${token}` } : {});

const staticFiles = ['GET /events.js', 'GET /openapi.json', 'GET /console'];
const queries = {
  'GET /subscribe': ['channel=c', 'match=value/*&latest=true'],
  'GET /subscribe/{channel}': ['', 'growing=true'],
  'GET /events': ['channel=c'],
  'GET /values': ['match=value/*'],
  'GET /export/channels': ['match=*'],
  'GET /auth/try': ['channel=c'],
  'GET /.well-known/mercure': ['topic=c'],
  'QUERY /.well-known/mercure': ['topic=c'],
  'GET /v1/stream/{channel}': ['', 'offset=-1', 'offset=now', 'offset=-1&live=sse', 'offset=-1&live=long-poll'],
};

/** Each returns a function that sends a request, and returns the response's headers with `:status`. */
const clients = {
  'HTTP/1.1': (stage, node) => async (method, path, headers) => {
    const request = requestTo(node, { method, path, headers, agent: false });
    const [response] = await once(request.end(), 'response');
    response.destroy();
    return { ':status': response.statusCode, ...response.headers };
  },
  'HTTP/2': async (stage, node) => {
    const session = await connect(stage, node);
    return async (method, path, headers) => {
      const stream = session.request({ ':method': method, ':path': path, ...headers }, { endStream: true });
      const [head] = await once(stream, 'response');
      stream.destroy();
      return head;
    };
  },
};

async function filledNode(stage) {
  const node = await tenantNode(stage, {
    protocol: protocols,
    mercure: { subscriptions: true },
    console: { enabled: true },
    channels: [
      { match: 'value/*', latest: true },
      { match: 'c', presence: true },
    ],
  });
  const headers = { ...text, ...bearer(owner) };
  await call(node, 'POST', '/publish/c', { body: 'x', headers });
  await call(node, 'PUT', '/v1/stream/open', { body: 'x', headers });
  await call(node, 'PUT', '/v1/stream/closed', { body: 'x', headers: { ...headers, 'stream-closed': 'true' } });
  return node;
}

function* requestsFor(route) {
  for (const name of route.includes('/v1/') ? ['open', 'closed', 'missing'] : ['c']) {
    const [method, path] = requestFor(route, name);
    for (const query of queries[route] ?? ['']) {
      yield [method, `${path}?${query}`];
      if (method === 'GET') yield ['HEAD', `${path}?${query}`];
    }
  }
}

for (const [version, clientFor] of Object.entries(clients)) {
  scenario(
    `over ${version}, a shared cache may store only static files`,
    async (stage) => {
      const send = await clientFor(stage, await filledNode(stage));
      const storable = new Set();
      const reads = routes.filter((route) => route.startsWith('GET '));
      const neverSucceeded = new Set(reads);
      // Reads come first, because other routes delete the channels.
      for (const route of new Set([...reads, ...routes])) {
        for (const [method, path] of requestsFor(route)) {
          for (const token of tokens) {
            const { ':status': status, 'cache-control': policy = '' } = await send(method, path, {
              ...text,
              ...cookiesFor(token),
            });
            if (status === 200) neverSucceeded.delete(route);
            // The response to a POST is storable only if it says so.
            if (method === 'POST' && status === 200 && policy === '') continue;
            if (/no-store|private/.test(policy)) continue;
            storable.add(route);
            if (staticFiles.includes(route)) assert.equal(status, 200, `${route} does not depend on credentials`);
          }
        }
      }
      assert.deepEqual([...storable], staticFiles);
      assert.deepEqual([...neverSucceeded], []);
    },
    { seconds: 90 },
  );
}
