// How quickly nodes and SDKs give up work that is no longer wanted.
import assert from 'node:assert/strict';
import { here, libraryOf, python } from '../../../clients/test/library.mjs';
import { writing } from '../../../clients/test/write_scenes.mjs';
import { documented } from '../../harness/documented.mjs';
import { expect } from '../../harness/durable.mjs';
import { call, publish, requestTo } from '../../harness/http.mjs';
import { connect } from '../../harness/http2.mjs';
import { Program } from '../../harness/process.mjs';
import { stop } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { ann, tenantNode } from '../../harness/tenants.mjs';
import { bearer } from '../../harness/tokens.mjs';
import { until } from '../../harness/wait.mjs';
import { WebhookServer } from '../../harness/webhook.mjs';

async function assertFasterThan(limitMs, action) {
  const began = performance.now();
  await action();
  const ms = Math.round(performance.now() - began);
  assert.ok(ms < limitMs, `it took ${ms} ms`);
}

const sdks = {
  'Node.js': (file) => new Program([`${here}/main.mjs`, file], { program: process.execPath }),
  'Python, sync': (file) => python([`${here}/job.py`, 'sync', file]),
  'Python, async': (file) => python([`${here}/job.py`, 'async', file]),
};

for (const [name, start] of Object.entries(sdks)) {
  scenario(
    `${name}: a stop reaches the writer behind nginx within a second`,
    async (stage) => {
      const node = await stage.node();
      const { plain: proxy } = await documented(stage, 'nginx', [node]);
      const { job } = await writing(stage, libraryOf(stage, start), [proxy], node);
      await stop(node, 'c');
      await assertFasterThan(1000, () => job.failure('Stopped'));
    },
    // The first use of Python may install its packages.
    { seconds: 300 },
  );
}

for (const path of ['/events?channel=ann/s&wait=2m&last=0', '/v1/stream/ann/s?offset=now&live=long-poll']) {
  scenario(`a poll ends within two seconds after its client disconnects: ${path}`, async (stage) => {
    const node = await tenantNode(stage);
    await expect(201, node, 'PUT', 'ann/s', '', ann);
    const subscribers = async () => (await call(node, 'GET', '/channels/ann/s', { headers: ann })).json().subscribers;
    const session = await connect(stage, node);
    const polls = [requestTo(node, { path, headers: ann, agent: false }), session.request({ ':path': path, ...ann })];
    for (const poll of polls) poll.on('error', () => {}).end();
    await until('both polls wait', async () => (await subscribers()) === 2);
    for (const poll of polls) poll.destroy();
    await assertFasterThan(2000, () => until('both polls have ended', async () => (await subscribers()) === 0));
  });
}

scenario('a node stops within eight seconds while its authentication webhook hangs', async (stage) => {
  const server = await WebhookServer.start(stage);
  server.answer = ({ token }) => (token === 'hangs' ? undefined : [200, { allow: true }]);
  const node = await stage.node({ auth: ['webhook'], webhook: { url: server.url, timeout: '1m' } });
  const request = call(node, 'POST', '/publish/c', { body: 'x', headers: bearer('hangs') }).catch(() => {});
  await until('the webhook is called', () => server.asked.some(({ token }) => token === 'hangs'));
  await assertFasterThan(8000, () => node.stop());
  await request;
});

scenario('a node stops within ten seconds if its peer has already left', async (stage) => {
  const [a, b] = await stage.pair({ drain: { flush: '20s' } });
  await b.stop();
  await publish(a, '/publish/c', { data: 1 });
  await assertFasterThan(10_000, () => a.stop());
});
