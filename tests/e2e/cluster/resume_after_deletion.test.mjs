// A deletion removes entries from the journal. That must not affect subscribers of other channels who change nodes.
import assert from 'node:assert/strict';
import { call, text } from '../../harness/http.mjs';
import { relayNodes } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';

async function send(node, method, path, body) {
  const response = await call(node, method, path, { body, headers: text });
  assert.ok(response.status < 300, response.body);
  return response;
}

const poll = async (node, id) =>
  (await send(node, 'GET', `/events?channel=run&channel=news&last_event_id=${id}`)).json();

scenario('relay: resuming on another node is exact after an unrelated channel was deleted', async (stage) => {
  const { nodes } = await relayNodes(stage, 2, { publish: { wait: 'peers' } });
  const [a, b] = nodes;
  await send(b, 'PUT', '/publish/run?end=false', '');
  // Several rounds, because a periodic checkpoint can happen to be at the subscriber's position.
  for (let round = 0; round < 5; round += 1) {
    await send(b, 'POST', '/publish/run', 'received chunk');
    await send(b, 'POST', '/publish/news', 'received event');
    await send(a, 'POST', '/publish/news', 'last received event');
    const { last_event_id: id } = await poll(a, 'earliest');
    await send(b, 'POST', '/publish/other', 'deleted');
    await send(b, 'POST', '/publish/run', 'new chunk');
    await send(b, 'POST', '/publish/other', 'deleted');
    await send(b, 'DELETE', '/channel/other');
    const received = (await poll(b, id)).events.map(({ data }) => data);
    assert.deepEqual(received, ['new chunk']);
  }
});
