// How a stream is asked for, and what the head of its answer promises.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { publish } from '../../harness/http.mjs';
import * as http2 from '../../harness/http2.mjs';
import { reload } from '../../harness/reload.mjs';
import { scenario } from '../../harness/stage.mjs';
import { until } from '../../harness/wait.mjs';

scenario('a stream reports its heartbeat interval, and a reload also applies to open streams', async (stage) => {
  const node = await stage.node();
  const paths = ['/subscribe/c', '/subscribe?match=*&names=true&identities=true', '/channel/c', '/channel/c/client/me'];
  const readers = await Promise.all(paths.map((path) => stage.subscribe(node, path)));
  for (const { headers } of readers) assert.equal(headers['heartbeat-interval'], '25000');
  await reload(node, (config) => (config.stream = { heartbeat: '1s' }));
  await until('all have had heartbeats', () => readers.every(({ blocks }) => blocks.length >= 4));
  assert.equal((await stage.subscribe(node, '/subscribe/c')).headers['heartbeat-interval'], '1000');
});

scenario('POST subscribes as GET does, and its body is ignored', async (stage) => {
  const node = await stage.node({ http: { cors: { enabled: true } } });
  const id = await publish(node, '/publish/c', { data: 1 });
  await publish(node, '/publish/c', { data: 2 });
  const bodies = ['\r\n', 'Content-Length: 1\r\n\r\nx', 'Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n'];
  for (const path of ['/subscribe/c', '/subscribe?channel=c']) {
    for (const body of bodies) {
      const wire = await stage.wire(node);
      wire.send(`POST ${path} HTTP/1.1\r\nHost: h\r\nOrigin: https://app.example\r\nLast-Event-ID: ${id}\r\n${body}`);
      await wire.expect(/data: 2/);
      assert.match(wire.text, /Access-Control-Allow-Origin: \*/);
      assert.deepEqual(wire.text.match(/^data: .*/gm), ['data: 2']);
    }
  }
});

scenario('HTTP/2 has the same methods and the same header', async (stage) => {
  const session = await http2.connect(stage, await stage.node());
  for (const [method, body] of [['GET'], ['POST'], ['POST', 'x']]) {
    const stream = session.request({ ':method': method, ':path': '/subscribe/c' }).end(body);
    const [head] = await once(stream, 'response');
    assert.deepEqual([head[':status'], head['heartbeat-interval']], [200, '25000']);
    stream.close();
  }
});
