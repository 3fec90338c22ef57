// What docs/proxies.md promises of nginx, by its own configuration.
import assert from 'node:assert/strict';
import { blocks, documented } from '../../harness/documented.mjs';
import { missing } from '../../harness/fronts.mjs';
import { call, publish } from '../../harness/http.mjs';
import { proxyCases } from '../../harness/proxy_cases.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Reader } from '../../harness/stream.mjs';
import { until } from '../../harness/wait.mjs';

proxyCases('nginx');

scenario(
  'nginx that buffers, and does not heed what nodes say of it, holds events back',
  async (stage) => {
    const node = await stage.node();
    const good = await documented(stage, 'nginx', [node]);
    const bad = await documented(stage, 'nginx', [node], [
      ['proxy_buffering off;', 'proxy_ignore_headers X-Accel-Buffering;'],
    ]);
    const readers = [good, bad].map((front) => new Reader(front, '/subscribe/c'));
    stage.defer(() => readers.forEach((reader) => reader.close()));
    await until('both are there', async () => (await node.status()).totals.subscribers === 2);
    await publish(good, '/publish/c', { data: 1 });
    assert.equal((await readers[0].next()).data, '1');
    await publish(good, '/publish/c', { data: 2 });
    assert.equal((await readers[0].next()).data, '2');
    assert.deepEqual(readers[1].datas, []);
    await node.stop();
    await readers[1].end();
    assert.deepEqual(readers[1].datas, ['1', '2'], 'it comes with the end of the stream');
  },
  { skip: missing },
);

scenario(
  'nginx serves the nodes under a path prefix, and keeps encoded characters',
  async (stage) => {
    const prefixed = `location = /readyz { proxy_pass http://sse_cluster; } ${blocks('nginx')[2]}`;
    const node = await stage.node({ presence: { channels: ['room/*'] } });
    const front = await documented(stage, 'nginx', [node], [
      ['location / {\n    proxy_pass http://sse_cluster;', prefixed],
    ]);
    await publish(front, '/sse/publish/orders%2F42', { data: 1 });
    const reader = new Reader(front, '/sse/subscribe?channel=orders%2F42&last=1');
    stage.defer(() => reader.close());
    assert.equal((await reader.next()).data, '1');

    const room = encodeURIComponent('room//ü 100%?');
    const member = await stage.subscribe(front, `/sse/channel/${room}/client/ann?presence=true`);
    assert.equal(member.status, 200);
    assert.equal(JSON.parse((await member.next()).data).channel, 'room//ü 100%?');
    assert.equal((await call(front, 'GET', `/sse/channels/${room}/clients`)).json().clients[0].client, 'ann');
    assert.equal((await call(front, 'DELETE', '/sse/channel/orders%2F42')).status, 204);
    assert.equal((await call(front, 'GET', '/%73se/readyz')).status, 404);
  },
  { skip: missing },
);
