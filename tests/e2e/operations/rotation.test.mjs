// Follows the procedures of docs/rotation.md for the credentials of clients, nodes and endpoints, under load.
import assert from 'node:assert/strict';
import { createHmac, randomBytes } from 'node:crypto';
import { copyFileSync } from 'node:fs';
import { Authority } from '../../harness/certificates.mjs';
import { startNode } from '../../harness/gossip.mjs';
import { call } from '../../harness/http.mjs';
import { Signer } from '../../harness/jwks.mjs';
import { reload } from '../../harness/reload.mjs';
import { Load, SecretFile } from '../../harness/rotation.mjs';
import { foundByGossip, linked, scenario } from '../../harness/stage.mjs';
import { TokenFile, bearer, newToken } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';
import { WebhookServer } from '../../harness/webhook.mjs';

const newSecret = () => randomBytes(16).toString('hex');
const statusWith = async (node, headers) => (await call(node, 'POST', '/publish/other', { body: 'x', headers })).status;

/** Reloads one node after the other, and lets the load run in between. */
async function reloadEach(nodes, load, change = () => {}) {
  for (const node of nodes) {
    assert.doesNotMatch((await reload(node, change))(), /reload-refused/);
    await load.continues();
  }
}

/** A rolling restart behind a load balancer. */
async function restartEach(nodes, load) {
  for (const node of nodes) {
    load.nodes = nodes.filter((other) => other !== node);
    await load.continues();
    await node.restart();
    await linked(nodes);
    load.nodes = nodes;
    await load.continues();
  }
}

scenario('a JWT secret is rotated without a failed request', async (stage) => {
  const [first, second] = [newSecret(), newSecret()];
  const signedBy = async (secret) => {
    const signer = await Signer.make('HS256', undefined, { secret });
    return bearer(await signer.token({ sub: 'ann', sse: { publish: ['*'], subscribe: ['*'] } }));
  };
  const node = await stage.node({ auth: ['jwt'], jwt: { secret: first } });
  node.headers = await signedBy(first);
  const load = await Load.start(stage, [node]);

  await reloadEach([node], load, (config) => (config.jwt = { secret: second, previous_secret: first }));
  node.headers = await signedBy(second);
  await load.continues();
  await reloadEach([node], load, (config) => (config.jwt = { secret: second }));

  assert.equal(await statusWith(node, await signedBy(first)), 401);
  await load.assertNothingFailed();
});

scenario('an API key is rotated without a failed request, and its stream resumes with the new key', async (stage) => {
  const permissions = { name: 'backend', publish: '*', subscribe: '*' };
  const [first, second] = [await newToken(permissions), await newToken(permissions)];
  const file = new TokenFile(stage, first);
  const node = await stage.node({ auth: ['token'], token: { file: file.path } });
  node.headers = bearer(first.token);
  const load = await Load.start(stage, [node]);

  file.write(first, second);
  await reloadEach([node], load);
  node.headers = bearer(second.token);
  await load.continues();
  file.write(second);
  await reloadEach([node], load);

  await until('the stream of the old key has ended', () => load.watchers[0].moves > 0);
  assert.equal(await statusWith(node, bearer(first.token)), 401);
  await load.assertNothingFailed();
});

scenario('a TLS certificate and its authority are replaced without a failed request', async (stage) => {
  const [first, second] = [new Authority(stage, 'first'), new Authority(stage, 'second')];
  const files = first.issue('DNS:localhost');
  const node = stage.prepare({ tls: { certificate: [files.certificate], key: [files.key] } });
  node.tls = { ca: [first.pem, second.pem], servername: 'localhost' };
  await node.start();
  const load = await Load.start(stage, [node]);

  const renewed = second.issue('DNS:localhost');
  for (const file of ['certificate', 'key']) copyFileSync(renewed[file], files[file]);
  await reloadEach([node], load);
  node.tls = { ca: second.pem, servername: 'localhost' };

  await load.assertNothingFailed();
  assert.equal(load.watchers[0].moves, 0, 'the stream stayed open');
});

