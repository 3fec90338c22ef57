// What the browser client does when its user is banned.
import assert from 'node:assert/strict';
import { DenyFile, denyConfig, tokenOf } from '../../../tests/harness/bans.mjs';
import { publish } from '../../../tests/harness/http.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { bearer } from '../../../tests/harness/tokens.mjs';
import { watch } from './watch.mjs';

scenario('a banned subscription closes with 401 after at most two attempts', async (stage) => {
  const file = new DenyFile(stage);
  const node = await stage.node(denyConfig(file.path));
  const subscription = await watch(stage, node, 'news', { token: () => tokenOf('anna') }).opened();
  file.write(['anna']);
  await assert.rejects(subscription.finished, { status: 401, message: /revoked/ });
  assert.equal(subscription.readyState, 2);
  assert.ok((await node.metric('sse_jwt_refused_total')) <= 2);
});

scenario('after its old token is revoked, a subscription continues with a new one', async (stage) => {
  const file = new DenyFile(stage);
  const node = await stage.node(denyConfig(file.path));
  let iat = 100;
  const subscription = await watch(stage, node, 'news', { token: () => tokenOf('anna', { iat }) }).opened();
  const interrupted = new Promise((resolve) => subscription.addEventListener('error', resolve));
  iat = 200;
  file.write([{ sub: 'anna', issued_before: 200 }]);
  await interrupted;
  await publish(node, '/publish/news', { data: 1 }, bearer(tokenOf('backend')));
  await subscription.gets([1]);
});
