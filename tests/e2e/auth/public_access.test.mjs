// auth/open with channel lists: what anonymous clients may do, and what requires credentials.
import assert from 'node:assert/strict';
import { assertProblem, call, ndjson, text } from '../../harness/http.mjs';
import { Signer } from '../../harness/jwks.mjs';
import { run } from '../../harness/process.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer, newToken, TokenFile } from '../../harness/tokens.mjs';

const secret = 'a secret of at least thirty-two bytes';
const signer = await Signer.make('HS256', undefined, { secret });
const backend = await signer.token({ sub: 'backend', sse: { publish: ['*'] } }, 2 * 3600);
const readers = { open: { subscribe: ['*'] }, jwt: { secret } };

const post = (node, token, channel = 'news') =>
  call(node, 'POST', `/publish/${channel}`, { body: 'x', headers: { ...text, ...(token && bearer(token)) } });

scenario('anyone can subscribe and only the backend can publish, in either order of the plugins', async (stage) => {
  for (const auth of [
    ['jwt', 'open'],
    ['open', 'jwt'],
  ]) {
    const node = await stage.node({ auth, ...readers });
    const stranger = await stage.subscribe(node, '/subscribe/news');
    const own = await stage.subscribe(node, '/subscribe/news', { headers: bearer(backend) });
    assertProblem(await post(node), 401);
    assertProblem(await post(node, `${backend}x`), 401);
    assert.equal((await post(node, backend)).status, 200);
    for (const reader of [stranger, own]) assert.equal((await reader.next()).data, 'x');
    for (const path of ['/status', '/channels', '/metrics']) assertProblem(await call(node, 'GET', path), 401);
    assertProblem(await call(node, 'DELETE', '/channel/news'), 401);
    assertProblem(await call(node, 'POST', '/channel', { body: 'x', headers: text }), 401);
    assertProblem(await call(node, 'POST', '/publish', { body: '{"channel":"news","data":1}', headers: ndjson }), 401);
    assertProblem(await call(node, 'GET', '/subscribe/news', { headers: bearer(`${backend}x`) }), 401);
    assertProblem(await call(node, 'GET', '/channel/news/client/backend'), 401);
    assert.doesNotMatch(node.log, /auth-open/);
  }
});

scenario('a token grants its channels in addition to the public ones', async (stage) => {
  const key = await newToken({ name: 'bob', subscribe: 'user-{sub}' });
  const token = { file: new TokenFile(stage, key).path };
  const node = await stage.node({ auth: ['open', 'token'], token, open: { subscribe: ['news', 'public/*'] } });
  const path = '/subscribe?channel=news&channel=user-bob';
  assert.equal((await stage.subscribe(node, path, { headers: bearer(key.token) })).status, 200);
  assertProblem(await call(node, 'GET', path), 401);
  assertProblem(await call(node, 'GET', '/subscribe/user-eve', { headers: bearer(key.token) }), 403);
  assert.equal((await stage.subscribe(node, '/subscribe/public%2F1')).status, 200);
  assertProblem(await call(node, 'GET', '/subscribe/other'), 401);
});

scenario('OPEN_SUBSCRIBE=* alone lets anonymous clients subscribe and nothing else', async (stage) => {
  const node = await stage.node({}, { env: { OPEN_SUBSCRIBE: '*' } });
  assert.equal((await stage.subscribe(node, '/subscribe/news')).status, 200);
  const answer = await post(node);
  assertProblem(answer, 401);
  assert.match(answer.headers['www-authenticate'], /^Bearer/);
});

scenario('without channel lists, anonymous clients have every permission', async (stage) => {
  const node = await stage.node({});
  assert.equal((await post(node)).status, 200);
  assert.equal((await call(node, 'GET', '/status')).status, 200);
  await node.logged(/auth-open/);
});

scenario('an empty list or variable is rejected at startup', async (stage) => {
  for (const list of ['subscribe', 'publish', 'admin']) {
    for (const empty of [[], '']) {
      const node = stage.prepare({ open: { subscribe: ['*'], [list]: empty } });
      for (const command of ['start', 'check']) {
        const { code, output } = await run([command, '--config', node.file]);
        assert.equal(code, 78, output);
        assert.match(output, new RegExp(`config\\.json:\\d+: open\\.${list}: expected at least one`));
      }
    }
    const { code, output } = await run(['check'], { env: { [`OPEN_${list.toUpperCase()}`]: '' } });
    assert.equal(code, 78, output);
    assert.match(output, new RegExp(`environment OPEN_${list.toUpperCase()}: open\\.${list}: expected`));
  }
});

scenario('nodes that restrict anonymous clients need a cluster secret to link', async (stage) => {
  const config = { auth: ['jwt', 'open'], jwt: { secret }, open: { subscribe: ['*'], admin: ['*'] } };
  const nodes = await stage.pair({ ...config, cluster: { secret: 'the secret of these nodes' } });
  const reader = await stage.subscribe(nodes[1], '/subscribe/news');
  assert.equal((await post(nodes[0], backend)).status, 200);
  assert.equal((await reader.next()).data, 'x');
  const alone = stage.prepare({ ...config, hosts: { peers: [`127.0.0.1:${nodes[0].port}`] }, node: { name: 'c' } });
  alone.spawn();
  await alone.logged(/relay-link-failed.*cluster\.secret/);
});