scenario('the secret of the webhook auth plugin is rotated without a failed request', async (stage) => {
  const [first, second] = [newSecret(), newSecret()];
  const endpoint = await WebhookServer.start(stage);
  let accepted = [first, second];
  const received = () => endpoint.asked.at(-1).lines.authorization;
  endpoint.answer = () => [accepted.some((secret) => received() === `Bearer ${secret}`) ? 200 : 500, { allow: true }];
  const file = new SecretFile(stage, first);
  const node = await stage.node({ auth: ['webhook'], webhook: { url: endpoint.url, secret_file: file.path } });
  // A new token for each request, so that no cached decision hides a failure.
  Object.defineProperty(node, 'headers', { get: () => bearer(newSecret()) });
  const load = await Load.start(stage, [node]);

  file.write(second);
  await reloadEach([node], load);
  accepted = [second];

  await load.assertNothingFailed();
  assert.equal(received(), `Bearer ${second}`);
});

scenario(
  'a cluster secret is rotated with three rolling restarts, without a failed request',
  async (stage) => {
    const [first, second] = [newSecret(), newSecret()];
    const file = new SecretFile(stage, first);
    const nodes = await stage.pair({ cluster: { secret_file: file.path } });
    const load = await Load.start(stage, nodes);

    for (const secrets of [[first, second], [second, first], [second]]) {
      file.write(secrets.join('\n'));
      await reloadEach(nodes.slice(0, 1), load);
      assert.equal(await nodes[0].metric('sse_node_restart_required'), 1);
      await restartEach(nodes, load);
      assert.equal(await nodes[0].metric('sse_node_restart_required'), 0);
    }

    await load.assertNothingFailed();
  },
  { seconds: 120 },
);

scenario(
  'a gossip key is rotated with three reloads, without a failed request',
  async (stage) => {
    const [first, second] = [newSecret(), newSecret()];
    const file = new SecretFile(stage, first);
    const join = (name, others) => startNode(stage, name, '127.0.0.1', others, { secret_key_file: file.path });
    const a = await join('a', []);
    const nodes = [a, await join('b', [a.gossip])];
    await linked(nodes, foundByGossip);
    const load = await Load.start(stage, nodes);

    for (const keys of [[first, second], [second, first], [second]]) {
      file.write(keys.join(','));
      await reloadEach(nodes, load);
    }
    assert.equal(await a.metric('sse_node_restart_required'), 0);
    await linked([...nodes, await join('knows-only-the-new-key', [a.gossip])], foundByGossip);
    await load.assertNothingFailed();

    await reload(a, (config) => delete config.gossip.secret_key_file);
    const needsRestart = async () => (await a.metric('sse_node_restart_required')) === 1;
    await until('disabling encryption counts as a change that needs a restart', needsRestart);
  },
  { seconds: 120 },
);

scenario(
  'the secret of presence webhooks is rotated with a rolling restart, and every signature is valid',
  async (stage) => {
    const secrets = { first: newSecret(), second: newSecret() };
    const endpoint = await WebhookServer.start(stage);
    const hook = (key) => ({ url: endpoint.url, key, secret: secrets[key] });
    const nodes = await stage.pair({ presence: { channels: ['room'], hook: hook('first') } });
    const load = await Load.start(stage, nodes);
    const keyOfJoin = async (user) => {
      await stage.subscribe(nodes[0], `/channel/room/client/${user}`);
      const reportsJoin = ({ events }) => events.some((event) => event.user_id === user);
      return (await until(`${user} is reported`, () => endpoint.asked.find(reportsJoin))).lines['x-pusher-key'];
    };
    assert.equal(await keyOfJoin('ann'), 'first');

    await reloadEach(nodes, load, (config) => (config.presence.hook = hook('second')));
    await restartEach(nodes, load);

    assert.equal(await keyOfJoin('bob'), 'second');
    for (const { lines, time_ms, events } of endpoint.asked) {
      const signature = createHmac('sha256', secrets[lines['x-pusher-key']]);
      assert.equal(lines['x-pusher-signature'], signature.update(JSON.stringify({ events, time_ms })).digest('hex'));
    }
    await load.assertNothingFailed();
  },
  { seconds: 90 },
);
