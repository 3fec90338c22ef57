// Errors have the codes that programs act on, and keep the phrases that released SDKs match.
import assert from 'node:assert/strict';
import { assertProblem, call, json, ndjson, stream, text } from '../../harness/http.mjs';
import { key, put, stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';

scenario('each kind of error has its code', async (stage) => {
  const node = await stage.node({ protocol: ['durable'], limits: { body: '1KiB' } });
  await call(node, 'POST', '/publish/plain', { body: 'a', headers: { ...text, ...key() } });
  await put(node, '/publish/over', 'a');
  for (const [status, code, method, path, body, headers] of [
    [400, 'bad-request', 'POST', '/publish/c', 'a', { ...text, 'publish-deadline': 'soon' }],
    [400, 'invalid-parameter', 'GET', '/subscribe/c?last=x'],
    [400, 'invalid-parameter', 'GET', '/channels?limit=0'],
    [400, 'invalid-parameter', 'PUT', '/publish/c?ttl=0s', ''],
    [400, 'invalid-body', 'POST', '/publish/c', '{', json],
    [404, 'not-found', 'GET', '/nothing'],
    [405, 'method-not-allowed', 'PATCH', '/publish/c', ''],
    [409, 'conflict', 'PUT', '/publish/plain', 'a'],
    [409, 'run-ended', 'POST', '/publish/over?end=stopped', ''],
    [413, 'too-large', 'POST', '/publish/c', 'a'.repeat(2000), text],
    [415, 'unsupported-media-type', 'PUT', '/publish/c', 'a', json],
    [422, 'key-reused', 'POST', '/publish/plain', 'b', { ...text, ...key() }],
    [503, 'deadline-passed', 'POST', '/publish/c', 'a', { ...text, 'publish-deadline': '1' }],
  ]) {
    assert.equal(assertProblem(await call(node, method, path, { body, headers }), status).code, code, path);
  }
  const ofPlugin = await call(node, 'GET', '/v1/stream/none?offset=-1');
  assert.deepEqual([ofPlugin.status, ofPlugin.json().code], [404, 'not-found']);
  assert.equal(ofPlugin.headers['content-security-policy'], 'sandbox', 'the plugin has responded');
});

scenario('each failed line of a batch has a code', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/over', 'a');
  const body = '{"channel":"c","data":1}\n{\n{"channel":"over","data":1}\n';
  const { results } = (await call(node, 'POST', '/publish', { body, headers: ndjson })).json();
  assert.deepEqual(
    results.map(({ code }) => code),
    [undefined, 'invalid-body', 'conflict'],
  );
});

// The JavaScript and Python packages of 0.2.0 each test `detail` in three places. Installed copies cannot be changed.
scenario('errors keep the phrases that the released SDKs match', async (stage) => {
  const node = await stage.node();
  const blocks = { 'content-type': stream.accept };
  await put(node, '/publish/open?end=pause&writer_timeout=1h', 'a', key());
  await put(node, '/publish/stopped?end=pause&writer_timeout=1h', 'a', key());
  await stop(node, 'stopped');
  for (const [code, phrase, channel, body, headers] of [
    ['new-required', /new=true/, 'open', 'a'],
    ['new-required', /new=true/, 'stopped', 'a'],
    ['run-ended', /^(?!.*new=true)/, 'stopped', 'ab', key()],
    ['offset-mismatch', /^Upload-Offset/, 'open', 'c', { ...key(), 'upload-offset': '2' }],
    ['invalid-body', /^body:/, 'utf8', Buffer.from([0xff])],
    ['invalid-body', /^body:/, 'failed', '{"error":"full"}\n\n', blocks],
    ['invalid-body', /^body:/, 'truncated', 'data: {"a":', blocks],
    ['invalid-body', /^body:/, 'empty', ': comment\n\n', blocks],
    ['invalid-body', /^event:/, 'reserved', 'event: gap\ndata: 1\n\n', blocks],
    ['invalid-body', /^event:/, 'long', `event: ${'e'.repeat(300)}\ndata: 1\n\n`, blocks],
  ]) {
    const problem = await put(node, `/publish/${channel}`, body, headers);
    assert.equal(problem.code, code, JSON.stringify(problem));
    assert.match(problem.detail, phrase);
  }
});
