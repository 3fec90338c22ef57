// Subscriptions share a stream, but not their permissions.
import assert from 'node:assert/strict';
import { describe, mock } from 'node:test';
import { call, ndjson, publish } from '../../../tests/harness/http.mjs';
import { scenario } from '../../../tests/harness/stage.mjs';
import { until } from '../../../tests/harness/wait.mjs';
import { nodeWithUsers } from './users.mjs';
import { watch } from './watch.mjs';

describe('a subscription', { concurrency: 4 }, () => {
  scenario('cannot use the token of another subscription, whichever starts first', async (stage) => {
    const { node, tokenOf, backend } = await nodeWithUsers(stage);
    const tokens = [await tokenOf('ann'), await tokenOf('bob')];
    const [ann, bob] = tokens.map((token) => watch(stage, node, 'user-ann', { token }));
    await ann.opened();
    const nobody = watch(stage, node, 'user-ann');
    await publish(node, '/publish/user-ann', { data: 1 }, backend);
    await assert.rejects(bob.finished, { status: 403 });
    await assert.rejects(nobody.finished, { status: 401 });
    await Promise.all([ann.gets([1]), bob.gets([]), nobody.gets([])]);
  });

  scenario('receives nothing after its token has expired, although the shared stream continues', async (stage) => {
    const { node, tokenOf, backend } = await nodeWithUsers(stage);
    const long = await watch(stage, node, 'user-ann', { token: await tokenOf('ann') }).opened();
    const short = await watch(stage, node, 'user-ann', { token: await tokenOf('ann', 4) }).opened();
    const end = Date.now() + 4000;
    await until('the token has expired', () => Date.now() > end, 10000);
    await publish(node, '/publish/user-ann', { data: 1 }, backend);
    await assert.rejects(short.finished, { status: 401 });
    await Promise.all([long.gets([1]), short.gets([])]);
  });

  scenario("to a public channel receives no event that is restricted to another subscription's user", async (stage) => {
    const { node, tokenOf, backend } = await nodeWithUsers(stage);
    const ann = await watch(stage, node, ['news', 'user-ann'], { token: await tokenOf('ann') }).opened();
    const guest = await watch(stage, node, 'news').opened();
    const lines = [true, false].map((restricted, data) => ({ channels: ['news', 'user-ann'], restricted, data }));
    const body = lines.map((line) => JSON.stringify(line)).join('\n');
    await call(node, 'POST', '/publish', { body, headers: { ...ndjson, ...backend } });
    await Promise.all([ann.gets([0, 1]), guest.gets([1])]);
    const requests = mock.method(globalThis, 'fetch');
    stage.defer(() => requests.mock.restore());
    for (const data of [2, 3, 4]) {
      await call(node, 'POST', '/publish', {
        body: JSON.stringify({ ...lines[1], data }),
        headers: { ...ndjson, ...backend },
      });
      await until('the guest has it', () => guest.got.includes(data));
    }
    const own = requests.mock.calls.filter((each) => each.arguments[0].port === String(node.port));
    assert.equal(own.length, 0, 'events that are not restricted take no request');
  });

  scenario('that has no token blocks no other subscription, and continues once it has one', async (stage) => {
    const { node, tokenOf, backend } = await nodeWithUsers(stage);
    let isSignedIn = false;
    const token = () => (isSignedIn ? tokenOf('ann') : Promise.reject(new Error('signed out')));
    const first = watch(stage, node, 'user-ann', { token });
    const second = await watch(stage, node, 'user-ann', { token: () => tokenOf('ann') }).opened();
    await publish(node, '/publish/user-ann', { data: 1 }, backend);
    await second.gets([1]);
    assert.deepEqual([first.readyState, first.errors[0]], [0, 'signed out']);
    isSignedIn = true;
    await first.opened();
    await publish(node, '/publish/user-ann', { data: 2 }, backend);
    await Promise.all([first.gets([2]), second.gets([1, 2])]);
  });
});
