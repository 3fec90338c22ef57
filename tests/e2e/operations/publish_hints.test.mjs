// A rejected publish explains the mistake that probably caused it.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onEachTransport } from '../../harness/cluster.mjs';
import { assertProblem, call, json } from '../../harness/http.mjs';
import { folder } from '../../harness/jwks.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario('a filter that rejects JSON from fetch without a Content-Type points to that header', async (stage) => {
  const file = join(folder(stage), 'rules.json');
  writeFileSync(file, JSON.stringify({ rules: [{ channels: ['chat'], schema: { required: ['text'] } }] }));
  const node = await stage.node({ filter: ['schema'], schema: { file } });
  const send = async (data, headers) => {
    const body = JSON.stringify({ data });
    return (await fetch(`http://127.0.0.1:${node.port}/publish/chat`, { method: 'POST', body, headers })).json();
  };
  const mistaken = await send({ text: 'hello' });
  assert.equal(mistaken.code, 'event-rejected');
  assert.match(mistaken.hint, /text\/plain.*send application\/json/);
  const invalid = await send({}, json);
  assert.deepEqual([invalid.code, invalid.hint], ['event-rejected', undefined]);
});

onEachTransport(
  'a Publish-Deadline in seconds is reported as such',
  async (stage, [node]) => {
    for (const path of ['/publish/c', '/publish']) {
      const detailFor = async (deadline) => {
        const headers = { ...json, 'publish-deadline': `${deadline}` };
        const response = await call(node, 'POST', path, { body: '{"channel":"c","data":1}', headers });
        return assertProblem(response, 503, 'deadline-passed').detail;
      };
      assert.match(await detailFor(Math.round(Date.now() / 1000) + 5), /in milliseconds, got \d{10}, .*seconds/);
      assert.doesNotMatch(await detailFor(Date.now() - 5000), /looks like/);
    }
  },
  { size: 1 },
);
