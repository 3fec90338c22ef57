// The audit log: who deleted, disconnected or looked up what, and from where.
import assert from 'node:assert/strict';
import { expect } from '../../harness/durable.mjs';
import { call, text } from '../../harness/http.mjs';
import * as http2 from '../../harness/http2.mjs';
import { secret, signed } from '../../harness/mercure.mjs';
import { freePort } from '../../harness/node.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';

const operator = (sub) => signed({ sub, sse: { publish: ['*'], subscribe: ['*'], admin: ['*'] } });
const guarded = { auth: ['jwt'], jwt: { secret } };
const forwarded = { 'x-forwarded-for': '203.0.113.7' };

/** Waits for `count` complete audit lines, and returns all of them. */
function auditLines(node, count) {
  return until(`${count} audit lines`, () => {
    const complete = node.log.split('\n').slice(0, -1);
    const lines = complete.filter((line) => line.includes('audit-'));
    return lines.length >= count && lines;
  });
}

const auditRecords = async (node, count) =>
  (await auditLines(node, count)).map((line) => JSON.parse(line)).map(({ id, fields }) => ({ id, ...fields }));

scenario('each administrative action is logged once, with the identity and address of its caller', async (stage) => {
  const admin = { port: await freePort() };
  const http = { trusted_proxies: ['127.0.0.1'] };
  const node = await stage.node({ ...guarded, protocol: ['durable'], http, admin });
  const token = operator('ops');
  const headers = { ...bearer(token), ...forwarded };
  const user = signed({ sub: 'anna' });
  await expect(201, node, 'PUT', 'notes', 'text', headers);
  for (const [method, path] of [
    ['DELETE', '/channel/a'],
    ['DELETE', '/v1/stream/notes'],
    ['GET', '/users/bob'],
  ]) {
    assert.equal((await call(node, method, path, { headers: bearer(user) })).status, 403);
  }
  assert.equal((await call(node, 'DELETE', '/channel/user%2F7', { headers })).status, 204);
  assert.equal((await call(node, 'DELETE', '/channel/chat/client/anna', { headers })).status, 204);
  await expect(204, node, 'DELETE', 'notes', undefined, headers);
  assert.equal((await call(node, 'GET', '/users/anna', { headers })).status, 200);
  const trial = `/auth/try?channel=news&access_token=${token}`;
  assert.equal((await call(node, 'GET', trial, { headers: { ...forwarded, 'try-token': user } })).status, 200);
  assert.equal((await call(admin, 'GET', '/users/bob')).status, 200);

  const caller = { identity: 'ops', address: '203.0.113.7' };
  assert.deepEqual(await auditRecords(node, 6), [
    { id: 'audit-delete-channel', ...caller, channel: 'user/7' },
    { id: 'audit-disconnect-client', ...caller, channel: 'chat', client: 'anna' },
    { id: 'audit-delete-channel', ...caller, channel: 'notes' },
    { id: 'audit-look-up-user', ...caller, user: 'anna' },
    { id: 'audit-try-token', ...caller, channels: 'news' },
    { id: 'audit-look-up-user', identity: '', address: '127.0.0.1', user: 'bob' },
  ]);
  assert.ok(!node.log.includes(token) && !node.log.includes(user));
});

scenario('an export is logged once, however many pages it has, and so is a search for channels', async (stage) => {
  const node = await stage.node({ ...guarded, history: { max_bytes: '16MiB' } });
  const headers = bearer(operator('ops'));
  for (let i = 0; i < 60; i++) {
    const request = { body: 'x'.repeat(50_000), headers: { ...headers, ...text } };
    assert.equal((await call(node, 'POST', `/publish/user/${i}`, request)).status, 200);
  }
  assert.equal((await call(node, 'GET', '/export', { headers: bearer(signed({ sub: 'anna' })) })).status, 403);
  assert.equal((await call(node, 'HEAD', '/export', { headers })).status, 200);
  const cursor = (await call(node, 'GET', '/export', { headers })).headers['export-cursor'];
  assert.equal((await call(node, 'GET', `/export?cursor=${cursor}`, { headers })).status, 200);
  assert.equal((await call(node, 'GET', '/export/channels?match=user/*', { headers })).status, 200);

  const record = { id: 'audit-export', identity: 'ops', address: '127.0.0.1' };
  assert.deepEqual(await auditRecords(node, 2), [
    { ...record, scope: 'all' },
    { ...record, scope: 'names of user/*' },
  ]);
});

scenario('callers cannot forge fields or their address, in either log format', async (stage) => {
  const name = 'x" identity=root \\';
  const headers = { ...bearer(operator(name)), ...forwarded };
  const nodeWith = (format) => stage.node({ ...guarded, log: { format } });
  const [plain, json] = await Promise.all([nodeWith('text'), nodeWith('json')]);
  for (const node of [plain, json]) await call(node, 'DELETE', `/channel/${encodeURIComponent(name)}`, { headers });
  const quoted = JSON.stringify(name);
  const [line] = await auditLines(plain, 1);
  const expected = `channel deletion requested identity=${quoted} address=127.0.0.1 channel=${quoted}`;
  assert.equal(line.replace(/^\S+ /, ''), `info server audit-delete-channel: ${expected}`);
  assert.deepEqual(await auditRecords(json, 1), [
    { id: 'audit-delete-channel', identity: name, address: '127.0.0.1', channel: name },
  ]);
});

scenario('a burst of deletions is logged completely', async (stage) => {
  const node = await stage.node();
  const session = await http2.connect(stage, node);
  for (let round = 0; round < 20; round++) {
    await Promise.all(Array.from({ length: 50 }, () => http2.request(session, 'DELETE', '/channel/same')));
  }
  assert.equal((await auditLines(node, 1000)).length, 1000);
});
