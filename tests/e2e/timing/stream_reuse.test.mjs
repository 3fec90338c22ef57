// A node that shuts down keeps the connection of its last stream open for a moment, if the client may reuse it.
import assert from 'node:assert/strict';
import { put } from '../../harness/runs.mjs';
import { scenario } from '../../harness/stage.mjs';
import { Wire } from '../../harness/wire.mjs';

scenario('a request that directly follows the last stream of a drain receives a response', async (stage) => {
  const node = await stage.node();
  await put(node, '/publish/run?end=false', 'first half');
  const wire = await Wire.connect(node.port);
  stage.defer(() => wire.close());
  await wire.send('GET /subscribe/run?ending=sdk HTTP/1.1\r\nHost: localhost\r\n\r\n').expect(/first half/);
  node.program.signal('SIGTERM');
  await wire.expect(/interrupted[^]*\r\n0\r\n\r\n$/);
  wire.send('POST /publish/other HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx');
  await wire.expect(/\r\n0\r\n\r\nHTTP\/1.1 200 /);
  assert.equal((await node.program.exited).code, 0);
});
