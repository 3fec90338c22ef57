// The hub caches the permissions of publishers. That must never change a decision.
import assert from 'node:assert/strict';
import { accessToken, hubConfig, post, signed } from '../../harness/mercure.mjs';
import { scenario } from '../../harness/stage.mjs';

const statusOf = async (node, token, topic, headers) => (await post(node, token, { topic }, headers)).status;

scenario('claims that were accepted once are still checked against topic, host, type and signature', async (stage) => {
  const node = await stage.node(hubConfig());
  const token = accessToken(node, { publish: ['books'] });
  const claims = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
  assert.equal(await statusOf(node, token, 'books'), 200);
  assert.equal(await statusOf(node, token, 'films'), 403);
  assert.equal(await statusOf(node, token, 'books', { host: 'other.example' }), 401);
  assert.equal(await statusOf(node, signed(claims, 'JWT'), 'books'), 401);
  assert.equal(await statusOf(node, signed(claims, 'at+jwt', 'another secret'), 'books'), 401);
  assert.equal(await statusOf(node, token, 'books'), 200);
});

scenario(
  'publishers keep their own permissions when there are more of them than the hub caches',
  async (stage) => {
    const node = await stage.node(hubConfig());
    for (let user = 0; user < 300; user++) {
      const token = accessToken(node, { publish: [`user-${user}`] });
      assert.equal(await statusOf(node, token, `user-${user - 1}`), 403);
      assert.equal(await statusOf(node, token, `user-${user}`), 200);
    }
  },
  { seconds: 120 },
);
