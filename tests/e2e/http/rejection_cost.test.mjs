// A rejected body takes little memory and gets a bounded response. The file of this name in `timing` checks CPU time.
import assert from 'node:assert/strict';
import { assertProblem, call, json, ndjson } from '../../harness/http.mjs';
import {
  badRequests,
  batchOf,
  bodySize,
  cappedNode,
  isSanitized,
  member,
  send,
  validBatch,
} from '../../harness/request_costs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { ann, operator, reached, tenantNode } from '../../harness/tenants.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { WebhookServer } from '../../harness/webhook.mjs';

const line = (channel) => `{"channel":"${channel}","data":1}\n`;
const batch = (node, client, body) =>
  call(node, 'POST', '/publish', { body, headers: { ...ndjson, ...client }, timeout: 30_000 });

for (const auth of ['jwt', 'webhook']) {
  scenario(
    `with ${auth}, no bad body on any route takes twice the memory of a valid batch`,
    async (stage) => {
      const node = await cappedNode(stage, auth);
      const valid = await send(node, batchOf(validBatch, member));
      assert.equal(valid.status, 200);
      for (const request of badRequests()) {
        const { status, bytes, memory } = await send(node, request);
        assert.ok(status === 207 || status >= 400, `${request.name}: status ${status}`);
        assert.ok(bytes < (status === 207 ? 3 * bodySize : 2048), `${request.name}: a response of ${bytes} bytes`);
        assert.ok(isSanitized(node) || memory < 2 * valid.memory, `${request.name}: ${memory} of ${valid.memory} MiB`);
      }
    },
    { seconds: 300 },
  );
}

scenario('the credentials of a large batch are checked after its first valid line', async (stage) => {
  const server = await WebhookServer.start(stage);
  server.answer = ({ token, channels }) =>
    token === 'good' ? [200, { allow: !channels.includes('forbidden') }] : [401, {}];
  const node = await stage.node({ auth: ['webhook'], webhook: { url: server.url } });
  const body = `nonsense\n${line('forbidden')}${line('allowed').repeat(3000)}`;
  assertProblem(await batch(node, bearer('bad'), body), 401);
  assert.deepEqual(
    server.asked.map(({ channels }) => channels),
    [['forbidden']],
  );

  const statuses = async (text) =>
    (await batch(node, bearer('good'), text)).json().results.map(({ status }) => status ?? 200);
  const published = Array(3000).fill(200);
  assert.deepEqual(await statuses(body), [400, 403, ...published]);
  assert.deepEqual(await statuses(line('allowed').repeat(3000) + line('forbidden')), [...published, 403]);
});

scenario('a batch of mostly malformed lines is rejected as a whole, after its credentials', async (stage) => {
  const node = await tenantNode(stage);
  const reader = await stage.subscribe(node, '/subscribe/ann/c', { headers: ann });
  const body = line('ann/c') + '1\n'.repeat(101);
  assertProblem(await batch(node, {}, body), 401);
  const { detail } = assertProblem(await batch(node, ann, body), 400, 'invalid-body');
  assert.match(detail, /more than 100 lines are malformed.*line 2: .*expected an object/);
  assert.equal(await reached(node, 'malformed lines'), 1);

  const tolerated = await batch(node, ann, line('ann/c') + '1\n'.repeat(100));
  assert.equal((await reader.next()).id, tolerated.json().results[0].id);
});

scenario('a large batch reports thousands of bad lines, and explains the first of them', async (stage) => {
  const node = await tenantNode(stage);
  const { results } = (await batch(node, ann, `${line('ann/c').repeat(3)} \r\n\n{}\n`.repeat(3000))).json();
  assert.equal(results.length, 12_000);
  assert.ok(results.every((result, n) => (n % 4 === 3 ? result.code === 'invalid-body' : result.id)));
  assert.match(results[3999].detail, /expected data or retry/);
  assert.equal(results.at(-1).detail, 'omitted');
});

scenario('after a thousand forbidden channels, lines for further channels fail without a check', async (stage) => {
  const node = await tenantNode(stage);
  const forbidden = Array.from({ length: 1100 }, (_, n) => line(`bob/${n}`)).join('');
  const { results } = (await batch(node, ann, line('ann/c') + forbidden + line('ann/c'))).json();
  assert.deepEqual(
    [0, 1000, 1100, 1101].map((n) => results[n].status ?? 200),
    [200, 403, 503, 200],
  );
  assert.equal(await reached(node, 'forbidden channels'), 1);
});

scenario('the valid lines of an ordinary batch are published even if most of its lines are bad', async (stage) => {
  const node = await tenantNode(stage);
  const withoutData = `${JSON.stringify({ channel: 'ann/c', data: undefined })}\n`;
  for (const count of [50, 3000]) {
    const response = await batch(node, ann, (withoutData.repeat(3) + line('ann/c')).repeat(count));
    assert.equal(response.status, 207);
    assert.equal(response.json().results.filter(({ id }) => id).length, count);
  }
  assert.equal((await batch(node, ann, withoutData.repeat(9999) + line('ann/c'))).status, 207);
  assertProblem(await batch(node, ann, withoutData.repeat(10_000) + line('ann/c')), 400, 'invalid-body');
});

scenario('oversized renewals and Mercure forms are counted', async (stage) => {
  const node = await tenantNode(stage, { protocol: ['mercure'] });
  assertProblem(await call(node, 'POST', '/auth/renew', { body: ' '.repeat(4097), headers: json }), 413);
  assert.equal(await reached(node, 'renewal size'), 1);

  const headers = { 'content-type': 'application/x-www-form-urlencoded', ...ann };
  const body = `topic=c${'&a=1'.repeat(1000)}`;
  assert.equal((await call(node, 'POST', '/.well-known/mercure', { body, headers })).status, 413);
  const metrics = await call(node, 'GET', '/metrics', { headers: operator });
  assert.match(metrics.body, /^sse_mercure_oversized_forms_total 1$/m);
});
