// An EventSource that keeps only ids which come with data is told its position again before that is too old.
import assert from 'node:assert/strict';
import { publish } from '../../harness/http.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

const config = { history: { max_age: '1m' }, stream: { heartbeat: '1s' } };
const asEventSource = { headers: { pragma: 'no-cache' } };
const positionsOf = (reader) => reader.blocks.filter(({ event }) => event === 'sse-cluster-position');

scenario(
  'a quiet stream receives its position again after half of history.max_age, if others publish',
  async (stage) => {
    const [still, busy] = [await stage.node(config), await stage.node(config)];
    const unchanged = await stage.subscribe(still, '/subscribe/quiet', asEventSource);
    const reader = await stage.subscribe(busy, '/subscribe/quiet', asEventSource);
    const first = await until('its position', () => positionsOf(reader)[0]);
    const began = Date.now();
    await publish(busy, '/publish/other', { data: 1 });
    const again = await until('its position again', () => positionsOf(reader)[1], 45000);
    assert.ok(Date.now() - began > 25000, `after ${Date.now() - began} ms`);
    for (const { data } of [first, again]) assert.equal(data, '{}');
    assert.notEqual(again.id, first.id);
    assert.equal(positionsOf(unchanged).length, 1, 'a position does not age while nothing follows it');
  },
  { seconds: 60 },
);
