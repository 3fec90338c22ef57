// Secrets that are probably mistakes cause warnings in `check`, the log and /status, and never prevent a start.
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { run } from '../../harness/process.mjs';
import { reload } from '../../harness/reload.mjs';
import { SecretFile } from '../../harness/rotation.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const good = 'zq7Kd2mXw9Rt4Vb6zq7Kd2mXw9Rt4Vb6';
const mistakes = [
  ['secret-variable', `\${${good}}`, /jwt\.secret: refers to a variable.*JWT_SECRET.*jwt\.secret_file/],
  ['secret-placeholder', `REPLACE-BY-YOUR-${good}`, /jwt\.secret: contains an example.*jwt\.secret_file/],
  ['secret-white-space', `${good} `, /jwt\.secret: ends with white space/],
  ['secret-lines', `${good}\n${good}`, /jwt\.secret: has several lines.*jwt\.previous_secret/],
];
const withJwt = (jwt) => ({ auth: ['jwt', 'open'], open: { subscribe: ['*'], admin: ['*'] }, jwt });

/** Waits until /status has exactly these warnings about secrets, as "ID option". */
function warnsOf(node, expected) {
  return until(`/status warns of: ${expected}`, async () => {
    const status = await node.status();
    assert.ok(!JSON.stringify(status).includes(good));
    const found = status.warnings.filter(({ id }) => id.startsWith('secret-'));
    return isDeepStrictEqual(found.map(({ id, text }) => `${id} ${text.split(':')[0]}`).sort(), expected);
  });
}

scenario('check warns about each mistake, succeeds, and does not print the secret', async (stage) => {
  for (const [id, secret, message] of mistakes) {
    const { code, stderr, output } = await run(['check', stage.prepare(withJwt({ secret })).file]);
    assert.equal(code, 0, output);
    assert.match(stderr, message, id);
    assert.ok(!output.includes(good), output);
  }
});

scenario('the log and /status follow the secrets through reloads', async (stage) => {
  const file = new SecretFile(stage, mistakes[0][1]);
  const node = await stage.node({ ...withJwt({ secret_file: file.path }), cluster: { secret: '${NODES_SECRET}' } });
  const ofCluster = 'secret-variable cluster.secret';
  await node.logged(/cluster\.secret: refers to a variable.*CLUSTER_SECRET/);
  await warnsOf(node, [ofCluster, 'secret-variable jwt.secret']);

  for (const [id, secret, message] of mistakes) {
    const logged = await reload(node, (config) => (config.jwt = { secret }));
    await until(`the log has ${id}`, () => message.test(logged()));
    await warnsOf(node, [ofCluster, `${id} jwt.secret`].sort());
  }

  // The node keeps using the old cluster secret until it restarts.
  await reload(node, (config) => Object.assign(config, { jwt: { secret: good }, cluster: { secret: good } }));
  await warnsOf(node, [ofCluster]);
  assert.ok(!node.log.includes(good) && !node.log.includes('NODES_SECRET'));
});
