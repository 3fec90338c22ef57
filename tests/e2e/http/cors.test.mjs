// What a page of another origin can send, and read of the answers: in a browser, and by the bytes of what is refused
// before it is handled.
import assert from 'node:assert/strict';
import http from 'node:http';
import { after } from 'node:test';
import { browsers } from '../../harness/clients.mjs';
import { call, text } from '../../harness/http.mjs';
import { connect, request } from '../../harness/http2.mjs';
import { scenario } from '../../harness/stage.mjs';

after(() => browsers.chromium.quit());

const friend = 'https://friend.example';
const small = { body: '1KiB', body_time: '1s', header_time: '1s' };

/** A page of an origin of its own: {origin, page}. */
async function visitor(stage) {
  const server = http.createServer((_, response) => response.setHeader('content-type', 'text/html').end('<p>page</p>'));
  await new Promise((done) => server.listen(0, '127.0.0.1', done));
  stage.defer(() => (server.closeAllConnections(), server.close()));
  const page = await browsers.chromium.page();
  stage.defer(() => page.close());
  const origin = `http://127.0.0.1:${server.address().port}`;
  return { origin, page, go: () => page.goto(origin) };
}

scenario(
  "a page can send custom headers, and read a rejection's reason and Retry-After",
  async (stage) => {
    const { origin, page, go } = await visitor(stage);
    const cors = { enabled: true, origins: [origin] };
    const node = await stage.node({ http: { cors }, limits: { ...small, publish_rate: 1 } });
    await go();
    const post = (size) =>
      page.evaluate(
        (url, length) =>
          fetch(url, {
            method: 'POST',
            headers: { 'Content-Type': 'text/plain', 'X-Request-Id': '1', 'sentry-trace': '2' },
            body: 'x'.repeat(length),
          }).then(
            (answer) => [answer.status, answer.headers.get('retry-after')],
            (error) => [String(error)],
          ),
        `http://127.0.0.1:${node.port}/publish/c`,
        size,
      );
    assert.deepEqual(await post(1), [200, null]);
    assert.deepEqual(await post(5000), [413, null]);
    let [status, after] = [200];
    for (let i = 0; i < 20 && status === 200; i += 1) [status, after] = await post(1);
    assert.equal(status, 429);
    assert.match(after, /^\d+$/);
  },
  { seconds: 60 },
);

scenario(
  'a page that cannot load /events.js is reported with its origin',
  async (stage) => {
    const { origin, page, go } = await visitor(stage);
    const named = origin.replace('127.0.0.1', 'localhost');
    const node = await stage.node({ http: { cors: { enabled: true, origins: [named] } } });
    await go();
    const load = (url) =>
      import(url).then(
        () => true,
        () => false,
      );
    assert.equal(await page.evaluate(load, `http://127.0.0.1:${node.port}/events.js`), false);
    const [row] = (await node.status()).refused;
    assert.equal(row.path, '/events.js');
    assert.match(row.reason, /^origin: .*\(CORS\).*http\.cors\.origins/);
    assert.ok(row.reason.includes(origin));
  },
  { seconds: 60 },
);

/** Requests that are answered before anybody handles them, by their bytes: {bytes, status}. */
const refused = (origin) => {
  const line = origin ? `Origin: ${origin}\r\n` : '';
  const head = `POST /publish/c HTTP/1.1\r\nHost: h\r\n${line}`;
  return [
    { bytes: `${head}Content-Length: 9999\r\n\r\n`, status: 413 },
    { bytes: `${head}Transfer-Encoding: chunked\r\n\r\n9999\r\n`, status: 413 },
    { bytes: `${head}Content-Length: 9\r\n\r\nx`, status: 408 },
    { bytes: `${head}Content-Le`, status: 408 },
    { bytes: `${head}Cookie: ${'x'.repeat(20000)}\r\n\r\n`, status: 431 },
    { bytes: `${head}no header\r\n\r\n`, status: 400 },
    { bytes: `${head}Transfer-Encoding: gzip\r\n\r\n`, status: 501 },
  ];
};

const said = ({ headers }) =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => /^(vary|access-control)/.test(name)));

const exposed = { 'access-control-expose-headers': 'Retry-After, WWW-Authenticate, Last-Event-ID, Heartbeat-Interval' };
const toFriend = {
  vary: 'Origin',
  'access-control-allow-origin': friend,
  'access-control-allow-credentials': 'true',
  ...exposed,
};
const toAll = { 'access-control-allow-origin': '*', ...exposed };

scenario('a page can read errors that occur before routing', async (stage) => {
  const listed = await stage.node({ http: { cors: { enabled: true, origins: [friend] } }, limits: small });
  const every = await stage.node({ http: { cors: { enabled: true } }, limits: small, node: { name: 'every' } });
  const off = await stage.node({ limits: small, node: { name: 'off' } });
  const cases = [
    [listed, friend, toFriend],
    [listed, 'https://other.example', { vary: 'Origin' }],
    [listed, '', { vary: 'Origin' }],
    [every, friend, toAll],
    [every, '', toAll],
    [off, friend, {}],
  ];
  const ask = async ([node, origin, lines], { bytes, status }) => {
    const wire = await stage.wire(node);
    wire.send(bytes);
    await wire.drained();
    const [answer] = wire.responses();
    assert.equal(answer.status, status, bytes.slice(0, 200));
    assert.deepEqual(said(answer), lines, `${status} to "${origin}"`);
  };
  await Promise.all(cases.flatMap((one) => refused(one[1]).map((each) => ask(one, each))));
});

scenario('errors that occur before routing have CORS headers over HTTP/2 too', async (stage) => {
  const node = await stage.node({ http: { cors: { enabled: true, origins: [friend] } }, limits: small });
  const session = await connect(stage, node);
  const post = (headers, body) => request(session, 'POST', '/publish/c', { headers: { ...text, ...headers }, body });
  for (const [origin, lines] of [
    [friend, toFriend],
    ['https://other.example', { vary: 'Origin' }],
  ]) {
    const large = await post({ origin }, 'x'.repeat(2000));
    assert.equal(large.status, 413);
    assert.deepEqual(said(large), lines);
    const long = await post({ origin, 'x-long': 'x'.repeat(20000) }, 'x');
    assert.equal(long.status, 431);
    assert.deepEqual(said(long), lines);
  }
});

scenario('if all origins are allowed, a request without Origin receives the same CORS headers', async (stage) => {
  const node = await stage.node({ http: { cors: { enabled: true } } });
  for (const headers of [{}, { origin: friend }]) {
    for (const path of ['/livez', '/nowhere', '/metrics']) {
      assert.deepEqual(said(await call(node, 'GET', path, { headers })), toAll);
    }
    const published = await call(node, 'POST', '/publish/c', { body: 'x', headers: text });
    assert.equal(published.status, 200);
    assert.match(published.json().id, /^\d+-/);
    assert.deepEqual(said(published), toAll);
  }
});
