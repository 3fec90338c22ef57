// The `end` permission lets a page stop a run, but not write to it.
import assert from 'node:assert/strict';
import { Put, put, shown } from '../../harness/runs.mjs';
import { assertProblem, call, text } from '../../harness/http.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';
import { WebhookServer } from '../../harness/webhook.mjs';

const stop = (node, channel, headers) => call(node, 'POST', `/publish/${channel}?end=stopped`, { headers });

/** An open run that has one event, with its writer and a reader, who send these headers. */
async function answerIn(stage, node, channel, backend, reading = backend) {
  const reader = await stage.subscribe(node, `/subscribe/${channel}`, { headers: reading });
  const writer = new Put(stage, node, `/publish/${channel}`, backend).write('one');
  await reader.next();
  return { reader, writer };
}

/** Asserts that the headers `page` can stop the channel `run`, and get `refusal` for all else. */
async function assertOnlyStops(stage, node, { backend, page, refusal, reading }) {
  const { reader, writer } = await answerIn(stage, node, 'run', backend, reading);
  const other = await answerIn(stage, node, 'other', backend, reading);
  const writing = { body: 'forged', headers: { ...text, ...page } };
  for (const path of ['/publish/run', '/publish/run?end=true', '/publish/run?end=stopped']) {
    assertProblem(await call(node, 'POST', path, writing), refusal);
  }
  for (const path of ['/publish/run', '/publish/run?new=true']) {
    for (const body of ['forged', '']) assert.equal((await put(node, path, body, page)).status, refusal);
  }
  assertProblem(await stop(node, 'other', page), refusal);

  const stopped = await call(node, 'POST', '/publish/run?end=stopped&data=forged&event=forged', { headers: page });
  assert.equal(stopped.status, 200, stopped.body);
  assert.equal((await writer.answer()).ended, 'stopped');
  await reader.end();
  assert.deepEqual(shown(reader), ['one', '[stopped]']);
  assert.equal((await stop(node, 'other', backend)).status, 200, 'who may publish may end');
  await other.reader.end();
}

scenario('an API key with the end permission can stop a run, but not write to it', async (stage) => {
  const [all, ends] = [await newToken({ publish: '*', subscribe: '*' }), await newToken({ end: 'run' })];
  const node = await stage.node({ auth: ['token'], token: { file: new TokenFile(stage, all, ends).path } });
  await assertOnlyStops(stage, node, { backend: bearer(all.token), page: bearer(ends.token), refusal: 403 });
});

scenario('a JSON Web Token with the end permission can stop a run, but not write to it', async (stage) => {
  const config = { auth: ['jwt', 'open'], jwt: { publisher_secret: 'p'.repeat(32) }, open: { subscribe: ['*'] } };
  const node = await stage.node(config);
  const made = async (...flags) => bearer((await run(['token', 'jwt', ...flags, '-c', node.file])).stdout.trim());
  const [backend, page] = [await made('--publish', '*'), await made('--end', 'run')];
  await assertOnlyStops(stage, node, { backend, page, refusal: 403, reading: {} });
});

scenario('with open.end, anyone can stop a run, but not write to it', async (stage) => {
  const all = await newToken({ publish: '*', subscribe: '*' });
  const token = { file: new TokenFile(stage, all).path };
  const node = await stage.node({ auth: ['token', 'open'], token, open: { end: ['run'] } });
  await assertOnlyStops(stage, node, { backend: bearer(all.token), page: {}, refusal: 401 });
});

scenario('with an auth webhook, ending a run requires the publish permission', async (stage) => {
  const server = await WebhookServer.start(stage);
  server.answer = () => [200, { allow: true }];
  const node = await stage.node({ auth: ['webhook'], webhook: { url: server.url } });
  await answerIn(stage, node, 'run', bearer('backend'));
  const before = server.asked.length;
  server.answer = () => [200, { subscribe: ['*'], end: ['*'] }];
  assertProblem(await stop(node, 'run', bearer('page')), 403);
  assert.deepEqual(
    server.asked.slice(before).map(({ action }) => action),
    ['publish'],
  );
  server.answer = () => [200, { publish: ['run'] }];
  assert.equal((await stop(node, 'run', bearer('author'))).status, 200);
});
