// A publish that is retried with the same Idempotency-Key is delivered once.
import assert from 'node:assert/strict';
import { assertNothingMore, guarantee } from '../../harness/contract.mjs';
import { assertProblem, call, json, publish } from '../../harness/http.mjs';

const key = { 'idempotency-key': 'order-17' };
const publishOrder = (node) => publish(node, '/publish/c', { data: 1 }, key);

/** A retry returns the original ID, and other content with the same key is rejected. */
async function assertKnowsKey(node, id) {
  assert.equal(await publishOrder(node), id);
  const other = await call(node, 'POST', '/publish/c', { body: '{"data":2}', headers: { ...json, ...key } });
  assertProblem(other, 422, 'key-reused');
}

guarantee(
  'a retry on any node is not published again',
  async (stage, [a, b], { transport }) => {
    const reader = await stage.subscribe(b, '/subscribe/c');
    const id = await publishOrder(a);
    const delivered = reader.take(1);
    // A relay node learns the key when it receives the event.
    if (!transport.persistent) await delivered;

    for (const node of [b, a]) await assertKnowsKey(node, id);
    assert.deepEqual(await delivered, ['1']);
    for (const node of [b, a]) await assertNothingMore([reader], node);
  },
  { size: 2 },
);

guarantee(
  'a retry after a restart is not published again',
  async (stage, [node]) => {
    const id = await publishOrder(node);
    await node.restart();

    await assertKnowsKey(node, id);
    const reader = await stage.subscribe(node, '/subscribe/c', { lastEventId: 'earliest' });
    assert.deepEqual(await reader.take(1), ['1']);
    await assertNothingMore([reader], node);
  },
  { where: { persistent: true }, size: 1 },
);
