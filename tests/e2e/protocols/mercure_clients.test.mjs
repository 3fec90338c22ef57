// Clients that others wrote for Mercure, on a cluster of two nodes.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { libraries } from '../../harness/clients.mjs';
import { hub, hubConfig, legacyToken, post } from '../../harness/mercure.mjs';
import { listenBySymfony, publishBySymfony } from '../../harness/mercure_clients.mjs';
import { Proxy } from '../../harness/proxy.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const urlOf = (node, query = '') => `http://127.0.0.1:${node.port}${hub}${query}`;
const token = legacyToken(['*'], ['https://example.com/users/{id}']);
const topics = ['https://example.com/books/1', 'https://example.com/users/7'];
const query = `?${new URLSearchParams(topics.map((topic) => ['topic', topic]))}`;

scenario('Symfony publishes and reads: each update once, private ones only with permission', async (stage) => {
  const [a, b] = await stage.pair(hubConfig({ mercure: { anonymous: false } }));
  const events = listenBySymfony(stage, urlOf(b, query), token);
  await until('the subscriber is there', async () => (await b.status()).totals.subscribers === 1);
  const ids = await publishBySymfony(stage, urlOf(a), token, [
    [topics, 'one\ntwo', true],
    [topics[0], 'for nobody', true],
    [topics[1], '{"a":1}', false],
  ]);
  assert.equal(ids.length, 3);
  const seen = await until('two events', () => events().length >= 2 && events());
  assert.deepEqual(
    seen.map(([, data]) => data),
    ['one\ntwo', '{"a":1}'],
  );
});

const { EventSourcePolyfill } = createRequire(import.meta.url)('event-source-polyfill');
const clients = {
  eventsource: libraries.eventsource.open,
  undici: libraries.undici.open,
  'event-source-polyfill': async (url) => {
    const events = [];
    const source = new EventSourcePolyfill(url, { headers: { authorization: `Bearer ${token}` } });
    source.addEventListener('message', ({ data }) => events.push({ data }));
    return { state: async () => ({ events }), close: async () => source.close() };
  },
};

for (const [name, open] of Object.entries(clients)) {
  scenario(`${name} resumes on another node of the hub, from IDs of publishers and of the hub`, async (stage) => {
    const nodes = await stage.pair(hubConfig());
    const proxy = await Proxy.to(nodes[0]);
    stage.defer(() => proxy.close());
    // undici stops reconnecting once a connection is refused.
    const client = await open(urlOf(name === 'undici' ? proxy : nodes[0], query), ['message']);
    stage.defer(() => client.close());
    const datas = async () => (await client.state()).events.map(({ data }) => data);
    await until('it is there', async () => (await nodes[0].status()).totals.subscribers === 1);
    for (const [i, more] of [[], [['id', 'urn:uuid:2']], []].entries()) {
      const fields = [['topic', topics[0]], ['topic', topics[1]], ['data', String(i + 1)], ...more];
      assert.equal((await post(nodes[1], token, fields)).status, 200);
    }
    await until('all events', async () => (await datas()).length === 3);
    const { port } = nodes[0];
    const release = proxy.queueConnections();
    await nodes[0].stop();
    for (const data of ['4', '5'])
      await post(nodes[1], token, [
        ['topic', topics[0]],
        ['data', data],
      ]);
    assert.equal(nodes[0].port, port);
    await nodes[0].start();
    release();
    await until('the rest', async () => (await datas()).length >= 5, 15000);
    assert.deepEqual(await datas(), ['1', '2', '3', '4', '5']);
  });
}
