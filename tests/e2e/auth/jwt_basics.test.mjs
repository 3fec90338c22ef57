// A JSON Web Token grants its permissions and no others. This is one of the essential tests, so it signs its tokens
// without a library. The other jwt files cover algorithms, key sets and claims.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { assertProblem, call, publish, stream, text } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';

const secret = 'a-secret-of-the-token-tests-0123456789';
const config = { auth: ['jwt'], jwt: { secret } };
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

/** The header with a token that grants `permissions`. */
function signed(permissions, { key = secret, seconds = 3600 } = {}) {
  const claims = { sub: 'ann', exp: Math.floor(Date.now() / 1000) + seconds, sse: permissions };
  const content = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode(claims)}`;
  return { authorization: `Bearer ${content}.${createHmac('sha256', key).update(content).digest('base64url')}` };
}

const tryPublish = (node, channel, headers) =>
  call(node, 'POST', `/publish/${channel}`, { body: 'rejected', headers: { ...text, ...headers } });
const trySubscribe = (node, channel, headers) =>
  call(node, 'GET', `/subscribe/${channel}`, { headers: { ...stream, ...headers } });

scenario('a token permits only the actions and channels that it names', async (stage) => {
  const node = await stage.node(config);
  const user = signed({ subscribe: ['ann/*'] });
  const backend = signed({ publish: ['ann/*'] });
  const reader = await stage.subscribe(node, '/subscribe/ann/inbox', { headers: user });

  assertProblem(await trySubscribe(node, 'bob/inbox', user), 403);
  assertProblem(await trySubscribe(node, 'ann/inbox', backend), 403);
  assertProblem(await tryPublish(node, 'ann/inbox', user), 403);
  assertProblem(await tryPublish(node, 'bob/inbox', backend), 403);
  await publish(node, '/publish/ann/inbox', { data: 1 }, backend);
  assert.equal((await reader.next()).data, '1');
});

scenario('a missing, expired or wrongly signed token is rejected', async (stage) => {
  const node = await stage.node(config);
  const all = { publish: ['*'], subscribe: ['*'] };
  for (const headers of [{}, signed(all, { seconds: -3600 }), signed(all, { key: `not ${secret}` })]) {
    assertProblem(await trySubscribe(node, 'news', headers), 401);
    assertProblem(await tryPublish(node, 'news', headers), 401);
  }
});
