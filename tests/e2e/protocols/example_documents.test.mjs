// The protocol plugin in plugins/example-channels, which stores documents in its own channels.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { build, ctest, noBuild } from '../../harness/examples.mjs';
import { call } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario(
  'one of several writers with the same version wins, and a waiting reader receives its text',
  async (stage) => {
    await ctest('example_channels');
    const path = join(build, 'example-channels/build/plugins');
    const node = await stage.node({ protocol: ['documents'] }, { env: { PLUGINS_PATH: path } });
    const put = (body, headers) => call(node, 'PUT', '/docs/plan', { body, headers });
    const get = (query, headers) => call(node, 'GET', `/docs/plan${query}`, { headers });
    assert.equal((await get('')).status, 404);
    const first = await put('first');
    const { etag } = first.headers;
    assert.deepEqual([first.status, (await put('again')).status], [201, 428]);

    const waiting = get('?wait', { 'if-none-match': etag });
    assert.equal((await get('', { 'if-none-match': etag })).status, 304);
    const source = await stage.subscribe(node, '/subscribe?channel=docs/plan');
    const drafts = ['a', 'b', 'c', 'd'];
    const answers = await Promise.all(drafts.map((draft) => put(draft, { 'if-match': etag })));
    const statuses = answers.map(({ status }) => status);
    assert.deepEqual([...statuses].sort(), [204, 412, 412, 412]);
    const won = statuses.indexOf(204);
    for (const { status, body, headers } of [await waiting, await get('')]) {
      assert.deepEqual([status, body, headers.etag], [200, drafts[won], answers[won].headers.etag]);
    }
    assert.deepEqual([(await source.next()).data, (await source.next()).data], ['first', drafts[won]]);

    assert.equal((await put('', { 'if-match': answers[won].headers.etag })).status, 204);
    const empty = await get('');
    assert.deepEqual([empty.status, empty.body], [200, '']);
  },
  { skip: noBuild, seconds: 300 },
);
