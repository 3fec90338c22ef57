// The scenarios of scenes.mjs that are about current values.
import assert from 'node:assert/strict';
import { call, publishAll } from '../../tests/harness/http.mjs';
import { freePort } from '../../tests/harness/node.mjs';
import { secret, tenantNode } from '../../tests/harness/tenants.mjs';
import { until } from '../../tests/harness/wait.mjs';
import { serve } from './library.mjs';

const config = { channels: ['s/*', '__proto__'].map((match) => ({ match, latest: true })) };
const valuesAt = async (node) => (await call(node, 'GET', '/values?match=s/*')).json().values;

export const keeping = {
  async 'values returns what was published and not removed'(stage, library) {
    const node = await tenantNode(stage, config);
    const start = (method, first, options) => library([node], method, [first], { settings: { secret }, ...options });
    const events = ['s/1', 's/ü ?', '__proto__'].map((channel) => ({ channel, data: 'ü' }));
    await (await start('publishMany', events)).result();
    assert.match(await (await start('remove', 's/ü ?')).result(), /^\d+-/);
    assert.deepEqual(await (await start('values', 's/*', { match: true })).result(), { 's/1': '"ü"' });
    assert.deepEqual(await (await start('values', ['__proto__', 's/2'])).result(), { ['__proto__']: '"ü"' });
    for (const method of ['values', 'remove']) await (await start(method, 'news')).failure('Refused', /latest/);
  },

  async 'values retries a truncated response, and the last of two equal keys takes precedence'(stage, library) {
    const half = '{"reset":true,"values":{"a":"1","b":"1"';
    const answers = [
      (reply) => reply.writeHead(503).end(),
      (reply) => reply.write(half, () => reply.destroy()),
      (reply) => reply.end(half),
      (reply) => reply.end(`${half},"a":null,"b":"2"},"last_event_id":"4.0.4-00000000"}`),
    ];
    const node = await serve(stage, (_, reply) => answers.shift()(reply));
    assert.deepEqual(await (await library([node], 'values', [['a', 'b']])).result(), { b: '2' });
  },

  async 'a removal whose response is lost does not remove a later value'(stage, library) {
    const [a, b] = await stage.pair(config);
    await publishAll(a, '/publish/s/1', [1]);
    const forgetful = await serve(stage, async ({ method, url, headers }, reply) => {
      await call(a, method, url, { headers });
      await publishAll(a, '/publish/s/1', [2]);
      await until('the peer has it', async () => (await valuesAt(b))['s/1'] === '2');
      reply.destroy();
    });
    await (await library([{ port: await freePort() }, forgetful, b], 'remove', ['s/1'])).result();
    assert.deepEqual(await valuesAt(b), { 's/1': '2' });
  },

  async 'one key removes the values of several channels, each once'(stage, library) {
    const node = await stage.node(config);
    for (const channel of ['s/1', 's/2', 's/1']) {
      await publishAll(node, `/publish/${channel}`, [1]);
      await (await library([node], 'remove', [channel], { key: 'job 7' })).result();
    }
    assert.deepEqual(await valuesAt(node), { 's/1': '1' });
  },

  async 'a value beyond the budget is Refused'(stage, library) {
    const node = await stage.node({ ...config, latest: { budget: '1MiB' } });
    const text = 'x'.repeat(50_000);
    const events = Array.from({ length: 30 }, (_, n) => ({ channel: `s/${n}`, text }));
    const { results } = await (await library([node], 'publishMany', [events])).failure('BatchFailed', /latest.budget/);
    assert.deepEqual([results[0], results.at(-1)], ['id', 'Refused']);
    const { status } = await (await library([node], 'publish', ['s/x', text])).failure('Refused', /latest.budget/);
    assert.equal(status, 507);
  },
};

export async function passOlderNode(stage, library, release) {
  const nodes = [await stage.node({}, release.options), await stage.node(config)];
  for (const channel of ['s/1', 's/2']) await publishAll(nodes[1], `/publish/${channel}`, [1]);
  await (await library(nodes, 'remove', ['s/1'])).result();
  assert.deepEqual(await (await library(nodes, 'values', ['s/*'], { match: true })).result(), { 's/2': '1' });
  await (await library([nodes[0]], 'remove', ['s/1'], { settings: { patience: 0 } })).failure('Unavailable', /too old/);
}
