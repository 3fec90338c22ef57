// Channel names that contain slashes, as clients send them and as proxies forward them.
import assert from 'node:assert/strict';
import { Front, missing, nginxWith } from '../../harness/fronts.mjs';
import { assertProblem, call, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

const post = (node, path) => call(node, 'POST', path, { body: path, headers: text });

scenario('slashes of a name may be escaped or not', async (stage) => {
  const node = await stage.node();
  const paths = ['orders/42/a', 'orders%2F42%2Fa', 'orders%2f42/a', 'orders/42%2Fa'];
  const readers = await Promise.all(paths.map((path) => stage.subscribe(node, `/subscribe/${path}`)));
  for (const path of paths) assert.equal((await post(node, `/publish/${path}`)).status, 200);
  for (const reader of readers) assert.equal((await reader.take(4)).length, 4);
  assert.equal((await call(node, 'GET', '/channels/orders/42/a')).json().channel, 'orders/42/a');
  for (const path of ['a//b', 'a/', '/a', 'a/../b']) assertProblem(await post(node, `/publish/${path}`), 404);
});

scenario('after /channel/ a name is one segment', async (stage) => {
  const node = await stage.node();
  const client = await stage.subscribe(node, '/channel/orders/client/42');
  assert.equal((await post(node, '/channel/orders/client/42')).status, 200);
  assert.equal((await client.next()).data, '/channel/orders/client/42');
  assertProblem(await post(node, '/channel/orders/42'), 404);
});

/** An nginx that takes /hub away and decodes the path, with `more` in its server block. */
const hub = (stage, node, more = '') =>
  Front.start(stage, 'nginx', (folder, port) =>
    nginxWith(
      folder,
      'events {}',
      `server {
        listen 127.0.0.1:${port}; ${more}
        location /hub/ { proxy_pass http://127.0.0.1:${node.port}/; proxy_http_version 1.1; proxy_buffering off; }
      }`,
    ),
  );

scenario(
  'behind an nginx that decodes paths, names stay intact or the error names the setting to change',
  async (stage) => {
    const node = await stage.node();
    const [orders, site] = ['orders/42', 'https://x'].map(encodeURIComponent);
    const front = await hub(stage, node);
    const reader = await stage.subscribe(front, `/hub/subscribe/${orders}`);
    assert.equal((await post(front, `/hub/publish/${orders}`)).status, 200);
    assert.equal((await reader.next()).data, `/hub/publish/${orders}`);
    const { detail } = assertProblem(await post(front, `/hub/publish/${site}`), 400);
    const [line] = detail.match(/merge_slashes off;/);
    const mended = await hub(stage, node, line);
    const direct = await stage.subscribe(node, `/subscribe/${site}`);
    assert.equal((await post(mended, `/hub/publish/${site}`)).status, 200);
    assert.equal((await direct.next()).data, `/hub/publish/${site}`);
  },
  { skip: missing },
);
