// GET / for people, and GET /events.js as a request.
import assert from 'node:assert/strict';
import { assertProblem, call } from '../../harness/http.mjs';
import { freePort } from '../../harness/node.mjs';
import { scenario } from '../../harness/stage.mjs';

const browser = { accept: 'text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8' };

scenario("a browser that opens the node's address receives a start page with links", async (stage) => {
  const admin = await freePort();
  const node = await stage.node({ console: { enabled: true }, admin: { port: admin } });
  const plain = await stage.node({ node: { name: 'n2' } });
  for (const at of [node, { port: admin }]) {
    const page = await call(at, 'GET', '/', { headers: browser });
    assert.equal(page.status, 200);
    assert.equal(page.headers['content-type'], 'text/html; charset=utf-8');
    assert.match(page.headers['content-security-policy'], /^default-src 'none'; style-src 'sha256-/);
    assert.equal(page.headers.vary, 'Accept');
    for (const [, link] of page.body.matchAll(/<a href="([^"]+)"/g))
      assert.equal((await call(at, 'GET', `/${link}`)).status, 200, link);
    const known = { ...browser, 'if-none-match': page.headers.etag };
    assert.equal((await call(at, 'GET', '/', { headers: known })).status, 304);
  }
  const without = await call(plain, 'GET', '/', { headers: browser });
  assert.match(without.body, /console\.enabled/);
  assert.doesNotMatch(without.body, /href="console"/);
});

scenario('other clients receive the same 404 for / as for an unknown path', async (stage) => {
  const node = await stage.node();
  const headersOf = async (path, headers) => {
    const { status, body, headers: all } = await call(node, 'GET', path, { headers });
    return { status, body, headers: { ...all, date: '' } };
  };
  for (const headers of [{}, { accept: '*/*' }, { accept: 'application/json' }])
    assert.deepEqual(await headersOf('/', headers), await headersOf('/nowhere', headers));
  for (const method of ['POST', 'OPTIONS', 'DELETE'])
    assertProblem(await call(node, method, '/', { headers: browser }), 404);
  assertProblem(await call(node, 'GET', '/nowhere', { headers: browser }), 404);
});

scenario('the browser client is served without credentials, to all origins that may subscribe', async (stage) => {
  const admin = await freePort();
  const origin = 'https://app.example';
  const off = await stage.node({ admin: { port: admin } });
  const open = await stage.node({ node: { name: 'n2' }, http: { cors: { enabled: true } } });
  const listed = await stage.node({ node: { name: 'n3' }, http: { cors: { enabled: true, origins: [origin] } } });
  for (const [node, allowed] of [
    [off, undefined],
    [open, '*'],
    [listed, origin],
  ]) {
    const { status, headers, body } = await call(node, 'GET', '/events.js', { headers: { origin } });
    assert.equal(status, 200);
    assert.equal(headers['content-type'], 'text/javascript; charset=utf-8');
    assert.equal(headers['cache-control'], 'no-cache');
    assert.equal(headers['x-content-type-options'], 'nosniff');
    assert.equal(headers['access-control-allow-origin'], allowed);
    assert.match(body, /^export \{ publisher, subscribe, values \};$/m);
    const again = await call(node, 'GET', '/events.js', { headers: { origin, 'if-none-match': headers.etag } });
    assert.deepEqual([again.status, again.headers['access-control-allow-origin']], [304, allowed]);
  }
  assertProblem(await call({ port: admin }, 'GET', '/events.js'), 404);
});
