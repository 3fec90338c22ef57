// One round trip for each SDK, through a node that requires tokens. This is one of the essential tests.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { root, run } from '../../tests/harness/process.mjs';
import { pythonFor } from '../../tests/harness/python.mjs';
import { scenario } from '../../tests/harness/stage.mjs';
import { Client } from '../js/src/server/index.mjs';
import { watch } from '../js/test/watch.mjs';

const secret = 'a-secret-of-the-round-trip-tests-0123456789';
const config = { auth: ['jwt'], jwt: { secret } };
const urlOf = (node) => `http://127.0.0.1:${node.port}`;
const pythonFolder = join(import.meta.dirname, 'round_trip');
const python = pythonFor(pythonFolder);

scenario('the JavaScript server SDK reads back its event and its run', async (stage) => {
  const events = new Client(urlOf(await stage.node(config)), { secret });

  await events.publish('orders/42', { state: 'paid' });
  const orders = events.subscribe('orders/42', { last: 1 });
  assert.equal((await orders.next()).value.data, '{"state":"paid"}');
  await orders.return();

  await events.write('chat/7', ['Grüß ', 'dich'], { new: true });
  let text = '';
  for await (const { event, data } of events.subscribe('chat/7')) {
    if (event === 'message') text += data;
  }
  assert.equal(text, 'Grüß dich');
});

scenario('the Python SDK reads back its event and its run', async (stage) => {
  const node = await stage.node(config);
  const { code, stdout, output } = await run([join(pythonFolder, 'backend.py'), urlOf(node)], {
    program: python,
    env: { PYTHONPATH: join(root, 'clients/python/src'), PYTHONUTF8: '1', JWT_SECRET: secret },
    deadline: 30000,
  });
  assert.equal(code, 0, output);
  assert.equal(stdout, '{"state":"paid"}\nGrüß dich\n');
});

scenario('the browser client receives events with a token from the server SDK', async (stage) => {
  const node = await stage.node(config);
  const events = new Client(urlOf(node), { secret });
  const token = await events.token('ann', { subscribe: ['orders/*'] });
  const page = await watch(stage, node, ['orders/42'], { token }).opened();

  for (const number of [1, 2, 3]) await events.publish('orders/42', number);
  await page.gets([1, 2, 3]);
});
