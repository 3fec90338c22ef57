// The protocol plugin in plugins/example-protocol, which receives webhooks from other services.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { build, ctest, noBuild } from '../../harness/examples.mjs';
import { assertProblem, call, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario(
  'a webhook is published to its channel, and an invalid name is rejected',
  async (stage) => {
    await ctest('example_protocol');
    const path = join(build, 'example-protocol/build/plugins');
    const node = await stage.node({ protocol: ['hooks'], hooks: { event: 'push' } }, { env: { PLUGINS_PATH: path } });
    const readers = [
      await stage.subscribe(node, '/hooks/news', { raw: true }),
      await stage.subscribe(node, '/subscribe/news'),
    ];
    assert.equal((await call(node, 'POST', '/hooks/news', { body: 'a\nb', headers: text })).status, 202);
    for (const reader of readers) {
      const { event, data } = await reader.next();
      assert.deepEqual([event, data], ['push', 'a\nb']);
    }
    for (const name of ['%01', 'a%00b', '%FF', '%0A']) {
      for (const method of ['GET', 'POST']) {
        const refused = await call(node, method, `/hooks/${name}`, { body: method === 'POST' ? 'x' : undefined });
        assert.match(assertProblem(refused, 400).detail, /^channel: name: .*256 bytes/);
      }
    }
  },
  { skip: noBuild, seconds: 300 },
);
